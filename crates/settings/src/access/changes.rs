//! The changes in effective access between two versions of the settings.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use vaultyard_access::{Capabilities, Difference, Policy, differences};

use super::policies::{DEFAULT, Policies, stock_default};
use super::principals::{self, Principal};
use crate::Settings;

/// The capabilities that one principal gains and loses on one pattern. Higher-priority rules may exempt some paths.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessChange {
    /// The role, user, group or entity, with its namespace.
    pub principal: String,
    /// The pattern with its namespace, or a description of paths that are not known.
    pub pattern: String,
    /// The new capabilities. `deny` is a new deny rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gains: Vec<String>,
    /// The lost capabilities. `deny` is a removed deny rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub loses: Vec<String>,
    /// The capabilities that now have constraints, such as allowed parameters.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub constrained: Vec<String>,
    /// The capabilities that no longer have constraints.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unconstrained: Vec<String>,
}

impl fmt::Display for AccessChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            ("gains", &self.gains),
            ("gains unconstrained", &self.unconstrained),
            ("loses", &self.loses),
            ("loses unconstrained", &self.constrained),
        ];
        let parts = parts.iter().filter(|(_, names)| !names.is_empty());
        let parts: Vec<_> =
            parts.map(|(verb, names)| format!("{verb} {}", names.join(", "))).collect();
        write!(f, "{} {} on {}", self.principal, parts.join(" and "), self.pattern)
    }
}

/// Returns the access changes, sorted by principal.
pub fn changes(before: &Settings, after: &Settings) -> Vec<AccessChange> {
    let policies = [before, after].map(Policies::new);
    let (old, new) =
        (principals::find(before, &policies[0]), principals::find(after, &policies[1]));
    let is_edited = |id: &_| policies[0].text(*id) != policies[1].text(*id);
    let edited: BTreeSet<_> = policies.iter().flat_map(Policies::ids).filter(is_edited).collect();
    let is_affected =
        |it: &Principal<'_>| it.policies.iter().any(|name| edited.contains(&(it.namespace, name)));
    // Many principals have the same policies, and each pair of sets is compared once.
    let (mut compared, mut stock, mut changes) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (name, principal) in old.iter().chain(&new).collect::<BTreeMap<_, _>>() {
        let sides = [old.get(name), new.get(name)];
        if sides[0] != sides[1] || is_affected(principal) {
            let stock = stock
                .entry(principal.namespace)
                .or_insert_with(|| stock_default(principal.namespace));
            let found = compared.entry(sides).or_insert_with(|| compare(sides, &policies, stock));
            changes.extend(
                found.iter().map(|it| AccessChange { principal: name.clone(), ..it.clone() }),
            );
        }
    }
    changes
}

/// Compares two versions of a principal. The principal's name is left empty in the results.
fn compare(
    sides: [Option<&Principal<'_>>; 2],
    policies: &[Policies<'_>; 2],
    stock: &Policy,
) -> Vec<AccessChange> {
    // A missing principal is compared as if it had the stock `default` policy, whose rules would be noise.
    let baseline = sides.iter().flatten().any(|it| it.policies.contains(DEFAULT)).then_some(stock);
    let [(old, old_unknown), (new, new_unknown)] = [0, 1].map(|at| match sides[at] {
        Some(principal) => policies[at].resolve(principal.namespace, &principal.policies),
        None => (Vec::from_iter(baseline), BTreeSet::new()),
    });
    let opaque = |pattern, is_gain: bool| {
        let access = vec!["unknown access".to_owned()];
        let (gains, loses) = if is_gain { (access, Vec::new()) } else { (Vec::new(), access) };
        AccessChange { pattern, gains, loses, ..AccessChange::default() }
    };
    let mut changes: Vec<_> = match differences(&old, &new) {
        Ok(found) => found
            .into_iter()
            .filter_map(|(it, difference)| change(it.as_str(), difference, sides))
            .collect(),
        Err(error) => vec![opaque(format!("any path, because {error}"), true)],
    };
    changes.extend(old_unknown.symmetric_difference(&new_unknown).map(|name| {
        opaque(format!("the paths of the undeclared policy {name}"), new_unknown.contains(name))
    }));
    changes
}

fn change(
    pattern: &str,
    difference: Difference,
    [old, new]: [Option<&Principal<'_>>; 2],
) -> Option<AccessChange> {
    let names = |capabilities: Capabilities, applies: bool| -> Vec<_> {
        capabilities.iter().filter(|_| applies).map(|it| it.to_string()).collect()
    };
    // A new principal loses nothing, and a removed one gains nothing, whatever the baseline has.
    let change = AccessChange {
        gains: names(difference.gained, new.is_some()),
        loses: names(difference.lost, old.is_some()),
        constrained: names(difference.constrained, old.and(new).is_some()),
        unconstrained: names(difference.unconstrained, old.and(new).is_some()),
        ..AccessChange::default()
    };
    (change != AccessChange::default())
        .then(|| AccessChange { pattern: pattern.to_owned(), ..change })
}
