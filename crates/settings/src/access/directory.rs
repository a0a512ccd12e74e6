//! Everything that decides access, as a document declares it or as a cluster has it.

mod read;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use vaultyard_access::ListOrder;

use super::methods::{self, Endpoint, Entry};
use super::object::Object;
use crate::identity::{self, ALIASES, ENFORCEMENTS, ENTITIES};
use crate::mounts::Mounts;
use crate::reference::{Reference, references};
use crate::{Address, Fields, Item, Kind, Settings};

/// The policies, roles, users, groups, entities and aliases of a cluster or a document.
#[derive(Debug, Clone, Default)]
pub struct Directory {
    /// The objects by their [key](Self::key).
    pub(super) objects: BTreeMap<Address, Object>,
    pub(super) mounts: Mounts,
    /// The key of each group and entity, by its ID.
    ids: BTreeMap<String, Address>,
    /// The paths that may give policies in a way that is not modelled, each with the reason.
    pub(super) doubts: BTreeMap<Address, String>,
    /// The objects that the document lists as managed elsewhere.
    pub(super) external: BTreeSet<Address>,
    /// Whether it was read from a cluster, so that whatever it lacks does not exist.
    pub(super) is_complete: bool,
    pub(super) list_order: ListOrder,
}

impl From<&Settings> for Directory {
    fn from(settings: &Settings) -> Self {
        let mounts = Mounts::declared(&settings.items);
        let mut directory = Self { mounts, list_order: ListOrder::Unknown, ..Self::default() };
        // A configuration reveals the least about an external auth method, so it comes last.
        let (last, first): (Vec<_>, Vec<_>) =
            settings.items.iter().partition(|it| it.address.path.contains("/config"));
        for item in first.into_iter().chain(last) {
            if let (None, Some((mount, kind))) =
                (directory.mounts.find(&item.address), methods::guess(&item.address.path))
            {
                directory.mounts.insert(
                    item.address.sibling(mount),
                    [("type".to_owned(), json!(kind))].into(),
                    None,
                );
            }
            directory.write(item, &item.fields);
        }
        directory.declare(settings);
        directory
    }
}

impl Directory {
    /// Returns whether a change of this item can change any principal's access.
    pub(crate) fn depends_on(item: &Item) -> bool {
        matches!(item.kind, Kind::Policy | Kind::AuthMethod | Kind::Namespace)
            || ["auth/", "identity/"].iter().any(|it| item.address.path.starts_with(it))
    }

    /// Returns an address in lower case, as far as the server ignores case.
    pub(super) fn key(&self, address: &Address) -> Address {
        match (self.mounts.find(address), identity::alias_parts(&address.path)) {
            (_, Some((entity, mount))) => {
                address.sibling(format!("{ALIASES}{}/{mount}", entity.to_lowercase()))
            }
            (Some((_, it, _)), _)
                if it.backend == "auth/token" || methods::has_free_names(&it.backend) =>
            {
                address.clone()
            }
            (Some((mount, _, rest)), _) => {
                address.sibling(format!("{}/{}", mount.path, rest.to_lowercase()))
            }
            (None, _) => address.clone(),
        }
    }

    /// Returns the objects of all namespaces whose paths have this prefix, each with its key and the rest of its path.
    pub(super) fn below(&self, prefix: &str) -> impl Iterator<Item = (&Address, &str, &Object)> {
        self.objects
            .iter()
            .filter_map(move |(key, it)| Some((key, it.path.strip_prefix(prefix)?, it)))
    }

    /// Returns the key of the group or entity that an ID or a reference names.
    pub(super) fn identity(&self, near: &Address, value: &Value) -> Option<Address> {
        let referent = references(value).first().and_then(|it| it.address(near));
        referent.map(|it| self.key(&it)).or_else(|| self.ids.get(value.as_str()?).cloned())
    }

    /// Returns the path of the auth method that an accessor or a reference names.
    pub(super) fn method(&self, near: &Address, value: &Value) -> Option<Address> {
        if let [Reference::Accessor(path)] = references(value)[..] {
            return Some(near.sibling(format!("auth/{path}")));
        }
        self.mounts.with_accessor(&near.namespace, value.as_str()?).cloned()
    }

    /// Returns the present address of the entity alias that an item declares.
    pub(crate) fn same_alias(&self, item: &Item) -> Option<Address> {
        self.alias(&item.address, identity::alias_parts(&item.address.path)?.1, item.text("name")?)
    }

    fn alias(&self, near: &Address, mount: &str, name: &str) -> Option<Address> {
        let aliases = self
            .objects
            .range(near.sibling(ALIASES)..)
            .take_while(|it| it.0.namespace == near.namespace);
        let mut aliases = aliases.map_while(|(_, it)| Some((identity::alias_parts(&it.path)?, it)));
        aliases
            .find(|((_, at), it)| *at == mount && it.text("name").eq_ignore_ascii_case(name))
            .map(|it| near.sibling(&it.1.path))
    }

