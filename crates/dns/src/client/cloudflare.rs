//! Cloudflare zones (<https://developers.cloudflare.com/api/resources/dns/subresources/records/>).
//!
//! A change is one batch, which Cloudflare executes in a transaction. Its only precondition is that the record IDs exist.

mod records;

use async_trait::async_trait;
use http::Method;
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use vaultyard_http::{NoClient, Reply};
use vaultyard_model::cluster::{self, Visibility, Web};
use vaultyard_model::port::zone::api::{ApiZone, Entry, HostedZone, Query, Selection, ZoneApi};
use vaultyard_model::port::zone::{RecordName, RecordSet, ZoneError};
use vaultyard_model::{DnsName, Secret};

use self::records::{Batch, Record};
use super::http::JsonApi;

const ADDRESS: &str = "https://api.cloudflare.com";
/// The error codes of a concurrent change: a record does not exist, conflicts with another one, or already exists.
const CONFLICTS: [u32; 5] = [81044, 81053, 81054, 81057, 81058];
/// The error code for records that Cloudflare does not accept, and the one for their TTL.
const INVALID: [u32; 2] = [1004, 9021];

const NEEDS: &str = "spec.dns.provider.cloudflare.tokenFile must contain an API token, not a global API key, with the \
                     permissions Zone Read and DNS Edit on the zone";
const NEEDS_VALID: &str = "correct the records; a TTL must be 1 (automatic) or from 60 to 86400";

/// A client for the zones that one API token reaches.
pub struct Cloudflare(JsonApi);

/// The envelope of every response.
#[derive(Deserialize)]
struct Envelope<T> {
    result: T,
    result_info: Option<Pages>,
}

/// The part of the envelope that reports errors, which it may do with any HTTP status.
#[derive(Default, Deserialize)]
struct Outcome {
    success: bool,
    errors: Option<Vec<ApiError>>,
}

#[derive(Deserialize)]
struct ApiError {
    code: u32,
    message: String,
    #[serde(default)]
    error_chain: Vec<Self>,
}

#[derive(Deserialize)]
struct Pages {
    total_pages: u32,
    total_count: u32,
}

#[derive(Deserialize)]
struct Zone {
    id: String,
    name: String,
    status: String,
    name_servers: Option<Vec<String>>,
}

impl Cloudflare {
    /// Creates a client for the zone that contains `host`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn open(
        token: &Secret,
        spec: &cluster::Cloudflare,
        host: &DnsName,
    ) -> Result<ApiZone<Self>, NoClient> {
        let address = spec.endpoint.as_ref().map_or_else(|| ADDRESS.to_owned(), Web::to_string);
        let credential = ("authorization", Secret::new([b"Bearer ", token.expose()].concat()));
        let api = JsonApi::new(
            "Cloudflare".to_owned(),
            format!("{address}/client/v4/zones"),
            credential,
        )?;
        let selection = Selection {
            id: spec.zone_id.as_ref().map(ToString::to_string),
            field: "cloudflare.zoneId",
            owner: "the Cloudflare API token".to_owned(),
            visibility: Visibility::Public,
            host: RecordName::from_host(host),
        };
        Ok(ApiZone::new(Self(api), selection))
    }

    fn result<T: DeserializeOwned>(
        &self,
        act: &str,
        response: &Reply,
    ) -> Result<Envelope<T>, ZoneError> {
        let Outcome { success, errors } =
            serde_json::from_slice(&response.body).unwrap_or_default();
        if success && matches!(response.status, 200..300) {
            return self.0.parse(act, response);
        }
        let errors =
            errors.iter().flatten().flat_map(|it| std::iter::once(it).chain(&it.error_chain));
        let has = |codes: &[u32]| errors.clone().any(|it| codes.contains(&it.code));
        let reasons: Vec<_> =
            errors.clone().map(|it| format!("{} ({})", it.message, it.code)).collect();
        let refused = |advice| self.0.refused(act, response.status, &reasons.join(": "), advice);
        Err(match response.status {
            _ if has(&CONFLICTS) => {
                ZoneError::Moved(refused("another client has changed the zone").to_string())
            }
            _ if has(&INVALID) => refused(NEEDS_VALID),
            404 => refused("check spec.dns.provider.cloudflare.zoneId"),
            _ => refused(NEEDS),
        })
    }

    /// Reads all pages of a list. `path` has a query.
    async fn list<T: DeserializeOwned>(&self, act: &str, path: &str) -> Result<Vec<T>, ZoneError> {
        let (mut all, mut total) = (Vec::new(), None);
        for page in 1.. {
            let response = self.0.get(act, &format!("{path}&page={page}")).await?;
            let Envelope::<Vec<T>> { result, result_info } = self.result(act, &response)?;
            all.extend(result);
            let Some(Pages { total_pages, total_count }) = result_info else { break };
            // Pages are numbered, so a concurrent change shifts items from one page to another.
            if *total.get_or_insert(total_count) != total_count {
                return Err(ZoneError::Retryable(format!(
                    "Cloudflare cannot {act}: the list changed while it was read"
                )));
            }
            if page >= total_pages {
                break;
            }
        }
        Ok(all)
    }
}

#[async_trait]
impl ZoneApi for Cloudflare {
    type Stored = Vec<Record>;

    async fn zone(&self, id: &str) -> Result<HostedZone, ZoneError> {
        let act = format!("read the zone {id}");
        let zone = self.result(&act, &self.0.get(&act, &format!("/{id}")).await?)?.result;
        hosted(zone).ok_or_else(|| self.0.fatal(&act, "its name is invalid"))
    }

    async fn zones(&self, name: &RecordName) -> Result<Vec<HostedZone>, ZoneError> {
        for origin in name.ancestors().filter(|it| it.as_str().contains('.')) {
            let mut all: Vec<Zone> = self.list("find the zone", &format!("?name={origin}")).await?;
            // A zone that moves to another account exists in both, and is active in one.
            if all.iter().any(|zone| zone.status == "active") {
                all.retain(|zone| zone.status == "active");
            }
            if !all.is_empty() {
                return Ok(all.into_iter().filter_map(hosted).collect());
            }
        }
        Ok(Vec::new())
    }

    async fn entries(
        &self,
        zone: &HostedZone,
        query: Query<'_>,
    ) -> Result<Vec<Entry<Vec<Record>>>, ZoneError> {
        let filter = query.name().map(|name| format!("&name.exact={name}")).unwrap_or_default();
        let path = format!("/{}/dns_records?per_page=5000{filter}", zone.id);
        Ok(records::entries(self.list("read the records", &path).await?))
    }

    async fn apply(
        &self,
        zone: &HostedZone,
        remove: Vec<(RecordSet, Vec<Record>)>,
        add: &[RecordSet],
    ) -> Result<(), ZoneError> {
        let (act, path) = ("change the zone", format!("/{}/dns_records/batch", zone.id));
        let response = self.0.send(act, Method::POST, &path, &Batch::new(remove, add)).await?;
        self.result::<IgnoredAny>(act, &response).map(drop)
    }
}

fn hosted(Zone { id, name, name_servers, .. }: Zone) -> Option<HostedZone> {
    let (origin, name_servers) = (RecordName::new(&name).ok()?, name_servers.unwrap_or_default());
    Some(HostedZone { id, origin, visibility: Visibility::Public, name_servers })
}
