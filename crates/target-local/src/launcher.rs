//! Starts the servers of one cluster on this machine.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_durable::growing::{self, Limit};
use vaultyard_model::chain;
use vaultyard_model::layout::ServerPlace;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::port::host::HostError;
use vaultyard_model::port::launcher::{Launcher, Running, SignalKind};
use vaultyard_model::port::rollout::Stale;
use vaultyard_model::usage::Usage;
use vaultyard_model::{Cluster, Layout, ServerName, Version};
use vaultyard_render::server_configuration::reported_again;
use vaultyard_render::{Owner, server_configuration};

use crate::addresses::{self, Unavailable};
use crate::binaries::find::{Unfit, Wanted, find};
use crate::process::spawner::Spawner;
use crate::process::{self, Process};
use crate::release::{Record, Release, ReleaseError};
use crate::server_files::{self, ServerFilesError};
use crate::state::paths::{Paths, ServerFolder};

/// Launches a cluster's servers as local processes. Certificates must be in a server's directory before its launch,
/// which creates the configuration and the data directory.
///
/// A server restarts with its previous release until it is [`renewed`](Self::renew). Only reloadable settings change
/// before that.
pub struct LocalLauncher {
    declared: Mutex<Declared>,
    /// The servers whose next start uses a new release.
    renewed: Mutex<BTreeMap<ServerName, Release>>,
    /// Inherited processes. Each is returned by its server's next launch.
    inherited: Mutex<BTreeMap<ServerName, Process>>,
    /// The servers already recorded as having run their current release.
    noted: Mutex<BTreeSet<ServerName>>,
    /// The lock that serialises read-modify-write updates of server records.
    records: Arc<Mutex<()>>,
    paths: Paths,
    spawner: Spawner,
    /// The header in which the proxy forwards client certificates to servers.
    certificates: Option<String>,
    clock: Arc<dyn Clock>,
}

/// The servers that differ from the document, each with the kind of difference and its running version.
pub type OtherThanDeclared = BTreeMap<ServerName, (Stale, Version)>;

/// The declared state of the servers.
struct Declared {
    cluster: Cluster,
    /// The binary of the declared version.
    program: PathBuf,
    /// The addresses of the current servers.
    layout: Layout,
}

impl LocalLauncher {
    /// Creates a launcher. `program` is the server binary of the cluster's version.
    pub fn new(
        cluster: Cluster,
        layout: Layout,
        paths: Paths,
        program: PathBuf,
        spawner: Spawner,
        clock: Arc<dyn Clock>,
    ) -> Self {
        let declared = Mutex::new(Declared { cluster, program, layout });
        let (renewed, inherited, noted) = Default::default();
        let (records, certificates) = (Arc::default(), None);
        Self { declared, renewed, inherited, noted, records, paths, spawner, certificates, clock }
    }

    /// Adopts servers that are already running.
    pub fn inherit(&self, servers: impl IntoIterator<Item = (ServerName, Process)>) {
        lock(&self.inherited).extend(servers);
    }

    /// Replaces this process with `command` (`exec`) while the servers keep running. Returns only on error.
    pub async fn exec_new_binary(&self, command: std::process::Command) -> std::io::Error {
        self.spawner.exec_new_binary(command).await
    }

    /// Makes servers accept client certificates from the proxy in this header.
    #[must_use]
    pub fn with_certificates_in(self, header: String) -> Self {
        Self { certificates: Some(header), ..self }
    }

    /// Returns the declared limit at which audit files are rotated.
    fn audit_limit(&self) -> Limit {
        let file = lock(&self.declared).cluster.audit.file;
        Limit { bytes: file.max_bytes, keep: file.retain }
    }

    /// Updates the declared cluster and the binary of its version. Running servers are not affected.
    pub fn declare(&self, cluster: Cluster, program: PathBuf) {
        let mut declared = lock(&self.declared);
        *declared = Declared { cluster, program, layout: declared.layout.clone() };
        lock(&self.renewed).clear();
    }

    /// Updates the set of servers. Running servers are not affected.
    pub fn set_servers(&self, layout: Layout) {
        lock(&self.declared).layout = layout;
    }

    /// Returns the declared version, and the servers that were last started with a different release.
    ///
    /// # Errors
    /// [`ReleaseError`] if a server's record cannot be read.
    pub fn rollout_state(&self) -> Result<(Version, OtherThanDeclared), ReleaseError> {
        let declared = lock(&self.declared);
        let mut all = BTreeMap::new();
        for place in &declared.layout.servers {
            let folder = self.paths.server(&place.name);
            let Some(kept) = Record::read(&folder.release())? else { continue };
            let stale = kept.stale(&self.release_of(&declared, place, &folder));
            all.extend(stale.map(|stale| (place.name.clone(), (stale, kept.release.version))));
        }
        Ok((declared.cluster.servers.version.clone(), all))
    }

