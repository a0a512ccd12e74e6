//! Paths for the objects of the identity store that the server addresses only by generated IDs.

use crate::Address;

pub(crate) const ENTITIES: &str = "identity/entity/name/";
/// An entity has at most one alias for each auth method, so an alias is at `ENTITY/MOUNT` below this.
pub(crate) const ALIASES: &str = "identity/entity-alias/";
/// An MFA method is at `TYPE/NAME` below this.
pub(crate) const METHODS: &str = "identity/mfa/method/";
pub(crate) const METHOD_TYPES: [&str; 4] = ["duo", "okta", "pingid", "totp"];
pub(crate) const ENFORCEMENTS: &str = "identity/mfa/login-enforcement/";

pub(crate) fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
}

/// Splits the path of an entity alias into its entity and the name of its auth method.
pub(crate) fn alias_parts(path: &str) -> Option<(&str, &str)> {
    path.strip_prefix(ALIASES)?.split_once('/').filter(|(_, mount)| !is_uuid(mount))
}

/// Returns the address of an entity's alias at an auth method.
pub(crate) fn alias_address(entity: &Address, method: &Address) -> Address {
    let name = entity.path.strip_prefix(ENTITIES).unwrap_or_default().replace('/', "%2f");
    entity.sibling(format!(
        "{ALIASES}{name}/{}",
        method.path.strip_prefix("auth/").unwrap_or_default()
    ))
}

/// Returns the path of the entity that [`alias_parts`] has returned.
pub(crate) fn entity_path(name: &str) -> String {
    format!("{ENTITIES}{}", name.replace("%2f", "/"))
}

/// Splits the path of an MFA method into the collection of its type, and its name or ID.
pub(crate) fn method_parts(path: &str) -> Option<(&str, &str)> {
    let (kind, name) = path.strip_prefix(METHODS)?.split_once('/')?;
    let is_action = ["generate", "admin-generate", "admin-destroy"].contains(&name);
    (!is_action).then(|| (&path[..METHODS.len() + kind.len()], name))
}
