//! A prefix in a Cloud Storage bucket, used as a key store or a snapshot store.

mod snapshots;

use std::fmt::Display;

use async_trait::async_trait;
use http::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use vaultyard_http::Reply;
use vaultyard_model::cluster::{Bucket, Prefix, Web};
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};
use zeroize::Zeroizing;

use crate::checksum::Crc32c;
use crate::service::{Body, Service};
use crate::{Account, NoClient};

const BYTES: &str = "application/octet-stream";
const NAME: &str = "Google Cloud Storage";
const ADDRESS: &str = "https://storage.googleapis.com";
/// The characters to percent-encode in an object name, which must form a single path segment.
const SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// The required permissions.
const NEEDS: &str = "the account needs the role roles/storage.objectUser on the bucket \
                     (storage.objects.create, get, list and delete)";

/// A prefix in a bucket. Objects are created only if they do not exist (`ifGenerationMatch=0`). An object's version is
/// its generation.
pub struct GoogleStorage {
    service: Service,
    bucket: Bucket,
    prefix: Prefix,
}

/// An object's metadata.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Described {
    generation: String,
    crc32c: String,
}

#[derive(Deserialize)]
struct Listed {
    #[serde(default)]
    items: Vec<Item>,
}

#[derive(Deserialize)]
struct Item {
    name: String,
}