    /// Makes the server's next start use the declared release. Returns `false` if `version` is not the declared one.
    pub fn renew(&self, server: &ServerName, version: &Version) -> bool {
        let declared = lock(&self.declared);
        let place = declared.layout.place(server);
        let Some(place) = place.filter(|_| declared.cluster.servers.version == *version) else {
            return false;
        };
        let release = self.release_of(&declared, place, &self.paths.server(server));
        lock(&self.renewed).insert(server.clone(), release);
        true
    }

    /// Writes and returns the server's configuration if its reloadable settings have changed.
    ///
    /// # Errors
    /// [`HostError`]; the call can be repeated.
    pub async fn reconfigure(&self, server: &ServerName) -> Result<Option<String>, HostError> {
        let folder = self.paths.server(server);
        let declared = {
            let declared = lock(&self.declared);
            let place = declared.layout.place(server);
            place.map(|place| self.release_of(&declared, place, &folder))
        };
        let Some(declared) = declared else { return Ok(None) };
        let records = self.records.clone();
        let write = move || {
            let _alone = lock(&records);
            let Some(kept) = Record::read(&folder.release())? else { return Ok(None) };
            let loaded = kept.release.configuration;
            let updated = reported_again(&loaded, &declared.configuration);
            // The file may hold a change that was never reloaded and that the document has since reverted.
            let text = updated.clone().unwrap_or(loaded);
            let written = server_files::write_configuration(&folder, &text)?;
            Ok::<_, Unprepared>((written || updated.is_some()).then_some(text))
        };
        blocking(write).await.map_err(|why| not_configured(server, why))
    }

    /// Records that this server was signalled to reload this configuration.
    ///
    /// # Errors
    /// [`HostError`]; the call can be repeated.
    pub fn record_reload(
        &self,
        server: &ServerName,
        configuration: String,
    ) -> Result<(), HostError> {
        let path = self.paths.server(server).release();
        let note = || {
            let _alone = lock(&self.records);
            let Some(kept) = Record::read(&path)? else { return Ok(()) };
            let release = Release { configuration, ..kept.release.clone() };
            // It may have been restarted with another release meanwhile.
            match kept.release.takes_no_restart(&release) {
                true => Record { release, ..kept }.keep(&path),
                false => Ok(()),
            }
        };
        note().map_err(|error: ReleaseError| not_configured(server, chain(&error)))
    }

    /// Records that this server was seen unsealed with its current release.
    ///
    /// # Errors
    /// [`ReleaseError`] if the server's record cannot be read or written.
    pub fn note_ran(&self, server: &ServerName) -> Result<(), ReleaseError> {
        if lock(&self.noted).contains(server) {
            return Ok(());
        }
        let path = self.paths.server(server).release();
        let _alone = lock(&self.records);
        if let Some(record) = Record::read(&path)? {
            Record { ran: true, ..record }.keep(&path)?;
            lock(&self.noted).insert(server.clone());
        }
        Ok(())
    }

    /// Returns the release to start the server with. If that is not the declared version, checks that its binary
    /// still reports the recorded version.
    async fn release(
        &self,
        place: &ServerPlace,
        folder: &ServerFolder,
    ) -> Result<Record, Unprepared> {
        let kept = Record::read(&folder.release())?;
        let (software, declared) = {
            let declared = lock(&self.declared);
            (declared.cluster.servers.software, self.release_of(&declared, place, folder))
        };
        let renewed = lock(&self.renewed).get(&place.name).cloned();
        let release = match (renewed, &kept) {
            (Some(renewed), _) => renewed,
            (None, None) => declared,
            (None, Some(Record { release, .. })) if release.takes_no_restart(&declared) => declared,
            (None, Some(Record { release, .. })) if release.version == declared.version => {
                Release { program: declared.program, ..release.clone() }
            }
            (None, Some(Record { release, .. })) => {
                let wanted = Wanted {
                    software,
                    version: &release.version,
                    named: Some(&release.program),
                    binaries: self.paths.root(),
                    search_path: None,
                };
                find(&wanted).await?;
                release.clone()
            }
        };
        Ok(Record::started_as(kept, release))
    }

    fn release_of(
        &self,
        declared: &Declared,
        place: &ServerPlace,
        folder: &ServerFolder,
    ) -> Release {
        let owner = Owner {
            user: rustix::process::getuid().as_raw(),
            group: rustix::process::getgid().as_raw(),
        };
        let paths = folder.for_configuration();
        let Declared { cluster, program, layout } = declared;
        let certificates = self.certificates.as_deref();
        Release {
            version: cluster.servers.version.clone(),
            program: program.clone(),
            configuration: server_configuration(
                cluster,
                layout,
                place,
                &paths,
                owner,
                certificates,
            ),
            environment: cluster.servers.environment.clone(),
        }
    }
}

