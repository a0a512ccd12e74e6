//! The locks in a pipeline's directory.

use std::fs::{File, TryLockError};
use std::path::PathBuf;

use vaultyard_durable as durable;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};

use crate::folder::{APPROVALS, RELEASES};
use crate::{Folder, PipelineError};

/// Returns whether no process has an exclusive lock on the file.
fn is_shareable(file: &File) -> bool {
    file.try_lock_shared().is_ok() && file.unlock().is_ok()
}

impl Folder {
    /// Creates the directory, and locks it for as long as the returned file is open.
    pub(crate) fn lock(&self, command: &str) -> Result<File, Failure> {
        let (file, path) = self.lock_file("lock")?;
        match file.try_lock() {
            Ok(()) => {}
            // Only `is_idle` takes a shared lock, and only for a moment.
            Err(TryLockError::WouldBlock) if is_shareable(&file) => {
                file.lock().map_err(cannot("lock", &path))?
            }
            Err(TryLockError::WouldBlock) => {
                return Err(PipelineError::Busy(
                    self.root().to_owned(),
                    std::fs::read_to_string(&path).unwrap_or_default(),
                )
                .failed());
            }
            Err(TryLockError::Error(error)) => return Err(cannot("lock", &path)(error)),
        }
        // Only a message depends on this.
        std::fs::write(&path, format!("{command} (process {})", std::process::id())).ok();
        Ok(file)
    }

    /// Returns whether no delivery is running. With a bucket that is unknown, because it may run on another machine.
    pub(crate) fn is_idle(&self) -> bool {
        self.bucket.is_none()
            && File::open(self.root().join("lock")).is_ok_and(|it| is_shareable(&it))
    }

    /// Creates the directory, and waits for the lock with this name.
    pub(crate) async fn wait_for(&self, name: &str) -> Result<File, Failure> {
        let (file, path) = self.lock_file(name)?;
        let locked = tokio::task::spawn_blocking(move || file.lock().map(|()| file));
        locked.await.map_err(failed)?.map_err(cannot("lock", &path))
    }

    fn lock_file(&self, name: &str) -> Result<(File, PathBuf), Failure> {
        for folder in
            [self.root().to_owned(), self.root().join(RELEASES), self.root().join(APPROVALS)]
        {
            durable::make_private_folder(&folder).map_err(cannot("create", &folder))?;
        }
        let path = self.root().join(name);
        let file = File::options().create(true).read(true).append(true).open(&path);
        Ok((file.map_err(cannot("open", &path))?, path))
    }
}
