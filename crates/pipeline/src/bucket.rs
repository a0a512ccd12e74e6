//! Stores releases, approvals and logs in a bucket. The pipeline's directory is then a copy of it.
//!
//! Each release, approval and log entry is a write-once object. If two machines write the same entry, one is refused.
//! If the bucket has a retention lock, a log cannot be truncated.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use tokio::time::sleep;
use vaultyard_delivery::log::{Entry, Event};
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_model::port::key_storage::KeyStorageError;
use vaultyard_model::port::snapshots::{PIECE, Pieces, SnapshotStore};
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_runtime::faults;

use crate::folder::{APPROVALS, RELEASES};
use crate::logs::LOCK;
use crate::{Folder, PipelineError, notify};

/// The number of log entries to fetch concurrently.
const AT_ONCE: usize = 16;
/// The delays before the retries of a request, in milliseconds.
const RETRY_DELAYS: [u64; 6] = [250, 750, 2_000, 4_000, 8_000, 15_000];

impl Folder {
    /// Stores a release or an approval. Its name is derived from its content, so an existing one is identical.
    pub(crate) async fn create(&self, kind: &str, name: &str, bytes: &[u8]) -> Result<(), Failure> {
        let path = self.root().join(kind).join(name);
        if let Some(bucket) = self.bucket.as_deref().filter(|_| !path.exists()) {
            create(bucket, &format!("{kind}-{name}"), bytes).await?;
        }
        let kept =
            async { durable::create(&path, bytes).map(drop).map_err(cannot("write", &path)) };
        faults::around(&*faults::hook(), "delivery", kind, kept).await
    }

    /// Writes a log entry to the bucket, if there is one.
    pub(crate) async fn send_line(
        &self,
        environment: &ClusterName,
        number: usize,
        line: &[u8],
    ) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.as_deref() else { return Ok(()) };
        let name = log_entry_name(environment, number);
        // The response to an earlier attempt may have been lost.
        if create(bucket, &name, line).await? || read(bucket, &name).await? == line {
            return Ok(());
        }
        Err(PipelineError::Overtaken(environment.clone()).failed())
    }

    /// Synchronises the directory and the bucket in both directions.
    pub(crate) async fn synchronise(&self) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.as_deref() else { return Ok(()) };
        let _lock = self.wait_for(LOCK).await?;
        let there = self.synchronise_files(bucket).await?;
        let logged = there.iter().filter_map(|it| it.strip_prefix("log-")?.split('.').next());
        let mut environments = self.environments()?;
        environments.extend(logged.filter_map(|name| ClusterName::new(name).ok()));
        for environment in &environments {
            self.synchronise_log(bucket, environment, &there).await?;
        }
        Ok(())
    }

    /// Fetches the votes and the emergencies that were recorded during a delivery.
    pub(crate) async fn fetch_votes(&self) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.as_deref() else { return Ok(()) };
        self.synchronise_files(bucket).await?;
        for environment in &self.environments()? {
            self.fetch_emergencies(environment).await?;
        }
        Ok(())
    }

    /// Fetches the next entries if they were written without the pipeline's lock. Others are left, so that a concurrent
    /// delivery is still detected.
    pub(crate) async fn fetch_emergencies(&self, environment: &ClusterName) -> Result<(), Failure> {
        let Some(bucket) = self.bucket.as_deref() else { return Ok(()) };
        let is_emergency = |line: &Vec<u8>| {
            let event = serde_json::from_slice::<Entry>(line).map(|it| it.event);
            matches!(
                event,
                Ok(Event::Maintenance { .. }
                    | Event::MaintenanceEnded { .. }
                    | Event::ApproversReset { .. })
            )
        };
        loop {
            let count = self.parsed(environment)?.entries().len();
            let name = log_entry_name(environment, count + 1);
            let Some(line) = retried(|| bucket.read(&name, 0, PIECE)).await?.filter(is_emergency)
            else {
                return Ok(());
            };
            let _lock = self.wait_for(LOCK).await?;
            if self.parsed(environment)?.entries().len() == count {
                self.store_log(
                    environment,
                    &[self.lines(environment)?, line].concat(),
                    count..count + 1,
                )?;
            }
        }
    }

    /// Replaces a log with a longer one from the bucket.
    fn store_log(
        &self,
        environment: &ClusterName,
        text: &[u8],
        new: std::ops::Range<usize>,
    ) -> Result<(), Failure> {
        self.checked(environment, text)?;
        let file = self.environment_file(environment, "log");
        durable::replace(&file, text, durable::PRIVATE).map_err(cannot("write", &file))?;
        // The machine that wrote them has notified the webhook.
        notify::pass_over(self, environment, new)
    }

    /// Synchronises releases and approvals, and returns the names of all objects.
    async fn synchronise_files(
        &self,
        bucket: &dyn SnapshotStore,
    ) -> Result<BTreeSet<String>, Failure> {
        let there: BTreeSet<_> =
            retried(|| bucket.list()).await?.into_iter().map(|it| it.name).collect();
        for kind in [RELEASES, APPROVALS] {
            let here = BTreeSet::from_iter(self.names(kind)?);
            let there = there.iter().filter_map(|it| it.strip_prefix(kind)?.strip_prefix('-'));
            let there = there.filter(|it| !it.contains('/')).map(str::to_owned).collect();
            for name in here.symmetric_difference(&there) {
                let (object, path) = (format!("{kind}-{name}"), self.root().join(kind).join(name));
                match durable::read(&path).map_err(cannot("read", &path))? {
                    Some(bytes) => create(bucket, &object, &bytes).await?,
                    None => durable::create(&path, &read(bucket, &object).await?)
                        .map_err(cannot("write", &path))?,
                };
            }
        }
        Ok(there)
    }

    async fn synchronise_log(
        &self,
        bucket: &dyn SnapshotStore,
        environment: &ClusterName,
        objects: &BTreeSet<String>,
    ) -> Result<(), Failure> {
        // A corrupt log must not reach the bucket.
        self.parsed(environment)?;
        let mut text = self.lines(environment)?;
        let file = self.environment_file(environment, "log");
        let lines: Vec<_> = text.split_inclusive(|byte| *byte == b'\n').collect();
        let name = |number| log_entry_name(environment, number);
        // A gap is detected when the log is read.
        let there = objects.range(name(1)..=name(99_999_999)).count();
        let (here, both) = (lines.len(), there.min(lines.len()));
        // Each entry contains the digest of the previous one, so if one matches, all earlier ones do.
        if both > 0 && read(bucket, &name(both)).await? != lines[both - 1] {
            let (environment, bucket) = (environment.clone(), bucket.describe());
            return Err(PipelineError::Diverged { environment, bucket, file }.failed());
        }
        for (number, line) in (1..).zip(&lines).filter(|(it, _)| !objects.contains(&name(*it))) {
            self.send_line(environment, number, line).await?;
        }
        if there > here {
            let new = objects.range(name(here + 1)..=name(99_999_999));
            let new = stream::iter(new).map(|name| read(bucket, name)).buffered(AT_ONCE);
            text.extend(new.try_concat().await?);
            self.store_log(environment, &text, here..there)?;
        }
        Ok(())
    }
}

