//! Settings after expansion: a flat list of API paths with their fields.
//!
//! Releases and receipts store these types, so changes to their JSON must be additive. They contain no secrets, only
//! [references](crate::reference) to them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Origin;

/// The fields of a request or response, by the server's names.
pub type Fields = BTreeMap<String, Value>;

/// The desired settings of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// The drift handling mode.
    pub drift: DriftMode,
    /// The items, sorted by address. Addresses are unique.
    pub items: Vec<Item>,
    /// The access tests.
    pub tests: Vec<AccessTest>,
    /// The undeclared items that may be deleted although they hold data.
    pub remove: BTreeSet<Address>,
    // A release has the digest of this JSON, so the remaining fields are omitted where a document does not use them.
    /// The objects in `external` that no item refers to. The references themselves imply the others.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unmanaged: BTreeSet<Address>,
    /// The items that had another address.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub moved: BTreeSet<Move>,
    /// The result of an `only` test that an undeclared principal contradicts.
    #[serde(rename = "undeclaredAccess", skip_serializing_if = "UndeclaredAccess::is_default")]
    pub undeclared_access: UndeclaredAccess,
}

impl Settings {
    pub(crate) fn item(&self, address: &Address) -> Option<&Item> {
        self.items.binary_search_by(|it| it.address.cmp(address)).ok().map(|it| &self.items[it])
    }
}

/// A change of an item's address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Move {
    /// The former address.
    pub from: Address,
    /// The declared address.
    pub to: Address,
}

/// The handling of undeclared principals that have the access of an `only` test.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum UndeclaredAccess {
    /// The test passes with a warning.
    #[default]
    Warn,
    /// The test fails.
    Fail,
}

impl UndeclaredAccess {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::Warn
    }
}

/// The handling of changes made outside Vaultyard.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum DriftMode {
    /// Drift is reported but not reverted.
    #[default]
    Report,
    /// Drift is reverted.
    Enforce,
}

/// An API path in a namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    /// The namespace, such as `team/dev`; empty for the root namespace.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The path, without `/v1/` and without a leading or trailing slash.
    pub path: String,
}

impl Address {
    /// Creates an address.
    pub fn new(namespace: &str, path: impl Into<String>) -> Self {
        Self { namespace: namespace.to_owned(), path: path.into() }
    }

    /// Returns another path in the same namespace.
    #[must_use]
    pub fn sibling(&self, path: impl Into<String>) -> Self {
        Self::new(&self.namespace, path)
    }
}

/// Formats the address as a request path, in which the namespace is a prefix.
impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.namespace.is_empty() {
            write!(f, "{}/", self.namespace)?;
        }
        f.write_str(&self.path)
    }
}

/// The kind of an item, which determines its path, its fields and the requests that maintain it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Kind {
    /// A namespace, at `sys/namespaces/NAME` in its parent.
    Namespace,
    /// An auth method, at `sys/auth/PATH`. It has that endpoint's fields, with the tuning fields in the map `config`.
    AuthMethod,
    /// A secrets engine, at `sys/mounts/PATH`, with fields as for an auth method. The type `kv-v2` is `kv` with
    /// `options.version` `"2"`.
    Engine,
    /// An ACL policy, at `sys/policies/acl/NAME`, with the text in `policy`.
    Policy,
    /// An identity group, at `identity/group/name/NAME`.
    Group,
    /// A group alias, at `identity/group-alias/GROUP`, with `name` and `mount_accessor`. The server addresses an alias
    /// only by its ID.
    GroupAlias,
    /// A PKI issuer, at `MOUNT/issuer/NAME`, with the fields that generate it, and optionally `default` and `signedBy`
    /// (`MOUNT/NAME`).
    Issuer,
    /// Any other path.
    Path,
    /// A path that is written once and never read.
    Once,
}

impl Kind {
    /// Returns the part of the path that precedes the name, for the kinds that have a fixed one.
    pub fn prefix(self) -> &'static str {
        match self {
            Self::Namespace => "sys/namespaces/",
            Self::AuthMethod => "sys/auth/",
            Self::Engine => "sys/mounts/",
            Self::Policy => "sys/policies/acl/",
            Self::Group => "identity/group/name/",
            Self::GroupAlias => "identity/group-alias/",
            Self::Issuer | Self::Path | Self::Once => "",
        }
    }
}

/// One object in the server.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Item {
    /// The item's namespace and API path.
    pub address: Address,
    /// The kind of object that the path represents.
    pub kind: Kind,
    /// The declared fields. Strings may contain [references](crate::reference).
    pub fields: Fields,
    /// The position of the item's declaration.
    #[serde(skip)]
    pub origin: Origin,
    /// The position of each field's declaration. A tuning field is listed as `config.NAME`.
    #[serde(skip)]
    pub field_origins: BTreeMap<String, Origin>,
}

impl Item {
    /// Creates an item that is not declared in a file.
    pub fn new(address: Address, kind: Kind, fields: Fields) -> Self {
        Self { address, kind, fields, origin: Origin::default(), field_origins: BTreeMap::new() }
    }

    /// Creates a plain path without fields.
    pub(crate) fn at(address: Address) -> Self {
        Self::new(address, Kind::Path, Fields::new())
    }

    /// Returns the path without the [prefix](Kind::prefix) of its kind.
    pub fn name(&self) -> &str {
        self.address.path.strip_prefix(self.kind.prefix()).unwrap_or(&self.address.path)
    }

    /// Returns a string field.
    pub fn text(&self, field: &str) -> Option<&str> {
        self.fields.get(field)?.as_str()
    }

    /// Returns the path at which a mount is served, such as `auth/approle` or `secret`.
    pub fn mount_path(&self) -> Option<Address> {
        match self.kind {
            Kind::AuthMethod => Some(self.address.sibling(format!("auth/{}", self.name()))),
            Kind::Engine => Some(self.address.sibling(self.name())),
            _ => None,
        }
    }

    /// Returns the position of a field's declaration, falling back to the item's.
    pub fn origin_of(&self, field: &str) -> &Origin {
        self.field_origins.get(field).unwrap_or(&self.origin)
    }
}

/// Ignores positions, so that moving a declaration changes nothing.
impl PartialEq for Item {
    fn eq(&self, other: &Self) -> bool {
        (&self.address, self.kind, &self.fields) == (&other.address, other.kind, &other.fields)
    }
}

/// An assertion about one capability on every path that matches a pattern.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AccessTest {
    /// The namespace of the pattern and the principals.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The capability, such as `read`.
    pub capability: String,
    /// The path pattern, as in a policy.
    pub pattern: String,
    /// The principals expected to have or lack the capability.
    pub expect: Expectation,
    /// The position of the test's declaration.
    #[serde(skip)]
    pub origin: Origin,
}

/// Ignores positions.
impl PartialEq for AccessTest {
    fn eq(&self, other: &Self) -> bool {
        (&self.namespace, &self.capability, &self.pattern, &self.expect)
            == (&other.namespace, &other.capability, &other.pattern, &other.expect)
    }
}

/// The expected holders of a capability. A principal is the path of a role or user, `group/NAME` or `entity/NAME`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Expectation {
    /// This principal has it on every matching path.
    May(String),
    /// This principal has it on no matching path.
    MayNot(String),
    /// No other principal has it on any matching path.
    Only(BTreeSet<String>),
}
