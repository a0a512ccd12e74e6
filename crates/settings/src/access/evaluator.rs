//! Evaluates a capability over all paths that match a pattern.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use vaultyard_access::{Acl, GrantIndex, Policy, TooComplex, Verdict};

use super::Directory;
use super::policies::{Policies, PolicyId};
use super::principals::{self, Names, Principal, Principals, Role};
use super::question::Question;

/// The number of ACLs that are cached. Thousands of entities share a few sets of policies.
const CACHED_ACLS: usize = 256;

/// A path with the verdict that was sought, `None` if there is none, or the reason why that is not known.
pub(super) type Witness<'a> = Result<Option<(String, Verdict<'a>)>, String>;

/// The policies and principals of a directory, with indexes.
pub(super) struct Evaluator<'a> {
    pub(super) directory: &'a Directory,
    pub(super) policies: &'a Policies<'a>,
    pub(super) principals: &'a Principals<'a>,
    grants: GrantIndex<PolicyId<'a>>,
    holders: BTreeMap<PolicyId<'a>, Vec<&'a str>>,
    /// The principals whose policies are not all known, and could grant anything.
    opaque: BTreeSet<&'a str>,
    disabled: Vec<&'a str>,
    acls: RefCell<BTreeMap<(&'a str, Names), Rc<Acl<'a>>>>,
}

