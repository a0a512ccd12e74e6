//! Converts between references and the accessors and IDs of a cluster.

use serde_json::Value;

use super::Live;
use crate::reference::{Reference, escape, references, resolve};
use crate::{Address, Fields, Item, Kind, Secrets, identity};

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
        let parts = parts.or(address.path.strip_prefix(identity::METHODS).map(|it| ("mfa", it)));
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
            let id = || self.id(&reference.address(&item.address)?);
            let (found, noun, name) = match reference {
                Reference::Secret(name) => (secrets.get(name), "secret", name),
                Reference::Group(name) => (id(), "group", name),
                Reference::Entity(name) => (id(), "entity", name),
                Reference::Mfa(name) => (id(), "MFA method", name),
                Reference::Accessor(path) => {
                    let mount = self.mounts.0.get(&item.address.sibling(format!("auth/{path}")));
                    (mount.and_then(|it| it.accessor.as_deref()), "auth method", path)
                }
            };
            found.map(str::to_owned).ok_or_else(|| format!("the {noun} {name:?} is not available"))
        })
    }
}

/// Returns the objects whose IDs an item needs. The owner of an alias comes last.
pub(crate) fn referents(item: &Item) -> Vec<Address> {
    let own = (item.kind == Kind::GroupAlias).then(|| Reference::Group(item.name()));
    let own = own.or(identity::alias_parts(&item.address.path).map(|it| Reference::Entity(it.0)));
    item.fields
        .values()
        .flat_map(references)
        .chain(own)
        .filter_map(|it| it.address(&item.address))
        .collect()
}
