//! Finds the managed zone of a project that contains a DNS name.

use std::sync::PoisonError;

use serde::Deserialize;
use vaultyard_model::cluster::{NameServer, Visibility};
use vaultyard_model::port::zone::ZoneError;
use vaultyard_model::{Address, DnsName};

use super::{GoogleDns, encoded};

const NEEDS_TO_GET: &str = "the zone in spec.dns.provider.googleCloudDns.managedZone must exist, and the account \
                            needs the role roles/dns.admin on it";
const NEEDS_TO_LIST: &str = "set spec.dns.provider.googleCloudDns.managedZone, or grant the account the role \
                             roles/dns.admin on the project";

/// The selected zone.
#[derive(Clone)]
pub(super) struct Zone {
    /// The path prefix of the zone's API resources.
    pub(super) path: String,
    /// The authoritative name servers. Empty for a private zone, which only its networks' resolvers serve.
    pub(super) name_servers: Vec<Address>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    #[serde(default)]
    managed_zones: Vec<Managed>,
    next_page_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Managed {
    name: String,
    dns_name: String,
    #[serde(default)]
    visibility: String,
    #[serde(default)]
    name_servers: Vec<String>,
}

impl GoogleDns {
    /// Returns the zone, looking it up on first use.
    pub(super) async fn zone(&self) -> Result<Zone, ZoneError> {
        let known = self.zone.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(zone) = known {
            return Ok(zone);
        }
        let project = format!("/dns/v1/projects/{}/managedZones", encoded(&self.choice.project));
        let chosen = self.choose(self.candidates(&project).await?)?;
        let servers = chosen.name_servers.iter();
        let servers = servers.filter_map(|name| NameServer::new(name.trim_end_matches('.')));
        let zone = Zone {
            path: format!("{project}/{}", encoded(&chosen.name)),
            name_servers: servers
                .filter(|_| self.choice.visibility == Visibility::Public)
                .map(|server| server.address().clone())
                .collect(),
        };
        *self.zone.lock().unwrap_or_else(PoisonError::into_inner) = Some(zone.clone());
        Ok(zone)
    }

    /// Returns the named zone, or else all zones of the project. A role on one zone does not allow listing them.
    async fn candidates(&self, zones: &str) -> Result<Vec<Managed>, ZoneError> {
        if let Some(name) = &self.choice.name {
            let (act, path) =
                (format!("read the zone {name}"), format!("{zones}/{}", encoded(name)));
            return Ok(vec![self.get_with_hint(&act, &path, NEEDS_TO_GET).await?]);
        }
        let (mut all, mut token) = (Vec::new(), String::new());
        loop {
            let path = format!("{zones}?maxResults=1000{token}");
            let page: Page = self.get_with_hint("list the zones", &path, NEEDS_TO_LIST).await?;
            all.extend(page.managed_zones);
            match page.next_page_token {
                Some(next) => token = format!("&pageToken={}", encoded(&next)),
                None => return Ok(all),
            }
        }
    }

    /// Selects the closest enclosing zone, as resolvers do. Private zones can share a DNS name; the first by zone name
    /// wins.
    fn choose(&self, mut all: Vec<Managed>) -> Result<Managed, ZoneError> {
        let super::ZoneChoice { project, name, visibility, below } = &self.choice;
        let holds = |zone: &Managed| {
            DnsName::new(zone.dns_name.trim_end_matches('.')).is_ok_and(|it| below.is_in(&it))
        };
        // A zone without a visibility is public.
        let seen =
            |zone: &Managed| (zone.visibility == "private") == (*visibility == Visibility::Private);
        all.retain(|zone| holds(zone) && seen(zone));
        all.sort_by(|one, other| {
            (other.dns_name.len(), &one.name).cmp(&(one.dns_name.len(), &other.name))
        });
        let none = || {
            let which = name.as_ref().map(|name| format!(" {name}")).unwrap_or_default();
            ZoneError::Fatal(format!(
                "the project {project} has no {visibility} zone{which} that contains {below}: create one, or check \
                 spec.dns.provider.googleCloudDns"
            ))
        };
        all.into_iter().next().ok_or_else(none)
    }
}
