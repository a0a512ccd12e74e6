//! Finds references to objects that are neither declared nor listed as external.

use serde_json::Value;

use super::inventory::{EXTERNAL, Inventory, canonical, mount_address};
use crate::document::report::Report;
use crate::reference::{Reference, references};
use crate::{Address, Diagnostic, Item, Kind, identity};

/// The fields that attach policies to a token.
const POLICY_FIELDS: [&str; 3] = ["policies", "token_policies", "allowed_policies"];

/// A reference to an object that does not exist.
pub(crate) struct Dangling<'a> {
    pub(crate) address: Address,
    field: &'a str,
    noun: &'static str,
    /// The length of the part of the path that is not the object's name.
    prefix: usize,
}

impl Dangling<'_> {
    /// Returns the list in `external` that would resolve the reference, and the name to add to it.
    pub(crate) fn external(&self) -> (&'static str, &str) {
        let path = &self.address.path;
        let entry = |(list, prefix): (_, &str)| Some((list, path.strip_prefix(prefix)?));
        EXTERNAL.into_iter().find_map(entry).unwrap_or(("paths", path))
    }
}

pub(super) fn check(item: &Item, inventory: &Inventory<'_>, report: &mut Report) {
    for dangling in dangling(item, inventory) {
        let Dangling { address, field, noun, prefix } = &dangling;
        let (prefix, name) = address.path.split_at(*prefix);
        let (list, entry) = dangling.external();
        let message = format!("{} refers to the undeclared {noun} {name:?}", item.address);
        let hint =
            format!("declare it, or add {entry:?} to `external.{list}` if it is managed elsewhere");
        let error = Diagnostic::new(item.origin_of(field), message).hint(hint);
        report.unknown(error, name, inventory.names(address.sibling(prefix)));
    }
    if item.kind == Kind::Issuer && item.fields.contains_key("signedBy") && signer(item).is_none() {
        let message = format!("the `signedBy` of {} must be MOUNT/ISSUER", item.address);
        report.error(item.origin_of("signedBy"), message);
    } else if has_signing_cycle(item, inventory) {
        let message = format!("{} has a cycle in its chain of signers", item.address);
        report.hinted(item.origin_of("signedBy"), message, "a root has no `signedBy`");
    }
}

/// Returns the references of an item that the inventory cannot resolve.
pub(crate) fn dangling<'a>(item: &'a Item, inventory: &Inventory<'_>) -> Vec<Dangling<'a>> {
    let Address { namespace, path } = &item.address;
    let mut found = Vec::new();
    let mut require = |field, noun, prefix: &str, name: &str| {
        let address = canonical(item.address.sibling(format!("{prefix}{name}")));
        if inventory.get(&address).is_none() {
            found.push(Dangling { address, field, noun, prefix: prefix.len() });
        }
    };
    let mount = inventory.mount_of(namespace, path);
    if mount.is_none() {
        let segments = if path.starts_with("auth/") { 2 } else { 1 };
        let guess = path.split('/').take(segments).collect::<Vec<_>>().join("/");
        let address = mount_address(namespace, &guess).path;
        let (prefix, name) = address.split_at(address.rfind('/').map_or(0, |slash| slash + 1));
        require("", "mount", prefix, name);
    }
    let engine = mount.and_then(|mount| mount.engine_type());
    // The policies in an engine's role, such as Nomad's, are those of another system.
    let has_policies = path.starts_with("auth/") || path.starts_with("identity/");
    for (field, value) in &item.fields {
        for reference in references(value) {
            match reference {
                Reference::Accessor(name) => {
                    require(field, "auth method", Kind::AuthMethod.prefix(), name)
                }
                Reference::Group(name) => require(field, "group", Kind::Group.prefix(), name),
                Reference::Entity(name) => require(field, "entity", "identity/entity/name/", name),
                Reference::Mfa(name) => require(field, "MFA method", identity::METHODS, name),
                Reference::Secret(_) => {}
            }
        }
        if has_policies && POLICY_FIELDS.contains(&field.as_str()) {
            names(value).for_each(|name| require(field, "policy", Kind::Policy.prefix(), name));
        }
    }
    if let (Some(mount), Some("database"), Some(name)) = (mount, engine, item.text("db_name")) {
        require("db_name", "database connection", &format!("{}/config/", mount.path), name);
    }
    if let Some((entity, _)) = identity::alias_parts(path) {
        require("", "entity", identity::ENTITIES, entity);
    }
    if let Some((mount, name)) = signer(item) {
        require("signedBy", "issuer", &format!("{mount}/issuer/"), name);
    }
    found
}

/// Returns the names in a list, or in a comma-separated string.
fn names(value: &Value) -> impl Iterator<Item = &str> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let names = values.iter().filter_map(Value::as_str).flat_map(|text| text.split(','));
    names.map(str::trim).filter(|name| !name.is_empty() && !name.contains("$("))
}

/// Returns the mount and name of the issuer that signs this one.
fn signer(item: &Item) -> Option<(&str, &str)> {
    item.text("signedBy").filter(|_| item.kind == Kind::Issuer)?.rsplit_once('/')
}

fn has_signing_cycle(item: &Item, inventory: &Inventory<'_>) -> bool {
    /// The maximum length of a chain of signers.
    const MAX_CHAIN: usize = 32;
    let parent = |item: &&Item| {
        let (mount, name) = signer(item)?;
        inventory.get(&item.address.sibling(format!("{mount}/issuer/{name}")))?
    };
    std::iter::successors(Some(item), parent).nth(MAX_CHAIN).is_some()
}
