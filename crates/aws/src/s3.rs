//! A prefix in an S3 bucket, used as a key store or a snapshot store.

mod snapshots;

use std::fmt::Display;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::Method;
use http::header::{self, HeaderName, HeaderValue};
use md5::{Digest, Md5};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use vaultyard_http::Reply;
use vaultyard_model::cluster::{AwsRegion, Bucket, CaBundle, Prefix, Web};
use vaultyard_model::port::key_storage::{Create, KeyStorageError, KeyStore, Object, ObjectName};
use zeroize::Zeroizing;

use crate::service::{Call, ErrorBody, Service};
use crate::{Account, NoClient};

const BYTES: &str = "application/octet-stream";
const NAME: &str = "S3";
/// The characters to percent-encode in an object path, according to the signing rules.
const PATH: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~').remove(b'/');
/// The object that tests conditional writes. It stays, because a pipeline may not delete objects.
const MARKER: &str = "conditional-writes";
/// The required permissions.
const NEEDS: &str = "the account needs s3:PutObject, s3:GetObject and s3:DeleteObject on the objects \
                     and s3:ListBucket on the bucket";
/// The version reported for every object. Objects are never overwritten, and S3 version IDs are not numbers.
const VERSION: u64 = 1;

/// A prefix in a bucket. Objects are created only if they do not exist (`If-None-Match: *`).
pub struct S3 {
    service: Service,
    bucket: Bucket,
    prefix: Prefix,
    /// Whether the store is known to honour `If-None-Match`.
    is_conditional: AtomicBool,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Refusal {
    code: String,
    message: String,
}

impl S3 {
    /// Creates a client for `prefix` in a bucket, at the regional endpoint or at `endpoint`.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn new(
        account: Account,
        region: AwsRegion,
        endpoint: Option<&Web>,
        bucket: Bucket,
        prefix: Prefix,
    ) -> Result<Self, NoClient> {
        let service = Service::new((NAME, "s3"), region, (endpoint, None), account)?;
        Ok(Self { service, bucket, prefix, is_conditional: true.into() })
    }

    /// Creates a client for an S3-compatible store, which is tested before the first write.
    ///
    /// # Errors
    /// Fails if the HTTPS client cannot be created.
    pub fn compatible(
        account: Account,
        region: AwsRegion,
        (endpoint, roots): (&Web, Option<&CaBundle>),
        bucket: Bucket,
        prefix: Prefix,
    ) -> Result<Self, NoClient> {
        let service = Service::new((NAME, "s3"), region, (Some(endpoint), roots), account)?;
        Ok(Self { service, bucket, prefix, is_conditional: false.into() })
    }

