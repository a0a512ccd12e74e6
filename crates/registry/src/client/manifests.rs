//! Reads and writes manifests, and checks whether manifests and blobs exist.

use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, StatusCode, header};
use reqwest::Response;

use super::Repository;
use super::ask::{Failed, Question};
use super::time_limit::Patience;
use crate::digest::Digest;
use crate::manifest::{
    DOCKER_LIST, DOCKER_MANIFEST, Descriptor, LARGEST_MANIFEST, OCI_INDEX, OCI_MANIFEST,
};
use crate::store::{StoreError, checked_manifest, too_large};

/// The header that holds a manifest's digest.
const DIGEST: &str = "docker-content-digest";

impl Repository {
    /// Fetches the manifest for a tag or digest.
    pub(crate) async fn manifest(
        &self,
        reference: &str,
        digest: Option<&Digest>,
    ) -> Result<(Descriptor, Bytes), StoreError> {
        let act = format!("fetch the manifest {reference}");
        let headers = accept();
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

    /// Fetches the manifest for a tag that may not exist.
    pub(crate) async fn find_tag(
        &self,
        tag: &str,
    ) -> Result<Option<(Descriptor, Bytes)>, StoreError> {
        match self.manifest(tag, None).await {
            Ok(found) => Ok(Some(found)),
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(crate) async fn has_manifest(&self, digest: &Digest) -> Result<bool, StoreError> {
        Ok(self.head("manifests", &digest.to_string(), &accept()).await?.is_some())
    }

    pub(crate) async fn has_blob(&self, blob: &Descriptor) -> Result<bool, StoreError> {
        Ok(self.head("blobs", &blob.digest.to_string(), &[]).await?.is_some())
    }

    /// Checks for content before it is written. Returns `None` unless the registry confirms that it exists; the write
    /// then reports any real problem, with a reason that the response to `HEAD` lacks.
    async fn head(
        &self,
        kind: &str,
        reference: &str,
        headers: &[(HeaderName, HeaderValue)],
    ) -> Result<Option<Response>, StoreError> {
        let (act, path) =
            (format!("check for {reference}"), self.path(&format!("{kind}/{reference}")));
        let (method, pull, push) = (Method::HEAD, self.pull(), self.push());
        let question =
            Question { act: &act, method, path: &path, headers, body: None, scope: &pull };
        let mut answer = self.ask(&question).await;
        if matches!(answer, Err(StoreError::Denied { .. })) {
            // Quay creates a repository when it issues a token for pushing, and denies everything before that.
            answer = self.ask(&Question { scope: &push, ..question }).await;
        }
        match answer {
            Ok(answer) => Ok((answer.status() == StatusCode::OK).then_some(answer)),
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the digest that a tag points to, if the tag exists.
    async fn tag_digest(&self, tag: &str) -> Result<Option<Digest>, StoreError> {
        let Some(answer) = self.head("manifests", tag, &accept()).await? else { return Ok(None) };
        match answer.headers().get(DIGEST).and_then(|it| it.to_str().ok()?.parse().ok()) {
            Some(digest) => Ok(Some(digest)),
            None => Ok(self.find_tag(tag).await?.map(|(found, _)| found.digest)),
        }
    }

    /// Uploads a manifest under a tag, unless the tag points to it: an immutable tag rejects even identical content.
    pub(super) async fn put_tag(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: &str,
    ) -> Result<(), StoreError> {
        let current = self.tag_digest(tag).await?;
        if current == Some(manifest.digest) {
            return Ok(());
        }
        let mut result = self.upload_manifest(manifest, bytes, Some(tag)).await;
        if let (Some(current), Err(StoreError::Odd { why, .. } | StoreError::Denied { why, .. })) =
            (current, &mut result)
        {
            let remedy = match tag.starts_with("sha256-") {
                true => "exempt the tags sha256-*, which list signatures and SBOMs",
                false => "use another tag",
            };
            *why = format!(
                "{why}; the tag already points to {current}; if tags are immutable, {remedy}"
            );
        }
        result
    }

    /// Uploads a manifest under a tag or its digest. Does not update the referrers tag.
    pub(crate) async fn upload_manifest(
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
        if answer.status().is_success() { Ok(()) } else { Err(self.refused(&act, answer).await) }
    }

    pub(super) fn missing(&self, what: &str) -> StoreError {
        StoreError::Missing { place: self.place(), what: what.to_owned() }
    }
}

/// Returns whether an error may only mean that the content does not exist. Artifactory answers 403 for a missing tag
/// in a virtual repository (sigstore/cosign#2973).
fn is_absent(error: &StoreError) -> bool {
    matches!(
        error,
        StoreError::Missing { .. } | StoreError::Denied { status: StatusCode::FORBIDDEN, .. }
    )
}

fn accept() -> [(HeaderName, HeaderValue); 1] {
    [(header::ACCEPT, value(&[OCI_INDEX, OCI_MANIFEST, DOCKER_LIST, DOCKER_MANIFEST].join(", ")))]
}

/// Converts text to a header value, which is empty if the text is invalid.
pub(super) fn value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).unwrap_or_else(|_| HeaderValue::from_static(""))
}
