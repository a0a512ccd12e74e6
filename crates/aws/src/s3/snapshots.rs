//! An S3 bucket as a snapshot store, using multipart uploads and range reads.
//! (<https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html>)

use async_trait::async_trait;
use http::header::{self, HeaderValue};
use http::{HeaderName, Method};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vaultyard_http::Reply;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{PIECE, Pieces, SnapshotStore, Stored, source_error};
use zeroize::Zeroizing;

use super::{NEEDS, S3, checksum, only_new};
use crate::service::Call;

/// A page of a bucket listing (`ListBucketResult`).
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Page {
    #[serde(default)]
    contents: Vec<Content>,
    next_continuation_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Content {
    key: String,
    size: u64,
}

/// The response that starts a multipart upload (`InitiateMultipartUploadResult`).
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Begun {
    upload_id: String,
}

#[derive(Serialize)]
#[serde(rename = "CompleteMultipartUpload")]
struct Complete<'a> {
    #[serde(rename = "Part")]
    parts: &'a [Part],
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Part {
    part_number: u32,
    #[serde(rename = "ETag")]
    tag: String,
}

/// A successful completion. S3 can also return an error body with status 200, which fails to parse as this.
#[derive(Deserialize)]
enum Completed {
    #[serde(rename = "CompleteMultipartUploadResult")]
    Whole {},
}

/// A multipart upload in progress.
struct Upload<'a> {
    act: String,
    path: &'a str,
    id: String,
}

impl S3 {
    fn xml<T: DeserializeOwned>(&self, act: &str, answer: &Reply) -> Result<T, KeyStorageError> {
        let read = quick_xml::de::from_reader(&**answer.body);
        read.map_err(|_| self.service.odd(act, "the response is not valid S3 XML"))
    }

    async fn begin<'a>(&self, act: String, path: &'a str) -> Result<Upload<'a>, KeyStorageError> {
        let answer = self.ask(&act, Method::POST, &format!("{path}?uploads="), &[], b"").await?;
        if answer.status != 200 {
            return Err(self.refused(&act, &answer, NEEDS));
        }
        let Begun { upload_id } = self.xml(&act, &answer)?;
        let id = utf8_percent_encode(&upload_id, NON_ALPHANUMERIC).to_string();
        Ok(Upload { act, path, id })
    }

    async fn send(
        &self,
        Upload { act, path, id }: &Upload<'_>,
        part_number: u32,
        bytes: Vec<u8>,
    ) -> Result<Part, KeyStorageError> {
        let path = format!("{path}?partNumber={part_number}&uploadId={id}");
        let headers = [checksum(&bytes)?];
        let (method, body) = (Method::PUT, Zeroizing::new(bytes));
        let call = Call { act, method, path: &path, headers: &headers, body, piece: 0 };
        let answer = self.service.ask(call).await?;
        let tag = answer.headers.get(header::ETAG).and_then(|tag| tag.to_str().ok());
        match (answer.status, tag) {
            (200, Some(tag)) => Ok(Part { part_number, tag: tag.to_owned() }),
            (200, None) => Err(self.service.odd(act, "the response has no ETag")),
            _ => Err(self.refused(act, &answer, NEEDS)),
        }
    }

    async fn send_all(
        &self,
        upload: &Upload<'_>,
        first: Vec<u8>,
        pieces: &mut dyn Pieces,
    ) -> Result<Vec<Part>, KeyStorageError> {
        let (mut parts, mut piece, mut number) = (Vec::new(), Some(first), 0);
        while let Some(bytes) = piece {
            number += 1;
            parts.push(self.send(upload, number, bytes).await?);
            piece = pieces.next().await.map_err(source_error)?;
        }
        Ok(parts)
    }

    /// Completes a multipart upload. Returns `false` if the object already exists.
    async fn complete(
        &self,
        Upload { act, path, id }: &Upload<'_>,
        parts: &[Part],
    ) -> Result<bool, KeyStorageError> {
        let body = quick_xml::se::to_string(&Complete { parts });
        let body = body.map_err(|error| KeyStorageError::Fatal(error.to_string()))?;
        let path = format!("{path}?uploadId={id}");
        // Assembling the parts can be slow, so use the long timeout.
        let (headers, body) = ([only_new()], Zeroizing::new(body.into_bytes()));
        let method = Method::POST;
        let call = Call { act, method, path: &path, headers: &headers, body, piece: PIECE };
        let answer = self.service.ask(call).await?;
        match answer.status {
            200 if self.xml::<Completed>(act, &answer).is_ok() => Ok(true),
            412 => Ok(false),
            _ => Err(self.refused(act, &answer, NEEDS)),
        }
    }
}

