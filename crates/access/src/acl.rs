//! Evaluates a request against a set of policies.

use std::fmt;
use std::mem::discriminant;

use crate::tree::{self, PatternTree};
use crate::{Capability, Pattern, Policy, Rule, TooComplex};

/// Whether a request is permitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict<'a> {
    /// The request is allowed by this rule.
    Allowed(&'a Rule),
    /// The request is denied by this rule, or because no rule matches.
    Denied(Option<&'a Rule>),
    /// The result cannot be determined from the policies alone.
    Unknown(Doubt<'a>),
}

/// The reason why there is no verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doubt<'a> {
    /// This rule may apply, depending on the client's identity.
    Template(&'a Rule),
    /// This rule applies only until it expires.
    Expiration(&'a Rule),
    /// This rule permits only some requests.
    Constraint(&'a Rule),
    /// This rule decides a listing only on some servers.
    ListOrder(&'a Rule),
}

impl fmt::Display for Doubt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (rule, reason) = match self {
            Self::Template(rule) => {
                (rule, "has a template, whose value is not known before a login")
            }
            Self::ListOrder(rule) => {
                (rule, "decides a list request only on some versions of OpenBao and Vault")
            }
            Self::Expiration(rule) => (rule, "expires"),
            Self::Constraint(rule) => (rule, "constrains the request, for example its parameters"),
        };
        write!(f, "the rule for {} {reason}", rule.pattern)
    }
}

/// The order in which a server tries wildcard rules for a listing of `a/`, after the exact `a/` and `a`. See
/// `AllowOperation` in `acl.go` of each server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum ListOrder {
    /// Those that match `a/`, then those that match `a`, as OpenBao does.
    #[default]
    SlashFirst,
    /// Those that match `a`, then those that match `a/`, as HashiCorp Vault does.
    SlashLast,
    /// Either: a request on which they differ has no verdict.
    Unknown,
}

/// The combined rules of a token's policies.
#[derive(Debug, Default)]
pub struct Acl<'a> {
    pub(crate) certain: PatternTree<&'a Rule>,
    /// The rules with a template or an expiration, by the paths that they can reach.
    uncertain: PatternTree<&'a Rule>,
    order: ListOrder,
}

impl<'a> Acl<'a> {
    /// Combines the rules of the policies.
    pub fn new(policies: impl IntoIterator<Item = &'a Policy>) -> Self {
        let mut acl = Self::default();
        for rule in policies.into_iter().flat_map(Policy::rules) {
            match rule.uncertain_reach() {
                Some(reach) => acl.uncertain.insert(&reach, rule),
                None => acl.certain.insert(&rule.pattern, rule),
            }
        }
        acl
    }

    /// Like [`Self::new`], but reads a template as a value that no other rule mentions, and ignores expirations.
    pub fn literal(policies: impl IntoIterator<Item = &'a Policy>) -> Self {
        let mut acl = Self::default();
        policies
            .into_iter()
            .flat_map(Policy::rules)
            .for_each(|it| acl.certain.insert(&it.pattern, it));
        acl
    }

    /// Sets the server's order of rules for listings.
    #[must_use]
    pub fn with_order(self, order: ListOrder) -> Self {
        Self { order, ..self }
    }

    /// Returns representative request paths for a pattern. Every matching path has the verdict of one of them.
    ///
    /// # Errors
    /// Fails if the number of samples exceeds the limit.
    pub fn samples(
        &self,
        capability: Capability,
        scope: &Pattern,
    ) -> Result<Vec<String>, TooComplex> {
        let paths = tree::samples(&[&self.certain, &self.uncertain], scope)?;
        Ok(paths.into_iter().map(|path| request_path(capability, path)).collect())
    }

    /// Evaluates one request. The path of a list request ends with a slash.
    pub fn verdict(&self, capability: Capability, path: &str) -> Verdict<'a> {
        let rules = self.deciding_rules(capability, path);
        let verdict = combine(&rules, capability);
        if self.order == ListOrder::Unknown {
            let others = self.ranked(capability, path, ListOrder::SlashLast);
            if discriminant(&combine(&others, capability)) != discriminant(&verdict) {
                return Verdict::Unknown(Doubt::ListOrder(rules[0]));
            }
        }
        // Nothing outranks an exact pattern, but an uncertain rule can be united with it.
        let is_exact = rules
            .first()
            .is_some_and(|rule| rule.pattern.is_exact() && rule.pattern.as_str() == path);
        let is_denied = rules.iter().any(|rule| rule.capabilities.contains(Capability::Deny));
        let can_overturn = |rule: &Rule| match verdict {
            Verdict::Allowed(_) if is_exact => {
                rule.capabilities.contains(Capability::Deny)
                    || rule.constrained.contains(capability)
            }
            Verdict::Allowed(_) => {
                !rule.capabilities.contains(capability) || rule.constrained.contains(capability)
            }
            Verdict::Denied(_) => {
                rule.capabilities.contains(capability) && !(is_exact && is_denied)
            }
            Verdict::Unknown(_) => false,
        };
        let mut uncertain =
            spellings(capability, path).flat_map(|path| self.uncertain.matching(path));
        match uncertain.find(|rule| can_overturn(rule)) {
            Some(rule) if rule.expires => Verdict::Unknown(Doubt::Expiration(rule)),
            Some(rule) => Verdict::Unknown(Doubt::Template(rule)),
            None => verdict,
        }
    }

    /// Returns the unconditional rules of the pattern that takes precedence for a request.
    pub(crate) fn deciding_rules(&self, capability: Capability, path: &str) -> Vec<&'a Rule> {
        self.ranked(capability, path, self.order)
    }

    fn ranked(&self, capability: Capability, path: &str, order: ListOrder) -> Vec<&'a Rule> {
        let best = |path: &str| {
            let mut rules: Vec<&Rule> = self.certain.matching(path).into_iter().copied().collect();
            let winner = rules.iter().map(|rule| &rule.pattern).max_by_key(|it| it.priority())?;
            rules.retain(|rule| rule.pattern == *winner);
            let is_postponed =
                order == ListOrder::SlashLast && !winner.is_exact() && path.ends_with('/');
            Some(((!winner.is_exact(), is_postponed), rules))
        };
        let candidates = spellings(capability, path).filter_map(best);
        candidates.min_by_key(|(rank, _)| *rank).map(|(_, rules)| rules).unwrap_or_default()
    }
}

/// Merges the rules of one pattern.
pub(crate) fn combine<'a>(rules: &[&'a Rule], capability: Capability) -> Verdict<'a> {
    let with =
        |capability| rules.iter().copied().find(|rule| rule.capabilities.contains(capability));
    let constraint = rules.iter().find(|rule| rule.constrained.contains(capability));
    match (with(Capability::Deny), with(capability), constraint) {
        (Some(deny), _, _) => Verdict::Denied(Some(deny)),
        (None, None, _) => Verdict::Denied(rules.first().copied()),
        (None, Some(_), Some(rule)) => Verdict::Unknown(Doubt::Constraint(rule)),
        (None, Some(rule), None) => Verdict::Allowed(rule),
    }
}

/// Normalises a request path as the server does.
pub(crate) fn request_path(capability: Capability, path: String) -> String {
    if capability.is_listing() && !path.ends_with('/') { path + "/" } else { path }
}

/// Returns the paths that the server looks up for a request.
pub(crate) fn spellings(capability: Capability, path: &str) -> impl Iterator<Item = &str> {
    std::iter::once(path).chain(path.strip_suffix('/').filter(|_| capability.is_listing()))
}
