//! Finds the managed zone of a project that contains a DNS name.

use std::sync::PoisonError;

use serde::Deserialize;
use vaultyard_model::Address;
use vaultyard_model::cluster::{NameServer, Visibility};
use vaultyard_model::port::zone::{RecordName, ZoneError};

use super::{GoogleDns, encoded};

const NEEDS_TO_GET: &str = "the zone in spec.dns.provider.googleCloudDns.managedZone must exist, and the account \
                            needs the role roles/dns.admin on it";
const NEEDS_TO_LIST: &str = "set spec.dns.provider.googleCloudDns.managedZone, or grant the account the role \
                             roles/dns.admin on the project";
const NEEDS_TO_FIND: &str = "the name is not in spec.dns.provider.googleCloudDns.managedZone; to let Vaultyard find \
                             its zone, grant the account the role roles/dns.reader on the project";

/// The selected zone.
#[derive(Clone)]
pub(super) struct Zone {
    /// The name of the zone's apex.
    pub(super) origin: RecordName,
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
        let (origin, chosen) = self.find(&project).await?;
        let servers = chosen.name_servers.iter();
        let servers = servers.filter_map(|name| NameServer::new(name.trim_end_matches('.')));
        let zone = Zone {
            origin,
            path: format!("{project}/{}", encoded(&chosen.name)),
            name_servers: servers
                .filter(|_| self.choice.visibility == Visibility::Public)
                .map(|server| server.address().clone())
                .collect(),
        };
        *self.zone.lock().unwrap_or_else(PoisonError::into_inner) = Some(zone.clone());
        Ok(zone)
    }

    /// Returns the named zone, or else the closest of the project's zones. A role on one zone does not allow listing
    /// them, so they are listed only for a name that the named zone does not hold.
    async fn find(&self, zones: &str) -> Result<(RecordName, Managed), ZoneError> {
        let host = RecordName::from_host(&self.choice.below);
        let below = self.other.as_ref().unwrap_or(&host);
        let Some(name) = &self.choice.name else {
            return self.choose(self.list(zones, NEEDS_TO_LIST).await?, below, None);
        };
        let (act, path) = (format!("read the zone {name}"), format!("{zones}/{}", encoded(name)));
        let named = self.get_with_hint(&act, &path, NEEDS_TO_GET).await?;
        let named = self.choose(vec![named], below, Some(name));
        if self.other.is_none() {
            return named;
        }
        if let Ok((origin, _)) = &named
            && !self.delegates(&path, origin, below).await?
        {
            return named;
        }
        self.choose(self.list(zones, NEEDS_TO_FIND).await?, below, None)
    }

    /// Returns whether the zone at this API path delegates the name to a child zone.
    async fn delegates(
        &self,
        path: &str,
        origin: &RecordName,
        name: &RecordName,
    ) -> Result<bool, ZoneError> {
        for child in name.ancestors().take_while(|it| it != origin) {
            let path = format!("{path}/rrsets?name={}&type=NS", encoded(&format!("{child}.")));
            let page: super::Page = self.get("read a record", &path).await?;
            if page.rrsets.iter().any(|set| set.kind == "NS") {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn list(&self, zones: &str, needs: &str) -> Result<Vec<Managed>, ZoneError> {
        let (mut all, mut token) = (Vec::new(), String::new());
        loop {
            let path = format!("{zones}?maxResults=1000{token}");
            let page: Page = self.get_with_hint("list the zones", &path, needs).await?;
            all.extend(page.managed_zones);
            match page.next_page_token {
                Some(next) => token = format!("&pageToken={}", encoded(&next)),
                None => return Ok(all),
            }
        }
    }

    /// Selects the closest enclosing zone, as resolvers do. Private zones can share a DNS name; the first by zone name
    /// wins. `named` is the name of the only candidate, for the error.
    fn choose(
        &self,
        all: Vec<Managed>,
        below: &RecordName,
        named: Option<&str>,
    ) -> Result<(RecordName, Managed), ZoneError> {
        let super::ZoneChoice { project, visibility, .. } = &*self.choice;
        // A zone without a visibility is public.
        let seen =
            |zone: &Managed| (zone.visibility == "private") == (*visibility == Visibility::Private);
        let enclosing = all.into_iter().filter(seen).filter_map(|zone| {
            let origin = RecordName::new(&zone.dns_name).ok()?;
            below.is_in(&origin).then_some((origin, zone))
        });
        let closest = enclosing.min_by(|(_, one), (_, other)| {
            (other.dns_name.len(), &one.name).cmp(&(one.dns_name.len(), &other.name))
        });
        closest.ok_or_else(|| {
            let which = named.map(|name| format!(" {name}")).unwrap_or_default();
            ZoneError::Fatal(format!(
                "the project {project} has no {visibility} zone{which} that contains {below}: create one, or check \
                 spec.dns.provider.googleCloudDns"
            ))
        })
    }
}
