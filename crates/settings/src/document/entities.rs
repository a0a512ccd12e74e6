//! Parses the `entities` section, and completes aliases and MFA methods.

use std::collections::BTreeMap;

use super::items::{Items, by_path, string, valid_path};
use super::node::{Entry, Node};
use super::report::Report;
use crate::identity::{self, ENTITIES, METHOD_TYPES, METHODS};
use crate::{Address, Kind};

pub(super) fn declare(node: &Node, namespace: &str, items: &mut Items, report: &mut Report) {
    for (name, Entry { origin, node }) in by_path(node, report) {
        let (keys, address) =
            (node.entries(report), Address::new(namespace, format!("{ENTITIES}{name}")));
        report.unknown_keys(keys, &["policies", "metadata", "disabled", "aliases"]);
        let Some(entity) = items.declare(Kind::Path, (namespace, &address.path), origin, report)
        else {
            continue;
        };
        for (key, Entry { origin, node }) in keys {
            match key.as_str() {
                "metadata" => entity.extend(key, node, string, report),
                "policies" | "disabled" => entity.set(key, node.json(report), origin, report),
                _ => {}
            }
        }
        for (mount, Entry { origin, node }) in
            node.get("aliases").map(|it| by_path(it, report)).unwrap_or_default()
        {
            let alias =
                identity::alias_address(&address, &address.sibling(format!("auth/{mount}")));
            if name.contains('/') {
                report.error(origin, "an entity with aliases cannot have `/` in its name");
            } else if let Some(alias) =
                items.declare(Kind::Path, (namespace, &alias.path), origin, report)
            {
                alias.set("name", string(node, report), origin, report);
            }
        }
    }
}

pub(super) fn finish(items: &mut Items, report: &mut Report) {
    // The server's own path for creating a method has the name in a field.
    let is_collection =
        |it: &Address| it.path.strip_prefix(METHODS).is_some_and(|it| METHOD_TYPES.contains(&it));
    let unnamed: Vec<_> = items
        .0
        .extract_if(.., |address, it| it.kind == Kind::Path && is_collection(address))
        .collect();
    for (address, mut method) in unnamed {
        let name = method.fields.remove("method_name");
        let Some(name) = name.and_then(|it| valid_path(it.as_str()?, &method.origin, report))
        else {
            report.hinted(
                &method.origin,
                format!("the MFA method {address} has no name"),
                format!("write {}/NAME", address.path),
            );
            continue;
        };
        method.address.path += &format!("/{name}");
        if let Some(other) = items.0.insert(method.address.clone(), method.clone()) {
            report.duplicate(&method.address.to_string(), &method.origin, &other.origin);
        }
    }
    let mut aliases = BTreeMap::new();
    for item in items.0.values_mut() {
        match identity::alias_parts(&item.address.path) {
            Some((_, mount)) => drop(
                item.fields
                    .insert("mount_accessor".to_owned(), format!("$(accessor {mount})").into()),
            ),
            None if item.kind == Kind::GroupAlias => {}
            None => continue,
        }
        let [name, accessor] =
            ["name", "mount_accessor"].map(|it| item.text(it).unwrap_or_default());
        let key =
            (item.address.namespace.clone(), item.kind, name.to_lowercase(), accessor.to_owned());
        if name.is_empty() {
            report.error(&item.origin, format!("the alias {} has no name", item.address));
        } else if let Some(first) = aliases.insert(key, item.origin.clone()) {
            report.duplicate(&format!("the alias {name:?}"), &first, &item.origin);
        }
    }
}