    /// Returns the address of the object that a write to this item changes, or the reason if that is not known.
    fn target(&self, item: &Item) -> Result<Option<Address>, String> {
        let (address, path) = (&item.address, item.address.path.as_str());
        let unknown = || format!("Vaultyard does not know which policies {address} gives");
        match self.mounts.find(address) {
            _ if matches!(item.kind, Kind::Policy | Kind::Group | Kind::GroupAlias) => {
                Ok(Some(address.clone()))
            }
            _ if path.starts_with(ENTITIES) || path.starts_with(ENFORCEMENTS) => {
                Ok(Some(address.clone()))
            }
            _ if identity::alias_parts(path).is_some() => Ok(Some(address.clone())),
            _ if path == "identity/entity-alias" => {
                self.raw_alias(item).map(Some).ok_or_else(unknown)
            }
            _ if path.starts_with("identity/oidc/") || path.starts_with("identity/mfa/") => {
                Ok(None)
            }
            Some((mount, it, rest)) if path.starts_with("auth/") => {
                match methods::endpoint(&it.backend, rest) {
                    Endpoint::Entry(_, rest) => {
                        Ok(Some(address.sibling(format!("{}/{rest}", mount.path))))
                    }
                    Endpoint::Harmless => Ok(None),
                    Endpoint::Unknown => Err(unknown()),
                }
            }
            _ if path.starts_with("auth/") || path.starts_with("identity/") => Err(unknown()),
            _ => Ok(None),
        }
    }

    fn raw_alias(&self, Item { address, fields, .. }: &Item) -> Option<Address> {
        let entity = self.identity(address, fields.get("canonical_id")?)?;
        Some(identity::alias_address(
            &entity,
            &self.method(address, fields.get("mount_accessor")?)?,
        ))
    }

    /// Marks the objects that the settings declare.
    pub(crate) fn declare(&mut self, settings: &Settings) {
        self.external = settings.external();
        for item in &settings.items {
            let key = self.target(item).ok().flatten().map(|it| self.key(&it));
            if let Some(object) = key.and_then(|it| self.objects.get_mut(&it)) {
                object.is_declared = true;
            }
        }
    }

    /// Applies a write of these fields. The object keeps its others.
    pub(crate) fn write(&mut self, item: &Item, fields: &Fields) {
        if item.mount_path().is_some() {
            return self.mounts.redeclare(item);
        }
        let address = match self.target(item) {
            Ok(Some(address)) => address,
            Ok(None) => return,
            Err(reason) => return drop(self.doubts.insert(item.address.clone(), reason)),
        };
        if let (Some((_, mount)), Some(name)) =
            (identity::alias_parts(&address.path), item.text("name"))
        {
            if !references(&name.into()).is_empty() {
                self.doubts
                    .insert(address.clone(), format!("the name of {address} is a reference"));
            }
            // The server takes the alias away from the entity that has it.
            if let Some(alias) = self.alias(&address, mount, name) {
                self.objects.remove(&self.key(&alias));
            }
        }
        let object = self.objects.entry(self.key(&address));
        let object = object.or_insert_with(|| Object { path: address.path, ..Object::default() });
        // `policies` is the former name of `token_policies`, and writing either one sets both.
        if fields.get("policies").is_some_and(|it| !it.is_null()) {
            object.fields.remove("token_policies");
        }
        object.fields.extend(
            fields.iter().filter(|it| !it.1.is_null()).map(|(name, it)| (name.clone(), it.clone())),
        );
    }

    /// Applies the deletion of an item, with everything that it contains.
    pub(crate) fn delete(&mut self, item: &Item) {
        let inside = item
            .mount_path()
            .or_else(|| (item.kind == Kind::Namespace).then(|| item.address.sibling(item.name())));
        if let Some(prefix) = inside.map(|it| format!("{it}/")) {
            let stays = |address: &Address| !format!("{address}/").starts_with(&prefix);
            self.objects.retain(|address, _| stays(address));
            self.doubts.retain(|address, _| stays(address));
            return self.mounts.0.retain(|address, _| stays(address));
        }
        self.doubts.remove(&item.address);
        if self.objects.remove(&self.key(&item.address)).is_none()
            && item.address.path.ends_with("/policies")
        {
            self.write(item, &[("policies".to_owned(), json!([]))].into());
        }
    }

    /// Returns the auth method of a role, user or mapping, and what the object stands for.
    pub(super) fn entry(&self, key: &Address) -> Option<(&Address, &str, Entry)> {
        let (mount, it, rest) = self.mounts.find(key)?;
        let Endpoint::Entry(entry, _) = methods::endpoint(&it.backend, rest) else { return None };
        Some((mount, &it.backend, entry))
    }
}
