//! The port for a DNS zone at a provider. Zones are read in full and changed by whole record sets.

pub mod api;
pub mod text;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use async_trait::async_trait;

use super::key_storage::KeyStorageError;
use crate::name::NameError;
use crate::{Address, DnsName};

/// A record name: lowercase, without the trailing dot. Unlike a host name, it may contain `_` and begin with `*`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RecordName(String);

impl RecordName {
    /// Validates the text. Non-ASCII names must be in Punycode (`xn--...`).
    ///
    /// # Errors
    /// [`NameError`] for the first invalid label.
    pub fn new(text: &str) -> Result<Self, NameError> {
        let text = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        if text.len() > 253 {
            return Err(NameError::TooLong { found: text.len(), most: 253 });
        }
        for (place, label) in text.split('.').enumerate() {
            let allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
            match label {
                "" => return Err(NameError::Empty),
                "*" if place == 0 => {}
                _ if label.len() > 63 => {
                    return Err(NameError::TooLong { found: label.len(), most: 63 });
                }
                _ => {
                    if let Some(wrong) = label.chars().find(|c| !allowed(*c)) {
                        return Err(NameError::Character(wrong));
                    }
                }
            }
        }
        Ok(Self(text))
    }

    /// Converts a host name to a record name.
    pub fn from_host(host: &DnsName) -> Self {
        Self(host.as_str().to_owned())
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns this name and each name above it, the longest first.
    pub fn ancestors(&self) -> impl Iterator<Item = Self> + use<> {
        let parent = |name: &Self| name.0.split_once('.').map(|(_, rest)| Self(rest.to_owned()));
        std::iter::successors(Some(self.clone()), parent)
    }

    /// Returns whether this name is `zone` or a subdomain of it.
    pub fn is_in(&self, zone: &Self) -> bool {
        self.0 == zone.0 || self.0.strip_suffix(&zone.0).is_some_and(|rest| rest.ends_with('.'))
    }
}

impl fmt::Display for RecordName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The managed record types.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RecordKind {
    /// An IPv4 address.
    A,
    /// An IPv6 address.
    Aaaa,
    /// An alias for another name.
    Cname,
    /// A text record.
    Txt,
}

impl RecordKind {
    /// All managed record types.
    pub const ALL: [Self; 4] = [Self::A, Self::Aaaa, Self::Cname, Self::Txt];

    /// Returns the name used in zone files.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::A => "A",
            Self::Aaaa => "AAAA",
            Self::Cname => "CNAME",
            Self::Txt => "TXT",
        }
    }

    /// Parses a record type case-insensitively.
    pub fn named(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str().eq_ignore_ascii_case(text))
    }
}

impl fmt::Display for RecordKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// All records with the same name and type.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RecordSet {
    /// The fully qualified record name.
    pub name: RecordName,
    /// The record type.
    pub kind: RecordKind,
    /// The TTL, in seconds.
    pub ttl: u32,
    /// The values: addresses, a name without the trailing dot, or unquoted strings.
    pub values: BTreeSet<String>,
}

impl RecordSet {
    /// Returns whether the other set has the same name and type, so that a zone can hold only one of them.
    pub fn replaces(&self, other: &Self) -> bool {
        self.name == other.name && self.kind == other.kind
    }
}

/// An atomic change to a zone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ZoneChange {
    /// The record sets to remove. Each must exist exactly as given.
    pub remove: Vec<RecordSet>,
    /// The record sets to add. Any existing set with the same name and type must be in `remove`.
    pub add: Vec<RecordSet>,
}

impl ZoneChange {
    /// Returns whether the change adds and removes nothing.
    pub fn is_empty(&self) -> bool {
        self.remove.is_empty() && self.add.is_empty()
    }

    /// Returns the names of the sets that the change adds or removes.
    pub fn names(&self) -> BTreeSet<&RecordName> {
        self.add.iter().chain(&self.remove).map(|set| &set.name).collect()
    }

