//! Manages a zone through the PowerDNS API (<https://doc.powerdns.com/authoritative/http-api/zone.html>).
//!
//! A change is one atomic request. The API has no preconditions, so the current records are read just before it.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use http::{Method, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError, text,
};
use vaultyard_model::{DnsName, Secret, chain};

const CONNECTING: Duration = Duration::from_secs(5);
/// The timeout for a whole request. A large zone takes seconds.
const DEADLINE: Duration = Duration::from_secs(30);
/// The response size limit, in bytes. It fits a zone of 100,000 records.
const LARGEST_ANSWER: usize = 32 * 1024 * 1024;
/// The path of the zones. The API calls its own server `localhost`.
const ZONES: &str = "api/v1/servers/localhost/zones";

/// The HTTP client cannot be created, because the platform has no trusted CAs.
#[derive(Debug, thiserror::Error)]
#[error("cannot create the HTTPS client: {0}")]
pub struct NoClient(String);

/// The PowerDNS zone that contains a given name.
pub struct PowerDns {
    address: Web,
    key: Arc<Secret>,
    below: RecordName,
    http: reqwest::Client,
    /// The zone's name and its path in the API, once they are known.
    location: Mutex<Option<(RecordName, String)>>,
    /// The record sets that have a disabled record. The API returns these only when the whole zone is read.
    disabled: Mutex<Option<BTreeSet<(RecordName, RecordKind)>>>,
}

#[derive(Deserialize)]
struct Listed {
    id: String,
}

#[derive(Deserialize)]
struct Zone {
    #[serde(default)]
    rrsets: Vec<Set>,
}

#[derive(Serialize, Deserialize)]
struct Set {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    ttl: u32,
    records: Vec<Record>,
}

#[derive(Serialize, Deserialize)]
struct Record {
    content: String,
    disabled: bool,
}

impl PowerDns {
    /// Creates a client for the zone that contains `below`, using the API at `address`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(address: Web, key: Secret, below: DnsName) -> Result<Self, NoClient> {
        let http = reqwest::Client::builder()
            .user_agent(concat!("vaultyard/", env!("CARGO_PKG_VERSION")))
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECTING)
            .timeout(DEADLINE)
            .build()
            .map_err(|error| NoClient(chain(&error)))?;
        let (key, below) = (Arc::new(key), RecordName::from_host(&below));
        let (location, disabled) = Default::default();
        Ok(Self { address, key, below, http, location, disabled })
    }

    async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Vec<u8>, ZoneError> {
        let lost = |error: reqwest::Error| {
            let why = chain(&error.without_url());
            ZoneError::Retryable(format!("PowerDNS at {}: {why}", self.address))
        };
        let url = format!("{}/{ZONES}{path}", self.address);
        let mut request = self.http.request(method, url).header("x-api-key", self.key.expose());
        if let Some(body) = body {
            request = request.header("content-type", "application/json").body(body.to_string());
        }
        let mut answer = request.send().await.map_err(lost)?;
        let status = answer.status();
        let mut bytes = Vec::new();
        while let Some(chunk) = answer.chunk().await.map_err(lost)? {
            if bytes.len() + chunk.len() > LARGEST_ANSWER {
                return Err(self.refused("the zone is larger than 32 MiB"));
            }
            bytes.extend_from_slice(&chunk);
        }
        match status {
            status if status.is_success() => Ok(bytes),
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                Err(self.refused("the API key was rejected; check the server's `api-key` setting"))
            }
            status => {
                let said: Option<Value> = serde_json::from_slice(&bytes).ok();
                let said = said.and_then(|said| said["error"].as_str().map(str::to_owned));
                let why = format!("{status}: {}", said.as_deref().unwrap_or("no reason given"));
                if status.is_server_error() {
                    return Err(ZoneError::Retryable(format!(
                        "PowerDNS at {}: {why}",
                        self.address
                    )));
                }
                Err(self.refused(&why))
            }
        }
    }

    fn refused(&self, why: &str) -> ZoneError {
        ZoneError::Fatal(format!("PowerDNS at {}: {why}", self.address))
    }

    fn read<T: serde::de::DeserializeOwned>(&self, bytes: &[u8]) -> Result<T, ZoneError> {
        let odd = |error| self.refused(&format!("invalid API response: {error}"));
        serde_json::from_slice(bytes).map_err(odd)
    }

    /// Returns the name and the API path of the closest enclosing zone.
    async fn location(&self) -> Result<(RecordName, String), ZoneError> {
        let known = || self.location.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(location) = known().clone() {
            return Ok(location);
        }
        for origin in self.below.ancestors() {
            let found = self.ask(Method::GET, &format!("?zone={origin}."), None).await?;
            if let Some(Listed { id }) = self.read::<Vec<Listed>>(&found)?.pop() {
                // Zone ids are URL-safe.
                return Ok(known().insert((origin, format!("/{id}"))).clone());
            }
        }
        Err(self.refused(&format!("no zone contains {}", self.below)))
    }

    /// Fails if a change affects a set with a disabled record, because the API replaces and deletes whole sets.
    async fn refuse_disabled(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        let disabled = || self.disabled.lock().unwrap_or_else(PoisonError::into_inner);
        if disabled().is_none() {
            self.records().await?;
        }
        let has_disabled = |set: &&RecordSet| {
            disabled().as_ref().is_some_and(|all| all.contains(&(set.name.clone(), set.kind)))
        };
        let Some(set) = change.add.iter().chain(&change.remove).find(has_disabled) else {
            return Ok(());
        };
        Err(self.refused(&format!(
            "cannot change {} {}: it has a disabled record, which Vaultyard never overwrites; find \
             out why it was disabled, or choose another name",
            set.name, set.kind
        )))
    }

    async fn zone(&self, question: &str) -> Result<Zone, ZoneError> {
        let path = format!("{}{question}", self.location().await?.1);
        self.read(&self.ask(Method::GET, &path, None).await?)
    }
}

