//! Stores receipts in a KV mount of the cluster, so that snapshots and copies include them.
//!
//! The receipts are a log of immutable segments, in which the last record of an address counts. An apply thus saves
//! its progress with one small write, and a crash cannot damage what was saved before.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use super::{Key, Receipt};
use crate::api::{Api, Operation, concurrently};
use crate::{Address, SettingsError};

/// The path of the KV version 1 mount.
pub(crate) const MOUNT: &str = "vaultyard-settings";
/// The size at which a segment is closed. It is escaped once more, and raft refuses entries of more than 1 MiB.
const SEGMENT_BYTES: usize = 384 * 1024;
/// The number of segments allowed beyond twice the necessary number, before compaction.
const SPARE_SEGMENTS: usize = 8;

/// One entry of the log.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Record {
    Put(Box<Receipt>),
    Forget(Address),
}

/// The receipts of a cluster.
pub(crate) struct Store {
    pub(crate) receipts: BTreeMap<Address, Receipt>,
    pub(crate) key: Key,
    /// The key, until it is stored.
    new_key: Option<Secret>,
    /// The names of the segments, oldest first.
    segments: Vec<String>,
    /// The size of the log in bytes.
    bytes: usize,
    /// The records that are not stored yet.
    unsaved: Vec<String>,
}

fn address(path: &str) -> Address {
    Address::new("", format!("{MOUNT}/{path}"))
}

pub(crate) fn random<const N: usize>() -> Result<String, SettingsError> {
    let mut bytes = [0; N];
    let unavailable = |_| CallError::Unreachable("no random numbers are available".to_owned());
    aws_lc_rs::rand::fill(&mut bytes)
        .map_err(unavailable)
        .map_err(SettingsError::writing(&address("key")))?;
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

impl Store {
    /// Reads all receipts. A cluster without settings has none.
    pub(crate) async fn load(api: &dyn Api) -> Result<Self, SettingsError> {
        let (key, log) = (address("key"), address("receipts"));
        let stored = api.read(&key).await.map_err(SettingsError::reading(&key))?;
        let stored = stored.as_ref().and_then(|data| data["key"].as_str());
        let text = stored.map_or_else(random::<32>, |key| Ok(key.to_owned()))?;
        let mut store = Self::new(text, stored.is_none());
        store.segments = api.list(&log).await.map_err(SettingsError::reading(&log))?;
        store.segments.sort();
        let paths: Vec<_> =
            store.segments.iter().map(|it| address(&format!("receipts/{it}"))).collect();
        let segments = concurrently(paths.iter().map(|path| api.read(path)).collect()).await;
        for (path, segment) in paths.iter().zip(segments) {
            // A segment that another apply has compacted meanwhile leaves a gap.
            let missing = CallError::NoAnswer("another apply is in progress; try again".to_owned());
            let segment =
                segment.and_then(|it| it.ok_or(missing)).map_err(SettingsError::reading(path))?;
            let text = segment["records"].as_str().unwrap_or_default();
            let records: Vec<Record> =
                serde_json::from_str(text).map_err(|_| SettingsError::Receipts(path.clone()))?;
            store.bytes += text.len();
            records.into_iter().for_each(|record| store.replay(record));
        }
        Ok(store)
    }

    fn new(key: String, is_new: bool) -> Self {
        let (receipts, segments, unsaved) = Default::default();
        let (key, new_key) = (Key::new(key.as_bytes()), is_new.then(|| key.into()));
        Self { receipts, key, new_key, segments, bytes: 0, unsaved }
    }

    fn replay(&mut self, record: Record) {
        match record {
            Record::Put(receipt) => self.receipts.insert(receipt.item.address.clone(), *receipt),
            Record::Forget(address) => self.receipts.remove(&address),
        };
    }

    /// Replaces the receipt of an item. [`save`](Self::save) stores it.
    pub(crate) fn put(&mut self, receipt: Receipt) {
        self.record(Record::Put(receipt.into()));
    }

    /// Removes an item's receipt. [`save`](Self::save) persists the removal.
    pub(crate) fn forget(&mut self, address: &Address) {
        self.record(Record::Forget(address.clone()));
    }

    pub(crate) fn has_unsaved(&self) -> bool {
        !self.unsaved.is_empty()
    }

    fn record(&mut self, record: Record) {
        self.unsaved.push(json!(record).to_string());
        self.replay(record);
    }

    /// Creates the mount and the key, unless they exist.
    pub(crate) async fn create(&mut self, api: &dyn Api) -> Result<(), SettingsError> {
        let Some(key) = self.new_key.take() else { return Ok(()) };
        let mount = Address::new("", format!("sys/mounts/{MOUNT}"));
        let body = json!({"type": "kv", "description": "Vaultyard's receipts for settings"});
        match api.write(&mount, &body).await {
            Err(error) if !crate::api::is_path_in_use(&error) => {
                Err(SettingsError::writing(&mount)(error))
            }
            _ => write(api, &address("key"), json!({"key": key.expose_text()})).await,
        }
    }

    /// Appends the unsaved records to the log.
    pub(crate) async fn save(&mut self, api: &dyn Api) -> Result<(), SettingsError> {
        let mut records = std::mem::take(&mut self.unsaved).into_iter().peekable();
        while let Some(mut text) = records.next() {
            while let Some(next) = records.next_if(|it| text.len() + it.len() < SEGMENT_BYTES) {
                text.extend([",", &next]);
            }
            let last =
                self.segments.last().and_then(|it| it.split('-').next()?.parse::<u64>().ok());
            // The suffix keeps concurrent applies from overwriting each other's segments.
            let name = format!("{:010}-{}", last.unwrap_or(0) + 1, random::<6>()?);
            write(
                api,
                &address(&format!("receipts/{name}")),
                json!({"records": format!("[{text}]")}),
            )
            .await?;
            self.segments.push(name);
            self.bytes += text.len();
        }
        Ok(())
    }

    /// Rewrites the log if most of it is obsolete. Deleting the oldest segment first keeps the log valid at every step.
    pub(crate) async fn compact(&mut self, api: &dyn Api) -> Result<(), SettingsError> {
        let record = |receipt: &Receipt| json!(Record::Put(receipt.clone().into())).to_string();
        let records: Vec<_> = self.receipts.values().map(record).collect();
        let bytes: usize = records.iter().map(String::len).sum();
        if self.segments.len() <= 2 * (bytes / SEGMENT_BYTES) + SPARE_SEGMENTS
            && self.bytes <= 2 * bytes + SEGMENT_BYTES
        {
            return Ok(());
        }
        let obsolete = self.segments.len();
        (self.unsaved, self.bytes) = (records, 0);
        self.save(api).await?;
        for name in self.segments.drain(..obsolete) {
            let path = address(&format!("receipts/{name}"));
            api.data(Operation::Delete, &path).await.map_err(SettingsError::writing(&path))?;
        }
        Ok(())
    }
}

async fn write(api: &dyn Api, address: &Address, body: Value) -> Result<(), SettingsError> {
    api.write(address, &body).await.map(drop).map_err(SettingsError::writing(address))
}
