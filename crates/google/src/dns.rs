//! A Cloud DNS zone.
//!
//! A change is one atomic request. Google rejects it unless the records to delete match exactly
//! (<https://cloud.google.com/dns/docs/reference/rest/v1/changes/create>).

mod zones;

use std::sync::{Arc, Mutex, PoisonError};

use async_trait::async_trait;
use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{Visibility, Web};
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::zone::{
    DnsZone, RecordKind, RecordName, RecordSet, ZoneChange, ZoneError, text,
};
use vaultyard_model::{Address, DnsName};
use zeroize::Zeroizing;

use crate::service::{Body, GoogleResponse, Service};
use crate::{Account, NoClient};

const NAME: &str = "Google Cloud DNS";
const ADDRESS: &str = "https://dns.googleapis.com";
const NEEDS: &str = "the account needs the role roles/dns.admin on the zone or its project";

/// Selects a managed zone.
pub struct ZoneChoice {
    /// The ID of the project that contains the zone.
    pub project: String,
    /// The name of the managed zone. `None` selects the zone that contains the host.
    pub name: Option<String>,
    /// Whether the zone is public or private.
    pub visibility: Visibility,
    /// A DNS name that the zone must contain.
    pub below: DnsName,
}

/// A client for one Cloud DNS zone.
pub struct GoogleDns {
    service: Arc<Service>,
    choice: Arc<ZoneChoice>,
    /// A name that the zone must contain instead of that of `choice`.
    other: Option<RecordName>,
    zone: Mutex<Option<zones::Zone>>,
    /// The cached records, with the ID of the last change that they include.
    known: Mutex<Option<(String, Arc<[RecordSet]>)>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    #[serde(default)]
    rrsets: Vec<Set>,
    next_page_token: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Set {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    ttl: u32,
    #[serde(default)]
    rrdatas: Vec<String>,
}

#[derive(Serialize)]
struct Change {
    additions: Vec<Set>,
    deletions: Vec<Set>,
}

#[derive(Deserialize)]
struct Changes {
    #[serde(default)]
    changes: Vec<Made>,
}

#[derive(Deserialize)]
struct Made {
    id: String,
}

impl GoogleDns {
    /// Creates a client for the zone, at Google's endpoint or at `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(
        account: Account,
        endpoint: Option<&Web>,
        choice: ZoneChoice,
    ) -> Result<Self, NoClient> {
        let service = Arc::new(Service::new(NAME, ADDRESS, endpoint, account)?);
        let (zone, known) = Default::default();
        Ok(Self { service, choice: Arc::new(choice), other: None, zone, known })
    }

    async fn get<T: DeserializeOwned>(&self, act: &str, path: &str) -> Result<T, ZoneError> {
        self.get_with_hint(act, path, NEEDS).await
    }

    /// Reads a resource. `needs` states what the call requires.
    async fn get_with_hint<T: DeserializeOwned>(
        &self,
        act: &str,
        path: &str,
        needs: &str,
    ) -> Result<T, ZoneError> {
        let answer = self.service.ask(act, Method::GET, path, None).await.map_err(error)?;
        if answer.status != 200 {
            return Err(error(self.service.refused(act, &answer, needs)));
        }
        self.service.json(act, &answer).map_err(error)
    }

    /// Returns the record sets that match a query, from all pages.
    async fn sets(&self, question: &str) -> Result<Vec<RecordSet>, ZoneError> {
        let (zone, act) = (self.zone().await?, "read the records");
        let (mut sets, mut token) = (Vec::new(), String::new());
        loop {
            let path = format!("{}/rrsets?{question}{token}", zone.path);
            let page: Page = self.get(act, &path).await?;
            sets.extend(page.rrsets.iter().filter_map(read));
            match page.next_page_token {
                Some(next) => token = format!("&pageToken={}", encoded(&next)),
                None => break,
            }
        }
        sets.sort();
        Ok(sets)
    }

