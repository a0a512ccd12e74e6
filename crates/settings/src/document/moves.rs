//! Parses the `moved` section.

use std::collections::BTreeSet;

use super::items::{Items, valid_path};
use super::node::Node;
use super::report::Report;
use crate::identity::ENTITIES;
use crate::{Address, Kind, Move, lint};

/// The sections whose items `moved` can name, in addition to those of `remove`.
const SECTIONS: [(&str, &str); 3] = [
    ("policies/", "sys/policies/acl/"),
    ("groups/", "identity/group/name/"),
    ("entities/", ENTITIES),
];

pub(super) fn declare(
    node: &Node,
    namespace: &str,
    items: &Items,
    moves: &mut BTreeSet<Move>,
    report: &mut Report,
) {
    for entry in node.list(report) {
        let Some(keys) = entry.map(report) else { continue };
        report.unknown_keys(keys, &["from", "to"]);
        let [Some(from), Some(to)] = ["from", "to"]
            .map(|it| valid_path(entry.get(it)?.text(report)?, &entry.origin, report))
        else {
            report.hinted(
                &entry.origin,
                "a move needs `from` and `to`",
                "for example, {from: engines/old, to: engines/new}",
            );
            continue;
        };
        let mut readings = readings(namespace, &from).into_iter().zip(readings(namespace, &to));
        let step =
            readings.find(|it| items.0.contains_key(&it.1)).map(|(from, to)| Move { from, to });
        match step
            .as_ref()
            .map_or(Some("the new name is not declared"), |it| problem(it, items, moves))
        {
            Some(problem) => {
                report.error(&entry.origin, format!("cannot move {from} to {to}: {problem}"))
            }
            None => moves.extend(step),
        }
    }
}

/// Returns the addresses that a name can stand for: as in `remove`, as a section and a name, or as an API path.
fn readings(namespace: &str, name: &str) -> [Address; 3] {
    let address = Address::from_removal_name(namespace, name);
    let path = SECTIONS.iter().find_map(|(section, prefix)| {
        Some(format!("{prefix}{}", address.path.strip_prefix(section)?))
    });
    [address.clone(), address.sibling(path.unwrap_or_default()), Address::new(namespace, name)]
}

fn problem(step: &Move, items: &Items, others: &BTreeSet<Move>) -> Option<&'static str> {
    let (Move { from, to }, kind) = (step, items.0[&step.to].kind);
    let [old, new] = [from, to].map(|it| it.path.rsplit_once('/').map(|it| it.0));
    Some(match () {
        () if items.0.contains_key(from) => "the former name is still declared",
        () if lint::is_reserved(from) || from.path == "sys/policies/acl/default" => {
            "it is required by Vaultyard or the server"
        }
        () if matches!(kind, Kind::Namespace | Kind::Once | Kind::GroupAlias) => {
            "the server cannot rename this kind of item"
        }
        () if from.namespace != to.namespace => "an item cannot change its namespace",
        () if !step.is_rename() && old != new => "only the last segment of its path can change",
        () if others.iter().any(|it| it.from == *from && it != step) => {
            "it is also moved to another name"
        }
        () => return None,
    })
}
