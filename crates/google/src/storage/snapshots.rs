//! A Cloud Storage bucket as a snapshot store, using resumable uploads and range reads.
//! (<https://cloud.google.com/storage/docs/performing-resumable-uploads>)

use async_trait::async_trait;
use http::{HeaderName, Method, Uri, header};
use percent_encoding::utf8_percent_encode;
use serde::Deserialize;
use vaultyard_http::Reply;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{PIECE, Pieces, SnapshotStore, Stored, source_error};
use zeroize::Zeroizing;

use super::{BYTES, GoogleStorage, NEEDS, SEGMENT};
use crate::checksum::Growing;
use crate::service::{Body, Call};

/// The status of a resumable upload that expects more data.
const GO_ON: u16 = 308;

/// Requests only the needed fields, to keep pages small.
const LISTED: &str = "delimiter=%2F&fields=items(name,size),nextPageToken&maxResults=500";

/// A page of a bucket listing.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    #[serde(default)]
    items: Vec<Item>,
    next_page_token: Option<String>,
}

#[derive(Deserialize)]
struct Item {
    name: String,
    /// The object size in bytes, encoded as a string like all 64-bit integers in this API.
    size: String,
}

impl GoogleStorage {
    /// Starts a resumable upload and returns the path for its chunks, or `None` if the object already exists.
    async fn begin(&self, act: &str, place: &str) -> Result<Option<String>, KeyStorageError> {
        let path = self.creation_path("resumable", place);
        let body = Body { kind: "application/json", bytes: Zeroizing::new(b"{}".to_vec()) };
        let answer = self.service.ask(act, Method::POST, &path, Some(body)).await?;
        match answer.status {
            200 | 201 => {}
            409 => return Err(Self::conflict(act)),
            412 => return Ok(None),
            _ => return self.unless_there(place, act, &answer).await.map(|()| None),
        }
        let location = answer.headers.get(header::LOCATION).and_then(|text| text.to_str().ok());
        let location = location.and_then(|text| text.parse::<Uri>().ok());
        // Use only the path, so that the token is never sent to another host.
        let path = location.and_then(|uri| Some(uri.path_and_query()?.to_string()));
        path.map(Some).ok_or_else(|| self.service.odd(act, "the response has no upload location"))
    }

    /// Checks that all bytes sent so far were persisted. Otherwise the upload must start again.
    fn demand_persisted(
        &self,
        act: &str,
        answer: &Reply,
        sent: u64,
    ) -> Result<(), KeyStorageError> {
        let range = answer.headers.get(header::RANGE).and_then(|range| range.to_str().ok());
        let last = range.and_then(|range| range.rsplit_once('-')?.1.parse::<u64>().ok());
        if last.is_some_and(|last| last + 1 == sent) {
            return Ok(());
        }
        Err(KeyStorageError::Retryable(format!(
            "cannot {act}: only part of the uploaded data was stored"
        )))
    }

    async fn send(
        &self,
        act: &str,
        path: &str,
        (from, whole): (u64, u64),
        bytes: Vec<u8>,
    ) -> Result<Reply, KeyStorageError> {
        let to = (from + bytes.len() as u64).saturating_sub(1);
        let range = [(header::CONTENT_RANGE, format!("bytes {from}-{to}/{whole}"))];
        let body = Some(Body { kind: BYTES, bytes: Zeroizing::new(bytes) });
        // The last chunk finalises the object, which can be slow.
        let method = Method::PUT;
        self.service.call(Call { act, method, path, headers: &range, body, piece: PIECE }).await
    }
}

#[async_trait]
impl SnapshotStore for GoogleStorage {
    fn describe(&self) -> String {
        format!("bucket gs://{}/{}", self.bucket, self.prefix)
    }

    async fn list(&self) -> Result<Vec<Stored>, KeyStorageError> {
        let act = format!("list gs://{}/{}", self.bucket, self.prefix);
        let folder = self.place("");
        let (mut all, mut token) = (Vec::new(), None::<String>);
        loop {
            let prefix = utf8_percent_encode(&folder, SEGMENT);
            let mut path = format!("/storage/v1/b/{}/o?{LISTED}&prefix={prefix}", self.bucket);
            if let Some(token) = &token {
                path += &format!("&pageToken={}", utf8_percent_encode(token, SEGMENT));
            }
            let answer = self.service.ask(&act, Method::GET, &path, None).await?;
            if answer.status != 200 {
                return Err(self.cannot_list(&act, &answer));
            }
            let page: Page = self.service.json(&act, &answer)?;
            for Item { name, size } in page.items {
                let bytes = size.parse();
                let bytes =
                    bytes.map_err(|_| self.service.odd(&act, "an object size is not a number"))?;
                if let Some(name) = name.strip_prefix(&folder) {
                    all.push(Stored { name: name.to_owned(), bytes });
                }
            }
            token = page.next_page_token.filter(|token| !token.is_empty());
            if token.is_none() {
                return Ok(all);
            }
        }
    }

    async fn read(
        &self,
        name: &str,
        from: u64,
        length: usize,
    ) -> Result<Option<Vec<u8>>, KeyStorageError> {
        let place = self.place(name);
        let act = format!("read gs://{}/{place}", self.bucket);
        let path = self.object_path(&place) + "?alt=media";
        let to = (from + length as u64).saturating_sub(1);
        let headers: [(HeaderName, String); 1] = [(header::RANGE, format!("bytes={from}-{to}"))];
        let (method, headers) = (Method::GET, &headers[..]);
        let call = Call { act: &act, method, path: &path, headers, body: None, piece: length };
        let answer = self.service.call(call).await?;
        match answer.status {
            206 => Ok(Some(answer.body.to_vec())),
            404 => self.absent(&place).await.map(|()| None),
            416 => Ok(Some(Vec::new())),
            200 => Err(self.service.odd(&act, "the response ignores the requested range")),
            _ => Err(self.service.refused(&act, &answer, NEEDS)),
        }
    }

    async fn create(&self, name: &str, pieces: &mut dyn Pieces) -> Result<bool, KeyStorageError> {
        let place = self.place(name);
        let act = format!("create gs://{}/{place}", self.bucket);
        let Some(path) = self.begin(&act, &place).await? else { return Ok(false) };
        let (whole, mut from, mut sum) = (pieces.length(), 0, Growing::default());
        while let Some(piece) = pieces.next().await.map_err(source_error)? {
            sum.add(&piece);
            let sent = piece.len() as u64;
            let answer = self.send(&act, &path, (from, whole), piece).await?;
            from += sent;
            match answer.status {
                GO_ON if from < whole => self.demand_persisted(&act, &answer, from)?,
                200 | 201 if from == whole => {
                    return self.created(&act, &answer, sum.so_far()).map(|_| true);
                }
                409 => return Err(Self::conflict(&act)),
                412 => return Ok(false),
                200..=399 => {
                    return Err(self
                        .service
                        .odd(&act, "the upload did not complete with its last chunk"));
                }
                _ => return self.unless_there(&place, &act, &answer).await.map(|()| false),
            }
        }
        Err(source_error(std::io::ErrorKind::UnexpectedEof.into()))
    }

    async fn remove(&self, name: &str) -> Result<(), KeyStorageError> {
        self.delete_place(&self.place(name)).await
    }
}
