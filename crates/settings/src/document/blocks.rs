//! Flattens `each` and `namespaces` into a list of expanded sections.

use std::collections::btree_map;

use super::expand::{Expander, Names, Scope};
use super::files::Files;
use super::items::valid_path;
use super::node::{Entry, Map, Node, Value};
use super::report::Report;

/// The sections that are allowed everywhere.
const SECTIONS: [&str; 15] = [
    "values",
    "policies",
    "groups",
    "entities",
    "auth",
    "engines",
    "paths",
    "once",
    "access",
    "each",
    "namespaces",
    "external",
    "uncheckedPolicies",
    "remove",
    "moved",
];
/// The keys that are allowed only at the top level.
const OPTIONS: [&str; 2] = ["drift", "undeclaredAccess"];
/// The size counted for each block, so that loops with empty bodies also reach the limit.
const BLOCK_SIZE: usize = 256;

/// One expanded section.
pub(super) struct Block {
    pub(super) namespace: String,
    pub(super) section: &'static str,
    pub(super) node: Node,
}

/// Expands the `spec` of every document. Their `values` are shared.
pub(super) fn expand(
    mut specs: Vec<Map>,
    files: Option<&mut Files<'_>>,
    report: &mut Report,
) -> Vec<Block> {
    let mut values = Map::new();
    for entry in specs.iter_mut().filter_map(|spec| spec.remove("values")) {
        merge(&mut values, entry.node.entries(report).clone(), report);
    }
    let scope = Scope { parent: None, names: Names::Values(&values) };
    let mut walk = Walk { expander: Expander::new(files, report), blocks: Vec::new() };
    for spec in &specs {
        walk.sections(spec, &OPTIONS, "", &scope);
        for (option, entry) in OPTIONS.into_iter().filter_map(|it| Some((it, spec.get(it)?))) {
            walk.push("", option, &entry.node, &scope);
        }
    }
    walk.blocks
}

fn merge(values: &mut Map, more: Map, report: &mut Report) {
    for (key, entry) in more {
        match values.entry(key) {
            btree_map::Entry::Vacant(vacant) => _ = vacant.insert(entry),
            btree_map::Entry::Occupied(mut first) => {
                match (&mut first.get_mut().node.value, entry.node.value) {
                    (Value::Map(values), Value::Map(more)) => merge(values, more, report),
                    _ => {
                        let subject = format!("the value {:?}", first.key());
                        report.duplicate(&subject, &first.get().origin, &entry.origin);
                    }
                }
            }
        }
    }
}

struct Walk<'a, 'f> {
    expander: Expander<'a, 'f>,
    blocks: Vec<Block>,
}

impl Walk<'_, '_> {
    /// Expands the sections of a map. The caller handles its `other` keys.
    fn sections(&mut self, map: &Map, other: &[&str], namespace: &str, scope: &Scope<'_>) {
        self.expander.report.unknown_keys(map, &[&SECTIONS, other].concat());
        let values = map.get("values").map(|entry| entry.node.entries(self.expander.report));
        let local =
            values.map(|values| Scope { parent: Some(scope), names: Names::Values(values) });
        let scope = local.as_ref().unwrap_or(scope);
        for section in SECTIONS {
            let Some(Entry { node, .. }) = map.get(section) else { continue };
            match section {
                "values" => {}
                "each" => {
                    for each in node.list(self.expander.report) {
                        self.each(each, namespace, scope);
                    }
                }
                "namespaces" => {
                    for (name, entry) in node.entries(self.expander.report) {
                        self.namespace(name, entry, namespace, scope);
                    }
                }
                _ => self.push(namespace, section, node, scope),
            }
        }
    }

    fn push(&mut self, namespace: &str, section: &'static str, node: &Node, scope: &Scope<'_>) {
        self.expander.expands_files = section == "policies";
        let node = self.expander.node(node, scope);
        self.expander.expands_files = false;
        self.blocks.push(Block { namespace: namespace.to_owned(), section, node });
    }

    fn each(&mut self, each: &Node, namespace: &str, scope: &Scope<'_>) -> Option<()> {
        self.expander.charge(BLOCK_SIZE, &each.origin)?;
        let body = each.map(self.expander.report)?;
        let (Some(of), Some(name)) = (each.get("of"), each.get("as")) else {
            let hint = "for example, `of: teams` and `as: team`";
            self.expander.report.hinted(&each.origin, "`each` needs `of` and `as`", hint);
            return None;
        };
        let name = name.text(self.expander.report)?;
        let collection = match &of.value {
            Value::Text(name) if !name.contains("$(") => {
                self.expander.value(name, &of.origin, scope)?
            }
            _ => self.expander.node(of, scope),
        };
        let entries: Vec<(Option<Node>, &Node)> = match &collection.value {
            Value::List(nodes) => nodes.iter().map(|node| (None, node)).collect(),
            Value::Map(map) => {
                let key = |key: &str, entry: &Entry| Node::from_json(&key.into(), &entry.origin);
                map.iter().map(|(name, entry)| (Some(key(name, entry)), &entry.node)).collect()
            }
            _ if collection.is_null() => Vec::new(),
            _ => collection.mismatch("a list or a map", self.expander.report)?,
        };
        for (key, entry) in entries {
            self.expander.charge(BLOCK_SIZE * body.len(), &each.origin)?;
            let names = Names::Variable { name, key: key.as_ref(), entry };
            self.sections(body, &["of", "as"], namespace, &Scope { parent: Some(scope), names });
        }
        Some(())
    }

    /// Expands a namespace. Its own item is left to the section `namespaces`, which holds only its metadata.
    fn namespace(
        &mut self,
        name: &str,
        entry: &Entry,
        parent: &str,
        scope: &Scope<'_>,
    ) -> Option<()> {
        let Entry { origin, node } = entry;
        let body = node.map(self.expander.report)?;
        self.expander.charge(BLOCK_SIZE * body.len() + parent.len(), origin)?;
        let written = self.expander.string(name, origin, scope)?;
        let path = valid_path(&written, origin, self.expander.report)?;
        if path.contains(['/', ' ']) {
            let hint = "declare a nested namespace in the `namespaces` of its parent";
            self.expander.report.hinted(origin, format!("invalid namespace name {path:?}"), hint);
            return None;
        }
        let at = |map| Node { value: Value::Map(map), origin: origin.clone() };
        let metadata = body.get_key_value("metadata").map(|(key, it)| (key.clone(), it.clone()));
        let own = Entry { origin: origin.clone(), node: at(metadata.into_iter().collect()) };
        self.push(parent, "namespaces", &at(Map::from([(written, own)])), scope);
        self.sections(
            body,
            &["metadata"],
            format!("{parent}/{path}").trim_start_matches('/'),
            scope,
        );
        Some(())
    }
}
