//! Computes the names and values of ownership records.

use vaultyard_model::name::NameError;
use vaultyard_model::port::clock::Random;
use vaultyard_model::port::zone::{RecordKind, RecordName};

use super::Claim;
use super::encryption::{EncryptError, TextKey, Unread, plain};

/// The placeholder for the record type in a prefix or suffix.
const KIND: &str = "%{record_type}";
/// The start of the label that holds the ownership record of a zone's apex, if its usual name is outside the zone.
const APEX: &str = "_owner-";
/// The record types that external-dns recognizes at the start of a name.
const KNOWN: [&str; 10] = ["a", "aaaa", "cname", "ns", "mx", "ptr", "srv", "naptr", "txt", "dname"];

/// The format of ownership records. The naming must not change once records exist. With a key, plaintext records are
/// still read.
#[derive(Debug, Clone, Default)]
pub struct Naming {
    prefix: String,
    suffix: String,
    wildcard: String,
    key: Option<TextKey>,
    zone: Option<RecordName>,
}

/// Both a prefix and a suffix are given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a prefix and a suffix are mutually exclusive")]
pub struct NamingError;

/// A record cannot be owned, because its ownership record's name would be invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the ownership record of {name} would have the invalid name {wanted:?}: {why}")]
pub struct Unnamed {
    /// The record's name.
    pub name: RecordName,
    /// The ownership record's name.
    pub wanted: String,
    /// The reason it is invalid.
    pub why: Wrong,
}

/// The reason why an ownership record's name is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Wrong {
    /// It violates the DNS rules.
    #[error("a label {0}")]
    Name(#[from] NameError),
    /// It contains a `*`, and no wildcard replacement applies.
    #[error("`*` is allowed only as the whole first label; set a wildcard replacement")]
    Wildcard,
}

impl Naming {
    /// Creates a scheme with a prefix or a suffix on the first label, and `wildcard` in place of `*`.
    ///
    /// # Errors
    /// Fails if both a prefix and a suffix are given.
    pub fn new(prefix: &str, suffix: &str, wildcard: &str) -> Result<Self, NamingError> {
        if !prefix.is_empty() && !suffix.is_empty() {
            return Err(NamingError);
        }
        let lower = str::to_ascii_lowercase;
        Ok(Self {
            prefix: lower(prefix),
            suffix: lower(suffix),
            wildcard: lower(wildcard),
            key: None,
            zone: None,
        })
    }

    /// Sets the key for encrypting values.
    #[must_use]
    pub fn encrypted(self, key: Option<TextKey>) -> Self {
        Self { key, ..self }
    }

    /// Sets the zone that holds the records, if it is known.
    #[must_use]
    pub fn in_zone(self, zone: Option<RecordName>) -> Self {
        Self { zone, ..self }
    }

    /// Returns the zone that holds the records, if it is known.
    pub(crate) fn zone(&self) -> Option<&RecordName> {
        self.zone.as_ref()
    }

    /// Returns the ownership record's value for this claim.
    ///
    /// # Errors
    /// Fails if the value cannot be encrypted.
    pub fn text(&self, claim: &Claim, random: &dyn Random) -> Result<String, EncryptError> {
        let text = claim.text();
        self.key.as_ref().map_or(Ok(text.clone()), |key| key.encrypt(&text, random))
    }

    /// Parses the claim in an ownership record's value.
    ///
    /// # Errors
    /// Fails if the value is not a claim or cannot be decrypted.
    pub fn claim(&self, text: &str) -> Result<Claim, Unread> {
        Claim::parse(&plain(text, self.key.as_ref())?).ok_or(Unread::NoClaim)
    }

    /// Returns whether a value matches this claim, and is encrypted if there is a key.
    pub(crate) fn is_current(&self, text: &str, claim: &Claim) -> bool {
        let wanted = claim.text();
        match &self.key {
            None => text == wanted,
            key => text != wanted && plain(text, key.as_ref()) == Ok(wanted),
        }
    }

    /// Returns the name of the ownership record.
    ///
    /// # Errors
    /// Returns [`Unnamed`] if the name would be invalid. In that case external-dns writes the record without an owner,
    /// and can never change it again.
    pub fn registry_record_name(
        &self,
        name: &RecordName,
        kind: RecordKind,
    ) -> Result<RecordName, Unnamed> {
        let kind = kind.as_str().to_ascii_lowercase();
        let label = if self.names_kind() { "" } else { &format!("{kind}-") };
        let mut wanted = self.affixed(name, label, &kind);
        // Most schemes put the record next to the name, which for the apex is in the parent zone.
        if self.zone() == Some(name) && !wanted.ends_with(&format!(".{name}")) {
            wanted = format!("{APEX}{kind}.{name}");
        }
        let wrong = |why| Unnamed { name: name.clone(), wanted: wanted.clone(), why };
        if wanted.contains('*') {
            return Err(wrong(Wrong::Wildcard));
        }
        RecordName::new(&wanted).map_err(|why| wrong(why.into()))
    }