    /// Returns the ID of the last change. The records are unchanged as long as it stays the same.
    async fn last_change(&self) -> Result<String, ZoneError> {
        let question = "changes?maxResults=1&sortBy=changeSequence&sortOrder=descending";
        let path = format!("{}/{question}", self.zone().await?.path);
        let Changes { mut changes } = self.get("read the last change", &path).await?;
        Ok(changes.pop().map(|made| made.id).unwrap_or_default())
    }
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

fn error(error: KeyStorageError) -> ZoneError {
    match error {
        KeyStorageError::Retryable(why) => ZoneError::Retryable(why),
        KeyStorageError::Fatal(why) => ZoneError::Fatal(why),
    }
}

/// Converts a record set of a supported type. Sets with a routing policy have no values, are not ours, and are skipped.
fn read(set: &Set) -> Option<RecordSet> {
    let kind = RecordKind::named(&set.kind).filter(|_| !set.rrdatas.is_empty())?;
    let values = set.rrdatas.iter().map(|value| text::read(kind, value)).collect::<Option<_>>()?;
    Some(RecordSet { name: RecordName::new(&set.name).ok()?, kind, ttl: set.ttl, values })
}

fn written(set: &RecordSet) -> Set {
    Set {
        name: format!("{}.", set.name),
        kind: set.kind.to_string(),
        ttl: set.ttl,
        rrdatas: set.values.iter().map(|value| text::write(set.kind, value)).collect(),
    }
}

#[async_trait]
impl DnsZone for GoogleDns {
    async fn origin(&self) -> Result<RecordName, ZoneError> {
        Ok(self.zone().await?.origin)
    }

    fn containing(&self, name: &RecordName) -> Arc<dyn DnsZone> {
        let (service, choice) = (self.service.clone(), self.choice.clone());
        let (zone, known) = Default::default();
        Arc::new(Self { service, choice, other: Some(name.clone()), zone, known })
    }

    async fn name_servers(&self) -> Result<Option<Vec<Address>>, ZoneError> {
        Ok(Some(self.zone().await?.name_servers))
    }

    async fn records(&self) -> Result<Arc<[RecordSet]>, ZoneError> {
        let last = self.last_change().await?;
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some((_, records)) = known.filter(|(at, _)| *at == last) {
            return Ok(records);
        }
        let records: Arc<[RecordSet]> = self.sets("maxResults=1000").await?.into();
        let known = Some((last, records.clone()));
        *self.known.lock().unwrap_or_else(PoisonError::into_inner) = known;
        Ok(records)
    }

    async fn named(&self, name: &RecordName) -> Result<Vec<RecordSet>, ZoneError> {
        self.sets(&format!("name={}", encoded(&format!("{name}.")))).await
    }

    async fn change(&self, change: &ZoneChange) -> Result<(), ZoneError> {
        if change.is_empty() {
            return Ok(());
        }
        let act = "change the zone";
        let mut deletions = Vec::new();
        for set in &change.remove {
            deletions.push(self.as_it_is(set).await?);
        }
        let body = Change { additions: change.add.iter().map(written).collect(), deletions };
        let bytes = serde_json::to_vec(&body).map_err(|why| ZoneError::Fatal(why.to_string()))?;
        let body = Body { kind: "application/json", bytes: Zeroizing::new(bytes) };
        let path = format!("{}/changes", self.zone().await?.path);
        let answer = self.service.ask(act, Method::POST, &path, Some(body)).await.map_err(error)?;
        match answer.status {
            200 => Ok(()),
            // A record to delete does not match, or a record to add already exists.
            404 | 409 | 412 => Err(ZoneError::Moved(self.said(act, &answer))),
            _ => Err(error(self.service.refused(act, &answer, NEEDS))),
        }
    }
}

impl GoogleDns {
    /// Fetches the record set in Google's exact notation, which a deletion must match.
    async fn as_it_is(&self, set: &RecordSet) -> Result<Set, ZoneError> {
        let zone = self.zone().await?;
        let name = encoded(&format!("{}.", set.name));
        let path = format!("{}/rrsets?name={name}&type={}", zone.path, set.kind);
        let Page { rrsets, .. } = self.get("read a record", &path).await?;
        let found = rrsets.into_iter().find(|it| read(it).as_ref() == Some(set));
        let moved = || format!("{} {} was changed by another client", set.name, set.kind);
        found.ok_or_else(|| ZoneError::Moved(moved()))
    }

    fn said(&self, act: &str, answer: &GoogleResponse) -> String {
        let needs = "another client has changed the zone";
        error(self.service.refused(act, answer, needs)).to_string()
    }
}