fn sets(zone: Zone) -> Vec<RecordSet> {
    let mut sets: Vec<_> = zone.rrsets.iter().filter_map(set).collect();
    sets.sort();
    sets
}

/// Converts a set of a supported type, omitting disabled records, which are not served.
fn set(Set { name, kind, ttl, records }: &Set) -> Option<RecordSet> {
    let kind = RecordKind::named(kind)?;
    let served = records.iter().filter(|record| !record.disabled);
    let values = served.map(|record| text::read(kind, &record.content)).collect::<Option<_>>()?;
    let set = RecordSet { name: RecordName::new(name).ok()?, kind, ttl: *ttl, values };
    Some(set).filter(|set| !set.values.is_empty())
}

/// Converts a change to an API request, in which an added set replaces the existing one.
fn patch(change: &ZoneChange) -> Value {
    let key = |set: &RecordSet| (set.name.clone(), set.kind);
    let comes = |set: &&RecordSet| change.add.iter().any(|other| key(other) == key(set));
    let going = change.remove.iter().filter(|set| !comes(set)).map(|set| {
        json!({"name": format!("{}.", set.name), "type": set.kind.as_str(), "changetype": "DELETE"})
    });
    let coming = change.add.iter().map(|set| {
        let record =
            |value: &String| json!({"content": text::write(set.kind, value), "disabled": false});
        let records: Vec<_> = set.values.iter().map(record).collect();
        json!({"name": format!("{}.", set.name), "type": set.kind.as_str(), "ttl": set.ttl,
            "changetype": "REPLACE", "records": records})
    });
    json!({"rrsets": going.chain(coming).collect::<Vec<_>>()})
}

#[async_trait]
impl DnsZone for PowerDns {
    async fn origin(&self) -> Result<RecordName, ZoneError> {
        Ok(self.location().await?.0)
    }

    fn containing(&self, name: &RecordName) -> Arc<dyn DnsZone> {
        let (address, key, http) = (self.address.clone(), self.key.clone(), self.http.clone());
        let (location, disabled) = Default::default();
        Arc::new(Self { address, key, below: name.clone(), http, location, disabled })
    }

    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        // The zone is not cached, because `pdnsutil` and SQL change records without changing the serial number.
        let zone = self.zone("").await?;
        let disabled = zone.rrsets.iter().filter(|set| set.records.iter().any(|it| it.disabled));
        let key =
            |set: &Set| Some((RecordName::new(&set.name).ok()?, RecordKind::named(&set.kind)?));
        let disabled = disabled.filter_map(key).collect();
        *self.disabled.lock().unwrap_or_else(PoisonError::into_inner) = Some(disabled);
        Ok(sets(zone).into())
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        // Versions without this filter return the whole zone.
        let sets = sets(self.zone(&format!("?rrset_name={name}.")).await?);
        Ok(sets.into_iter().filter(|set| set.name == *name).collect())
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        if change.is_empty() {
            return Ok(());
        }
        let key = |set: &RecordSet| (set.name.clone(), set.kind);
        self.refuse_disabled(change).await?;
        for set in &change.remove {
            if !self.named(&set.name).await?.contains(set) {
                return Err(moved(set, "differs from the expected records"));
            }
        }
        for set in &change.add {
            let goes = change.remove.iter().any(|other| key(other) == key(set));
            if !goes && self.named(&set.name).await?.iter().any(|other| key(other) == key(set)) {
                return Err(moved(set, "already exists"));
            }
        }
        self.ask(Method::PATCH, &self.location().await?.1, Some(&patch(change))).await.map(drop)
    }
}

fn moved(set: &RecordSet, how: &str) -> ZoneError {
    let what = format!("{} {} {how}: another client changed it", set.name, set.kind);
    ZoneError::Moved(what)
}
