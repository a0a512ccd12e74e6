//! Limits what a cluster may do in a snapshot store that belongs to another cluster instance.

use async_trait::async_trait;
use vaultyard_keys::record::Generation;
use vaultyard_model::port::key_storage::KeyStorageError;

use crate::folder::{Name, StoredSnapshot};

/// Reports whether the cluster owns the store.
#[async_trait]
pub trait Tenancy: Send + Sync {
    /// Returns `None` if the cluster owns the store.
    ///
    /// # Errors
    /// [`KeyStorageError`] if ownership cannot be determined.
    async fn as_guest(&self) -> Result<Option<Guest>, KeyStorageError>;
}

/// A cluster in a store that it does not own. It may already have snapshots there: it was recovered
/// from them, or it shared the store before owners were recorded. Its backups must not stop then.
pub struct Guest {
    /// The generation of its keys.
    pub generation: Option<Generation>,
    /// Whether these keys are its own. If not, the snapshots of that generation are the owner's.
    pub owns_keys: bool,
    /// The error message, which names the owner and the remedy.
    pub refusal: String,
}

impl Guest {
    /// Refuses a write, unless the store already has snapshots of the guest's data.
    pub(super) fn may_write(self, all: &[StoredSnapshot]) -> Result<(), KeyStorageError> {
        let allowed = all.iter().any(|kept| self.opens(kept));
        self.refuse_unless(allowed)
    }

    /// Refuses to delete a snapshot, unless it is certain to be the guest's own.
    pub(super) fn may_remove(
        self,
        all: &[StoredSnapshot],
        name: &Name,
    ) -> Result<(), KeyStorageError> {
        let is_own = |kept: &StoredSnapshot| self.owns_keys && self.opens(kept);
        let allowed = all.iter().filter(|kept| kept.name == *name).all(is_own);
        self.refuse_unless(allowed)
    }

    fn opens(&self, kept: &StoredSnapshot) -> bool {
        kept.header.as_ref().is_ok_and(|it| Some(&it.generation) == self.generation.as_ref())
    }

    fn refuse_unless(self, allowed: bool) -> Result<(), KeyStorageError> {
        if allowed { Ok(()) } else { Err(KeyStorageError::Fatal(self.refusal)) }
    }
}
