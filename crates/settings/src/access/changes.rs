//! The changes in effective access between two versions of the settings.

use std::collections::{BTreeMap, BTreeSet};

use vaultyard_access::{Capabilities, Difference, ListOrder, Policy, differences};

use super::Directory;
use super::change::{ADMINISTRATOR, AccessChange, INDIRECT};
use super::evaluator::{Evaluator, evaluate};
use super::indirect::{Escalations, Gain, clause};
use super::methods::Entry;
use super::policies::{DEFAULT, Policies, stock_default};
use super::principals::{Principal, Role};

/// The comparison of two directories.
#[derive(Default)]
pub(crate) struct Comparison {
    /// The new administrators, and then the other changes by principal.
    pub(crate) changes: Vec<AccessChange>,
    /// The gains of tokens that have an edited policy. They need no role, and outlive it.
    pub(crate) tokens: Vec<AccessChange>,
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
                tokens: tokens(old, new),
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

fn tokens(old: &Evaluator<'_>, new: &Evaluator<'_>) -> Vec<AccessChange> {
    let mut changes = Vec::new();
    for id @ (namespace, name) in
        old.policies.ids().filter(|id| old.policies.text(*id) != new.policies.text(*id))
    {
        let [before, after] = [old.policies.get(id), new.policies.get(id)].map(Vec::from_iter);
        let principal =
            format!("any token with the policy {}", crate::Address::new(namespace, name));
        let unknown = || AccessChange {
            pattern: "any path".to_owned(),
            gains: vec!["unknown access".to_owned()],
            ..AccessChange::default()
        };
        let all = differences(&before, &after, new.directory.list_order).map_or_else(
            |_| vec![unknown()],
            |all| {
                all.into_iter()
                    .filter_map(|(it, difference)| change(it.as_str(), difference, [true; 2]))
                    .collect()
            },
        );
        changes.extend(
            all.into_iter()
                .filter(AccessChange::widens)
                .map(|it| AccessChange { principal: principal.clone(), ..it }),
        );
    }
    changes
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
            .filter_map(|(it, difference)| {
                change(it.as_str(), difference, sides.map(|it| it.is_some()))
            })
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
    [existed, exists]: [bool; 2],
) -> Option<AccessChange> {
    let names = |capabilities: Capabilities, applies: bool| -> Vec<_> {
        capabilities.iter().filter(|_| applies).map(|it| it.to_string()).collect()
    };
    // A new principal loses nothing, and a removed one gains nothing, whatever the baseline has.
    let change = AccessChange {
        gains: names(difference.gained, exists),
        loses: names(difference.lost, existed),
        constrained: names(difference.constrained, existed && exists),
        unconstrained: names(difference.unconstrained, existed && exists),
        ..AccessChange::default()
    };
    (change != AccessChange::default())
        .then(|| AccessChange { pattern: pattern.to_owned(), ..change })
}
