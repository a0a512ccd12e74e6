//! The append-only log file of each environment.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use jiff::Timestamp;
use ssh_key::PrivateKey;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Event, Log};
use vaultyard_durable as durable;
use vaultyard_keys::encryption::read_private;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, cannot, failed};

use crate::{Folder, PipelineError};

/// The lock for writing to a log. Read-only commands also take it, to copy new entries from the bucket.
pub(crate) const LOCK: &str = "logs.lock";

/// Identifies a version of a file by its inode, length and change time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stamp(u64, u64, i64, i64);

impl Stamp {
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let it = path.metadata().ok()?;
        Some(Self(it.ino(), it.len(), it.ctime(), it.ctime_nsec()))
    }
}

/// The verified logs by path. One report reads each log many times.
pub(crate) type LogCache = Arc<Mutex<BTreeMap<PathBuf, (Stamp, Arc<Log>)>>>;

impl Folder {
    /// Reads an environment's log. An incomplete last line is ignored.
    ///
    /// # Errors
    /// The log is corrupt, or not signed as the pipeline requires.
    pub fn log(&self, environment: &ClusterName) -> Result<Arc<Log>, Failure> {
        let log = self.parsed(environment)?;
        self.signer(environment, &log)?;
        Ok(log)
    }

    /// Returns the signer of a log, or `None` if the pipeline does not require signatures.
    ///
    /// # Errors
    /// The log has no trusted signature.
    pub fn signer(&self, environment: &ClusterName, log: &Log) -> Result<Option<&str>, Failure> {
        let Some((_, signers)) = &self.signing else { return Ok(None) };
        log.signer(signers)
            .map_err(|why| PipelineError::Untrusted(environment.clone(), why).failed())
    }

    /// Signs a log as it is, unless it already has a trusted signature. Returns whether it was signed.
    ///
    /// # Errors
    /// The log is corrupt, or there is no key.
    pub async fn sign(&self, environment: &ClusterName, now: Timestamp) -> Result<bool, Failure> {
        self.signing.as_ref().ok_or_else(|| PipelineError::NoSigning.bad_input())?;
        let _lock = self.lock("history sign")?;
        let is_needed = self.signer(environment, &*self.parsed(environment)?).is_err();
        if is_needed {
            self.note(environment, None, Event::Signed, now).await?;
        }
        Ok(is_needed)
    }

    /// Reads a log without checking signatures.
    pub(crate) fn parsed(&self, environment: &ClusterName) -> Result<Arc<Log>, Failure> {
        let file = self.environment_file(environment, "log");
        let (stamp, mut cache) =
            (Stamp::of(&file), self.logs.lock().unwrap_or_else(PoisonError::into_inner));
        if let Some((_, log)) = cache.get(&file).filter(|(cached, _)| Some(*cached) == stamp) {
            return Ok(Arc::clone(log));
        }
        let log = Arc::new(self.checked(environment, &self.lines(environment)?)?);
        cache.extend(stamp.map(|stamp| (file, (stamp, Arc::clone(&log)))));
        Ok(log)
    }

    /// Reads the complete lines of a log, without checking them.
    pub(crate) fn lines(&self, environment: &ClusterName) -> Result<Vec<u8>, Failure> {
        let file = self.environment_file(environment, "log");
        let mut bytes = durable::read(&file).map_err(cannot("read", &file))?.unwrap_or_default();
        bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1));
        Ok(bytes)
    }

    pub(crate) fn checked(&self, environment: &ClusterName, text: &[u8]) -> Result<Log, Failure> {
        Log::read(environment, text).map_err(|why| {
            let file = self.environment_file(environment, "log");
            PipelineError::Log { environment: environment.clone(), file, why }.failed()
        })
    }

    /// Appends an event. It is committed once it is in the bucket or, without a bucket, on disk. The caller must hold
    /// the pipeline's lock.
    pub(crate) async fn note(
        &self,
        environment: &ClusterName,
        release: Option<&Digest>,
        event: Event,
        now: Timestamp,
    ) -> Result<(), Failure> {
        if let Some(preview) = self.preview.borrow_mut().as_mut() {
            let (entry, _) =
                self.log(environment)?.next(now, release.cloned(), event).map_err(failed)?;
            preview.entries.push(entry);
            return Ok(());
        }
        let _lock = self.wait_for(LOCK).await?;
        let path = self.environment_file(environment, "log");
        let whole = self.lines(environment)?;
        let log = self.checked(environment, &whole)?;
        if event != Event::Signed {
            self.signer(environment, &log)?;
        }
        let (entry, mut line) = log.next(now, release.cloned(), event).map_err(failed)?;
        if let Some(key) = self.key(entry.at)? {
            line = entry.signed(&key).map_err(bad_input)?;
        }
        self.send_line(environment, log.entries().len() + 1, line.as_bytes()).await?;
        let write = || {
            let mut file = File::options().create(true).append(true).open(&path)?;
            // Discard any partial line left by a crash.
            file.set_len(whole.len() as u64)?;
            file.write_all(line.as_bytes())?;
            file.sync_all()
        };
        write().map_err(cannot("write", &path))
    }

    /// Loads the signing key, and checks that its signature would be trusted.
    pub(crate) fn key(&self, at: Timestamp) -> Result<Option<PrivateKey>, Failure> {
        let Some((file, signers)) = &self.signing else { return Ok(None) };
        let wrong = |why: String| PipelineError::Unreadable { file: file.clone(), why }.bad_input();
        let hint = "this command writes to the log, so it needs the key of spec.signing.keyFile; run it where `deliver` runs";
        let key =
            PrivateKey::from_openssh(read_private(file).map_err(|it| bad_input(it).hint(hint))?);
        let key = key.map_err(|why| wrong(format!("not an OpenSSH private key: {why}")))?;
        signers.signer(key.public_key(), at).map_err(|why| wrong(why.to_string()))?;
        Ok(Some(key))
    }
}
