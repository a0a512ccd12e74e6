//! Saves and restores raft snapshots.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use http::Method;
use tokio::sync::mpsc;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;

/// The timeout for each chunk. The server writes the whole snapshot to disk before it sends the first one.
const PIECE: Duration = Duration::from_secs(120);

/// The timeout for uploading a whole snapshot.
const RESTORED: Duration = Duration::from_secs(3600);

impl Authorised<'_> {
    /// Streams the archive from `GET sys/storage/raft/snapshot`. Only its checksums show whether it is complete.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 307 when the server is not the leader.
    pub async fn snapshot(&self, to: mpsc::Sender<Bytes>) -> Result<(), CallError> {
        let call = Call::get("sys/storage/raft/snapshot").only_here().within(PIECE);
        self.client.download(Call { token: Some(self.token), ..call }, to).await
    }

    /// Replaces all data with the streamed archive (`POST sys/storage/raft/snapshot`), which must have been taken under
    /// the cluster's current keys. The server restores it after responding, and is unresponsive for a few seconds.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 for an archive under other keys.
    pub async fn restore(
        &self,
        pieces: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<(), CallError> {
        self.put_in_place("sys/storage/raft/snapshot", pieces).await
    }

    /// Restores an archive taken under other keys (`POST sys/storage/raft/snapshot-force`). The server then seals
    /// itself and needs those keys to unseal.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn restore_of_other_keys(
        &self,
        pieces: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<(), CallError> {
        self.put_in_place("sys/storage/raft/snapshot-force", pieces).await
    }

    async fn put_in_place(
        &self,
        path: &str,
        pieces: mpsc::Receiver<io::Result<Bytes>>,
    ) -> Result<(), CallError> {
        let call = Call::new(Method::POST, path).only_here().within(RESTORED);
        self.client.upload(Call { token: Some(self.token), ..call }, pieces).await.map(drop)
    }
}