/// Calls `work` with an evaluator for the directory.
pub(super) fn evaluate<T>(directory: &Directory, work: impl FnOnce(&Evaluator<'_>) -> T) -> T {
    let policies = &Policies::new(directory);
    let principals = &principals::find(directory, policies);
    let mut holders = BTreeMap::<_, Vec<_>>::new();
    for (name, principal) in principals {
        for policy in &principal.policies {
            holders.entry((principal.namespace, policy.as_str())).or_default().push(name.as_str());
        }
    }
    let those = |is: fn(&Principal<'_>) -> bool| {
        principals.iter().filter(move |it| is(it.1)).map(|it| it.0.as_str())
    };
    let grants = GrantIndex::new(holders.keys().filter_map(|id| Some((*id, policies.get(*id)?))));
    let unknown = holders.iter().filter(|(id, _)| policies.get(**id).is_none()).flat_map(|it| it.1);
    let opaque = unknown.copied().chain(those(|it| it.doubt.is_some())).collect();
    let disabled = those(|it| it.is_disabled).collect();
    work(&Evaluator {
        directory,
        policies,
        principals,
        grants,
        holders,
        opaque,
        disabled,
        acls: RefCell::default(),
    })
}

impl<'a> Evaluator<'a> {
    /// Returns the principals that may have the capability on some path. No other principal has it.
    pub(super) fn candidates(&self, question: &Question) -> Result<BTreeSet<&'a str>, String> {
        self.holding(self.grants.granting(question.capability, &question.scope))
    }

    /// Returns the principals whose policies can give a token the capability or, unless `is_allowed`, take it away.
    pub(super) fn influences(
        &self,
        question: &Question,
        is_allowed: bool,
    ) -> Result<BTreeSet<&'a str>, String> {
        if is_allowed {
            return self.candidates(question);
        }
        let mut all = self.holding(self.grants.affecting(question.capability, &question.scope))?;
        all.extend(&self.disabled);
        Ok(all)
    }

    fn holding(
        &self,
        policies: Result<BTreeSet<PolicyId<'a>>, TooComplex>,
    ) -> Result<BTreeSet<&'a str>, String> {
        let policies = policies.map_err(|it| it.to_string())?;
        let holders = policies.iter().filter_map(|id| self.holders.get(id)).flatten();
        Ok(holders.chain(&self.opaque).copied().collect())
    }

    /// Finds a path on which a principal is allowed or, if `is_allowed` is false, denied.
    pub(super) fn witness(&self, name: &str, question: &Question, is_allowed: bool) -> Witness<'a> {
        let principal = &self.principals[name];
        let mut sets = vec![principal.policies.clone()];
        sets.extend(principal.lasting.clone());
        if is_allowed && principal.is_token_role() {
            // A client can request a subset, and no subset grants more than its policies do alone.
            sets.extend(principal.policies.iter().map(|it| [it.clone()].into()));
        }
        self.search(principal, sets, question, is_allowed)
    }

    /// Like [`Self::witness`], for any of these sets of policies.
    pub(super) fn search(
        &self,
        principal: &Principal<'a>,
        sets: impl IntoIterator<Item = Names>,
        question: &Question,
        is_allowed: bool,
    ) -> Witness<'a> {
        if let Some(reason) = principal.doubt {
            return Err(reason.to_owned());
        }
        let mut doubt = None;
        for set in sets {
            let acl = self.acl(principal.namespace, set)?;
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

    /// Returns one of the [influences](Self::influences) with which a token of this principal has such a path.
    pub(super) fn companion(
        &self,
        name: &str,
        others: &BTreeSet<&'a str>,
        question: &Question,
        is_allowed: bool,
    ) -> Option<&'a str> {
        let (principal, mut seen) = (&self.principals[name], BTreeSet::new());
        others.iter().copied().filter(|_| !principal.is_disabled).find(|other| {
            let other = &self.principals[*other];
            if !principal.can_also_be(name, other) {
                return false;
            }
            if other.is_disabled {
                return !is_allowed;
            }
            let mut sets = vec![principal.lasting() | other.lasting()];
            // The login replaces the entity's external groups, but only those of its own auth method.
            sets.extend(
                (other.role == Role::Entity && other.aliases.len() > 1)
                    .then(|| principal.lasting() | &other.policies),
            );
            if is_allowed && other.is_token_role() {
                sets.extend(other.policies.iter().map(|it| [it.clone()].into()));
            }
            sets.retain(|it| seen.insert(it.clone()));
            self.search(other, sets, question, is_allowed) != Ok(None)
        })
    }

    /// Describes the rule that produced a verdict.
    pub(super) fn explain(&self, name: &str, verdict: Verdict<'_>) -> String {
        let principal = &self.principals[name];
        let (Verdict::Allowed(rule) | Verdict::Denied(Some(rule))) = verdict else {
            let reason = if principal.is_disabled {
                "its entity is disabled"
            } else {
                "none of its policies has a rule for this path"
            };
            return reason.to_owned();
        };
        let policy = self
            .policies_of(principal)
            .find(|(_, it)| it.rules().contains(rule))
            .map_or("", |it| it.0);
        let has = |it: &&String| self.principals.get(*it).is_some_and(|it| it.own.contains(policy));
        let source = principal.sources.iter().find(has).filter(|_| !principal.own.contains(policy));
        let source = source.map(|it| format!(" of {it}")).unwrap_or_default();
        format!(
            "the deciding rule is {} [{}] in the policy {policy}{source}",
            rule.pattern, rule.capabilities
        )
    }

    /// Builds the ACL of these policies. Fails if one of them is not known.
    pub(super) fn acl(&self, namespace: &'a str, names: Names) -> Result<Rc<Acl<'a>>, String> {
        let (key, mut acls) = ((namespace, names), self.acls.borrow_mut());
        if let Some(acl) = acls.get(&key) {
            return Ok(Rc::clone(acl));
        }
        let (policies, unknown) = self.policies.resolve(namespace, &key.1);
        if let Some(policy) = unknown.first() {
            let problem = match self.policies.text((namespace, policy)) {
                Some(_) => "cannot be parsed, or expires",
                None if self.directory.is_complete => "is a template or a reference",
                None => "is not declared",
            };
            return Err(format!("the policy {policy} {problem}"));
        }
        if acls.len() >= CACHED_ACLS {
            acls.clear();
        }
        let acl = Rc::new(Acl::new(policies).with_order(self.directory.list_order));
        acls.insert(key, Rc::clone(&acl));
        Ok(acl)
    }

    /// Returns the known policies of a principal, with their names.
    pub(super) fn policies_of(
        &self,
        principal: &'a Principal<'a>,
    ) -> impl Iterator<Item = (&'a str, &'a Policy)> {
        principal.policies.iter().filter_map(|name| {
            Some((name.as_str(), self.policies.get((principal.namespace, name))?))
        })
    }
}