impl GoogleStorage {
    /// Creates a client for `prefix` in a bucket, at Google's endpoint or at `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(
        account: Account,
        endpoint: Option<&Web>,
        bucket: Bucket,
        prefix: Prefix,
    ) -> Result<Self, NoClient> {
        Ok(Self { service: Service::new(NAME, ADDRESS, endpoint, account)?, bucket, prefix })
    }

    fn place(&self, name: impl Display) -> String {
        format!("{}/{name}", self.prefix)
    }

    /// Returns the request path that creates an object with this upload type, without overwriting.
    fn creation_path(&self, kind: &str, place: &str) -> String {
        let (bucket, place) = (&self.bucket, utf8_percent_encode(place, SEGMENT));
        format!(
            "/upload/storage/v1/b/{bucket}/o?uploadType={kind}&ifGenerationMatch=0&name={place}"
        )
    }

    fn object_path(&self, place: &str) -> String {
        format!("/storage/v1/b/{}/o/{}", self.bucket, utf8_percent_encode(place, SEGMENT))
    }

    /// Reads an object by its full name, ignoring the prefix.
    pub(crate) async fn read_place(&self, place: &str) -> Result<Option<Object>, KeyStorageError> {
        let act = format!("read gs://{}/{place}", self.bucket);
        let path = self.object_path(place) + "?alt=media";
        let answer = self.service.ask(&act, Method::GET, &path, None).await?;
        match answer.status {
            200 => self.object(&act, &answer).map(Some),
            404 => self.absent(place).await.map(|()| None),
            _ => Err(self.service.refused(&act, &answer, NEEDS)),
        }
    }

    fn object(&self, act: &str, answer: &Reply) -> Result<Object, KeyStorageError> {
        let header = |name| answer.headers.get(name).and_then(|value| value.to_str().ok());
        let generation = header("x-goog-generation").and_then(|text| text.parse().ok());
        let version =
            generation.ok_or_else(|| self.service.odd(act, "the response has no generation"))?;
        let sums = answer.headers.get_all("x-goog-hash").iter();
        let sum = sums.filter_map(|value| Crc32c::from_header(value.to_str().ok()?)).next();
        let sum = sum.ok_or_else(|| self.service.odd(act, "the response has no checksum"))?;
        if sum != Crc32c::compute(&answer.body) {
            return Err(self.service.damaged(act));
        }
        Ok(Object { bytes: answer.body.to_vec(), version })
    }

    /// Confirms that an object does not exist. A missing or inaccessible bucket also returns 404 for a read, and must
    /// never be mistaken for an absent object.
    async fn absent(&self, place: &str) -> Result<(), KeyStorageError> {
        let act = format!("list gs://{}/{place}", self.bucket);
        let path = format!(
            "/storage/v1/b/{}/o?maxResults=1&prefix={}",
            self.bucket,
            utf8_percent_encode(place, SEGMENT)
        );
        let answer = self.service.ask(&act, Method::GET, &path, None).await?;
        match answer.status {
            200 => {
                let listed: Listed = self.service.json(&act, &answer)?;
                if listed.items.iter().any(|item| item.name == place) {
                    let text = format!("gs://{}/{place} was created concurrently", self.bucket);
                    return Err(KeyStorageError::Retryable(text));
                }
                Ok(())
            }
            _ => Err(self.cannot_list(&act, &answer)),
        }
    }

    fn cannot_list(&self, act: &str, answer: &Reply) -> KeyStorageError {
        let gone = "the bucket does not exist, and a missing bucket is not treated as empty";
        self.service.refused(act, answer, if answer.status == 404 { gone } else { NEEDS })
    }

    /// Deletes an object if it exists.
    async fn delete_place(&self, place: &str) -> Result<(), KeyStorageError> {
        let act = format!("delete gs://{}/{place}", self.bucket);
        let path = self.object_path(place);
        let answer = self.service.ask(&act, Method::DELETE, &path, None).await?;
        match answer.status {
            200 | 204 => Ok(()),
            404 => self.absent(place).await,
            _ => Err(self.service.refused(&act, &answer, NEEDS)),
        }
    }

    /// Verifies the checksum of a new object and returns its generation.
    fn created(&self, act: &str, answer: &Reply, sent: Crc32c) -> Result<u64, KeyStorageError> {
        let described: Described = self.service.json(act, answer)?;
        if Crc32c::from_base64(&described.crc32c) != Some(sent) {
            return Err(KeyStorageError::Fatal(format!(
                "{NAME} accepted the request to {act}, but stored different bytes than were sent; \
                 Vaultyard never overwrites objects, so inspect this one and delete it"
            )));
        }
        let generation = described.generation.parse();
        generation.map_err(|_| self.service.odd(act, "the response has no generation"))
    }

    /// Converts a failed create into an error, unless the object exists. An account without the delete permission gets
    /// 403 for an existing object, before the precondition is checked
    /// (<https://cloud.google.com/storage/docs/access-control/iam-json>, `objects.insert`).
    async fn unless_there(
        &self,
        place: &str,
        act: &str,
        answer: &Reply,
    ) -> Result<(), KeyStorageError> {
        let refused = Err(self.service.refused(act, answer, NEEDS));
        if answer.status != 403 || crate::service::is_transient(answer) {
            return refused;
        }
        let look = format!("read the metadata of gs://{}/{place}", self.bucket);
        let path = self.object_path(place) + "?fields=generation";
        let seen = self.service.ask(&look, Method::GET, &path, None).await?;
        match seen.status {
            200 => Ok(()),
            _ if crate::service::is_transient(&seen) => {
                Err(self.service.refused(&look, &seen, NEEDS))
            }
            _ => refused,
        }
    }

    /// Returns the retryable error for two concurrent creates of one object.
    fn conflict(act: &str) -> KeyStorageError {
        KeyStorageError::Retryable(format!(
            "{NAME} cannot {act}: conflict with a concurrent request"
        ))
    }
}

#[async_trait]
impl KeyStore for GoogleStorage {
    fn describe(&self) -> String {
        format!("bucket gs://{}/{}", self.bucket, self.prefix)
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        let place = self.place(name);
        let act = format!("create gs://{}/{place}", self.bucket);
        let path = self.creation_path("media", &place);
        let body = Body { kind: BYTES, bytes: Zeroizing::new(bytes.to_vec()) };
        let answer = self.service.ask(&act, Method::POST, &path, Some(body)).await?;
        match answer.status {
            200 => {}
            412 => return Ok(Create::Exists),
            409 => return Err(Self::conflict(&act)),
            _ => return self.unless_there(&place, &act, &answer).await.map(|()| Create::Exists),
        }
        self.created(&act, &answer, Crc32c::compute(bytes)).map(Create::Created)
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        self.read_place(&self.place(name)).await
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        self.delete_place(&self.place(ObjectName::Probe(probe.to_owned()))).await
    }
}
