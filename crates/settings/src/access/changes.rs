//! The changes in effective access between two versions of the settings.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use vaultyard_access::{Capabilities, Difference, ListOrder, Policy, differences};

use super::Directory;
use super::evaluator::{Evaluator, evaluate};
use super::indirect::{Escalations, Gain, clause};
use super::methods::Entry;
use super::policies::{DEFAULT, Policies, stock_default};
use super::principals::{Principal, Role};

/// The entry in `gains` of a principal that becomes an administrator.
const ADMINISTRATOR: &str = "administrator access";
const INDIRECT: &str = "indirect access";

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
        let parts = self.parts().into_iter().filter(|(_, names)| !names.is_empty());
        let parts: Vec<_> =
            parts.map(|(verb, names)| format!("{verb} {}", names.join(", "))).collect();
        write!(f, "{} {} on {}", self.principal, parts.join(" and "), self.pattern)
    }
}

impl AccessChange {
    /// Returns whether the principal becomes able to give itself any access.
    pub fn makes_administrator(&self) -> bool {
        self.gains == [ADMINISTRATOR]
    }

    /// Returns whether the principal can do more afterwards, also because a deny rule is removed.
    pub fn widens(&self) -> bool {
        self.gains.iter().any(|it| it != "deny")
            || self.loses.iter().any(|it| it == "deny")
            || !self.unconstrained.is_empty()
    }

    /// Describes each capability separately, without the example of a way to indirect access, which can vary.
    pub(crate) fn each(&self) -> impl Iterator<Item = String> {
        let describe = |verb, name: &String| match name.as_str() {
            ADMINISTRATOR | INDIRECT => format!("{} {verb} {name}", self.principal),
            _ => format!("{} {verb} {name} on {}", self.principal, self.pattern),
        };
        self.parts()
            .into_iter()
            .flat_map(move |(verb, names)| names.iter().map(move |it| describe(verb, it)))
    }