    /// Refuses a store that overwrites an object despite `If-None-Match`.
    async fn require_conditional_writes(&self) -> Result<(), KeyStorageError> {
        if !self.is_conditional.load(Ordering::Relaxed)
            && self.put(MARKER, b"1").await?
            && self.put(MARKER, b"1").await?
        {
            return Err(KeyStorageError::Fatal(format!(
                "cannot use s3://{}: the store ignores conditional writes (If-None-Match), so it could overwrite keys, \
                 snapshots or logs; upgrade it, or use another store",
                self.bucket
            )));
        }
        self.is_conditional.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the object's `s3://` URL and its request path.
    fn place(&self, name: impl Display) -> (String, String) {
        let place = format!("{}/{}/{name}", self.bucket, self.prefix);
        let path = format!("/{}", utf8_percent_encode(&place, PATH));
        (format!("s3://{place}"), path)
    }

    async fn ask(
        &self,
        act: &str,
        method: Method,
        path: &str,
        headers: &[(HeaderName, HeaderValue)],
        body: &[u8],
    ) -> Result<Reply, KeyStorageError> {
        let body = Zeroizing::new(body.to_vec());
        self.service.ask(Call { act, method, path, headers, body, piece: 0 }).await
    }

    /// Creates an object in one request. Returns `false` if it already exists.
    async fn put(&self, name: impl Display, bytes: &[u8]) -> Result<bool, KeyStorageError> {
        let (place, path) = self.place(name);
        let act = format!("create {place}");
        let kind = (header::CONTENT_TYPE, HeaderValue::from_static(BYTES));
        let headers = [only_new(), kind, checksum(bytes)?];
        let answer = self.ask(&act, Method::PUT, &path, &headers, bytes).await?;
        match answer.status {
            200 | 201 | 204 => Ok(true),
            412 => Ok(false),
            _ => Err(self.refused(&act, &answer, NEEDS)),
        }
    }

    /// Deletes an object if it exists.
    async fn delete(&self, name: impl Display) -> Result<(), KeyStorageError> {
        let (place, path) = self.place(name);
        let act = format!("delete {place}");
        let answer = self.ask(&act, Method::DELETE, &path, &[], b"").await?;
        match answer.status {
            200 | 204 => Ok(()),
            404 => self.bucket_is_there().await,
            _ => Err(self.refused(&act, &answer, NEEDS)),
        }
    }

    fn refused(&self, act: &str, answer: &Reply, needs: &str) -> KeyStorageError {
        let refusal: Refusal = quick_xml::de::from_reader(&**answer.body).unwrap_or_default();
        let said = ErrorBody { code: refusal.code, message: refusal.message };
        self.service.refused(act, answer.status, said, needs)
    }

    /// Checks that the bucket exists and can be listed. Otherwise a 404 does not prove that an object is absent.
    async fn bucket_is_there(&self) -> Result<(), KeyStorageError> {
        let act = format!("access s3://{}", self.bucket);
        let answer = self.ask(&act, Method::HEAD, &format!("/{}", self.bucket), &[], b"").await?;
        match answer.status {
            200 => Ok(()),
            404 => {
                let needs =
                    "the bucket does not exist, and a missing bucket is not treated as empty";
                Err(self.refused(&act, &answer, needs))
            }
            _ => Err(self.refused(&act, &answer, NEEDS)),
        }
    }
}

fn only_new() -> (HeaderName, HeaderValue) {
    (header::IF_NONE_MATCH, HeaderValue::from_static("*"))
}

/// Returns the checksum header. A bucket with default Object Lock rejects uploads without it, even signed ones
/// (<https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutObject.html>, `Content-MD5`).
fn checksum(bytes: &[u8]) -> Result<(HeaderName, HeaderValue), KeyStorageError> {
    let sum = HeaderValue::try_from(STANDARD.encode(Md5::digest(bytes)));
    let sum = sum.map_err(|error| KeyStorageError::Fatal(error.to_string()))?;
    Ok((HeaderName::from_static("content-md5"), sum))
}

#[async_trait]
impl KeyStore for S3 {
    fn describe(&self) -> String {
        format!("bucket s3://{}/{}", self.bucket, self.prefix)
    }

    async fn create(&self, name: &ObjectName, bytes: &[u8]) -> Result<Create, KeyStorageError> {
        self.require_conditional_writes().await?;
        let is_new = self.put(name, bytes).await?;
        Ok(if is_new { Create::Created(VERSION) } else { Create::Exists })
    }

    async fn read(&self, name: &ObjectName) -> Result<Option<Object>, KeyStorageError> {
        let (place, path) = self.place(name);
        let act = format!("read {place}");
        let answer = self.ask(&act, Method::GET, &path, &[], b"").await?;
        match answer.status {
            200 if answer.headers.contains_key(header::ETAG) => {
                Ok(Some(Object { bytes: answer.body.to_vec(), version: VERSION }))
            }
            200 => Err(self.service.odd(&act, "the response has no ETag")),
            404 => self.bucket_is_there().await.map(|()| None),
            _ => Err(self.refused(&act, &answer, NEEDS)),
        }
    }

    async fn discard_probe(&self, probe: &str) -> Result<(), KeyStorageError> {
        self.delete(ObjectName::Probe(probe.to_owned())).await
    }
}
