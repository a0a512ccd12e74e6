//! Parses the `auth`, `engines` and `paths` sections.

use serde_json::Value as Json;

use super::items::{Items, by_path, string, valid_path};
use super::node::{Entry, Node, Value};
use super::report::Report;
use crate::{Item, Kind};

/// The keys of a mount that are its own string fields.
pub(crate) const STRINGS: [&str; 4] = ["type", "description", "plugin_name", "plugin_version"];
/// The keys of a mount that are its own boolean fields.
pub(crate) const FLAGS: [&str; 3] = ["local", "seal_wrap", "external_entropy_access"];
/// The keys of a mount that declare other items.
const CHILDREN: [&str; 3] = ["paths", "issuers", "once"];

/// Declares the mounts of one section, and the items below them.
pub(super) fn declare(
    kind: Kind,
    node: &Node,
    namespace: &str,
    items: &mut Items,
    report: &mut Report,
) {
    for (name, Entry { origin, node }) in by_path(node, report) {
        let Some(keys) = node.map(report) else { continue };
        report
            .unknown_keys(keys, &[&STRINGS[..], &FLAGS, &["options", "tune"], &CHILDREN].concat());
        // An entry with only children adds them to a mount that is built in or declared elsewhere.
        let is_mount = keys.is_empty() || keys.keys().any(|key| !CHILDREN.contains(&key.as_str()));
        if is_mount && let Some(item) = items.declare(kind, (namespace, &name), origin, report) {
            keys.iter().for_each(|(key, entry)| field(item, key, entry, report));
        }
        let mount = if kind == Kind::AuthMethod { format!("auth/{name}/") } else { name + "/" };
        for (key, Entry { node, .. }) in keys {
            match key.as_str() {
                "paths" => paths(Kind::Path, node, (namespace, &mount), items, report),
                "once" => paths(Kind::Once, node, (namespace, &mount), items, report),
                "issuers" => {
                    paths(
                        Kind::Issuer,
                        node,
                        (namespace, &format!("{mount}issuer/")),
                        items,
                        report,
                    );
                }
                _ => {}
            }
        }
    }
}

fn field(item: &mut Item, key: &str, Entry { origin, node }: &Entry, report: &mut Report) {
    match (key, &node.value) {
        ("tune", _) => item.extend("config", node, Node::json, report),
        ("options", _) => item.extend("options", node, string, report),
        _ if STRINGS.contains(&key) => item.set(key, string(node, report), origin, report),
        (_, Value::Literal(flag @ Json::Bool(_), _)) if FLAGS.contains(&key) => {
            item.set(key, flag.clone(), origin, report);
        }
        _ if FLAGS.contains(&key) => _ = node.mismatch::<()>("true or false", report),
        _ => {}
    }
}

/// Declares a map from paths to their fields. One-time actions may also be a list of paths or of such maps.
pub(super) fn paths(
    kind: Kind,
    node: &Node,
    (namespace, prefix): (&str, &str),
    items: &mut Items,
    report: &mut Report,
) {
    match &node.value {
        Value::List(nodes) if kind == Kind::Once => {
            nodes.iter().for_each(|node| paths(kind, node, (namespace, prefix), items, report));
        }
        Value::Text(path) if kind == Kind::Once => {
            if let Some(path) = valid_path(path, &node.origin, report) {
                items.declare(kind, (namespace, &format!("{prefix}{path}")), &node.origin, report);
            }
        }
        _ => {
            for (path, Entry { origin, node }) in by_path(node, report) {
                let path = format!("{prefix}{path}");
                if let Some(item) = items.declare(kind, (namespace, &path), origin, report) {
                    item.set_all(node, report);
                }
            }
        }
    }
}

/// Requires a type for each mount, and normalises KV versions to the server's form.
pub(super) fn finish(items: &mut Items, report: &mut Report) {
    for item in items.0.values_mut() {
        let Some(mount) = item.mount_path() else { continue };
        if !item.fields.contains_key("type") {
            report.error(&item.origin, format!("the mount {mount} has no `type`"));
        }
        let version = match item.text("type") {
            Some("kv-v1") => "1",
            Some("kv-v2") => "2",
            _ => continue,
        };
        item.fields.insert("type".to_owned(), "kv".into());
        let options = item.fields.entry("options".to_owned()).or_default();
        let declared = std::mem::replace(&mut options["version"], version.into());
        if !declared.is_null() && declared != version {
            let message = format!("the version of {mount} contradicts its type kv-v{version}");
            report.hinted(item.origin_of("options.version"), message, "remove `options.version`");
        }
    }
}
