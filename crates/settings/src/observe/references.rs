//! Converts between references and the accessors and IDs of a cluster.

use serde_json::Value;

use super::Live;
use crate::reference::{Reference, escape, references, resolve};
use crate::{Address, Fields, Item, Kind, Secrets};

impl Live {
    /// Turns the accessors and IDs in a value back into references.
    pub(crate) fn unresolve(&self, namespace: &str, value: &Value) -> Value {
        match value {
            Value::Array(items) => items.iter().map(|it| self.unresolve(namespace, it)).collect(),
            Value::Object(fields) => fields
                .iter()
                .map(|(name, it)| (name.clone(), self.unresolve(namespace, it)))
                .collect(),
            Value::String(text) => {
                let mut text = escape(text);
                let methods = Address::new(namespace, "auth/")..Address::new(namespace, "auth0");
                for (path, mount) in self.mounts.0.range(methods) {
                    if let Some(accessor) = mount.accessor.as_ref().filter(|it| text.contains(*it))
                    {
                        text = text.replace(
                            accessor,
                            &format!("$(accessor {})", &path.path["auth/".len()..]),
                        );
                    }
                }
                self.references.get(&text).map_or(text, Clone::clone).into()
            }
            other => other.clone(),
        }
    }

    /// Adds an item, and records its ID if it is a group or an entity.
    pub(crate) fn insert(&mut self, address: &Address, fields: Fields) {
        let parts = address.path.strip_prefix("identity/").and_then(|it| it.split_once("/name/"));
        if let (Some((kind, name)), Some(Value::String(id))) = (parts, fields.get("id")) {
            self.references.insert(id.clone(), format!("$({kind} {name})"));
        }
        self.items.insert(address.clone(), fields);
    }

    /// Returns the ID of a group or an entity.
    pub(crate) fn id(&self, address: &Address) -> Option<&str> {
        self.items.get(address)?.get("id")?.as_str()
    }

    /// Replaces the references in one of an item's values.
    ///
    /// # Errors
    /// Fails on the first reference that cannot be resolved.
    pub(crate) fn resolve(
        &self,
        item: &Item,
        value: &Value,
        secrets: &Secrets,
    ) -> Result<Value, String> {
        resolve(value, &mut |reference| {
            let id = || self.id(&referent(item, reference)?);
            let (found, noun, name) = match reference {
                Reference::Secret(name) => (secrets.get(name), "secret", name),
                Reference::Group(name) => (id(), "group", name),
                Reference::Entity(name) => (id(), "entity", name),
                Reference::Accessor(path) => {
                    let mount = self.mounts.0.get(&item.address.sibling(format!("auth/{path}")));
                    (mount.and_then(|it| it.accessor.as_deref()), "auth method", path)
                }
            };
            found.map(str::to_owned).ok_or_else(|| format!("the {noun} {name:?} is not available"))
        })
    }
}

/// Returns the address of the group or entity that a reference names.
fn referent(item: &Item, reference: Reference<'_>) -> Option<Address> {
    match reference {
        Reference::Group(name) => Some(item.address.sibling(format!("identity/group/name/{name}"))),
        Reference::Entity(name) => {
            Some(item.address.sibling(format!("identity/entity/name/{name}")))
        }
        Reference::Secret(_) | Reference::Accessor(_) => None,
    }
}

/// Returns the groups and entities whose IDs an item needs.
pub(crate) fn referents(item: &Item) -> Vec<Address> {
    let own = (item.kind == Kind::GroupAlias).then(|| Reference::Group(item.name()));
    item.fields
        .values()
        .flat_map(references)
        .chain(own)
        .filter_map(|it| referent(item, it))
        .collect()
}