fn log_entry_name(environment: &ClusterName, number: usize) -> String {
    format!("log-{environment}.{number:08}.json")
}

async fn read(bucket: &dyn SnapshotStore, name: &str) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    loop {
        let piece = retried(|| bucket.read(name, bytes.len() as u64, PIECE)).await?;
        let piece = piece.ok_or(io::Error::from(io::ErrorKind::NotFound));
        let piece = piece.map_err(cannot("read", format!("{name} in {}", bucket.describe())))?;
        bytes.extend_from_slice(&piece);
        if piece.len() < PIECE {
            return Ok(bytes);
        }
    }
}

async fn create(bucket: &dyn SnapshotStore, name: &str, bytes: &[u8]) -> Result<bool, Failure> {
    retried(|| async { bucket.create(name, &mut Whole(bytes.len(), bytes.chunks(PIECE))).await })
        .await
}

async fn retried<T, F: Future<Output = Result<T, KeyStorageError>>>(
    request: impl Fn() -> F,
) -> Result<T, Failure> {
    for delay in RETRY_DELAYS {
        match request().await {
            Err(error) if error.is_retryable() => sleep(Duration::from_millis(delay)).await,
            result => return result.map_err(failed),
        }
    }
    request().await.map_err(|it| {
        failed(it).hint("run the command again when the pipeline's bucket responds; it resumes")
    })
}

struct Whole<'a>(usize, std::slice::Chunks<'a, u8>);

#[async_trait]
impl Pieces for Whole<'_> {
    fn length(&self) -> u64 {
        self.0 as u64
    }

    async fn next(&mut self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.1.next().map(<[u8]>::to_vec))
    }
}
