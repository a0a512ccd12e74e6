//! Takes and restores snapshots on the leader, on any target.

use std::fs::File;
use std::io::{self, BufReader};
use std::time::{Duration, Instant};

use bytes::Bytes;
use jiff::Timestamp;
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, spawn_blocking};
use vaultyard_api::{Listed, Restored, VerifiedSnapshot};
use vaultyard_keys::envelope::{self, Keys};
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::port::key_storage::KeyEncryption;
use vaultyard_model::port::server::{CallError, Server};
use vaultyard_model::{Cluster, ClusterName, Secret, ServerName};
use vaultyard_snapshots::file::{Header, Unlocked};
use vaultyard_snapshots::folder::{Name, StoredSnapshot};
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::restore;
use vaultyard_snapshots::take::{self, TakeError, Taken};
use vaultyard_snapshots::verify::{Verified, VerifyError, verify};
use vaultyard_vault::{Authorised, Client};

use crate::error::RuntimeError;
use crate::failure::{Advice, Failure, Kind, failed};
use crate::system::SystemRandom;

/// The number of chunks that can be buffered.
const PIECES: usize = 16;
/// The timeout for a server to finish a restore.
pub const IN_PLACE: Duration = Duration::from_secs(300);
/// The timeout while the server is too busy to respond.
const LONGEST_RESTORE: Duration = Duration::from_hours(1);

const PAUSE: Duration = Duration::from_millis(200);
const SECOND: Duration = Duration::from_secs(1);

/// Converts a stored snapshot to its API form.
pub fn listed(kept: StoredSnapshot) -> Listed {
    let (fault, header) = match kept.header {
        Ok(header) => (None, Some(header)),
        Err(error) => (Some(error.to_string()), None),
    };
    Listed {
        name: kept.name.to_string(),
        bytes: kept.bytes,
        fault,
        taken: header.as_ref().map(|header| header.taken.to_string()),
        server: header.as_ref().map(|header| header.server.clone()),
        scheduled: header.as_ref().is_some_and(|header| header.scheduled),
        version: header.map(|header| header.version),
        proven: kept.verified_at.map(|proven| proven.to_string()),
        bucket: kept.elsewhere,
    }
}

/// The leader, with an administrator's token.
pub struct Leader<'a> {
    /// The cluster name.
    pub cluster: &'a ClusterName,
    /// The leader's name.
    pub server: &'a ServerName,
    /// The client for the leader.
    pub client: &'a Client,
    /// The administrator's token. It is revoked once the snapshot is taken.
    pub token: &'a Secret,
}

/// The time and trigger of a snapshot.
#[derive(Debug, Clone, Copy)]
pub struct Moment {
    /// The current time.
    pub now: Timestamp,
    /// Whether the schedule triggered it.
    pub scheduled: bool,
}

impl Moment {
    /// Describes a snapshot that was requested at `now`.
    pub fn asked(now: Timestamp) -> Self {
        Self { now, scheduled: false }
    }
}

/// Parses a snapshot name from user input.
pub fn named(text: &str) -> Result<Name, Failure> {
    Name::parse(text).ok_or_else(|| RuntimeError::NotASnapshot(text.to_owned()).bad_input())
}

/// Rejects a cluster with bucket storage, which does not support snapshots.
pub fn refuse_a_bucket(cluster: &Cluster) -> Result<(), Failure> {
    let Some(bucket) = &cluster.servers.bucket else { return Ok(()) };
    Err(RuntimeError::DataInBucket(bucket.to_string()).bad_input())
}

/// Takes a snapshot and stores it in `repository`. `keys` identifies the keys that unseal its data.
pub async fn take(
    leader: Leader<'_>,
    keys: envelope::Header,
    encryption: &dyn KeyEncryption,
    repository: &SnapshotRepository,
    moment: Moment,
) -> Result<Taken, Failure> {
    let Leader { cluster, server, client, token } = leader;
    let version = client.health().await.map_err(failed)?.version;
    let mut header = Header {
        cluster: cluster.to_string(),
        taken: moment.now,
        server: server.to_string(),
        version: version.map_or_else(|| "-".to_owned(), |it| it.to_string()),
        generation: keys.generation,
        rekey: keys.rekey,
        scheduled: moment.scheduled,
    };
    let taken = loop {
        let (to, pieces) = mpsc::channel(PIECES);
        let sending = async { client.with_token(token).snapshot(to).await };
        let header_now = header.clone();
        let taken =
            take::take(header_now, sending, pieces, repository, encryption, &SystemRandom).await;
        match taken {
            // Names have a resolution of one second.
            Err(TakeError::Exists(_)) => {
                tokio::time::sleep(SECOND).await;
                header.taken += SECOND;
            }
            taken => break taken,
        }
    };
    // If revocation fails, the token expires anyway.
    client.with_token(token).revoke_self().await.ok();
    taken.map_err(failed)
}

