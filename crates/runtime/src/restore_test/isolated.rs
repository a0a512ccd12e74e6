//! Restores a snapshot into a temporary server without the data that reaches external systems.
//!
//! The snapshot's own mount table decides which engines keep their data, because mounts may have been added or deleted
//! since. That table is encrypted, so the snapshot is restored twice: first with every engine empty, to list the mounts.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tokio::task::spawn_blocking;
use vaultyard_keys::envelope::Keys;
use vaultyard_model::Secret;
use vaultyard_snapshots::archive::isolate_verified;
use vaultyard_snapshots::file::Unlocked;
use vaultyard_vault::{Exposed, Hidden};

use super::TemporaryServer;
use crate::failure::{Failure, cannot, failed};
use crate::isolation::engines_to_keep;
use crate::progress::Progress;
use crate::snapshots::{pieces_of_archive, until_forgotten};

/// The isolated copy of a snapshot on a temporary server.
#[derive(Serialize, Deserialize)]
pub struct IsolatedCopy {
    /// An administrator's token, which only the copy accepts.
    #[serde(serialize_with = "expose", deserialize_with = "hide")]
    pub token: Secret,
    /// The number of secrets engines in the root namespace.
    pub mounts: usize,
    /// A note for the user about each part of the snapshot that the copy lacks.
    pub omissions: Vec<String>,
}

/// The address and credentials of an opened snapshot.
#[derive(Serialize, Deserialize)]
pub struct SnapshotAccess {
    /// When the snapshot was taken.
    pub taken: Timestamp,
    /// The loopback address of the temporary server.
    pub address: SocketAddr,
    /// The CA certificates of that server (PEM).
    pub roots: String,
    /// The copy on that server.
    pub copy: IsolatedCopy,
}

fn expose<S: Serializer>(secret: &Secret, serializer: S) -> Result<S::Ok, S::Error> {
    Exposed(secret).serialize(serializer)
}

fn hide<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Secret, D::Error> {
    Hidden::deserialize(deserializer).map(|hidden| hidden.0)
}

impl TemporaryServer<'_> {
    /// Restores an isolated copy of a verified snapshot, and logs in. Unnamed files are created in `scratch`.
    pub async fn restore_isolated(
        &self,
        keys: &[&Keys],
        unlocked: Unlocked<BufReader<File>>,
        scratch: &Path,
        progress: &Progress,
    ) -> Result<IsolatedCopy, Failure> {
        let archive = Arc::new(decrypt(unlocked, scratch).await?);
        let outline = isolate(archive.clone(), BTreeSet::new(), scratch).await?;
        let opened = self.restore(keys, pieces_of_archive(outline), progress).await?;
        let token = self.admin_login.log_in(self.client, opened).await?;
        let administrator = self.client.with_token(&token);
        progress.waiting("restoring the data of the secrets engines");
        let (mounts, unseen) = administrator.visible_mounts().await.map_err(failed)?;
        let (engines, mut omissions) = engines_to_keep(mounts);
        omissions
            .extend(unseen.iter().map(|it| format!("{it}; its engines are empty in the copy")));
        let (pieces, reading) = pieces_of_archive(isolate(archive, engines, scratch).await?);
        administrator.restore_of_other_keys(pieces).await.map_err(failed)?;
        reading.await.map_err(failed)?;
        until_forgotten(administrator).await?;
        let token = self.admin_login.log_in_soon(self.client, &[opened]).await?;
        let mounts = self.client.with_token(&token).mounts().await.map_err(failed)?.len();
        progress.done("logged in as the administrator");
        Ok(IsolatedCopy { token, mounts, omissions })
    }
}

/// Returns the server's archive. Its values remain encrypted by the cluster's seal.
async fn decrypt(unlocked: Unlocked<BufReader<File>>, scratch: &Path) -> Result<File, Failure> {
    let directory = scratch.to_owned();
    let decrypted = spawn_blocking(move || {
        let mut file = tempfile::tempfile_in(directory)?;
        let mut archive = unlocked.archive().map_err(|it| io::Error::other(it.to_string()))?;
        io::copy(&mut archive, &mut file).map(|_| file)
    });
    decrypted.await.map_err(failed)?.map_err(cannot("copy the snapshot to", scratch))
}

async fn isolate(
    archive: Arc<File>,
    engines: BTreeSet<String>,
    scratch: &Path,
) -> Result<File, Failure> {
    let directory = scratch.to_owned();
    let isolated = spawn_blocking(move || isolate_verified(&archive, &engines, &directory));
    isolated.await.map_err(failed)?.map_err(cannot("copy the snapshot to", scratch))
}
