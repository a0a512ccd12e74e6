//! Applies a changed document's server settings to a running cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::{mpsc, oneshot, watch};
use vaultyard_api::ChangedServers;
use vaultyard_model::port::rollout::Stale;
use vaultyard_model::{Cluster, Layout, ServerName, Version};
use vaultyard_plan::change::{self, Violation};
use vaultyard_plan::versions::{self, UpgradePath};
use vaultyard_runtime::failure::{Advice, Failure, bad_input, failed};
use vaultyard_target_local::release::Record;
use vaultyard_target_local::{LocalLauncher, StateDirectory, addresses};

use super::prepare::{self, Addresses};
use super::program::{self, Program};
use super::state::{self, LocalState};
use super::{document, plugins};
use crate::error::DaemonError;

/// A request to apply a document.
pub struct Request {
    /// The document.
    pub text: String,
    /// Whether to take a snapshot before a version change.
    pub snapshot: bool,
    /// The channel for the result.
    pub answer: oneshot::Sender<Result<Accepted, Failure>>,
}

/// The servers that a document changes.
pub(crate) type Accepted = BTreeMap<ServerName, Changed>;

/// The effect of a change on one server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Changed {
    /// It is replaced because it differs from the document in this way.
    Replaced(Stale),
    /// It is added.
    Added,
    /// It is removed permanently.
    Removed,
}

/// Converts the changed servers to their API form.
pub fn accepted(accepted: &Accepted) -> ChangedServers {
    let word = |changed: &Changed| match changed {
        Changed::Replaced(Stale::Version) => "version",
        Changed::Replaced(Stale::Configuration) => "configuration",
        Changed::Added => "added",
        Changed::Removed => "removed",
    };
    accepted.iter().map(|(server, it)| (server.to_string(), word(it).to_owned())).collect()
}

/// The task that applies documents.
pub(crate) struct Changer {
    /// The cluster and its current document.
    pub(crate) known: LocalState,
    /// The directory of fetched binaries.
    pub(crate) binaries: PathBuf,
    /// The server launcher.
    pub(crate) launcher: Arc<LocalLauncher>,
    /// Publishes the declared cluster.
    pub(crate) cluster: watch::Sender<Cluster>,
    /// The number of times a document was applied.
    pub(crate) generation: watch::Sender<u64>,
    /// The target version whose pre-upgrade snapshot is skipped. Not persisted: a restarted Vaultyard takes one.
    pub(crate) without_snapshot: watch::Sender<Option<Version>>,
}

impl Changer {
    /// Applies documents one at a time, forever.
    pub(crate) async fn run(mut self, mut requests: mpsc::Receiver<Request>) {
        while let Some(Request { text, snapshot, answer }) = requests.recv().await {
            // A caller that stopped waiting can read the result in the status.
            answer.send(self.follow(text, snapshot).await).ok();
        }
    }

    async fn follow(&mut self, text: String, snapshot: bool) -> Result<Accepted, Failure> {
        let new = document::kept("the document", text)?;
        refuse(&self.known, &new.cluster)?;
        let server_count =
            state::current_replicas(&self.known.state, &self.known.document.cluster)?;
        let coming = self.coming(&new.cluster, server_count)?;
        let program = match program::look(&new.cluster, &self.binaries).await? {
            Program::Here(path) => path,
            Program::Fetch => {
                let servers = &new.cluster.servers;
                let (software, version) = (servers.software, servers.version.clone());
                return Err(DaemonError::NotFetched { software, version }.failed());
            }
        };
        // Fail now, before anything changes, if the release records cannot be read.
        self.launcher.rollout_state().map_err(failed)?;
        plugins::link(&new.cluster, &self.binaries, self.known.state.paths())?;
        // The opt-out applies only to this document's version.
        let without = (!snapshot).then(|| new.cluster.servers.version.clone());
        self.without_snapshot.send_replace(without);
        self.known.state.keep_document(&new.text).map_err(failed)?;
        self.launcher.declare(new.cluster.clone(), program);
        self.cluster.send_replace(new.cluster.clone());
        self.generation.send_modify(|generation| *generation += 1);
        let cluster = &new.cluster;
        let going = cluster.servers.replicas.count()..server_count;
        let going = going.map(|ordinal| (cluster.name.server(ordinal), Changed::Removed));
        let (_, stale) = self.launcher.rollout_state().map_err(failed)?;
        let stale = stale.into_iter();
        let stale = stale.map(|(server, (stale, _))| (server, Changed::Replaced(stale)));
        let coming = coming.into_iter().map(|server| (server, Changed::Added));
        let all = stale.chain(coming).chain(going).collect();
        self.known.document = new;
        Ok(all)
    }

