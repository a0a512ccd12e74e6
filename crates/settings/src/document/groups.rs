//! Parses the `groups` section.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::items::{Items, by_path, string, valid_path};
use super::node::{Entry, Node};
use super::report::Report;
use crate::Kind;

const KEYS: [&str; 6] = ["type", "policies", "metadata", "alias", "groups", "entities"];

pub(super) fn declare(node: &Node, namespace: &str, items: &mut Items, report: &mut Report) {
    for (name, Entry { origin, node }) in by_path(node, report) {
        let keys = node.entries(report);
        report.unknown_keys(keys, &KEYS);
        let Some(group) = items.declare(Kind::Group, (namespace, &name), origin, report) else {
            continue;
        };
        for (key, Entry { origin, node }) in keys {
            let (field, value) = match key.as_str() {
                "type" => ("type", string(node, report)),
                "policies" => ("policies", policies(node, report)),
                "groups" => ("member_group_ids", members("group", node, report)),
                "entities" => ("member_entity_ids", members("entity", node, report)),
                "metadata" => {
                    group.extend("metadata", node, string, report);
                    continue;
                }
                _ => continue,
            };
            group.set(field, value, origin, report);
        }
        if let Some(node) = node.get("alias") {
            alias(node, (namespace, &name), items, report);
        }
    }
}

fn policies(node: &Node, report: &mut Report) -> Json {
    let names = node.list(report).iter().filter_map(|node| node.text(report));
    names.map(str::to_lowercase).collect()
}

fn members(function: &str, node: &Node, report: &mut Report) -> Json {
    let nodes = node.list(report);
    let member = |node: &Node| {
        let name = valid_path(node.text(report)?, &node.origin, report)?;
        if name.contains(['(', ')']) {
            report.error(&node.origin, "the name of a member cannot contain parentheses");
        }
        Some(format!("$({function} {name})"))
    };
    nodes.iter().filter_map(member).collect()
}

fn alias(node: &Node, group: (&str, &str), items: &mut Items, report: &mut Report) {
    let aliases = by_path(node, report);
    if aliases.len() > 1 {
        let hint = "declare one group for each alias, and list these in the `groups` of this one";
        return report.hinted(&node.origin, "a group can have only one alias", hint);
    }
    for (mount, Entry { origin, node }) in aliases {
        if let Some(alias) = items.declare(Kind::GroupAlias, group, origin, report) {
            alias.set("name", string(node, report), origin, report);
            alias.fields.insert("mount_accessor".to_owned(), format!("$(accessor {mount})").into());
        }
    }
}

/// Gives each group an explicit type, which the server cannot change later.
pub(super) fn finish(items: &mut Items, report: &mut Report) {
    let aliases = items.0.values().filter(|item| item.kind == Kind::GroupAlias);
    let aliased: BTreeSet<_> = aliases
        .map(|it| it.address.sibling(format!("{}{}", Kind::Group.prefix(), it.name())))
        .collect();
    for group in items.0.values_mut().filter(|item| item.kind == Kind::Group) {
        let has_alias = aliased.contains(&group.address);
        let default = if has_alias { "external" } else { "internal" };
        group.fields.entry("type".to_owned()).or_insert_with(|| default.into());
        let has_members = group.fields.keys().any(|field| field.starts_with("member_"));
        let problem = match group.text("type") {
            Some("internal") if has_alias => "has an alias, so its type must be external",
            Some("external") if has_members => "is external, so its members come from its alias",
            Some("internal" | "external") | None => continue,
            Some(_) => "must have the type internal or external",
        };
        report.error(group.origin_of("type"), format!("the group {:?} {problem}", group.name()));
    }
}