    fn parts(&self) -> [(&'static str, &[String]); 4] {
        [
            ("gains", &self.gains),
            ("gains unconstrained", &self.unconstrained),
            ("loses", &self.loses),
            ("loses unconstrained", &self.constrained),
        ]
    }
}

/// The comparison of two directories.
#[derive(Default)]
pub(crate) struct Comparison {
    /// The new administrators, and then the other changes by principal.
    pub(crate) changes: Vec<AccessChange>,
    /// The principals whose policies change, even if their access stays the same.
    pub(crate) affected: BTreeSet<String>,
    /// The entities that have access only through their groups and roles. Logins create them at any time.
    pub(crate) clients: BTreeSet<String>,
}

/// Compares the access in two directories.
pub(crate) fn changes(before: &Directory, after: &Directory) -> Comparison {
    let mut comparison = evaluate(before, |old| {
        evaluate(after, |new| {
            let (direct, affected) = direct(old, new);
            let clients = old
                .principals
                .iter()
                .filter(|(_, it)| it.role == Role::Entity && !it.is_declared && it.own.is_empty());
            Comparison {
                changes: [indirect(old, new), direct].concat(),
                affected,
                clients: clients.map(|it| it.0.clone()).collect(),
            }
        })
    });
    comparison.changes.sort_by(|a, b| {
        (!a.makes_administrator(), &a.principal).cmp(&(!b.makes_administrator(), &b.principal))
    });
    comparison
}

/// Returns whether a principal is an undeclared entity whose change is only that of its groups.
fn follows_groups(sides: [Option<&Principal<'_>>; 2]) -> bool {
    matches!(sides, [Some(old), Some(new)] if new.role == Role::Entity && !new.is_declared
        && old.own.is_empty() && new.own.is_empty() && old.sources == new.sources)
}

fn indirect(old: &Evaluator<'_>, new: &Evaluator<'_>) -> Vec<AccessChange> {
    let (before, after, mut changes) = (Escalations::new(old), Escalations::new(new), Vec::new());
    for (&name, links) in &after.links {
        let former = before.links.get_key_value(name);
        let had = |gain: &Gain| {
            let everything = Gain::Administration(String::new());
            former
                .and_then(|it| before.chain(it.0, |_, it| it == gain || *it == everything))
                .is_some()
        };
        let gain = |gain, pattern| AccessChange {
            principal: name.to_owned(),
            pattern,
            gains: vec![gain],
            ..AccessChange::default()
        };
        if follows_groups([old.principals.get(name), new.principals.get(name)]) {
            continue;
        }
        match after.chain(name, |_, it| matches!(it, Gain::Administration(_)) && !had(it)) {
            Some(chain) => changes
                .push(gain(ADMINISTRATOR.to_owned(), format!("every path: {}", clause(&chain)))),
            None => changes.extend(links.iter().filter_map(|(it, link)| match it {
                Gain::Principal(other)
                    if other != name
                        && !former.is_some_and(|old| old.1.contains_key(it))
                        && !had(it) =>
                {
                    Some(gain(
                        INDIRECT.to_owned(),
                        format!("the paths of {other}, through {}", link.request),
                    ))
                }
                _ => None,
            })),
        }
    }
    changes
}

fn direct(old: &Evaluator<'_>, new: &Evaluator<'_>) -> (Vec<AccessChange>, BTreeSet<String>) {
    let (policies, mut affected) = ([old.policies, new.policies], BTreeSet::new());
    let is_edited = |id: &_| policies[0].text(*id) != policies[1].text(*id);
    let edited: BTreeSet<_> =
        policies.into_iter().flat_map(Policies::ids).filter(is_edited).collect();
    // Many principals have the same policies, and each pair of sets is compared once.
    let (mut compared, mut stock, mut changes) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for (name, principal) in old.principals.iter().chain(new.principals).collect::<BTreeMap<_, _>>()
    {
        // The users of an identity provider can still log in after their mapping is deleted.
        let sources = principal.sources.iter().filter_map(|it| new.principals.get(it));
        let mut unmapped = sources.filter(|it| matches!(it.role, Role::Login(_, Entry::Config)));
        let sides =
            [old.principals.get(name), new.principals.get(name).or_else(|| unmapped.next())];
        let namespace = principal.namespace;
        let mut subjects = Vec::from_iter((!follows_groups(sides)).then(|| (name.clone(), sides)));
        // Another alias gives the same policies to other clients.
        if let [Some(old), Some(new)] = sides
            && matches!(new.role, Role::Group | Role::Entity)
        {
            for (one, other, sides) in
                [(old, new, [Some(old), None]), (new, old, [None, Some(new)])]
            {
                let aliases = one.aliases.iter().filter(|it| !other.aliases.contains(it));
                subjects
                    .extend(aliases.map(|(mount, alias)| {
                        (format!("{name} (as {alias:?} of {mount})"), sides)
                    }));
            }
        }
        for (name, sides) in subjects {
            let sets = sides.map(|it| it.map(|it| (&it.policies, it.doubt)));
            if sets[0] != sets[1]
                || principal.policies.iter().any(|it| edited.contains(&(namespace, it)))
            {
                let stock = stock.entry(namespace).or_insert_with(|| stock_default(namespace));
                let lines = compared
                    .entry((namespace, sets))
                    .or_insert_with(|| compare(sides, policies, stock, new.directory.list_order));
                changes.extend(
                    lines.iter().map(|it| AccessChange { principal: name.clone(), ..it.clone() }),
                );
                affected.insert(name);
            }
        }
    }
    (changes, affected)
}

/// Compares two versions of a principal. The principal's name is left empty in the results.
fn compare(
    sides: [Option<&Principal<'_>>; 2],
    policies: [&Policies<'_>; 2],
    stock: &Policy,
    order: ListOrder,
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
    let mut changes: Vec<_> = match differences(&old, &new, order) {
        Ok(found) => found
            .into_iter()
            .filter_map(|(it, difference)| change(it.as_str(), difference, sides))
            .collect(),
        Err(error) => vec![opaque(format!("any path, because {error}"), true)],
    };
    changes.extend(
        sides[1].and_then(|it| it.doubt).map(|it| opaque(format!("any path, because {it}"), true)),
    );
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
