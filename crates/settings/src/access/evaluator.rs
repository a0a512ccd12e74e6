//! Evaluates a capability over all paths that match a pattern.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use vaultyard_access::{Acl, Capability, GrantIndex, Pattern, Policy, Verdict};
use vaultyard_manifest::syntax::did_you_mean;

use super::policies::{Policies, PolicyId};
use super::principals::Principal;
use crate::{AccessTest, Address, Diagnostic, Expectation};

/// The rule count above which an ACL is cached. Smaller ACLs are cheap to rebuild and too numerous to cache.
const LARGE_ACL: usize = 64;

/// A capability on the paths of a pattern.
pub(super) struct Question {
    pub(super) capability: Capability,
    /// The pattern, relative to the root namespace.
    scope: Pattern,
}

impl Question {
    pub(super) fn new(namespace: &str, capability: &str, pattern: &str) -> Result<Self, String> {
        let (capability, scope): (Capability, Pattern) = (capability.parse()?, pattern.parse()?);
        if capability == Capability::Deny {
            return Err("`deny` is not an operation: name one, such as `read`".to_owned());
        }
        if pattern.contains("{{") {
            return Err(format!(
                "the path {pattern:?} has a template: write a value or `+` instead"
            ));
        }
        Ok(Self { capability, scope: scope.within(namespace) })
    }

    /// Returns the sample paths for checking that an ACL always (`is_allowed`) or never allows the request.
    pub(super) fn samples(&self, acl: &Acl<'_>, is_allowed: bool) -> Result<Vec<String>, String> {
        let mut paths =
            acl.samples(self.capability, &self.scope).map_err(|error| error.to_string())?;
        // The right to read or write all of `a/*` is not expected to include directories.
        if is_allowed && !self.capability.is_listing() && !self.scope.as_str().ends_with('/') {
            paths.retain(|path| !path.ends_with('/'));
        }
        Ok(paths)
    }
}

/// A normalised access test: each listed principal is allowed on every path, or on none.
pub(super) struct Claim<'a> {
    pub(super) question: Question,
    pub(super) is_allowed: bool,
    /// For an `only` test, the unlisted principals that have a rule that could contradict it.
    pub(super) principals: BTreeSet<&'a str>,
    /// The principals that an `only` test lists.
    pub(super) exempt: Option<BTreeSet<&'a str>>,
}