    /// Returns the name used before external-dns 0.12, for all types but AAAA. Returns `None` if it would be misread.
    pub fn former(&self, name: &RecordName, kind: RecordKind) -> Option<RecordName> {
        let begins_with_a_kind = || {
            let first = name.as_str().split(['.', '-']).next().unwrap_or_default();
            name.as_str().contains('-') && KNOWN.contains(&first)
        };
        if kind == RecordKind::Aaaa || begins_with_a_kind() {
            return None;
        }
        RecordName::new(&self.affixed(name, "", "")).ok()
    }

    fn names_kind(&self) -> bool {
        self.prefix.contains(KIND) || self.suffix.contains(KIND)
    }

    fn affixed(&self, name: &RecordName, label: &str, kind: &str) -> String {
        let (first, rest) = match name.as_str().split_once('.') {
            Some((first, rest)) => (first, format!(".{rest}")),
            None => (name.as_str(), String::new()),
        };
        let first = if first == "*" && !self.wildcard.is_empty() { &self.wildcard } else { first };
        let [prefix, suffix] = [&self.prefix, &self.suffix].map(|it| it.replace(KIND, kind));
        format!("{prefix}{label}{first}{suffix}{rest}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> RecordName {
        RecordName::new(text).unwrap()
    }

    /// Expected names are those that external-dns' `AffixNameMapper.ToTXTName` gives.
    #[test]
    fn ownership_records_are_named_as_in_external_dns() {
        for (prefix, suffix, wildcard, host, kind, expected) in [
            ("", "", "", "app.example.com", RecordKind::A, "a-app.example.com"),
            ("", "", "", "app.example.com", RecordKind::Cname, "cname-app.example.com"),
            ("Own-", "", "", "app.example.com", RecordKind::A, "own-a-app.example.com"),
            ("", "-own", "", "app.example.com", RecordKind::Aaaa, "aaaa-app-own.example.com"),
            (
                "%{record_type}-abc-.",
                "",
                "",
                "www.ex.com",
                RecordKind::Cname,
                "cname-abc-.www.ex.com",
            ),
            ("", "-%{record_type}", "", "www.ex.com", RecordKind::A, "www-a.ex.com"),
            ("", "", "any", "*.ex.com", RecordKind::A, "a-any.ex.com"),
            ("", "", "", "example", RecordKind::A, "a-example"),
        ] {
            let naming = Naming::new(prefix, suffix, wildcard).unwrap();
            assert_eq!(naming.registry_record_name(&name(host), kind).unwrap().as_str(), expected);
        }
        assert_eq!(Naming::new("a", "b", "").unwrap_err(), NamingError);
    }

    #[test]
    fn the_ownership_record_of_the_apex_is_inside_the_zone() {
        for (prefix, expected) in [
            ("", "_owner-a.vault.ex.com"),
            ("txt.", "_owner-a.vault.ex.com"),
            ("%{record_type}.", "a.vault.ex.com"),
        ] {
            let apex = name("vault.ex.com");
            let naming = Naming::new(prefix, "", "").unwrap().in_zone(Some(apex.clone()));
            assert_eq!(naming.registry_record_name(&apex, RecordKind::A), Ok(name(expected)));
        }
    }

    #[test]
    fn a_name_that_would_be_too_long_is_refused_before_anything_is_written() {
        let naming = Naming::default();
        let fits = name(&format!("{}.example.com", "a".repeat(57)));
        assert!(naming.registry_record_name(&fits, RecordKind::Cname).is_ok());
        let long = name(&format!("{}.example.com", "a".repeat(58)));
        assert!(
            naming
                .registry_record_name(&long, RecordKind::Cname)
                .unwrap_err()
                .to_string()
                .contains("at most 63")
        );
        assert!(naming.registry_record_name(&long, RecordKind::A).is_ok());
        let wildcard =
            naming.registry_record_name(&name("*.example.com"), RecordKind::A).unwrap_err();
        assert_eq!(wildcard.why, Wrong::Wildcard);
    }

    #[test]
    fn legacy_names_have_no_record_type_and_are_unambiguous() {
        let naming = Naming::new("own-", "", "").unwrap();
        let former = |host: &str, kind| naming.former(&name(host), kind).map(|it| it.to_string());
        assert_eq!(former("app.ex.com", RecordKind::A).as_deref(), Some("own-app.ex.com"));
        assert_eq!(former("app.ex.com", RecordKind::Aaaa), None);
        assert_eq!(former("a-app.ex.com", RecordKind::A), None);
    }
}
