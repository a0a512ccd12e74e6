//! Checks the server binary against the image policy whenever the advisories change. A violation never stops a server:
//! that is the operator's decision.

mod messages;

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use jiff::Timestamp;
use tokio::sync::watch;
use vaultyard_images::Inventory;
use vaultyard_images::advisories::Database;
use vaultyard_images::check::{CheckError, check_program};
use vaultyard_images::gate::Verdict;
use vaultyard_images::inventory::read_program;
use vaultyard_model::cluster::ImagePolicy;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_model::{Cluster, Version, chain};

use crate::failure::{Failure, cannot, failed};
use crate::images::version_table;

/// The interval between checks for changed advisories.
const IDLE_INTERVAL: Duration = Duration::from_secs(60);
/// The poll interval until a server has been started.
const SOON: Duration = Duration::from_secs(1);

/// Returns the binaries that servers were last started with, and their versions.
pub type Programs = Box<dyn Fn() -> Result<BTreeMap<PathBuf, Version>, String> + Send + Sync>;

/// The reconciler for the image policy.
pub struct ImagePolicyReconciler {
    cluster: watch::Receiver<Cluster>,
    programs: Programs,
    /// The advisories directory, if known.
    folder: Option<PathBuf>,
    /// A cache of the binaries' inventories.
    listed: BTreeMap<Stamp, Arc<Inventory>>,
    judged: Option<Judged>,
}

/// A file's path, size and modification time.
type Stamp = (PathBuf, u64, SystemTime);

/// The inputs of a verdict.
#[derive(PartialEq)]
struct Basis {
    policy: ImagePolicy,
    programs: BTreeMap<PathBuf, Version>,
    files: Vec<Stamp>,
}

struct Judged {
    of: Basis,
    /// When the verdict can change even if its inputs do not.
    again: Option<Timestamp>,
    status_text: Result<String, Waiting>,
}

impl ImagePolicyReconciler {
    /// Creates the reconciler.
    pub fn new(
        cluster: watch::Receiver<Cluster>,
        programs: Programs,
        folder: Option<PathBuf>,
    ) -> Self {
        Self { cluster, programs, folder, listed: BTreeMap::new(), judged: None }
    }

    async fn look(&mut self, now: Timestamp) -> Result<(), Waiting> {
        let (policy, software) = {
            let cluster = self.cluster.borrow();
            (cluster.images.policy.clone(), cluster.servers.software)
        };
        let Some(policy) = policy else {
            self.judged = None;
            return Ok(());
        };
        let folder = self.folder.clone().ok_or_else(messages::no_folder)?;
        let programs = (self.programs)().map_err(messages::unknown)?;
        if programs.is_empty() {
            return Err(messages::unknown("no server has been started yet".to_owned()));
        }
        // A missing file has no stamp. The error is reported when it is read.
        let named = policy.statements.iter().chain(programs.keys()).cloned();
        let files = advisories(&folder).into_iter().chain(named);
        let files = files.filter_map(|path| stamp(&path)).collect();
        let of = Basis { policy, programs, files };
        let same = |judged: &Judged| judged.of == of && judged.again.is_none_or(|it| it > now);
        if self.judged.as_ref().is_some_and(same) {
            return Ok(());
        }
        let listed = std::mem::take(&mut self.listed);
        let database = Database::at(&folder);
        let work = move || judge(of, &database, listed, now);
        let (of, listed, verdicts) = tokio::task::spawn_blocking(work)
            .await
            .map_err(|it| messages::unknown(it.to_string()))?;
        self.listed = listed;
        let (again, status_text) = match verdicts {
            // Permissions can change without changing the stamp.
            Err(why) => (Some(now), Err(messages::unknown(why))),
            Ok(verdicts) => {
                let again = verdicts.iter().filter_map(|(_, verdict)| verdict.again).min();
                (again, messages::status_message(software, &verdicts, &folder))
            }
        };
        self.judged = Some(Judged { of, again, status_text });
        Ok(())
    }
}

