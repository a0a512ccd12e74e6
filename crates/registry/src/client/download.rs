//! Downloads a blob from a registry, resuming at the same byte if the connection drops.

use bytes::Bytes;
use http::{Method, StatusCode, header};
use reqwest::Response;

use super::Repository;
use super::ask::{Question, more};
use super::manifests::value;
use super::time_limit::Patience;
use crate::manifest::Descriptor;
use crate::store::StoreError;

/// A blob download in progress.
pub(crate) struct Download {
    repository: Repository,
    act: String,
    path: String,
    digest: String,
    size: u64,
    /// The offset of the next byte.
    at: u64,
    /// The number of bytes to discard, if the server ignored the range request.
    skip: u64,
    answer: Option<Response>,
    time_limit: Patience,
}

impl Download {
    pub(crate) fn new(repository: Repository, blob: &Descriptor, at: u64) -> Self {
        let digest = blob.digest.to_string();
        Self {
            act: format!("fetch {digest}"),
            path: repository.path(&format!("blobs/{digest}")),
            digest,
            size: blob.size,
            at,
            skip: 0,
            answer: None,
            time_limit: Patience::new(repository.host.time_limit()),
            repository,
        }
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, StoreError> {
        while self.at < self.size {
            let why = match &mut self.answer {
                None => {
                    self.answer = Some(self.open().await?);
                    continue;
                }
                Some(answer) => match more(answer).await {
                    Ok(Some(mut bytes)) => {
                        let skipped = self.skip.min(bytes.len() as u64);
                        self.skip -= skipped;
                        bytes = bytes.split_off(usize::try_from(skipped).unwrap_or(bytes.len()));
                        if bytes.is_empty() {
                            continue;
                        }
                        self.at += bytes.len() as u64;
                        self.time_limit.renew();
                        return Ok(Some(bytes));
                    }
                    Ok(None) => {
                        format!("the download stopped after {} of {} bytes", self.at, self.size)
                    }
                    Err(why) => why,
                },
            };
            self.answer = None;
            if !self.time_limit.wait(None).await {
                return Err(self.repository.unavailable(&self.act, why));
            }
        }
        Ok(None)
    }

    async fn open(&mut self) -> Result<Response, StoreError> {
        let range = [(header::RANGE, value(&format!("bytes={}-", self.at)))];
        let question = Question {
            act: &self.act,
            method: Method::GET,
            path: &self.path,
            headers: if self.at > 0 { &range } else { &[] },
            body: None,
            scope: &self.repository.pull(),
        };
        let answer = self.repository.ask(&question).await?;
        let (begins, length) = match answer.status() {
            StatusCode::OK => (0, answer.content_length()),
            StatusCode::PARTIAL_CONTENT => {
                (self.at, answer.content_length().map(|length| length + self.at))
            }
            StatusCode::NOT_FOUND => return Err(self.repository.missing(&self.digest)),
            StatusCode::RANGE_NOT_SATISFIABLE => {
                return Err(self.damaged(format!("it is truncated to at most {} bytes", self.at)));
            }
            _ => return Err(self.repository.refused(&self.act, answer).await),
        };
        if let Some(length) = length.filter(|length| *length != self.size) {
            return Err(self.damaged(format!("it has {length} bytes, expected {}", self.size)));
        }
        self.skip = self.at - begins;
        Ok(answer)
    }

    fn damaged(&self, why: String) -> StoreError {
        let place = self.repository.place();
        StoreError::Damaged { place, what: self.digest.clone(), why }
    }
}
