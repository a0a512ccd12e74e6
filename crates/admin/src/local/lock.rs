//! The lock on operations. It is taken on the state directory itself, so that it works on a full disk.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use vaultyard_durable as durable;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::cannot;
use vaultyard_target_local::state::paths::LOCK_HOLDER;

use crate::Result;
use crate::guard::OperationLock;

struct DirectoryLock {
    holder: PathBuf,
    _directory: File,
}

impl OperationLock for DirectoryLock {}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        fs::remove_file(&self.holder).ok();
    }
}

pub(super) fn try_lock(
    path: &Path,
    operation: Operation,
) -> Result<Result<Box<dyn OperationLock>, String>> {
    if !super::has_cluster(path) {
        return Ok(Ok(Box::new(())));
    }
    let (directory, holder) =
        (File::open(path).map_err(cannot("open", path))?, path.join(LOCK_HOLDER));
    match directory.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            return Ok(Err(fs::read_to_string(holder).unwrap_or_else(|_| "unknown".to_owned())));
        }
        Err(TryLockError::Error(error)) => return Err(cannot("lock", path)(error)),
    }
    let name = format!("{} (process {})", operation.preconditions().command, std::process::id());
    durable::replace(&holder, name.as_bytes(), durable::PRIVATE).ok();
    Ok(Ok(Box::new(DirectoryLock { holder, _directory: directory })))
}
