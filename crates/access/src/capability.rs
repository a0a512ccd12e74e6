//! Capabilities and sets of them.

use std::fmt;
use std::ops::BitOr;
use std::str::FromStr;

/// An entry in the `capabilities` of a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Capability {
    /// Writes to a path that does not exist yet.
    Create,
    /// Reads a path.
    Read,
    /// Writes to an existing path.
    Update,
    /// Changes part of a path's data.
    Patch,
    /// Deletes a path.
    Delete,
    /// Lists a directory.
    List,
    /// Lists a directory recursively. Only OpenBao has it.
    Scan,
    /// Uses a root-protected path.
    Sudo,
    /// Subscribes to events. Only HashiCorp Vault has it.
    Subscribe,
    /// Recovers a path from a snapshot. Only HashiCorp Vault has it.
    Recover,
    /// Cancels the other capabilities of the same pattern.
    Deny,
}

impl Capability {
    /// All capabilities except `deny`.
    pub const GRANTS: [Self; 10] = [
        Self::Create,
        Self::Read,
        Self::Update,
        Self::Patch,
        Self::Delete,
        Self::List,
        Self::Scan,
        Self::Sudo,
        Self::Subscribe,
        Self::Recover,
    ];

    /// Returns the name that policies use.
    pub fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Read => "read",
            Self::Update => "update",
            Self::Patch => "patch",
            Self::Delete => "delete",
            Self::List => "list",
            Self::Scan => "scan",
            Self::Sudo => "sudo",
            Self::Subscribe => "subscribe",
            Self::Recover => "recover",
            Self::Deny => "deny",
        }
    }

    /// Returns whether the server appends a slash to the path of such a request.
    pub fn is_listing(self) -> bool {
        matches!(self, Self::List | Self::Scan)
    }

    fn all() -> impl Iterator<Item = Self> {
        Self::GRANTS.into_iter().chain([Self::Deny])
    }
}

impl FromStr for Capability {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        Self::all().find(|capability| capability.name() == name).ok_or_else(|| {
            format!(
                "unknown capability {name:?}: use one of {}",
                Capabilities::from_iter(Self::all())
            )
        })
    }
}

impl fmt::Display for Capability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A set of capabilities.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Capabilities(u16);

impl Capabilities {
    /// Returns whether the set has this capability.
    pub fn contains(self, capability: Capability) -> bool {
        self.0 & Self::from(capability).0 != 0
    }

    /// Returns whether the set is empty.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Adds a capability.
    pub fn insert(&mut self, capability: Capability) {
        *self = *self | capability.into();
    }

    /// Returns an iterator over the capabilities in the set.
    pub fn iter(self) -> impl Iterator<Item = Capability> {
        Capability::all().filter(move |capability| self.contains(*capability))
    }
}

impl From<Capability> for Capabilities {
    fn from(capability: Capability) -> Self {
        Self(1 << capability as u16)
    }
}

impl BitOr for Capabilities {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl FromIterator<Capability> for Capabilities {
    fn from_iter<I: IntoIterator<Item = Capability>>(members: I) -> Self {
        members.into_iter().map(Self::from).fold(Self::default(), BitOr::bitor)
    }
}

impl fmt::Display for Capabilities {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.iter().map(Capability::name).collect::<Vec<_>>().join(", "))
    }
}
