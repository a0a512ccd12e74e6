//! Reads and writes manifests, and checks whether manifests and blobs exist.

use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, StatusCode, header};

use super::Repository;
use super::ask::{Failed, Question};
use super::time_limit::Patience;
use crate::digest::Digest;
use crate::manifest::{
    DOCKER_LIST, DOCKER_MANIFEST, Descriptor, LARGEST_MANIFEST, OCI_INDEX, OCI_MANIFEST,
};
use crate::store::{StoreError, checked_manifest, too_large};

/// The header that shows that the registry maintains the referrers list.
const SUBJECT: &str = "oci-subject";

impl Repository {
    /// Fetches the manifest for a tag or digest.
    pub(crate) async fn manifest(
        &self,
        reference: &str,
        digest: Option<&Digest>,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let act = format!("fetch the manifest {reference}");
        let accept = [OCI_INDEX, OCI_MANIFEST, DOCKER_LIST, DOCKER_MANIFEST].join(", ");
        let headers = [(header::ACCEPT, value(&accept))];
        let path = self.path(&format!("manifests/{reference}"));
        let question = Question {
            act: &act,
            method: Method::GET,
            path: &path,
            headers: &headers,
            body: None,
            scope: &self.pull(),
        };
        let mut time_limit = Patience::new(self.host.time_limit());
        let (said, bytes) = loop {
            let answer = self.ask(&question).await?;
            match answer.status() {
                StatusCode::OK => {}
                StatusCode::NOT_FOUND => return Err(self.missing(reference)),
                _ => return Err(self.refused(&act, answer).await),
            }
            if answer.content_length().is_some_and(|length| length > LARGEST_MANIFEST as u64) {
                return Err(too_large(&self.place(), reference));
            }
            let said = answer.headers().get(header::CONTENT_TYPE);
            let said = said.and_then(|it| it.to_str().ok()?.split(';').next());
            let said = said.map(|it| it.trim().to_owned());
            match self.whole(&act, answer, LARGEST_MANIFEST).await {
                Ok(bytes) => break (said, bytes),
                Err(Failed::Final(_)) => return Err(too_large(&self.place(), reference)),
                Err(Failed::Passing(why, pause)) => {
                    if !time_limit.wait(pause).await {
                        return Err(self.unavailable(&act, why));
                    }
                }
            }
        };
        let found = checked_manifest(&self.place(), &bytes, digest, said.as_deref())?;
        Ok((found, bytes))
    }

    pub(crate) async fn has_manifest(&self, digest: &Digest) -> Result<bool, StoreError> {
        let accept = [OCI_INDEX, OCI_MANIFEST, DOCKER_LIST, DOCKER_MANIFEST].join(", ");
        let path = self.path(&format!("manifests/{digest}"));
        self.has(&path, &[(header::ACCEPT, value(&accept))], digest).await
    }

    pub(crate) async fn has_blob(&self, blob: &Descriptor) -> Result<bool, StoreError> {
        self.has(&self.path(&format!("blobs/{}", blob.digest)), &[], &blob.digest).await
    }

    async fn has(
        &self,
        path: &str,
        headers: &[(HeaderName, HeaderValue)],
        digest: &Digest,
    ) -> Result<bool, StoreError> {
        let act = format!("check for {digest}");
        let (method, scope) = (Method::HEAD, self.pull());
        let question = Question { act: &act, method, path, headers, body: None, scope: &scope };
        let answer = self.ask(&question).await?;
        match answer.status() {
            StatusCode::OK => Ok(true),
            StatusCode::NOT_FOUND => Ok(false),
            _ => Err(self.refused(&act, answer).await),
        }
    }

    pub(crate) async fn put_manifest(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: Option<&str>,
    ) -> Result<(), StoreError> {
        let reference = tag.map_or_else(|| manifest.digest.to_string(), str::to_owned);
        let act = format!("upload the manifest {reference}");
        let headers = [(header::CONTENT_TYPE, value(&manifest.media_type))];
        let path = self.path(&format!("manifests/{reference}"));
        let question = Question {
            act: &act,
            method: Method::PUT,
            path: &path,
            headers: &headers,
            body: Some(bytes.clone()),
            scope: &self.push(),
        };
        let answer = self.ask(&question).await?;
        if !answer.status().is_success() {
            return Err(self.refused(&act, answer).await);
        }
        let keeps_list = answer.headers().contains_key(SUBJECT);
        if keeps_list { Ok(()) } else { self.list_referrer(manifest, bytes).await }
    }

    pub(super) fn missing(&self, what: &str) -> StoreError {
        StoreError::Missing { place: self.place(), what: what.to_owned() }
    }
}

/// Converts text to a header value, which is empty if the text is invalid.
pub(super) fn value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or_else(|_| HeaderValue::from_static(""))
}
