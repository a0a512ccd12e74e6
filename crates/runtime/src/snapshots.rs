//! Takes a snapshot of the server that leads, and gives it one back; the same on every target.

use std::fs::File;
use std::io::{self, BufReader};
use std::time::{Duration, Instant};

use bytes::Bytes;
use jiff::Timestamp;
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, spawn_blocking};
use vaultyard_api::{Found, Listed, Restored};
use vaultyard_keys::envelope::{self, Keys};
use vaultyard_keys::stored::KeyRing;
use vaultyard_model::port::custody::KeyEncryption;
use vaultyard_model::port::server::{CallError, Server};
use vaultyard_model::{Cluster, ClusterName, Secret, ServerName};
use vaultyard_snapshots::file::{Header, Unlocked};
use vaultyard_snapshots::folder::{Kept, Name};
use vaultyard_snapshots::repository::SnapshotRepository;
use vaultyard_snapshots::restore;
use vaultyard_snapshots::take::{self, TakeError, Taken};
use vaultyard_snapshots::verify::{Verified, VerifyError, verify};
use vaultyard_vault::{Authorised, Client};

use crate::error::RuntimeError;
use crate::failure::{Failure, Kind, bad_input, failed};
use crate::system::SystemRandom;

/// How many pieces may wait for whoever takes them.
const PIECES: usize = 16;
/// The longest that a server may take until what it was given is in place.
pub const IN_PLACE: Duration = Duration::from_secs(300);
/// The same while the server is too busy to answer.
const LONGEST_RESTORE: Duration = Duration::from_hours(1);

const PAUSE: Duration = Duration::from_millis(200);
const SECOND: Duration = Duration::from_secs(1);

/// One that is kept, as programs read of it.
pub fn listed(kept: Kept) -> Listed {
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
        proven: kept.proven.map(|proven| proven.to_string()),
        bucket: kept.elsewhere,
    }
}

/// The server that leads, with a login of the administrator.
pub struct Leader<'a> {
    /// Which cluster.
    pub cluster: &'a ClusterName,
    /// Which server it is of.
    pub server: &'a ServerName,
    /// How it is asked.
    pub client: &'a Client,
    /// It ends with the snapshot.
    pub token: &'a Secret,
}

/// When one is taken, and who wants it.
#[derive(Debug, Clone, Copy)]
pub struct Moment {
    /// The moment.
    pub now: Timestamp,
    /// Nobody does: it is taken by itself.
    pub scheduled: bool,
}

impl Moment {
    /// Somebody asks for it now.
    pub fn asked(now: Timestamp) -> Self {
        Self { now, scheduled: false }
    }
}

/// The name that a person wrote.
pub fn named(text: &str) -> Result<Name, Failure> {
    Name::parse(text).ok_or_else(|| bad_input(RuntimeError::NotASnapshot(text.to_owned())))
}

/// Refuses a cluster of which there are none.
pub fn refuse_a_bucket(cluster: &Cluster) -> Result<(), Failure> {
    let Some(bucket) = &cluster.servers.bucket else { return Ok(()) };
    Err(bad_input(RuntimeError::DataInBucket(bucket.to_string())))
}

/// Takes one that is kept there; `keys` open what is restored from it.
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
            // Names are seconds.
            Err(TakeError::Exists(_)) => {
                tokio::time::sleep(SECOND).await;
                header.taken += SECOND;
            }
            taken => break taken,
        }
    };
    // Nobody needs the token any more; it would end by itself.
    client.with_token(token).revoke_self().await.ok();
    taken.map_err(failed)
}

/// What is told of a snapshot of this name.
pub fn found(name: &Name, verified: Verified, restored: Option<Restored>) -> Found {
    let Verified { header, meta } = verified;
    Found {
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

/// An archive that is read on a thread for that, and comes piece by piece.
pub(crate) type Pieces = (mpsc::Receiver<io::Result<Bytes>>, JoinHandle<()>);

/// Those of a snapshot that is kept encrypted.
pub fn pieces(unlocked: Unlocked<BufReader<File>>) -> Pieces {
    let (to, pieces) = mpsc::channel(PIECES);
    (pieces, spawn_blocking(move || restore::send(unlocked, &to)))
}

/// Those of one as a server gave it.
pub fn pieces_of_archive(archive: File) -> Pieces {
    let (to, pieces) = mpsc::channel(PIECES);
    (pieces, spawn_blocking(move || restore::send_archive(archive, &to)))
}

/// One that is whole and of this cluster, and whose keys are there.
pub async fn sound(
    name: &Name,
    repository: &SnapshotRepository,
    cluster: &ClusterName,
    ring: &KeyRing,
    encryption: &dyn KeyEncryption,
) -> Result<Verified, Failure> {
    let generation = &ring.current().header.generation;
    let verified = verify(repository, name, cluster, generation, encryption).await;
    let verified = verified.map_err(not_sound)?;
    keys_of(ring, name, verified.header.rekey)?;
    Ok(verified)
}

/// Why a cluster could not be restored from one.
pub fn not_sound(error: VerifyError) -> Failure {
    failed(RuntimeError::NotSound(error))
}

/// The keys that open what is restored from one of this rekey.
pub(crate) fn keys_of<'a>(
    ring: &'a KeyRing,
    name: &Name,
    rekey: Option<u32>,
) -> Result<&'a Keys, Failure> {
    ring.of_rekey(rekey).ok_or_else(|| {
        failed(RuntimeError::SnapshotWithoutKeys {
            name: name.clone(),
            rekey: rekey.map_or("initialisation".to_owned(), |number| format!("rekey {number}")),
            lacks: ring.lacks().map(|why| why.to_string()),
        })
    })
}

/// Gives the server one in place of all data, and waits until it has it. `keys` are all that the cluster
/// has and had; those of the snapshot must be among them, or nobody opens a server any more.
pub async fn put_in_place(
    leader: Leader<'_>,
    keys: &KeyRing,
    unlocked: Unlocked<BufReader<File>>,
) -> Result<(), Failure> {
    let authorised = leader.client.with_token(leader.token);
    let (pieces, reading) = pieces(unlocked);
    // The server refuses data under other shares than its own unless it is told that they are known.
    let given = if keys.newest_first().len() > 1 {
        authorised.restore_of_other_keys(pieces).await
    } else {
        authorised.restore(pieces).await
    };
    given.map_err(|error| failed(RuntimeError::NotTaken(error)))?;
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
            // It answers nothing while it restores. The watchdog ends it if it makes no progress.
            Err(CallError::NoAnswer(_)) => last_busy = Instant::now(),
            _ => {}
        }
        if last_busy.elapsed() >= IN_PLACE || began.elapsed() >= LONGEST_RESTORE {
            let late = RuntimeError::NotInPlace(Duration::from_secs(began.elapsed().as_secs()));
            return Err(Failure::new(Kind::NotInTime, late));
        }
        tokio::time::sleep(PAUSE).await;
    }
}
