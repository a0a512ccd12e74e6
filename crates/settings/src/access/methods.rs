//! The ways in which auth methods give policies to a token. Any other makes a verdict unknown.
//!
//! The table follows the login handlers of OpenBao 2.6 and 2.7 and of Vault 1.21, and the request schemas in
//! `schema/catalog.txt`.

/// What an object of an auth method stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Entry {
    /// A role for many clients, whose entities depend on their credentials.
    Role,
    /// A role whose entity has its role ID as an alias.
    AppRole,
    /// A user, whose entity has the user's name as an alias.
    User,
    /// A group or team of the identity provider, which adds policies to its users.
    Mapping,
    /// The method's configuration, whose policies every login gets.
    Config,
    /// A role of the token store.
    TokenRole,
}

/// Returns the objects of a backend that name policies: collections, which end with a slash, and single paths.
pub(super) fn entries(backend: &str) -> Option<&'static [(&'static str, Entry)]> {
    use Entry::{AppRole, Config, Mapping, Role, TokenRole, User};
    Some(match backend.strip_prefix("auth/")? {
        "alicloud" | "aws" | "azure" | "gcp" | "jwt" | "kubernetes" | "oci" => &[("role/", Role)],
        "approle" => &[("role/", AppRole)],
        "cert" => &[("certs/", Role)],
        "cf" | "pcf" => &[("roles/", Role)],
        "github" => &[("config", Config), ("map/teams/", Mapping), ("map/users/", User)],
        "kerberos" => &[("config/ldap", Config), ("groups/", Mapping)],
        // The alias of an LDAP user can be any attribute.
        "ldap" => &[("config", Config), ("groups/", Mapping), ("users/", Role)],
        "okta" => &[("config", Config), ("groups/", Mapping), ("users/", User)],
        "radius" => &[("config", Config), ("users/", User)],
        "token" => &[("roles/", TokenRole)],
        "userpass" => &[("users/", User)],
        _ => return None,
    })
}

/// The directories of auth methods that give no policies.
const HARMLESS: &str = "config crls rotate-root tidy roletag-blacklist roletag-denylist";
/// The endpoints below a role or user. They set some of its fields, or manage its credentials.
const BELOW_ENTRY: &str = "bind-secret-id bound-cidr-list custom-secret-id labels password period policies role-id \
    secret-id secret-id-accessor secret-id-bound-cidrs secret-id-num-uses secret-id-ttl service-accounts tag \
    token-bound-cidrs token-max-ttl token-num-uses token-ttl";

/// What a write to a path of an auth method does.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Endpoint<'a> {
    /// It sets fields of the object at this path.
    Entry(Entry, &'a str),
    Harmless,
    Unknown,
}

/// Classifies a path below a mount.
pub(super) fn endpoint<'a>(backend: &str, path: &'a str) -> Endpoint<'a> {
    let Some(entries) = entries(backend) else { return Endpoint::Unknown };
    let is_in = |list: &str, path: &str| {
        list.split_whitespace().any(|it| path.split('/').next() == Some(it))
    };
    for (prefix, entry) in entries {
        let Some(name) =
            path.strip_prefix(prefix).filter(|it| it.is_empty() != prefix.ends_with('/'))
        else {
            continue;
        };
        return match name.split_once('/') {
            Some((name, rest)) if is_in(BELOW_ENTRY, rest) && !has_free_names(backend) => {
                Endpoint::Entry(*entry, &path[..prefix.len() + name.len()])
            }
            Some(_) if !has_free_names(backend) => Endpoint::Unknown,
            _ => Endpoint::Entry(*entry, path),
        };
    }
    if is_in(HARMLESS, path) { Endpoint::Harmless } else { Endpoint::Unknown }
}

/// Returns whether names are those of a directory service, which can have slashes and can be case-sensitive.
pub(super) fn has_free_names(backend: &str) -> bool {
    matches!(backend, "auth/kerberos" | "auth/ldap" | "auth/okta" | "auth/radius")
}

/// Returns the mount of a path, and a backend with that layout. A document does not state the type of an external auth
/// method, so this serves until a plan reads it.
pub(super) fn guess(path: &str) -> Option<(&str, &'static str)> {
    let layouts = [
        ("/cel/", "jwt"),
        ("/map/", "github"),
        ("/role/", "jwt"),
        ("/roles/", "cf"),
        ("/certs/", "cert"),
        ("/users/", "ldap"),
        ("/groups/", "ldap"),
        ("/config", "ldap"),
    ];
    let name = path.strip_prefix("auth/")?;
    layouts
        .into_iter()
        .find_map(|(part, kind)| Some((&path[.."auth/".len() + name.find(part)?], kind)))
}
