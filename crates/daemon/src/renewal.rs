//! Stores the last request of `vaultyard certificates renew`, so that it survives a restart.

use std::path::PathBuf;

use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_durable::PRIVATE;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_target_local::Paths;

use crate::certificates::blocking;

/// The time of the last request for a new ACME certificate.
#[derive(Clone)]
pub(crate) struct RenewalRequests {
    file: PathBuf,
    last: watch::Sender<Option<Timestamp>>,
}

impl RenewalRequests {
    /// Reads the stored request. A file without a valid time requests nothing.
    pub(crate) fn open(paths: &Paths) -> Result<Self, Failure> {
        let file = paths.pki().join("renewal-request");
        let stored = vaultyard_durable::read(&file).map_err(cannot("read", &file))?;
        let last = stored.and_then(|bytes| String::from_utf8_lossy(&bytes).trim().parse().ok());
        Ok(Self { file, last: watch::Sender::new(last) })
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<Timestamp>> {
        self.last.subscribe()
    }

    /// Stores a request, and then wakes the reconciler.
    pub(crate) async fn store(&self, time: Timestamp) -> Result<(), Failure> {
        let (file, text) = (self.file.clone(), format!("{time}\n"));
        let written = blocking(move || vaultyard_durable::replace(&file, text.as_bytes(), PRIVATE));
        written.await.map_err(|why| {
            Failure::text(Kind::Failed, format!("cannot write {}: {why}", self.file.display()))
        })?;
        self.last.send_replace(Some(time));
        Ok(())
    }
}
