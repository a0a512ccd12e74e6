//! A container as a snapshot store, using block uploads and range reads
//! (<https://learn.microsoft.com/en-us/rest/api/storageservices/put-block-list>).

use async_trait::async_trait;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::utf8_percent_encode;
use serde::Deserialize;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{PIECE, Pieces, SnapshotStore, Stored, source_error};

use super::{AzureBlob, ONLY_NEW, is_absent};
use crate::service::Call;
use crate::text::RESERVED;

/// The number of blobs per page. The default of 5,000 exceeds the size limit of a response.
const PAGE: usize = 500;

/// A page of a listing. It can be empty even if more pages follow.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct EnumerationResults {
    blobs: Entries,
    #[serde(default)]
    next_marker: String,
}

#[derive(Deserialize)]
struct Entries {
    #[serde(rename = "$value", default)]
    all: Vec<Entry>,
}

/// Blobs and subdirectories are interleaved, in the order of their names.
#[derive(Deserialize)]
#[serde(rename_all_fields = "PascalCase")]
enum Entry {
    Blob { name: String, properties: Properties },
    BlobPrefix {},
}

#[derive(Deserialize)]
struct Properties {
    #[serde(rename = "Content-Length")]
    bytes: u64,
}

impl AzureBlob {
    /// Uploads the blocks and returns the list that commits them. Azure deletes uncommitted blocks after a week.
    async fn stage(
        &self,
        act: &str,
        path: &str,
        pieces: &mut dyn Pieces,
    ) -> Result<String, KeyStorageError> {
        let mut list = String::new();
        while let Some(piece) = pieces.next().await.map_err(source_error)? {
            // All uploads to a blob share its block IDs. With sequence numbers, two uploads could mix their content.
            let id = STANDARD.encode(digest(&SHA256, &piece));
            let path = format!("{path}?comp=block&blockid={}", utf8_percent_encode(&id, RESERVED));
            let response = self.upload(act, &path, &[], piece.into()).await?;
            if response.status != 201 {
                return Err(self.refused(act, &response));
            }
            list.extend(["<Latest>", &id, "</Latest>"]);
        }
        Ok(format!(r#"<?xml version="1.0" encoding="utf-8"?><BlockList>{list}</BlockList>"#))
    }
}

#[async_trait]
impl SnapshotStore for AzureBlob {
    fn describe(&self) -> String {
        self.location()
    }

    async fn list(&self) -> Result<Vec<Stored>, KeyStorageError> {
        let (act, _) = &self.place("list", "");
        let directory = format!("{}/", self.prefix);
        let first = format!(
            "{}?restype=container&comp=list&delimiter=%2F&maxresults={PAGE}&prefix={}",
            self.root,
            utf8_percent_encode(&directory, RESERVED)
        );
        let (mut all, mut path) = (Vec::new(), first.clone());
        loop {
            let response = self.service.ask(Call { act, path: &path, ..Call::default() }).await?;
            if response.status != 200 {
                return Err(self.refused(act, &response));
            }
            let page: EnumerationResults = quick_xml::de::from_reader(&**response.body)
                .map_err(|_| self.service.odd(act, "the response is not a list of blobs"))?;
            all.extend(page.blobs.all.into_iter().filter_map(|entry| {
                let Entry::Blob { name, properties: Properties { bytes } } = entry else {
                    return None;
                };
                Some(Stored { name: name.strip_prefix(&directory)?.to_owned(), bytes })
            }));
            if page.next_marker.is_empty() {
                return Ok(all);
            }
            path = format!("{first}&marker={}", utf8_percent_encode(&page.next_marker, RESERVED));
        }
    }

    async fn read(
        &self,
        name: &str,
        from: u64,
        length: usize,
    ) -> Result<Option<Vec<u8>>, KeyStorageError> {
        let (act, path) = &self.place("read", name);
        let range = format!("bytes={from}-{}", (from + length as u64).saturating_sub(1));
        let headers = &[("x-ms-range", range.as_str())];
        let call = Call { act, path, headers, large: length, ..Call::default() };
        let response = self.service.ask(call).await?;
        match response.status {
            206 => Ok(Some(response.body.to_vec())),
            416 => Ok(Some(Vec::new())),
            200 => Err(self.service.odd(act, "the response ignores the requested range")),
            _ if is_absent(&response) => Ok(None),
            _ => Err(self.refused(act, &response)),
        }
    }

    async fn create(&self, name: &str, pieces: &mut dyn Pieces) -> Result<bool, KeyStorageError> {
        if pieces.length() <= PIECE as u64 {
            let whole = pieces.next().await.map_err(source_error)?.unwrap_or_default();
            return self.put(name, whole.into()).await;
        }
        let (act, path) = &self.place("create", name);
        let list = self.stage(act, path, pieces).await?;
        let commit = format!("{path}?comp=blocklist");
        let response = self.upload(act, &commit, &[ONLY_NEW], list.into()).await;
        match response.and_then(|response| self.was_created(act, &response)) {
            Err(error) if error.is_retryable() && self.has(name, pieces.length()).await => Ok(true),
            created => created,
        }
    }

    async fn remove(&self, name: &str) -> Result<(), KeyStorageError> {
        self.delete(name).await
    }
}
