//! Classifies items by whether they hold data, which fields are immutable, and when they are written.

use crate::mounts::Mounts;
use crate::{Item, Kind, identity};

/// The behaviour of a path that its schema does not describe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// An item that is safe to rewrite, and can be recreated from the document.
    Plain,
    /// The configuration of a mount, or an object that others refer to. It is written first.
    Configuration,
    /// An item that refers to plain items, and is therefore written after them.
    Dependent,
    /// An item that generates a new key on every write: an SSH CA or a TOTP key.
    Generated,
    /// A transit key, which is created at one path and changed at another.
    TransitKey,
    /// The path at which a transit key is changed. Its fields are read from the key.
    TransitKeyConfig,
    /// An issuer, a key or an OIDC client, whose private part only the server has.
    Credential,
    /// A database connection. After `rotate-root`, only the server knows its password.
    Connection,
    /// An item that changes an account in an external system when written.
    ExternalAccount,
    /// A secret in a KV engine.
    Data,
    /// A quota, which can throttle the apply itself.
    Quota,
    /// An entity alias.
    Alias,
    /// An MFA method, whose ID the enrolments of all users depend on.
    MfaMethod,
}

impl Class {
    pub(crate) fn for_item(item: &Item, mounts: &Mounts) -> Self {
        let found = mounts.find(&item.address).filter(|_| item.kind == Kind::Path);
        let Some((_, mount, rest)) = found else { return Self::Plain };
        let segments: Vec<_> = rest.split('/').collect();
        match (mount.backend.as_str(), segments.as_slice()) {
            ("engine/kv", _) | ("engine/kv-v2", ["data" | "metadata", ..]) => Self::Data,
            _ if identity::alias_parts(&item.address.path).is_some() => Self::Alias,
            _ if identity::method_parts(&item.address.path).is_some() => Self::MfaMethod,
            ("engine/transit", ["keys", _]) => Self::TransitKey,
            ("engine/ssh", ["config", "ca"]) | ("engine/totp", ["keys", _]) => Self::Generated,
            ("engine/identity", ["oidc", "key" | "client", _])
            | (_, ["issuer" | "key" | "keys", _]) => Self::Credential,
            ("engine/transit", ["keys", _, "config"]) => Self::TransitKeyConfig,
            ("engine/database", ["config", _]) => Self::Connection,
            ("engine/system", ["quotas", ..]) => Self::Quota,
            (_, ["static-role" | "static-roles" | "static-account" | "roleset" | "library", _]) => {
                Self::ExternalAccount
            }
            ("engine/pki", ["config", "acme" | "issuers" | "keys"])
            | ("engine/ssh", ["config", "zeroaddress"])
            | ("engine/identity", ["oidc", "provider", _])
            | (_, ["role" | "keys" | "users", _, _, ..]) => Self::Dependent,
            ("engine/identity", ["entity", ..] | ["oidc", "scope" | "assignment", _])
            | ("engine/system", ["policies", "password", _])
            | (_, ["config", ..]) => Self::Configuration,
            _ => Self::Plain,
        }
    }

    /// Returns whether deleting the item loses something that applying the document again cannot restore.
    pub(crate) fn holds_data(self, kind: Kind) -> bool {
        use Class::{Connection, Credential, Data, Generated, MfaMethod, TransitKey};
        matches!(kind, Kind::Namespace | Kind::AuthMethod | Kind::Engine | Kind::Issuer)
            || matches!(self, Generated | TransitKey | Credential | Connection | Data | MfaMethod)
    }

    /// Returns whether the server refuses or ignores a change of this field.
    pub(crate) fn is_immutable(self, kind: Kind, field: &str) -> bool {
        let fields: &[&str] = match (kind, self) {
            (Kind::Issuer, _) => return field != "default",
            (_, Self::Generated) => return true,
            (Kind::AuthMethod | Kind::Engine, _) => {
                &["type", "local", "seal_wrap", "external_entropy_access", "config.force_no_cache"]
            }
            (Kind::Group, _) => &["type"],
            (_, Self::TransitKey) => &["type", "derived", "convergent_encryption", "key_size"],
            (_, Self::Credential) => &["key", "client_type"],
            (_, Self::ExternalAccount) => &["username"],
            (_, Self::Data) => &[],
            _ => &["local_secret_ids"],
        };
        fields.contains(&field)
    }

    /// Returns the stage in which an item is written. Items in one stage depend on each other only through references.
    pub(crate) fn stage(self, item: &Item) -> Stage {
        match (item.kind, self) {
            (Kind::Namespace, _) => Stage::Namespaces,
            (Kind::AuthMethod | Kind::Engine, _) => Stage::Mounts,
            (Kind::Policy, _) => Stage::Policies,
            (Kind::Group | Kind::GroupAlias, _) => Stage::Groups,
            (Kind::Issuer, _) => Stage::Issuers,
            (Kind::Once, _) => Stage::Actions,
            (_, Self::Configuration | Self::Connection | Self::MfaMethod) => Stage::Configuration,
            (_, Self::Dependent | Self::TransitKeyConfig) => Stage::Dependents,
            (_, Self::Quota) => Stage::Quotas,
            _ => Stage::Items,
        }
    }
}

/// Returns whether a write is known to keep the fields that it omits. Any other may replace the whole object.
pub(crate) fn merges(item: &Item, mounts: &Mounts) -> bool {
    let Some((_, mount, rest)) = mounts.find(&item.address).filter(|_| item.kind == Kind::Path)
    else {
        return !matches!(item.kind, Kind::Namespace | Kind::GroupAlias | Kind::Policy);
    };
    match (mount.backend.as_str(), rest.split('/').next().unwrap_or_default()) {
        (
            "auth/approle" | "auth/userpass" | "auth/token" | "auth/aws" | "auth/azure"
            | "auth/gcp",
            _,
        )
        | ("engine/database" | "engine/transit" | "engine/kubernetes" | "engine/gcp", _)
        | (
            "auth/ldap" | "auth/okta" | "auth/radius" | "auth/github" | "engine/azure"
            | "engine/ldap",
            "config",
        )
        | ("auth/kubernetes", "role")
        | ("auth/cert", "certs")
        | ("engine/kv-v2", "config" | "metadata")
        | ("engine/identity", "entity" | "oidc")
        | ("engine/system", "auth") => true,
        ("engine/pki", first) => first == "config",
        _ => false,
    }
}

/// The stages of an apply, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    Namespaces,
    Mounts,
    Policies,
    Configuration,
    Groups,
    Issuers,
    Items,
    Dependents,
    Actions,
    Quotas,
}