    /// Returns the servers to add, after checking that their addresses are free.
    fn coming(&self, new: &Cluster, server_count: u8) -> Result<Vec<ServerName>, Failure> {
        let (servers, first) = (new.servers.replicas.count(), prepare::first(&self.known.layout));
        let layout =
            Layout::for_servers(new, servers.max(server_count), first).map_err(bad_input)?;
        let coming: Vec<_> = layout.servers.iter().skip(server_count.into()).collect();
        let taken = coming.iter().flat_map(|place| addresses::check_place(place)).collect();
        prepare::refuse(taken, Addresses::Fixed)?;
        Ok(coming.into_iter().map(|place| place.name.clone()).collect())
    }
}

/// Rejects all changes that a running cluster cannot apply, in one message. Otherwise classifies the version change.
pub fn refuse(known: &LocalState, new: &Cluster) -> Result<UpgradePath, Failure> {
    let old = &known.document.cluster;
    let upgrade_path = refuse_at_rest(&known.state, old, new, Vec::new())?;
    if change::beyond_servers(old, new) {
        return Err(DaemonError::BeyondServers.bad_input());
    }
    Ok(upgrade_path)
}

/// Returns whether this document can be applied only with `down` and `up`.
pub fn takes_a_restart(known: &LocalState, new: &Cluster) -> bool {
    let old = &known.document.cluster;
    change::beyond_servers(old, new) && refuse_at_rest(&known.state, old, new, Vec::new()).is_ok()
}

/// Rejects changes that cannot be applied even with a restart, together with the other `faults`.
pub(crate) fn refuse_at_rest(
    state: &StateDirectory,
    old: &Cluster,
    new: &Cluster,
    faults: Vec<Violation>,
) -> Result<UpgradePath, Failure> {
    refuse_documents(old, new, faults)?;
    upgrade_path(state, old, new)
}

/// Rejects the differences between two documents that no cluster can apply, together with the other `faults`.
pub(crate) fn refuse_documents(
    old: &Cluster,
    new: &Cluster,
    mut faults: Vec<Violation>,
) -> Result<(), Failure> {
    // Versions are checked against what the servers run, not against the old document.
    faults.splice(0..0, change::refuse(old, new).into_iter().filter(|it| !it.is_refused_upgrade()));
    if !faults.is_empty() {
        let lines: Vec<String> = faults.iter().map(ToString::to_string).collect();
        return Err(DaemonError::NotFollowed(lines.join("\n       ")).bad_input());
    }
    Ok(())
}

/// Classifies the change from the versions that the servers were last started with to the new document's version.
fn upgrade_path(
    state: &StateDirectory,
    old: &Cluster,
    new: &Cluster,
) -> Result<UpgradePath, Failure> {
    let wanted = &new.servers.version;
    let running = running(state, old)?;
    if old.servers.version == *wanted && running.is_none() {
        return Ok(UpgradePath::BothWays);
    }
    let Some(running) = running else {
        return Err(DaemonError::UnknownVersions(old.servers.version.clone()).bad_input());
    };
    let change = state.version_change().map_err(bad_input)?;
    // The new version has not been leader yet, so the old one can still read all data.
    let rollback_path =
        change.filter(|change| change.leads_back_to(wanted)).map(|change| change.towards);
    let mut all = UpgradePath::BothWays;
    for version in running.iter().filter(|version| *version != wanted) {
        if Some(version) == rollback_path.as_ref() {
            continue;
        }
        match versions::upgrade_path(new.servers.software, version, wanted) {
            Ok(UpgradePath::BothWays) => {}
            Ok(UpgradePath::OneWay) => all = UpgradePath::OneWay,
            Err(why) => {
                let wanted = wanted.clone();
                return Err(DaemonError::VersionRefused { wanted, refused: why }.refused());
            }
        }
    }
    Ok(all)
}

/// Returns the versions that the servers were last started with, or `None` if any is unknown.
fn running(state: &StateDirectory, old: &Cluster) -> Result<Option<BTreeSet<Version>>, Failure> {
    let mut all = BTreeSet::new();
    for ordinal in 0..state::current_replicas(state, old)? {
        let server = old.name.server(ordinal);
        let record = Record::read(&state.paths().server(&server).release());
        match record.map_err(bad_input)? {
            Some(record) => all.insert(record.release.version),
            None => return Ok(None),
        };
    }
    Ok(Some(all))
}
