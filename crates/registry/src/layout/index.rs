//! Reads and writes a layout's `index.json`.

use bytes::Bytes;
use tokio::io::AsyncReadExt;

use super::{Layout, no_layout};
use crate::manifest::{Index, LARGEST_MANIFEST, OCI_INDEX};
use crate::store::{StoreError, too_large};

pub(super) const INDEX: &str = "index.json";
/// The name and content of the layout's marker file.
const MARK: (&str, &str) = ("oci-layout", r#"{"imageLayoutVersion":"1.0.0"}"#);

impl Layout {
    /// Reads the index, which is empty if the directory does not exist yet.
    pub(super) async fn index(&self) -> Result<Index, StoreError> {
        let empty =
            Index { schema_version: 2, media_type: Some(OCI_INDEX.to_owned()), manifests: vec![] };
        let Some(bytes) = self.small_file(INDEX).await? else { return Ok(empty) };
        let wrong =
            |error| no_layout(&self.0.path, format!("{INDEX} is not a valid index: {error}"));
        serde_json::from_slice(&bytes).map_err(wrong)
    }

    /// Fails unless the layout exists.
    pub(crate) async fn require_index(&self) -> Result<(), StoreError> {
        if self.small_file(INDEX).await?.is_some() {
            return Ok(());
        }
        let exists = tokio::fs::try_exists(&self.0.path).await.unwrap_or_default();
        let why = if exists { "the directory has no index.json" } else { "it does not exist" };
        Err(no_layout(&self.0.path, why))
    }

    pub(super) async fn write_index(&self, index: &Index) -> Result<(), StoreError> {
        let act = "write the index";
        let bytes = serde_json::to_vec(index).map_err(|error| self.odd(act, error.to_string()))?;
        let mark = self.0.path.join(MARK.0);
        if !tokio::fs::try_exists(&mark).await.unwrap_or_default() {
            self.write(MARK.0, MARK.1.as_bytes()).await?;
        }
        self.write(INDEX, &bytes).await
    }

    /// Writes a temporary file and renames it into place.
    async fn write(&self, name: &str, bytes: &[u8]) -> Result<(), StoreError> {
        let path = self.0.path.join(name);
        let new = self.0.path.join(format!(".{name}.new"));
        let failed = |why| StoreError::File { act: "write", path: path.display().to_string(), why };
        tokio::fs::write(&new, bytes).await.map_err(failed)?;
        tokio::fs::rename(&new, &path).await.map_err(failed)
    }

    /// Reads a file within the manifest size limit. Returns `None` if it does not exist.
    pub(super) async fn small_file(&self, name: &str) -> Result<Option<Bytes>, StoreError> {
        if let Some(bytes) = self.0.archive.as_ref().and_then(|it| it.generated.get(name)) {
            return Ok(Some(bytes.clone()));
        }
        let Some((file, path, size)) = self.file(name, 0).await? else { return Ok(None) };
        if size > LARGEST_MANIFEST as u64 {
            return Err(too_large(&self.place(), name));
        }
        let mut bytes = Vec::new();
        let read = file.take(size).read_to_end(&mut bytes).await;
        read.map_err(|why| StoreError::File { act: "read", path, why })?;
        Ok(Some(bytes.into()))
    }
}