#[async_trait]
impl SnapshotStore for S3 {
    fn describe(&self) -> String {
        format!("bucket s3://{}/{}", self.bucket, self.prefix)
    }

    async fn list(&self) -> Result<Vec<Stored>, KeyStorageError> {
        let act = format!("list s3://{}/{}", self.bucket, self.prefix);
        let folder = format!("{}/", self.prefix);
        let encoded = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let (mut all, mut token) = (Vec::new(), None::<String>);
        loop {
            let token_now = token.map(|token| format!("continuation-token={}&", encoded(&token)));
            let path = format!(
                "/{}?{}delimiter=%2F&list-type=2&prefix={}",
                self.bucket,
                token_now.unwrap_or_default(),
                encoded(&folder)
            );
            let answer = self.ask(&act, Method::GET, &path, &[], b"").await?;
            if answer.status != 200 {
                let gone = "the bucket does not exist";
                let needs = if answer.status == 404 { gone } else { NEEDS };
                return Err(self.refused(&act, &answer, needs));
            }
            let page: Page = self.xml(&act, &answer)?;
            let named = page.contents.into_iter().filter_map(|Content { key, size }| {
                Some(Stored { name: key.strip_prefix(&folder)?.to_owned(), bytes: size })
            });
            all.extend(named.filter(|it| it.name != super::MARKER));
            token = page.next_continuation_token.filter(|token| !token.is_empty());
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
        let (place, path) = self.place(name);
        let act = format!("read {place}");
        let to = (from + length as u64).saturating_sub(1);
        let range = HeaderValue::try_from(format!("bytes={from}-{to}"));
        let range = range.map_err(|error| KeyStorageError::Fatal(error.to_string()))?;
        let headers: [(HeaderName, HeaderValue); 1] = [(header::RANGE, range)];
        let (method, body) = (Method::GET, Zeroizing::default());
        let call = Call { act: &act, method, path: &path, headers: &headers, body, piece: length };
        let answer = self.service.ask(call).await?;
        match answer.status {
            206 => Ok(Some(answer.body.to_vec())),
            404 => self.bucket_is_there().await.map(|()| None),
            416 => Ok(Some(Vec::new())),
            200 => Err(self.service.odd(&act, "the response ignores the requested range")),
            _ => Err(self.refused(&act, &answer, NEEDS)),
        }
    }

    async fn create(&self, name: &str, pieces: &mut dyn Pieces) -> Result<bool, KeyStorageError> {
        self.require_conditional_writes().await?;
        let first = pieces.next().await.map_err(source_error)?.unwrap_or_default();
        if pieces.length() <= PIECE as u64 {
            return self.put(name, &first).await;
        }
        let (place, path) = self.place(name);
        let upload = self.begin(format!("create {place}"), &path).await?;
        let created = match self.send_all(&upload, first, pieces).await {
            Ok(parts) => self.complete(&upload, &parts).await,
            Err(error) => Err(error),
        };
        if matches!(&created, Err(error) if error.is_retryable())
            && self.has(name, pieces.length()).await
        {
            return Ok(true);
        }
        if !matches!(created, Ok(true)) {
            // Orphaned parts cost money. If the abort fails too, a lifecycle rule of the bucket has to remove them.
            let path = format!("{}?uploadId={}", upload.path, upload.id);
            let act = format!("abort the upload to {}", upload.act);
            self.ask(&act, Method::DELETE, &path, &[], b"").await.ok();
        }
        created
    }

    async fn remove(&self, name: &str) -> Result<(), KeyStorageError> {
        self.delete(name).await
    }
}
