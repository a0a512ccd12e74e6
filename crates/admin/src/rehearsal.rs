//! The operations on the copy of a cluster in which a release is rehearsed.

use async_trait::async_trait;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::progress::Progress;
use vaultyard_vault::verification::replay::Replayed;

use crate::{Location, Result};

/// The lifecycle of a rehearsal copy.
#[async_trait(?Send)]
pub trait RehearsalAdmin {
    /// Creates the cluster as a rehearsal copy of `original`. Returns false if that does not exist.
    async fn copy_from(
        &self,
        original: &Location,
        copy: &Document,
        progress: &Progress,
    ) -> Result<bool>;

    /// Returns the most recent client reads of `original`, with tokens for this copy.
    async fn recorded_reads(
        &self,
        original: &Location,
        progress: &Progress,
    ) -> Result<Vec<Replayed>>;

    /// Deletes a rehearsal copy with its data and keys, if it exists. Refuses any other cluster.
    async fn discard_copy(&self, copy: &Document, progress: &Progress) -> Result<()>;
}