    /// Checks the preconditions against `present`, which must include the sets at all of [`names`](Self::names).
    ///
    /// # Errors
    /// [`ZoneError::Moved`] for the first precondition that does not hold.
    pub fn check(&self, present: &[RecordSet]) -> Result<(), ZoneError> {
        let moved = |RecordSet { name, kind, .. }: &RecordSet, how| {
            Err(ZoneError::Moved(format!("cannot change {name} {kind}: another client {how} it")))
        };
        if let Some(set) = self.remove.iter().find(|set| !present.contains(set)) {
            return moved(set, "changed");
        }
        let mut remaining = present.iter().filter(|set| !self.remove.contains(set));
        let in_the_way = remaining.find(|set| self.add.iter().any(|new| new.replaces(set)));
        in_the_way.map_or(Ok(()), |set| moved(set, "created"))
    }
}

/// Why a zone cannot be read or changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ZoneError {
    /// A retry may succeed.
    #[error("{0}")]
    Retryable(String),
    /// A retry will fail until an operator intervenes.
    #[error("{0}")]
    Fatal(String),
    /// The zone does not match the change's preconditions. Nothing was changed.
    #[error("{0}")]
    Moved(String),
}

/// The HTTP client of a cloud is shared with its key storage, and returns that error.
impl From<KeyStorageError> for ZoneError {
    fn from(error: KeyStorageError) -> Self {
        match error {
            KeyStorageError::Retryable(why) => Self::Retryable(why),
            KeyStorageError::Fatal(why) => Self::Fatal(why),
        }
    }
}

/// A DNS zone at a provider.
#[async_trait]
pub trait DnsZone: Send + Sync {
    /// Returns the name of the zone's apex.
    ///
    /// # Errors
    /// [`ZoneError`] if the provider has no such zone or cannot be queried.
    async fn origin(&self) -> Result<RecordName, ZoneError>;

    /// Returns a client with the same credentials for the zone that contains `name`. The zone is looked up on first use.
    fn containing(&self, name: &RecordName) -> Arc<dyn DnsZone>;

    /// Makes the next call of [`records`](Self::records) read the zone again, even if its serial number is unchanged.
    fn invalidate(&self) {}

    /// Returns the authoritative servers if the provider knows them, or an empty list for a private zone. `None` means
    /// that the zone's NS records apply.
    ///
    /// # Errors
    /// [`ZoneError`] if the provider cannot be queried.
    async fn name_servers(&self) -> Result<Option<Vec<Address>>, ZoneError> {
        Ok(None)
    }

    /// Returns all record sets of the managed types, sorted.
    ///
    /// # Errors
    /// [`ZoneError`]. A partial zone is never returned.
    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError>;

    /// Returns the record sets that are stored at one name. A wildcard that matches the name does not count.
    ///
    /// # Errors
    /// [`ZoneError`] if the zone cannot be read.
    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError>;

    /// Applies the change atomically. A provider without transactions may have applied a part of it if the error is
    /// [`ZoneError::Retryable`], but never leaves an address without the TXT records of the same change.
    ///
    /// # Errors
    /// [`ZoneError`]; [`ZoneError::Moved`] if a set to remove is missing or differs, or a set to add already exists.
    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_names_allow_more_than_host_names() {
        for (text, name) in [
            ("_acme-challenge.Example.com.", "_acme-challenge.example.com"),
            ("*.example.com", "*.example.com"),
            ("xn--bcher-kva.example", "xn--bcher-kva.example"),
        ] {
            assert_eq!(RecordName::new(text).unwrap().as_str(), name);
        }
        for wrong in ["", "a..b", "a.*.b", "b\u{fc}cher.example", "a b", &"a".repeat(64)] {
            assert!(RecordName::new(wrong).is_err(), "{wrong}");
        }
        assert!(RecordName::new(&"a".repeat(63)).is_ok());
    }
}
