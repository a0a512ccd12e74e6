//! Lists an image's referrers, through the referrers API or the fallback tag that clients maintain
//! (distribution specification, "Listing Referrers" and "Referrers Tag Schema").

use bytes::Bytes;
use serde::Deserialize;

use super::Repository;
use crate::digest::Digest;
use crate::manifest::{Descriptor, Index, OCI_INDEX};
use crate::store::StoreError;

/// The manifest fields that describe a referrer.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Belonging {
    subject: Option<Descriptor>,
    artifact_type: Option<String>,
    config: Option<Kind>,
    #[serde(default)]
    annotations: std::collections::BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Kind {
    media_type: String,
}

impl Belonging {
    /// Returns a manifest's subject and its entry for that subject's referrers list, if it has a subject. The artifact
    /// type defaults to the config's media type.
    pub(crate) fn entry(manifest: &Descriptor, bytes: &[u8]) -> Option<(Digest, Descriptor)> {
        let Self { subject, artifact_type, config, annotations } =
            serde_json::from_slice(bytes).ok()?;
        let artifact_type = artifact_type.or(config.map(|config| config.media_type));
        Some((subject?.digest, Descriptor { artifact_type, annotations, ..manifest.clone() }))
    }
}

impl Repository {
    pub(crate) async fn referrers(&self, subject: &Digest) -> Result<Vec<Descriptor>, StoreError> {
        // An unknown repository looks the same as a missing referrers API, so the result is not cached.
        match self.listed_referrers(subject).await? {
            Some(found) => Ok(found),
            None => Ok(self.tagged_referrers(subject).await?.unwrap_or_default()),
        }
    }

    /// Queries the referrers API. Returns `None` if the registry does not support it.
    async fn listed_referrers(
        &self,
        subject: &Digest,
    ) -> Result<Option<Vec<Descriptor>>, StoreError> {
        let act = format!("list the referrers of {subject}");
        let read = |body: &[u8]| Some(serde_json::from_slice::<Index>(body).ok()?.manifests);
        match self.list(&act, &format!("referrers/{subject}"), OCI_INDEX, read).await {
            // Harbor before 2.8 answers 401 (goharbor/harbor#18305). A real denial also applies to the fallback tag.
            Err(StoreError::Denied { .. }) => Ok(None),
            listed => listed,
        }
    }

    /// Reads the fallback tag. Returns `None` if it holds something other than an index.
    async fn tagged_referrers(
        &self,
        subject: &Digest,
    ) -> Result<Option<Vec<Descriptor>>, StoreError> {
        Ok(match self.find_tag(&fallback_tag(subject)).await? {
            // GitLab answers a missing tag of this form with the subject (oras-project/oras-go#1396).
            Some((found, bytes)) if found.digest != *subject => {
                serde_json::from_slice::<Index>(&bytes).ok().map(|index| index.manifests)
            }
            _ => Some(Vec::new()),
        })
    }

    /// Adds entries to a subject's fallback tag, unless the registry has the referrers API. Concurrent clients can lose
    /// an entry; the specification acknowledges this and has no remedy.
    pub(crate) async fn list_referrers(
        &self,
        subject: &Digest,
        mut entries: Vec<Descriptor>,
    ) -> Result<(), StoreError> {
        if self.listed_referrers(subject).await?.is_some() {
            return Ok(());
        }
        let (act, tag) = ("update the list of referrers", fallback_tag(subject));
        let taken = || self.odd(act, format!("the tag {tag} is not an index; delete that tag"));
        let mut manifests = self.tagged_referrers(subject).await?.ok_or_else(taken)?;
        entries.retain(|new| !manifests.iter().any(|old| old.digest == new.digest));
        if entries.is_empty() {
            return Ok(());
        }
        manifests.append(&mut entries);
        let index = Index { schema_version: 2, media_type: Some(OCI_INDEX.to_owned()), manifests };
        let bytes = serde_json::to_vec(&index).map_err(|error| self.odd(act, error.to_string()))?;
        let list = crate::store::checked_manifest(&self.place(), &bytes, None, None)?;
        self.put_tag(&list, &Bytes::from(bytes), &tag).await
    }

    /// Stores a manifest unless it exists, and lists it as a referrer if it has a subject.
    pub(crate) async fn put_manifest(
        &self,
        manifest: &Descriptor,
        bytes: &Bytes,
        tag: Option<&str>,
    ) -> Result<(), StoreError> {
        match tag {
            Some(tag) => self.put_tag(manifest, bytes, tag).await?,
            None if self.has_manifest(&manifest.digest).await? => {}
            None => self.upload_manifest(manifest, bytes, None).await?,
        }
        match Belonging::entry(manifest, bytes) {
            Some((subject, entry)) => self.list_referrers(&subject, vec![entry]).await,
            None => Ok(()),
        }
    }
}

/// Returns the fallback tag for a subject, `sha256-HEX`.
pub(crate) fn fallback_tag(subject: &Digest) -> String {
    format!("sha256-{}", subject.hex())
}
