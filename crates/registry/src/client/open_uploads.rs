//! Records each incomplete upload in a small file, so that a later process can resume it.

use std::path::PathBuf;

use crate::digest::Digest;

/// The maximum record size, in bytes. Larger files are ignored.
const LARGEST: usize = 16 * 1024;

/// The directory of upload records, if any. Write errors are ignored, because they only cause data to be resent.
#[derive(Clone)]
pub(super) struct OpenUploads(pub(super) Option<PathBuf>);

impl OpenUploads {
    /// Returns the file for this repository and blob.
    fn file(&self, place: &str, blob: &Digest) -> Option<PathBuf> {
        let name = Digest::compute(format!("{place}@{blob}").as_bytes()).hex();
        Some(self.0.as_ref()?.join(format!("{name}.upload")))
    }

    /// Returns the URL at which to resume uploading this blob.
    pub(super) async fn find(&self, place: &str, blob: &Digest) -> Option<String> {
        let text = tokio::fs::read_to_string(self.file(place, blob)?).await.ok()?;
        (text.len() <= LARGEST && !text.is_empty()).then_some(text)
    }

    pub(super) async fn keep(&self, place: &str, blob: &Digest, location: &str) {
        let (Some(file), Some(folder)) = (self.file(place, blob), &self.0) else { return };
        let new = file.with_extension("new");
        // Ignore errors. Without the file, the upload restarts.
        drop(tokio::fs::create_dir_all(folder).await);
        if tokio::fs::write(&new, location).await.is_ok() {
            drop(tokio::fs::rename(new, file).await);
        }
    }

    pub(super) async fn forget(&self, place: &str, blob: &Digest) {
        if let Some(file) = self.file(place, blob) {
            drop(tokio::fs::remove_file(file).await);
        }
    }
}
