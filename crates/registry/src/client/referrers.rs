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
    pub(crate) subject: Option<Descriptor>,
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
    /// Returns the entry for a referrers list. The artifact type defaults to the config's media type.
    pub(crate) fn listed(self, manifest: &Descriptor) -> Descriptor {
        let kind = self.artifact_type.or(self.config.map(|config| config.media_type));
        Descriptor { artifact_type: kind, annotations: self.annotations, ..manifest.clone() }
    }
}

impl Repository {
    pub(crate) async fn referrers(&self, subject: &Digest) -> Result<Vec<Descriptor>, StoreError> {
        // An unknown repository looks the same as a missing referrers API, so the result is not cached.
        match self.listed_referrers(subject).await? {
            Some(found) => Ok(found),
            None => self.tagged_referrers(subject).await,
        }
    }

    /// Queries the referrers API. Returns `None` if the registry does not support it.
    async fn listed_referrers(
        &self,
        subject: &Digest,
    ) -> Result<Option<Vec<Descriptor>>, StoreError> {
        let act = format!("list the referrers of {subject}");
        let read = |body: &[u8]| Some(serde_json::from_slice::<Index>(body).ok()?.manifests);
        self.list(&act, &format!("referrers/{subject}"), OCI_INDEX, read).await
    }

    async fn tagged_referrers(&self, subject: &Digest) -> Result<Vec<Descriptor>, StoreError> {
        let tag = fallback_tag(subject);
        match self.manifest(&tag, None).await {
            Ok((_, bytes)) => {
                let wrong = |error| {
                    self.odd("list referrers", format!("{tag} is not a valid index: {error}"))
                };
                Ok(serde_json::from_slice::<Index>(&bytes).map_err(wrong)?.manifests)
            }
            Err(StoreError::Missing { .. }) => Ok(Vec::new()),
            Err(error) => Err(error),
        }
    }

    /// Adds a manifest to its subject's fallback tag, if it has a subject. Concurrent clients can lose an entry; the
    /// specification acknowledges this and has no remedy.
    pub(super) async fn list_referrer(
        &self,
        manifest: &Descriptor,
        bytes: &[u8],
    ) -> Result<(), StoreError> {
        let Ok(belonging) = serde_json::from_slice::<Belonging>(bytes) else { return Ok(()) };
        let Some(subject) = belonging.subject.as_ref().map(|subject| subject.digest) else {
            return Ok(());
        };
        let mut manifests = self.tagged_referrers(&subject).await?;
        if manifests.iter().any(|listed| listed.digest == manifest.digest) {
            return Ok(());
        }
        manifests.push(belonging.listed(manifest));
        let index = Index { schema_version: 2, media_type: Some(OCI_INDEX.to_owned()), manifests };
        let act = "list referrers";
        let bytes = serde_json::to_vec(&index).map_err(|error| self.odd(act, error.to_string()))?;
        let list = crate::store::checked_manifest(&self.place(), &bytes, None, None)?;
        let tag = fallback_tag(&subject);
        // An index has no subject, so the recursion stops here.
        Box::pin(self.put_manifest(&list, &Bytes::from(bytes), Some(&tag))).await
    }
}

/// Returns the fallback tag for a subject, `sha256-HEX`.
pub(crate) fn fallback_tag(subject: &Digest) -> String {
    format!("sha256-{}", subject.hex())
}
