//! Looks up all access to a path, and all access of a principal.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;
use vaultyard_access::Capability;
use vaultyard_manifest::syntax::did_you_mean;

use super::evaluator::{Evaluator, evaluate};
use super::indirect::{Escalations, clause};
use super::policies::Policies;
use super::principals::Role;
use super::question::Question;
use super::{Directory, paths, principals};

/// A principal that has, or may have, a capability.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Holder {
    /// The principal's name, such as `group/shop`.
    pub principal: String,
    /// The paths on which it has the capability.
    #[serde(flatten)]
    pub extent: Extent,
}

/// The part of a pattern on which a principal has a capability.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "paths", rename_all = "camelCase")]
pub enum Extent {
    /// Every path.
    All,
    /// At least one path.
    Some {
        /// An example of such a path.
        example: String,
    },
    /// None directly, but it can obtain the capability.
    Indirect {
        /// The steps by which it does.
        chain: Vec<String>,
    },
    /// The extent cannot be determined.
    Unknown {
        /// The reason it cannot be determined.
        reason: String,
    },
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.principal)?;
        match &self.extent {
            Extent::All => Ok(()),
            Extent::Some { example } => write!(f, " (on some paths, such as {example})"),
            Extent::Indirect { chain } => write!(f, " (indirectly: {})", clause(chain)),
            Extent::Unknown { reason } => write!(f, " (possibly: {reason})"),
        }
    }
}

/// A capability on a pattern.
#[derive(Debug, PartialEq, Eq)]
pub struct Grant {
    /// The name of the capability.
    pub capability: &'static str,
    /// The paths of the pattern on which it applies.
    pub extent: Extent,
}

/// A rule in one of a principal's policies.
#[derive(Debug, PartialEq, Eq)]
pub struct PolicyRule {
    /// The name of the policy.
    pub policy: String,
    /// The pattern with its namespace; `None` if the policy is undeclared or invalid.
    pub pattern: Option<String>,
    /// The names of the capabilities.
    pub capabilities: Vec<&'static str>,
}

/// Returns the capabilities that each principal has, or may have, on any path of a pattern.
///
/// # Errors
/// Fails if the pattern is invalid, or the policies are too complex.
pub fn users_of(
    directory: &Directory,
    pattern: &str,
) -> Result<BTreeMap<String, Vec<Grant>>, String> {
    evaluate(directory, |evaluator| {
        let (escalations, mut users) = (Escalations::new(evaluator), BTreeMap::<_, Vec<_>>::new());
        let questions =
            Capability::GRANTS.into_iter().map(|it| Question::new("", it.name(), pattern));
        let questions = questions.collect::<Result<Vec<_>, _>>()?;
        let usual = questions.iter().filter(|it| it.capability <= Capability::List);
        if let Some(errors) =
            usual.map(|it| refuse_impossible(directory, "", it).err()).collect::<Option<Vec<_>>>()
        {
            return Err(errors[0].clone());
        }
        for question in &questions {
            for Holder { principal, extent } in holders(evaluator, &escalations, question)? {
                users
                    .entry(principal)
                    .or_default()
                    .push(Grant { capability: question.capability.name(), extent });
            }
        }
        Ok(users)
    })
}

/// Returns the principals that have, may have or can obtain a capability on any path of a pattern.
///
/// # Errors
/// Fails if no request can have this namespace, capability and path, or the policies are too complex.
pub fn who_can(
    directory: &Directory,
    namespace: &str,
    capability: &str,
    pattern: &str,
) -> Result<Vec<Holder>, String> {
    let namespaces: BTreeSet<_> =
        directory.mounts.0.keys().map(|it| it.namespace.as_str()).chain([""]).collect();
    if !namespaces.contains(namespace) {
        let hint = did_you_mean(namespace, namespaces).map(|it| format!("; {it}"));
        return Err(format!("cannot find the namespace {namespace:?}{}", hint.unwrap_or_default()));
    }
    let question = Question::new(namespace, capability, pattern)?;
    refuse_impossible(directory, namespace, &question)?;
    if paths::is_public(directory, &question) {
        return Ok(vec![Holder {
            principal: "every client, even without a token".to_owned(),
            extent: Extent::All,
        }]);
    }
    evaluate(directory, |evaluator| holders(evaluator, &Escalations::new(evaluator), &question))
}

fn refuse_impossible(
    directory: &Directory,
    namespace: &str,
    question: &Question,
) -> Result<(), String> {
    let impossible = paths::impossible(directory, question)
        .filter(|it| directory.is_complete || it.spelling.is_some());
    impossible.map_or(Ok(()), |it| {
        let hint = it.spelling.as_ref().map(|_| format!("; {}", it.hint(namespace)));
        Err(format!(
            "no request matches {}: {}{}",
            question.scope,
            it.reason,
            hint.unwrap_or_default()
        ))
    })
}

fn holders<'a>(
    evaluator: &Evaluator<'a>,
    escalations: &Escalations<'_, 'a>,
    question: &Question,
) -> Result<Vec<Holder>, String> {
    let (candidates, mut others) =
        (evaluator.candidates(question)?, evaluator.influences(question, false)?);
    others.retain(|name| evaluator.witness(name, question, false) != Ok(None));
    let is_limited = |name| {
        evaluator.witness(name, question, false) != Ok(None)
            || evaluator.principals[name].role != Role::Entity
                && evaluator.companion(name, &others, question, false).is_some()
    };
    let holder = |name: &'a str| {
        let extent = match evaluator.witness(name, question, true) {
            Err(reason) => Extent::Unknown { reason },
            Ok(Some((example, _))) if is_limited(name) => Extent::Some { example },
            Ok(Some(_)) => Extent::All,
            Ok(None) => {
                Extent::Indirect { chain: escalations.chain_to(name, question, &candidates)? }
            }
        };
        Some(Holder { principal: name.to_owned(), extent })
    };
    let names: BTreeSet<_> = candidates.iter().chain(escalations.links.keys()).copied().collect();
    Ok(names.into_iter().filter_map(holder).collect())
}

/// Returns the names of each principal's policies, including inherited ones.
pub fn principal_policies(directory: &Directory) -> BTreeMap<String, BTreeSet<String>> {
    let principals = principals::find(directory, &Policies::new(directory));
    principals.into_iter().map(|(name, principal)| (name, principal.policies)).collect()
}

/// Returns the rules of a principal's policies, or `None` if there is no such principal.
pub fn rules_of(directory: &Directory, principal: &str) -> Option<Vec<PolicyRule>> {
    let policies = Policies::new(directory);
    let principal = principals::find(directory, &policies).remove(principal)?;
    let mut rules = Vec::new();
    for name in &principal.policies {
        let rule =
            |pattern, capabilities| PolicyRule { policy: name.clone(), pattern, capabilities };
        match policies.get((principal.namespace, name)) {
            None => rules.push(rule(None, Vec::new())),
            Some(policy) => rules.extend(policy.rules().iter().map(|it| {
                let capabilities = it.capabilities.iter().map(Capability::name).collect();
                rule(Some(it.pattern.as_str().to_owned()), capabilities)
            })),
        }
    }
    Some(rules)
}
