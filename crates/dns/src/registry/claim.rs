//! The content of an ownership record.

use std::collections::BTreeMap;

const HERITAGE: &str = "external-dns";
const OWNER: &str = "owner";
const INSTANCE: &str = "instance";
const RESOURCE: &str = "resource";

/// A record's owner and source resource.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Claim {
    /// All labels by name. Unknown labels are preserved.
    labels: BTreeMap<String, String>,
}

impl Claim {
    /// Creates a claim. `resource` is the record's source, such as `ingress/vault/vault`.
    pub fn new(owner: &str, resource: &str) -> Self {
        let labels = [(OWNER, owner), (RESOURCE, resource)];
        let said = labels.into_iter().filter(|(_, value)| !value.is_empty());
        Self { labels: said.map(|(name, value)| (name.to_owned(), value.to_owned())).collect() }
    }

    /// Adds the cluster instance id as a label, which external-dns ignores.
    #[must_use]
    pub fn with_instance(mut self, instance: &str) -> Self {
        self.labels.insert(INSTANCE.to_owned(), instance.to_owned());
        self
    }

    /// Returns the cluster instance that made the claim, if it names one.
    pub fn instance(&self) -> Option<&str> {
        self.labels.get(INSTANCE).map(String::as_str)
    }

    /// Parses a claim. Returns `None` if the text is not one.
    pub fn parse(text: &str) -> Option<Self> {
        let mut labels = BTreeMap::new();
        let mut ours = false;
        for (name, value) in text.trim_matches('"').split(',').filter_map(|it| it.split_once('=')) {
            if name == "heritage" {
                ours = value == HERITAGE;
                if !ours {
                    return None;
                }
            } else if let Some(name) = name.strip_prefix(HERITAGE) {
                let name = name.strip_prefix('/').unwrap_or(name);
                labels.insert(name.to_owned(), value.to_owned());
            }
        }
        ours.then_some(Self { labels })
    }

    /// Returns the owner id.
    pub fn owner(&self) -> &str {
        self.labels.get(OWNER).map_or("", String::as_str)
    }

    /// Returns the source resource.
    pub fn resource(&self) -> &str {
        self.labels.get(RESOURCE).map_or("", String::as_str)
    }

    /// Returns the TXT value, without quotes.
    pub fn text(&self) -> String {
        let mut text = format!("heritage={HERITAGE}");
        for (name, value) in &self.labels {
            text += &format!(",{HERITAGE}/{name}={value}");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claim_is_written_and_read_as_external_dns_does() {
        let text = "heritage=external-dns,external-dns/owner=prod,external-dns/resource=ingress/vault/vault";
        let claim = Claim::new("prod", "ingress/vault/vault");
        assert_eq!(claim.text(), text);
        assert_eq!(Claim::parse(&format!("\"{text}\"")), Some(claim));
        let more = "external-dns/x=1,heritage=external-dns,external-dns/owner=a";
        let read = Claim::parse(more).unwrap();
        assert_eq!((read.owner(), read.resource()), ("a", ""));
        assert_eq!(read.text(), "heritage=external-dns,external-dns/owner=a,external-dns/x=1");
        for other in
            ["v=spf1 -all", "heritage=mate,external-dns/owner=a", "external-dns/owner=a", ""]
        {
            assert_eq!(Claim::parse(other), None, "{other}");
        }
    }
}
