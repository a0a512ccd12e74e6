//! Validated names. Lengths are checked on construction, so that a name fits everywhere it is used.

use std::fmt;

/// An invalid name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// The name is empty.
    #[error("is empty")]
    Empty,
    /// The name is too long for the names derived from it.
    #[error("has {found} characters; at most {most} are allowed")]
    TooLong {
        /// The actual length.
        found: usize,
        /// The maximum length.
        most: usize,
    },
    /// A character that the DNS label rule (RFC 1123, section 2.1) does not allow.
    #[error("contains {0:?}; a-z, 0-9 and - are allowed, with a letter or digit at both ends")]
    Character(char),
}

/// Checks that the text is a lowercase RFC 1123 DNS label of at most `most` characters.
fn label(text: &str, most: usize) -> Result<(), NameError> {
    if text.is_empty() {
        return Err(NameError::Empty);
    }
    if text.chars().count() > most {
        return Err(NameError::TooLong { found: text.chars().count(), most });
    }
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if let Some(wrong) = text.chars().find(|c| !allowed(*c)) {
        return Err(NameError::Character(wrong));
    }
    if text.starts_with('-') || text.ends_with('-') {
        return Err(NameError::Character('-'));
    }
    Ok(())
}

/// The name of a cluster: `metadata.name`. At most 40 characters, so that every object name made
/// from it stays within Kubernetes' 63.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClusterName(String);

impl ClusterName {
    /// The maximum name length, in characters.
    pub const LONGEST: usize = 40;

    /// Validates a cluster name.
    ///
    /// # Errors
    /// [`NameError`] when it is not a DNS label of at most [`Self::LONGEST`] characters.
    pub fn new(text: &str) -> Result<Self, NameError> {
        label(text, Self::LONGEST)?;
        Ok(Self(text.to_owned()))
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name of the server with this zero-based StatefulSet ordinal.
    pub fn server(&self, ordinal: u8) -> ServerName {
        ServerName { text: format!("{}-{ordinal}", self.0), ordinal }
    }

    /// Parses the name of a server of this cluster. Returns `None` for any other name.
    pub fn server_named(&self, text: &str) -> Option<ServerName> {
        let ordinal = text.strip_prefix(self.as_str())?.strip_prefix('-')?.parse().ok()?;
        Some(self.server(ordinal)).filter(|server| server.as_str() == text)
    }
}

/// The Kubernetes namespace of a cluster. At most 52 characters, so that the name of its operations namespace stays
/// within 63.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Namespace(String);

impl Namespace {
    /// The maximum name length, in characters.
    pub const LONGEST: usize = 52;

    /// Validates a namespace name.
    ///
    /// # Errors
    /// [`NameError`] when it is not a DNS label of at most [`Self::LONGEST`] characters.
    pub fn new(text: &str) -> Result<Self, NameError> {
        label(text, Self::LONGEST)?;
        Ok(Self(text.to_owned()))
    }

    /// Returns a cluster's default namespace.
    pub fn for_cluster(cluster: &ClusterName) -> Self {
        Self(cluster.0.clone())
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name of the operations namespace, where the controllers run.
    pub fn operations(&self) -> String {
        format!("{}-operations", self.0)
    }
}

/// The name of one server: the cluster's name and an ordinal, `vault-0`. It is also the raft node
/// id and, on Kubernetes, the pod's name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ServerName {
    text: String,
    ordinal: u8,
}

impl ServerName {
    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the StatefulSet ordinal, from 0.
    pub fn ordinal(&self) -> u8 {
        self.ordinal
    }

    /// Returns whether this is the one server that may initialise the cluster.
    pub fn initialises(&self) -> bool {
        self.ordinal == 0
    }
}

/// A failure domain for servers: `topology.kubernetes.io/zone` on Kubernetes, simulated on one machine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Zone(String);

impl Zone {
    /// Validates a zone name.
    ///
    /// # Errors
    /// [`NameError`] when it is not a DNS label.
    pub fn new(text: &str) -> Result<Self, NameError> {
        label(text, 63)?;
        Ok(Self(text.to_owned()))
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// A DNS name without the final dot, lower case: `vault.vault.test`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DnsName(String);

impl DnsName {
    /// Validates a DNS name: RFC 1123 labels, at most 253 characters in total.
    ///
    /// # Errors
    /// [`NameError`] for the first invalid label.
    pub fn new(text: &str) -> Result<Self, NameError> {
        let text = text.strip_suffix('.').unwrap_or(text);
        if text.len() > 253 {
            return Err(NameError::TooLong { found: text.len(), most: 253 });
        }
        for part in text.split('.') {
            label(part, 63)?;
        }
        Ok(Self(text.to_owned()))
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns whether this name is `zone` or a subdomain of it.
    pub fn is_in(&self, zone: &DnsName) -> bool {
        self.0 == zone.0 || self.0.strip_suffix(&zone.0).is_some_and(|rest| rest.ends_with('.'))
    }

    /// Returns the name with `label` prepended.
    ///
    /// # Errors
    /// [`NameError`] if the label is invalid or the resulting name is too long.
    pub fn child(&self, label: &str) -> Result<Self, NameError> {
        Self::new(&format!("{label}.{}", self.0))
    }
}

macro_rules! shows_its_text {
    ($($name:ty),*) => {$(
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.as_str())
            }
        }
    )*};
}
shows_its_text!(ClusterName, Namespace, ServerName, Zone, DnsName);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_identified_by_its_name() {
        let cluster = ClusterName::new("vault").unwrap();
        assert_eq!(cluster.server_named("vault-7"), Some(cluster.server(7)));
        for stranger in
            ["vault", "vault-", "vault-07", "vault-+7", "vault-300", "vault-a", "other-7"]
        {
            assert_eq!(cluster.server_named(stranger), None, "{stranger}");
        }
    }

    #[test]
    fn a_cluster_name_is_a_dns_label_of_at_most_forty_characters() {
        assert!(ClusterName::new("vault").is_ok());
        assert_eq!(ClusterName::new(""), Err(NameError::Empty));
        assert_eq!(ClusterName::new("Vault"), Err(NameError::Character('V')));
        assert_eq!(ClusterName::new("vault-"), Err(NameError::Character('-')));
        let long = "v".repeat(41);
        assert_eq!(ClusterName::new(&long), Err(NameError::TooLong { found: 41, most: 40 }));
    }

    #[test]
    fn the_operations_namespace_of_the_longest_name_is_a_label() {
        let longest = Namespace::new(&"v".repeat(Namespace::LONGEST)).unwrap();
        assert!(label(&longest.operations(), 63).is_ok());
        assert!(Namespace::new(&"v".repeat(Namespace::LONGEST + 1)).is_err());
        let name = ClusterName::new("vault").unwrap();
        assert_eq!(Namespace::for_cluster(&name).operations(), "vault-operations");
    }

    #[test]
    fn servers_are_named_as_a_stateful_set_names_pods() {
        let name = ClusterName::new("vault").unwrap();
        assert_eq!(name.server(2).as_str(), "vault-2");
        assert!(name.server(0).initialises());
        assert!(!name.server(1).initialises());
    }

    #[test]
    fn a_dns_name_knows_its_zone() {
        let zone = DnsName::new("vault.test").unwrap();
        assert!(DnsName::new("vault.vault.test.").unwrap().is_in(&zone));
        assert!(zone.is_in(&zone));
        assert!(!DnsName::new("myvault.test").unwrap().is_in(&zone));
        assert_eq!(zone.child("active").unwrap().as_str(), "active.vault.test");
    }
}