#[async_trait]
impl Launcher for LocalLauncher {
    async fn launch(&self, server: &ServerName) -> Result<Box<dyn Running>, HostError> {
        if let Some(runs) = lock(&self.inherited).remove(server) {
            return Ok(Box::new(runs));
        }
        let failed = |why| HostError { what: format!("start {server}"), why };
        let place = lock(&self.declared).layout.place(server).cloned();
        let place =
            place.ok_or_else(|| failed("the cluster has no server with that name".to_owned()))?;
        let folder = self.paths.server(server);
        let record = self.release(&place, &folder).await.map_err(|error| failed(chain(&error)))?;
        let release = record.release.clone();
        let records = self.records.clone();
        prepare(folder.clone(), place, record, records, self.audit_limit())
            .await
            .map_err(failed)?;
        lock(&self.noted).remove(server);
        let now = self.clock.now();
        let process = Process::start(&self.spawner, &release, server, &folder, now)
            .await
            .map_err(|error| failed(chain(&error)))?;
        let mut renewed = lock(&self.renewed);
        if renewed.get(server) == Some(&release) {
            renewed.remove(server);
        }
        drop(renewed);
        Ok(Box::new(process))
    }

    async fn remove_data(&self, server: &ServerName) -> Result<(), HostError> {
        let folder = self.paths.server(server);
        blocking(move || server_files::remove_data(&folder))
            .await
            .map_err(|why| HostError { what: format!("remove the data of {server}"), why })
    }

    fn free_bytes(&self, server: &ServerName) -> Result<u64, HostError> {
        let (folder, data) = (self.paths.server(server), self.paths.server(server).data());
        // The data may be on its own disk. Before its first start a server has no directory, so use the state
        // directory's disk.
        let places = [data.as_path(), folder.path(), self.paths.root()];
        let path = places.into_iter().find(|path| path.exists()).unwrap_or(self.paths.root());
        let disk = rustix::fs::statvfs(path).map_err(|error| HostError {
            what: format!("check the free space at {}", path.display()),
            why: error.to_string(),
        })?;
        Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
    }

    fn election_won(&self, server: &ServerName) -> Option<Timestamp> {
        process::election_won(&self.paths.server(server))
    }

    fn last_error(&self, server: &ServerName) -> Option<String> {
        process::last_error(&self.paths.server(server))
    }

    fn usage(&self, pid: u32) -> Option<Usage> {
        let log = std::fs::metadata(format!("/proc/{pid}/cwd/data/raft/raft.db"));
        let written = log.and_then(|log| log.modified()).ok();
        Usage::from_proc(
            |file| std::fs::read_to_string(format!("/proc/{pid}/{file}")).ok(),
            written,
        )
    }

    async fn rotate_audit(
        &self,
        server: &ServerName,
        running: &dyn Running,
    ) -> Result<bool, HostError> {
        let (folder, limit) = (self.paths.server(server), self.audit_limit());
        let (file, pid) = (folder.audit(), running.pid());
        let rotate = move || {
            growing::set_aside(&file, limit).map(|it| it || growing::is_detached(&file, pid))
        };
        let aside = blocking(rotate)
            .await
            .map_err(|why| HostError { what: format!("rotate the audit file of {server}"), why })?;
        if aside {
            running.signal(SignalKind::Hangup)?;
        }
        Ok(aside)
    }
}

fn not_configured(server: &ServerName, why: String) -> HostError {
    HostError { what: format!("configure {server}"), why }
}

/// Locks a mutex, ignoring poisoning: the guarded values stay consistent after a panic.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Checks for anything that would make the start or the server fail, and writes the configuration. Also rotates a large
/// audit file, because that needs no signal here: SIGHUP would kill a starting server.
async fn prepare(
    folder: ServerFolder,
    place: ServerPlace,
    record: Record,
    records: Arc<Mutex<()>>,
    limit: Limit,
) -> Result<(), String> {
    blocking(move || {
        server_files::make_folders(&folder)?;
        server_files::check(&folder, &place.name)?;
        if let Some(taken) = addresses::check_place(&place).pop() {
            return Err(taken.into());
        }
        growing::set_aside(&folder.audit(), limit)?;
        let _alone = lock(&records);
        // After a crash between these two writes, the server restarts from the record.
        record.keep(&folder.release())?;
        server_files::write_configuration(&folder, &record.release.configuration)?;
        Ok::<_, Unprepared>(())
    })
    .await
}

/// The reason why a server cannot be started.
#[derive(Debug, thiserror::Error)]
enum Unprepared {
    #[error(transparent)]
    Files(#[from] ServerFilesError),
    #[error(transparent)]
    Address(#[from] Unavailable),
    #[error("cannot rotate its audit file")]
    Audit(#[from] std::io::Error),
    #[error(transparent)]
    Release(#[from] ReleaseError),
    #[error(
        "its binary was changed, but a server changes version only in a rollout; restore the old binary"
    )]
    Program(#[from] Unfit),
}

/// Runs file I/O on the blocking thread pool, and returns any error as one line.
async fn blocking<T, E, F>(work: F) -> Result<T, String>
where
    T: Send + 'static,
    E: std::error::Error,
    F: FnOnce() -> Result<T, E> + Send + 'static,
{
    tokio::task::spawn_blocking(move || work().map_err(|error| chain(&error)))
        .await
        .map_err(|error| error.to_string())?
}
