//! Parses the `policies` section: HCL text, or a map of rules from which HCL is generated.

use std::collections::BTreeMap;

use serde_json::Value as Json;
use vaultyard_access::{Capabilities, Capability};

use super::items::{Items, by_path};
use super::node::{Entry, Map, Node, Value};
use super::report::Report;
use crate::lint::Inventory;
use crate::{Diagnostic, Kind, Origin};

/// A shorthand that expands to the rules for a KV path.
struct Word {
    name: &'static str,
    version_1: &'static str,
    /// The endpoints between the mount and the secret's path, with their capabilities.
    version_2: &'static [(&'static str, &'static str)],
}

const WORDS: [Word; 5] = [
    Word { name: "list", version_1: "list", version_2: &[("metadata", "list")] },
    Word {
        name: "read",
        version_1: "read list",
        version_2: &[("data", "read"), ("metadata", "read list")],
    },
    Word {
        name: "write",
        version_1: "create read update delete list",
        version_2: &[
            ("data", "create read update patch delete"),
            ("metadata", "read list"),
            ("delete undelete", "update"),
        ],
    },
    Word {
        name: "manage",
        version_1: "create read update delete list",
        version_2: &[
            ("data", "create read update patch delete"),
            ("metadata", "create read update patch delete list"),
            ("delete undelete destroy", "update"),
        ],
    },
    Word {
        name: "deny",
        version_1: "deny",
        version_2: &[("data metadata detailed-metadata subkeys delete undelete destroy", "deny")],
    },
];

pub(super) fn declare(
    node: &Node,
    namespace: &str,
    mounts: &Inventory<'_>,
    items: &mut Items,
    report: &mut Report,
) {
    for (name, Entry { origin, node }) in by_path(node, report) {
        let name = name.to_lowercase();
        let Some(item) = items.declare(Kind::Policy, (namespace, &name), origin, report) else {
            continue;
        };
        if let Some(first) = item.field_origins.get("policy") {
            report.duplicate(&format!("the policy {name:?}"), first, &node.origin);
            continue;
        }
        let text = match &node.value {
            Value::Text(text) => Some(text.clone()),
            Value::Map(map) if !map.is_empty() => {
                let mut rules = Rules { namespace, mounts, rules: BTreeMap::new() };
                rules.add_all(map, report);
                for (pattern, (_, origin)) in &rules.rules {
                    item.field_origins.insert(format!("policy.{pattern}"), (*origin).clone());
                }
                Some(rules.hcl())
            }
            _ => node.mismatch("HCL text or at least one rule", report),
        };
        item.set("policy", text.into(), &node.origin, report);
    }
}

/// The rules of one policy, by pattern.
struct Rules<'a> {
    namespace: &'a str,
    mounts: &'a Inventory<'a>,
    rules: BTreeMap<String, (Capabilities, &'a Origin)>,
}

impl<'a> Rules<'a> {
    fn add_all(&mut self, map: &'a Map, report: &mut Report) {
        for (pattern, Entry { origin, node }) in map {
            let pattern = pattern.strip_prefix('/').unwrap_or(pattern);
            match &node.value {
                Value::Text(word) => self.add_word(pattern, word, origin, report),
                Value::List(nodes) if !nodes.is_empty() => {
                    let names = nodes
                        .iter()
                        .filter_map(|node| capability(node.text(report)?, &node.origin, report));
                    self.add(pattern.to_owned(), names.collect(), origin);
                }
                _ => _ = node.mismatch::<()>("at least one capability, or a KV shorthand", report),
            }
        }
    }

    fn add(&mut self, pattern: String, more: Capabilities, origin: &'a Origin) {
        let (capabilities, _) = self.rules.entry(pattern).or_insert((more, origin));
        *capabilities = *capabilities | more;
    }

    fn add_word(&mut self, pattern: &str, word: &str, origin: &'a Origin, report: &mut Report) {
        let mount = self.mounts.mount_of(self.namespace, pattern);
        let Some((mount, version)) = mount.and_then(|it| Some((it, it.kv_version()?))) else {
            let message =
                format!("{pattern} is not in a declared KV mount, so it cannot use a shorthand");
            return report.hinted(origin, message, "list the capabilities, such as [read]");
        };
        let Some(word) = WORDS.iter().find(|it| it.name == word) else {
            return report.not_one_of(origin, "KV shorthand", word, &WORDS.map(|it| it.name));
        };
        if version == 1 {
            return self.add(pattern.to_owned(), capabilities(word.version_1), origin);
        }
        let (mount, secret) = (mount.path, mount.rest.unwrap_or_default());
        if secret.starts_with("data/") || secret.starts_with("metadata/") {
            let message =
                format!("the KV shorthand for {pattern} already adds data/ and metadata/");
            report.warn(Diagnostic::new(origin, message).hint("write the path as `bao kv` does"));
        }
        for (endpoints, names) in word.version_2 {
            for endpoint in endpoints.split(' ') {
                self.add(format!("{mount}/{endpoint}/{secret}"), capabilities(names), origin);
            }
        }
    }

    fn hcl(&self) -> String {
        let rule = |(pattern, (names, _)): (&String, &(Capabilities, _))| {
            let names: Vec<String> = names.iter().map(|name| format!("\"{name}\"")).collect();
            let pattern = Json::from(pattern.as_str());
            format!("path {pattern} {{\n  capabilities = [{}]\n}}\n", names.join(", "))
        };
        self.rules.iter().map(rule).collect()
    }
}

/// Parses the name of a capability.
pub(super) fn capability(name: &str, origin: &Origin, report: &mut Report) -> Option<Capability> {
    let capability = name.parse().ok();
    if capability.is_none() {
        let all = Capability::GRANTS.into_iter().chain([Capability::Deny]).map(Capability::name);
        report.not_one_of(origin, "capability", name, &all.collect::<Vec<_>>());
    }
    capability
}

/// Parses the capabilities of a [`Word`].
fn capabilities(names: &str) -> Capabilities {
    names.split(' ').filter_map(|name| name.parse().ok()).collect()
}
