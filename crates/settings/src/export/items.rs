//! Converts each kind of item to its document form.

use serde_json::{Value, json};

use crate::document::mounts::{FLAGS, STRINGS};
use crate::lint::Inventory;
use crate::reference::{Reference, escape, references};
use crate::{Item, Kind};

/// Adds an item to the sections of its namespace.
pub(super) fn add_item(sections: &mut Value, item: &Item, inventory: &Inventory<'_>) {
    let name = escape(item.name());
    let fields = escape_keys(&json!(item.fields));
    match item.kind {
        Kind::Policy => sections["policies"][name] = fields["policy"].clone(),
        Kind::Namespace => {
            let metadata = non_empty(&fields["custom_metadata"]).map(|map| ("metadata", map));
            prepend(&mut sections["namespaces"][name], metadata);
        }
        Kind::AuthMethod => prepend(&mut sections["auth"][name], mount(&fields)),
        Kind::Engine => prepend(&mut sections["engines"][name], mount(&fields)),
        Kind::Group => prepend(&mut sections["groups"][name], group(&fields)),
        Kind::GroupAlias => {
            if let [Reference::Accessor(mount)] = references(&fields["mount_accessor"])[..] {
                sections["groups"][name]["alias"][mount] = fields["name"].clone();
            }
        }
        Kind::Issuer => {
            if let Some((mount, name)) = name.rsplit_once("/issuer/") {
                sections["engines"][mount]["issuers"][name] = fields;
            }
        }
        Kind::Path | Kind::Once => {
            let section = if item.kind == Kind::Path { "paths" } else { "once" };
            let mount = inventory.mount_of(&item.address.namespace, &item.address.path);
            match mount.and_then(|mount| mount.item.zip(mount.rest)) {
                Some((mount, rest)) => {
                    let mounts = if mount.kind == Kind::Engine { "engines" } else { "auth" };
                    sections[mounts][escape(mount.name())][section][escape(rest)] = fields;
                }
                None => sections[section][name] = fields,
            }
        }
    }
}

/// Puts an item's own keys before those of its children.
fn prepend(target: &mut Value, keys: impl IntoIterator<Item = (&'static str, Value)>) {
    let children = target.as_object_mut().map(std::mem::take).unwrap_or_default();
    *target =
        keys.into_iter().map(|(key, value)| (key.to_owned(), value)).chain(children).collect();
}

fn mount(fields: &Value) -> Vec<(&'static str, Value)> {
    let mut fields = fields.clone();
    if fields["type"] == "kv" && fields["options"] == json!({"version": "2"}) {
        (fields["type"], fields["options"]) = ("kv-v2".into(), Value::Null);
    }
    let own = STRINGS.into_iter().chain(FLAGS).map(|key| (key, fields[key].clone()));
    let options = non_empty(&fields["options"]).map(|map| ("options", map));
    let tune = [("tune", fields["config"].clone())];
    own.chain(options).chain(tune).filter(|(_, value)| !value.is_null()).collect()
}

fn group(fields: &Value) -> Vec<(&'static str, Value)> {
    let members = |field: &str| {
        let names = references(fields.get(field)?).into_iter().filter_map(|member| match member {
            Reference::Group(name) | Reference::Entity(name) => Some(name),
            _ => None,
        });
        Some(names.collect())
    };
    let keys = [
        ("type", fields.get("type").filter(|it| *it != "internal").cloned()),
        ("policies", fields.get("policies").cloned()),
        ("metadata", non_empty(&fields["metadata"])),
        ("groups", members("member_group_ids")),
        ("entities", members("member_entity_ids")),
    ];
    keys.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

/// Returns a map unless it is empty or absent.
fn non_empty(value: &Value) -> Option<Value> {
    value.as_object().filter(|map| !map.is_empty()).map(|_| value.clone())
}

/// Escapes the keys, which unlike the values are stored without escapes.
fn escape_keys(value: &Value) -> Value {
    match value {
        Value::Object(map) => map.iter().map(|(key, it)| (escape(key), escape_keys(it))).collect(),
        Value::Array(values) => values.iter().map(escape_keys).collect(),
        other => other.clone(),
    }
}