/// The policies and principals of the settings, with indexes.
pub(super) struct Evaluator<'a> {
    policies: &'a Policies<'a>,
    principals: &'a BTreeMap<String, Principal<'a>>,
    grants: GrantIndex<PolicyId<'a>>,
    holders: BTreeMap<PolicyId<'a>, Vec<&'a str>>,
    /// The principals with an undeclared policy, which could grant anything.
    opaque: BTreeSet<&'a str>,
    large_acls: RefCell<BTreeMap<&'a str, Rc<Acl<'a>>>>,
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(
        policies: &'a Policies<'a>,
        principals: &'a BTreeMap<String, Principal<'a>>,
    ) -> Self {
        let mut holders = BTreeMap::<_, Vec<_>>::new();
        for (name, principal) in principals {
            for policy in &principal.policies {
                holders
                    .entry((principal.namespace, policy.as_str()))
                    .or_default()
                    .push(name.as_str());
            }
        }
        let grants =
            GrantIndex::new(holders.keys().filter_map(|id| Some((*id, policies.get(*id)?))));
        let undeclared = holders.iter().filter(|(id, _)| policies.get(**id).is_none());
        let opaque = undeclared.flat_map(|(_, names)| names).copied().collect();
        Self { policies, principals, grants, holders, opaque, large_acls: RefCell::default() }
    }

    /// Resolves the names in a test.
    pub(super) fn claim(&self, test: &AccessTest) -> Result<Claim<'a>, Diagnostic> {
        let error = |reason| {
            Diagnostic::new(&test.origin, format!("cannot run the access test `{test}`: {reason}"))
        };
        let question =
            Question::new(&test.namespace, &test.capability, &test.pattern).map_err(error)?;
        let find = |name: &String| {
            let full = Address::new(&test.namespace, name).to_string();
            // A principal of a parent namespace is named from the root.
            let spellings = [&full, &full.to_lowercase(), name];
            let found = spellings.into_iter().find_map(|name| self.principals.get_key_value(name));
            found.map(|(name, _)| name.as_str()).ok_or_else(|| {
                let hint = did_you_mean(&full, self.principals.keys().map(String::as_str));
                error(format!("{name} is not declared")).hint(
                    hint.unwrap_or(
                        "name the path of a role or user, group/NAME or entity/NAME".into(),
                    ),
                )
            })
        };
        let (principals, exempt) = match &test.expect {
            Expectation::May(name) | Expectation::MayNot(name) => ([find(name)?].into(), None),
            Expectation::Only(names) => {
                let exempt = names.iter().map(find).collect::<Result<_, _>>()?;
                (&self.candidates(&question).map_err(error)? - &exempt, Some(exempt))
            }
        };
        Ok(Claim {
            question,
            is_allowed: matches!(test.expect, Expectation::May(_)),
            principals,
            exempt,
        })
    }

    /// Returns the principals that may have the capability on some path. No other principal has it.
    pub(super) fn candidates(&self, question: &Question) -> Result<BTreeSet<&'a str>, String> {
        let granting = self
            .grants
            .granting(question.capability, &question.scope)
            .map_err(|it| it.to_string())?;
        let holders = granting.iter().filter_map(|id| self.holders.get(id)).flatten();
        Ok(holders.chain(&self.opaque).copied().collect())
    }

    /// Finds a path on which a principal is allowed or, if `is_allowed` is false, denied.
    ///
    /// # Errors
    /// Returns the reason if the existence of such a path cannot be determined.
    pub(super) fn witness(
        &self,
        name: &'a str,
        question: &Question,
        is_allowed: bool,
    ) -> Result<Option<(String, Verdict<'a>)>, String> {
        let mut acls = vec![self.acl(name)?];
        if is_allowed && self.principals[name].allows_subsets {
            // No subset grants more than its policies do alone.
            acls.extend(self.policies_of(name).map(|(_, policy)| Rc::new(Acl::new([policy]))));
        }
        let mut doubt = None;
        for acl in acls {
            for path in question.samples(&acl, !is_allowed)? {
                match (acl.verdict(question.capability, &path), is_allowed) {
                    (verdict @ Verdict::Allowed(_), true)
                    | (verdict @ Verdict::Denied(_), false) => {
                        return Ok(Some((path, verdict)));
                    }
                    (Verdict::Unknown(reason), _) => doubt = doubt.or(Some(reason)),
                    _ => {}
                }
            }
        }
        doubt.map_or(Ok(None), |reason| Err(reason.to_string()))
    }

    /// Describes the rule that produced a verdict.
    pub(super) fn explain(&self, name: &str, verdict: Verdict<'_>) -> String {
        let (Verdict::Allowed(rule) | Verdict::Denied(Some(rule))) = verdict else {
            return "none of its policies has a rule for this path".to_owned();
        };
        let source = self.policies_of(name).find(|(_, policy)| policy.rules().contains(rule));
        let (policy, pattern) = (source.map_or("", |(name, _)| name), &rule.pattern);
        format!("the deciding rule is {pattern} [{}] in the policy {policy}", rule.capabilities)
    }

    /// Builds a principal's ACL from its policies.
    ///
    /// # Errors
    /// Fails if a policy is undeclared or invalid.
    pub(super) fn acl(&self, name: &'a str) -> Result<Rc<Acl<'a>>, String> {
        if let Some(acl) = self.large_acls.borrow().get(name) {
            return Ok(Rc::clone(acl));
        }
        let principal = &self.principals[name];
        let (policies, unknown) = self.policies.resolve(principal.namespace, &principal.policies);
        if let Some(policy) = unknown.first() {
            let is_declared = self.policies.text((principal.namespace, policy)).is_some();
            let problem = if is_declared { "cannot be parsed" } else { "is not declared" };
            return Err(format!("the policy {policy} {problem}"));
        }
        let is_large =
            policies.iter().map(|policy| policy.rules().len()).sum::<usize>() > LARGE_ACL;
        let acl = Rc::new(Acl::new(policies));
        if is_large {
            self.large_acls.borrow_mut().insert(name, Rc::clone(&acl));
        }
        Ok(acl)
    }

    fn policies_of(&self, name: &str) -> impl Iterator<Item = (&'a str, &'a Policy)> {
        let (policies, principal) = (self.policies, &self.principals[name]);
        let names = principal.policies.iter().map(String::as_str);
        names.filter_map(move |name| Some((name, policies.get((principal.namespace, name))?)))
    }
}
