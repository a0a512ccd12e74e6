//! Manages a zone through the PowerDNS API (<https://doc.powerdns.com/authoritative/http-api/zone.html>).
//!
//! A change is one atomic request. The API has no preconditions, so the current records are read just before it.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use http::Method;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_http::{NoClient, Reply};
use vaultyard_model::cluster::Web;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError, text,
};
use vaultyard_model::{DnsName, Secret};

use super::http::JsonApi;

/// The path of the zones. The API calls its own server `localhost`.
const ZONES: &str = "api/v1/servers/localhost/zones";

/// The PowerDNS zone that contains a given name.
pub struct PowerDns {
    api: Arc<JsonApi>,
    below: RecordName,
    /// The zone's name and its path in the API, once they are known.
    location: Mutex<Option<(RecordName, String)>>,
    /// The record sets that have a disabled record. The API returns these only when the whole zone is read.
    disabled: Mutex<Option<BTreeSet<(RecordName, RecordKind)>>>,
}

#[derive(Default, Deserialize)]
struct Refusal {
    error: String,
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
    pub fn new(address: &Web, key: Secret, below: &DnsName) -> Result<Self, NoClient> {
        let (name, base) = (format!("PowerDNS at {address}"), format!("{address}/{ZONES}"));
        let api = Arc::new(JsonApi::new(name, base, ("x-api-key", key))?);
        let (location, disabled) = Default::default();
        Ok(Self { api, below: RecordName::from_host(below), location, disabled })
    }

    async fn get<T: DeserializeOwned>(&self, act: &str, path: &str) -> Result<T, ZoneError> {
        let response = self.api.get(act, path).await?;
        self.check(act, &response)?;
        self.api.parse(act, &response)
    }

    fn check(&self, act: &str, response: &Reply) -> Result<(), ZoneError> {
        let advice = match response.status {
            200..300 => return Ok(()),
            401 | 403 => "the API key was rejected; check the server's `api-key` setting",
            _ => "see the server's log",
        };
        let Refusal { error } = serde_json::from_slice(&response.body).unwrap_or_default();
        Err(self.api.refused(act, response.status, &error, advice))
    }

    /// Returns the name and the API path of the closest enclosing zone.
    async fn location(&self) -> Result<(RecordName, String), ZoneError> {
        let known = || self.location.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(location) = known().clone() {
            return Ok(location);
        }
        for origin in self.below.ancestors() {
            let mut found: Vec<Listed> =
                self.get("find the zone", &format!("?zone={origin}.")).await?;
            if let Some(Listed { id }) = found.pop() {
                // Zone ids are URL-safe.
                return Ok(known().insert((origin, format!("/{id}"))).clone());
            }
        }
        Err(self.api.fatal("find the zone", format!("no zone contains {}", self.below)))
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
        let why = "it has a disabled record, which Vaultyard never overwrites; find out why it was disabled, or \
                   choose another name";
        Err(self.api.fatal(&format!("change {} {}", set.name, set.kind), why))
    }

    async fn zone(&self, question: &str) -> Result<Zone, ZoneError> {
        let path = format!("{}{question}", self.location().await?.1);
        self.get("read the records", &path).await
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
    let comes = |set: &&RecordSet| change.add.iter().any(|other| other.replaces(set));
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
        let (location, disabled) = Default::default();
        Arc::new(Self { api: self.api.clone(), below: name.clone(), location, disabled })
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
        self.refuse_disabled(change).await?;
        let mut present = Vec::new();
        for name in change.names() {
            present.extend(self.named(name).await?);
        }
        change.check(&present)?;
        let (act, path) = ("change the zone", self.location().await?.1);
        self.check(act, &self.api.send(act, Method::PATCH, &path, &patch(change)).await?)
    }
}