type Listed = BTreeMap<Stamp, Arc<Inventory>>;
type Verdicts = Vec<(Version, Verdict)>;

/// Evaluates all binaries, blocking for up to a few seconds. Drops cached inventories that are not in use.
fn judge(
    basis: Basis,
    database: &Database,
    mut before: Listed,
    now: Timestamp,
) -> (Basis, Listed, Result<Verdicts, String>) {
    let mut listed = Listed::new();
    let mut one = |path: &PathBuf, version: &Version| {
        let wrong = |why: &dyn std::fmt::Display| format!("{}: {why}", path.display());
        let stamp = stamp(path).ok_or_else(|| wrong(&"cannot read the file"))?;
        let inventory = match before.remove(&stamp) {
            Some(known) => known,
            None => Arc::new(list(path, stamp.1, version).map_err(|why| wrong(&why))?),
        };
        let verdict = check(&inventory, &basis.policy, database, now);
        listed.insert(stamp, inventory);
        verdict.map(|verdict| (version.clone(), verdict)).map_err(|why| chain(&why))
    };
    let verdicts = basis.programs.iter().map(|(path, version)| one(path, version)).collect();
    (basis, listed, verdicts)
}

/// Evaluates one binary against the policy, without caching.
///
/// # Errors
/// Fails if the binary or the advisories cannot be read.
pub fn judge_program(
    path: &Path,
    version: &Version,
    policy: &ImagePolicy,
    database: &Database,
    now: Timestamp,
) -> Result<Verdict, Failure> {
    let size = fs::metadata(path).map_err(cannot("read", path))?.len();
    let inventory =
        list(path, size, version).map_err(std::io::Error::other).map_err(cannot("list", path))?;
    check(&inventory, policy, database, now).map_err(failed)
}

fn check(
    inventory: &Inventory,
    policy: &ImagePolicy,
    database: &Database,
    now: Timestamp,
) -> Result<Verdict, CheckError> {
    let advisories = (database, &*version_table::advisories());
    check_program(inventory, messages::architecture(), policy, advisories, now)
        .map(version_table::with_upgrade)
}

fn list(path: &Path, size: u64, version: &Version) -> Result<Inventory, String> {
    let file = File::open(path).map_err(|error| error.to_string())?;
    let inventory = read_program(&path.to_string_lossy(), size, file);
    let mut inventory = inventory.map_err(|error| error.to_string())?;
    // HashiCorp's binaries do not record their own version.
    inventory.take_version(&version.to_string());
    if inventory.packages.is_empty() {
        let why = inventory.unread.first().map_or("not a Go binary", |(_, why)| why);
        return Err(format!("the binary has no build information ({why})"));
    }
    Ok(inventory)
}

fn stamp(path: &Path) -> Option<Stamp> {
    let metadata = fs::metadata(path).ok()?;
    Some((path.to_owned(), metadata.len(), metadata.modified().ok()?))
}

/// Returns the advisory files in this directory, sorted.
fn advisories(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut all: Vec<_> =
        entries.filter(|path| path.extension().is_some_and(|it| it == "advisories")).collect();
    all.sort_unstable();
    all
}

#[async_trait]
impl Reconciler for ImagePolicyReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let looked = self.look(now).await;
        let status_text = looked.and_then(|()| match &self.judged {
            Some(Judged { status_text: Err(waiting), .. }) => Err(waiting.clone()),
            _ => Ok(()),
        });
        let next = if self.judged.is_none() && status_text.is_err() { SOON } else { IDLE_INTERVAL };
        ReconcileOutcome { did: None, waiting: status_text.err(), next }
    }

    fn found(&self) -> Option<String> {
        match &self.judged {
            Some(judged) => judged.status_text.as_ref().ok().cloned(),
            None => Some("the document no longer has an image policy".to_owned()),
        }
    }
}