/// Converts a verification result to its API form.
pub fn found(name: &Name, verified: Verified, restored: Option<Restored>) -> VerifiedSnapshot {
    let Verified { header, meta } = verified;
    VerifiedSnapshot {
        name: name.to_string(),
        cluster: header.cluster,
        taken: header.taken.to_string(),
        server: header.server,
        version: header.version,
        index: meta.index,
        term: meta.term,
        attempt: header.generation.attempt,
        intent: header.generation.intent.to_string(),
        rekey: header.rekey,
        restored,
    }
}

/// The chunks of an archive, and the blocking task that reads them.
pub(crate) type Pieces = (mpsc::Receiver<io::Result<Bytes>>, JoinHandle<()>);

/// Streams an encrypted snapshot.
pub fn pieces(unlocked: Unlocked<BufReader<File>>) -> Pieces {
    let (to, pieces) = mpsc::channel(PIECES);
    (pieces, spawn_blocking(move || restore::send(unlocked, &to)))
}

/// Streams a raw archive from a server.
pub fn pieces_of_archive(archive: File) -> Pieces {
    let (to, pieces) = mpsc::channel(PIECES);
    (pieces, spawn_blocking(move || restore::send_archive(archive, &to)))
}

/// Verifies that a snapshot is intact, belongs to this cluster, and that its keys are available.
pub async fn verify_restorable(
    name: &Name,
    repository: &SnapshotRepository,
    cluster: &ClusterName,
    ring: &KeyRing,
    encryption: &dyn KeyEncryption,
) -> Result<Verified, Failure> {
    let generation = &ring.current().header.generation;
    let verified = verify(repository, name, cluster, generation, encryption).await;
    let verified = verified.map_err(not_intact)?;
    keys_of(ring, name, verified.header.rekey)?;
    Ok(verified)
}

/// Wraps a verification error.
pub fn not_intact(error: VerifyError) -> Failure {
    RuntimeError::NotIntact(error).failed()
}

/// Returns the keys that unseal a snapshot from this rekey.
pub(crate) fn keys_of<'a>(
    ring: &'a KeyRing,
    name: &Name,
    rekey: Option<u32>,
) -> Result<&'a Keys, Failure> {
    ring.keys_for_rekey(rekey).ok_or_else(|| {
        RuntimeError::SnapshotWithoutKeys {
            name: name.clone(),
            rekey: rekey.map_or("initialisation".to_owned(), |number| format!("rekey {number}")),
            lacks: ring.lacks().map(|why| why.to_string()),
        }
        .failed()
    })
}

/// Replaces all data with a snapshot and waits for the restore. `keys` are the cluster's current and former keys. They
/// must include the snapshot's, or no server could be unsealed afterwards.
pub async fn put_in_place(
    leader: Leader<'_>,
    keys: &KeyRing,
    unlocked: Unlocked<BufReader<File>>,
) -> Result<(), Failure> {
    let authorised = leader.client.with_token(leader.token);
    let (pieces, reading) = pieces(unlocked);
    // The server rejects data from other shares unless the restore is forced.
    let given = if keys.newest_first().len() > 1 {
        authorised.restore_of_other_keys(pieces).await
    } else {
        authorised.restore(pieces).await
    };
    given.map_err(|error| RuntimeError::NotTaken(error).failed())?;
    reading.await.map_err(failed)?;
    until_forgotten(authorised).await
}

/// Waits until a snapshot is in place. The token is newer than any snapshot, so a server that still
/// accepts it has the old data.
pub(crate) async fn until_forgotten(authorised: Authorised<'_>) -> Result<(), Failure> {
    let began = Instant::now();
    let mut last_busy = began;
    loop {
        match authorised.look_up_self().await {
            Err(CallError::Refused { status: 403, .. }) => return Ok(()),
            // The server does not respond during a restore. The watchdog restarts it if it makes no progress.
            Err(CallError::NoAnswer(_)) => last_busy = Instant::now(),
            _ => {}
        }
        if last_busy.elapsed() >= IN_PLACE || began.elapsed() >= LONGEST_RESTORE {
            let late = RuntimeError::NotInPlace(Duration::from_secs(began.elapsed().as_secs()));
            return Err(late.into_failure(Kind::NotInTime));
        }
        tokio::time::sleep(PAUSE).await;
    }
}
