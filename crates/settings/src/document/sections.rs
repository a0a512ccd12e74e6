//! Turns the expanded sections into settings.

use std::collections::{BTreeMap, BTreeSet};

use super::blocks::Block;
use super::items::{Items, by_path, string, valid_path};
use super::node::Node;
use super::report::Report;
use super::{access, entities, groups, mounts, moves, policies, removal};
use crate::lint::{EXTERNAL, Exemptions, Inventory, external_address};
use crate::{Address, DriftMode, Kind, Settings, UndeclaredAccess};

/// Returns the settings, and the exceptions from the lints.
pub(super) fn compile(blocks: &[Block], report: &mut Report) -> (Settings, Exemptions) {
    let (mut settings, mut items) = (Settings::default(), Items::default());
    let (mut exemptions, mut removals) = (Exemptions::default(), BTreeMap::new());
    let mut options = BTreeMap::new();
    for Block { namespace, section, node } in blocks {
        if report.is_aborted() {
            break;
        }
        match *section {
            "auth" => mounts::declare(Kind::AuthMethod, node, namespace, &mut items, report),
            "engines" => mounts::declare(Kind::Engine, node, namespace, &mut items, report),
            "paths" => mounts::paths(Kind::Path, node, (namespace, ""), &mut items, report),
            "once" => mounts::paths(Kind::Once, node, (namespace, ""), &mut items, report),
            "groups" => groups::declare(node, namespace, &mut items, report),
            "entities" => entities::declare(node, namespace, &mut items, report),
            "namespaces" => namespaces(node, namespace, &mut items, report),
            "access" => access::declare(node, namespace, &mut settings.tests, report),
            "external" => externals(node, namespace, &mut exemptions.external, report),
            "uncheckedPolicies" => {
                exemptions.unchecked.extend(addresses("policies", node, namespace, report))
            }
            "remove" => removal::declare(node, namespace, &mut removals, report),
            "drift" | "undeclaredAccess" => {
                option(section, node, &mut settings, report);
                if let Some(first) = options.insert(section, &node.origin) {
                    report.duplicate(section, first, &node.origin);
                }
            }
            _ => {}
        }
    }
    mounts::finish(&mut items, report);
    groups::finish(&mut items, report);
    entities::finish(&mut items, report);
    access::finish(&mut settings.tests);

    // A policy's KV rules depend on the version of the mount.
    let mounts: Vec<_> = items.0.values().filter(|it| it.kind == Kind::Engine).cloned().collect();
    let inventory = Inventory::new(&mounts, &exemptions.external);
    for Block { namespace, node, .. } in blocks.iter().filter(|it| it.section == "policies") {
        policies::declare(node, namespace, &inventory, &mut items, report);
    }
    for Block { namespace, node, .. } in blocks.iter().filter(|it| it.section == "moved") {
        moves::declare(node, namespace, &items, &mut settings.moved, report);
    }
    removal::check(&removals, &items, report);
    settings.items = items.0.into_values().collect();
    settings.items.iter_mut().flat_map(|it| it.fields.values_mut()).for_each(|value| {
        value.sort_all_objects();
    });
    settings.remove = removals.into_keys().collect();
    if !exemptions.external.is_empty() {
        settings.unmanaged = &exemptions.external - &settings.external();
    }
    (settings, exemptions)
}

fn option(name: &str, node: &Node, settings: &mut Settings, report: &mut Report) {
    match (name, node.text(report)) {
        (_, None) | ("drift", Some("report")) | ("undeclaredAccess", Some("warn")) => {}
        ("drift", Some("enforce")) => settings.drift = DriftMode::Enforce,
        ("drift", Some(other)) => {
            report.not_one_of(&node.origin, "drift mode", other, &["report", "enforce"])
        }
        (_, Some("fail")) => settings.undeclared_access = UndeclaredAccess::Fail,
        (_, Some(other)) => report.not_one_of(&node.origin, "value", other, &["warn", "fail"]),
    }
}

fn namespaces(node: &Node, parent: &str, items: &mut Items, report: &mut Report) {
    for (name, entry) in by_path(node, report) {
        let item = items.declare(Kind::Namespace, (parent, &name), &entry.origin, report);
        if let (Some(item), Some(metadata)) = (item, entry.node.get("metadata")) {
            item.extend("custom_metadata", metadata, string, report);
        }
    }
}

fn externals(node: &Node, namespace: &str, all: &mut BTreeSet<Address>, report: &mut Report) {
    let lists = node.entries(report);
    report.unknown_keys(lists, &EXTERNAL.map(|(list, _)| list));
    for (list, entry) in lists {
        all.extend(addresses(list, &entry.node, namespace, report));
    }
}

/// Returns the addresses of the names in a list such as `policies`.
fn addresses(list: &str, node: &Node, namespace: &str, report: &mut Report) -> Vec<Address> {
    let nodes = node.list(report);
    let address = |node: &Node| {
        external_address(namespace, list, &valid_path(node.text(report)?, &node.origin, report)?)
    };
    nodes.iter().filter_map(address).collect()
}
