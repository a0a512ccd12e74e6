//! Writes settings as a `VaultSettings` document.

mod items;
mod yaml;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use vaultyard_manifest::API_VERSION;

use crate::document::KIND;
use crate::document::items::valid_path;
use crate::document::report::Report;
use crate::lint::{self, Inventory};
use crate::reference::escape;
use crate::{AccessTest, Diagnostic, Expectation, Item, Kind, Settings};

/// The order of the sections in the document.
const ORDER: [&str; 12] = [
    "drift",
    "metadata",
    "external",
    "uncheckedPolicies",
    "policies",
    "groups",
    "auth",
    "engines",
    "paths",
    "once",
    "access",
    "remove",
];

/// Returns a document that loads as `settings`.
///
/// A secret in a field becomes a reference, and an item that a document cannot declare is left out. Comments list both.
pub fn document(name: &str, settings: &Settings) -> String {
    let (text, notes) = with_notes(name, settings);
    let comment =
        |note: &Diagnostic| format!("# {}\n", note.message.replace(char::is_control, " "));
    notes.iter().map(comment).chain([text]).collect()
}

/// Returns the document, and a note for each difference from `settings`.
pub(crate) fn with_notes(name: &str, settings: &Settings) -> (String, Vec<Diagnostic>) {
    let mut notes = Vec::new();
    let items = declarable(&settings.items, &mut notes);
    let inventory = Inventory::new(&items, &BTreeSet::new());
    let mut spec = json!({"drift": settings.drift});
    let mut external = BTreeMap::<_, BTreeSet<String>>::new();
    for item in &items {
        let sections = sections(&mut spec, &item.address.namespace);
        items::add_item(sections, item, &inventory);
        if item.kind == Kind::Policy && !lint::mistakes(item, &inventory).is_empty() {
            push(&mut sections["uncheckedPolicies"], escape(item.name()).into());
        }
        for dangling in lint::dangling(item, &inventory) {
            let (list, name) = dangling.external();
            external.entry((&item.address.namespace, list)).or_default().insert(escape(name));
        }
    }
    for ((namespace, list), names) in external {
        sections(&mut spec, namespace)["external"][list] = json!(names);
    }
    for test in &settings.tests {
        push(&mut sections(&mut spec, &test.namespace)["access"], access_test(test));
    }
    for address in &settings.remove {
        push(&mut spec["remove"], escape(&address.removal_name()).into());
    }
    sort_sections(&mut spec);
    let root =
        json!({"apiVersion": API_VERSION, "kind": KIND, "metadata": {"name": name}, "spec": spec});
    (yaml::block(&root, 0), notes)
}

/// Returns the items that a document may contain, without their secrets.
fn declarable(items: &[Item], notes: &mut Vec<Diagnostic>) -> Vec<Item> {
    let inventory = Inventory::new(items, &BTreeSet::new());
    let mut result = Vec::new();
    for item in items {
        let is_valid =
            valid_path(&escape(&item.address.path), &item.origin, &mut Report::default());
        let invalid = is_valid.is_none().then(|| "its path is invalid".to_owned());
        if let Some(reason) = invalid.or_else(|| Some(lint::refusal(item, &inventory)?.0)) {
            notes.push(Diagnostic::new(
                &item.origin,
                format!("{} is left out: {reason}", item.address),
            ));
            continue;
        }
        let mut item = item.clone();
        if item.kind.prefix().is_empty() {
            let mut replaced = BTreeSet::new();
            for (field, value) in &mut item.fields {
                replace_secrets(&format!("{}-{field}", item.address), field, value, &mut replaced);
            }
            notes.extend(replaced.into_iter().map(|name| {
                Diagnostic::new(
                    &item.origin,
                    format!("add the secret {name} to spec.settingsSecrets"),
                )
            }));
        }
        result.push(item);
    }
    result
}

fn replace_secrets(name: &str, field: &str, value: &mut Value, replaced: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => fields.iter_mut().for_each(|(field, value)| {
            replace_secrets(&format!("{name}-{field}"), field, value, replaced);
        }),
        Value::Array(values) => values.iter_mut().enumerate().for_each(|(index, value)| {
            replace_secrets(&format!("{name}-{index}"), field, value, replaced);
        }),
        _ if lint::is_literal_secret(field, value) => {
            let name = secret_name(name);
            *value = format!("$(secret {name})").into();
            replaced.insert(name);
        }
        _ => {}
    }
}

/// Derives the name of a secret from a path or a variable.
pub(crate) fn secret_name(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_lowercase()
}

/// Returns the map that holds the sections of a namespace.
fn sections<'a>(spec: &'a mut Value, namespace: &str) -> &'a mut Value {
    namespace
        .split_terminator('/')
        .fold(spec, |parent, name| &mut parent["namespaces"][escape(name)])
}

fn sort_sections(sections: &mut Value) {
    let Some(map) = sections.as_object_mut() else { return };
    let mut entries: Vec<_> = std::mem::take(map).into_iter().collect();
    entries.sort_by_key(|(key, _)| ORDER.iter().position(|it| it == key).unwrap_or(ORDER.len()));
    map.extend(entries);
    if let Some(Value::Object(children)) = map.get_mut("namespaces") {
        children.values_mut().for_each(sort_sections);
    }
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        _ => *list = json!([item]),
    }
}

fn access_test(test: &AccessTest) -> Value {
    let request = escape(&format!("{} {}", test.capability, test.pattern));
    match &test.expect {
        Expectation::May(who) => json!({"who": escape(who), "may": [request]}),
        Expectation::MayNot(who) => json!({"who": escape(who), "mayNot": [request]}),
        Expectation::Only(all) => {
            json!({"to": request, "only": all.iter().map(|who| escape(who)).collect::<Vec<_>>()})
        }
    }
}
