//! Validation rules for `spec.dns.additionalHosts`.

use std::net::Ipv4Addr;

use vaultyard_model::DnsName;

use super::{Rule, Rules, host, taken};
use crate::document::VaultCluster;
use crate::node::{Node, Scalar, item};

const PATH: &str = "spec.dns.additionalHosts";
/// A route of the Gateway API has at most 16 host names, and one of them is `spec.dns.host`.
const MOST: usize = 15;

impl Rules<'_, '_> {
    /// Rejects additional host names that could not get a certificate or a DNS record.
    pub(super) fn additional_hosts(&mut self, document: &VaultCluster) {
        let dns = &document.spec.dns;
        // The parsed list lacks invalid entries, so its indexes may differ from those in the file.
        let entries = self.root.at_path(PATH).map(Node::items).unwrap_or_default();
        let count = entries.len();
        if count > MOST {
            return self.broken(
                Rule::TooManyHosts(count),
                &[PATH],
                &format!("list at most {MOST}"),
            );
        }
        let (Ok(name), Ok(zone)) = (document.metadata.name.value(), dns.zone.value()) else {
            return;
        };
        let reserved = taken(&name, &zone).unwrap_or_default();
        let mut seen: Vec<_> = host(dns, &name, &zone).into_iter().collect();
        for (index, entry) in entries.iter().enumerate() {
            let Some(Scalar::Text(text)) = entry.scalar() else { continue };
            let Ok(entry) = DnsName::new(text) else { continue };
            let (host, path) = (entry.to_string(), item(PATH, index));
            if host.parse::<Ipv4Addr>().is_ok() {
                let hint = "use a DNS name; Vaultyard orders no certificates for IP addresses";
                self.broken(Rule::HostIsAddress(host), &[&path], hint);
            } else if seen.contains(&entry) {
                self.broken(Rule::HostRepeated(host), &[&path], "remove this entry");
            } else if let Some((_, owner)) = reserved.iter().find(|(name, _)| *name == entry) {
                let rule = Rule::HostTaken { host, owner: owner.clone() };
                self.broken(rule, &[&path], "use another name");
            } else if dns.provider.is_elsewhere() && !entry.is_in(&zone) {
                let hint =
                    format!("use a name that ends with .{zone}, so that it can be published");
                let rule = Rule::HostOutsideZone { host, zone: zone.to_string() };
                self.broken(rule, &[&path, "spec.dns.zone"], &hint);
            }
            seen.push(entry);
        }
    }
}
