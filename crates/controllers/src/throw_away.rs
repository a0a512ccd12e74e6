//! Manages a temporary server, which the prover runs in this pod with its own directory and loopback ports.

use std::fs::{File, TryLockError};
use std::io::{self, BufReader, Read};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::fs::{Mode, OFlags, open, statvfs};
use rustix::io::Errno;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use tokio::time::sleep;
use vaultyard_durable as durable;
use vaultyard_keys::access::Settings;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::health_issue::LEAST_FREE_BYTES;
use vaultyard_render::kubernetes::server_configuration::throw_away;
use vaultyard_render::server_configuration::Paths as Places;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::isolation::NetworkIsolation;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::{AdminLogin, IsolatedCopy, TemporaryServer};
use vaultyard_snapshots::file::Unlocked;
use vaultyard_target_kubernetes::pod::{Paths, log};
use vaultyard_vault::Client;

use crate::error::ControllerError;
use crate::{plugins, prover};

/// The required disk space, as a multiple of the snapshot size. The server holds the uploaded, unpacked and restored
/// data, and the filtered archive of an isolated copy is a fourth.
const COPIES: u64 = 4;
/// How long the prover may take to clean up a server.
const GONE: Duration = Duration::from_secs(30);
/// How long the unsealer waits while another process uses the temporary server.
pub(crate) const LOCK_TIMEOUT: Duration = Duration::from_secs(5 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const MODE: u32 = 0o600;
/// The maximum length of an exit reason, in bytes.
const LONGEST: u64 = 1024;

/// The location and TLS settings of the temporary server.
pub(crate) struct ThrowAwayServer {
    pub(crate) cluster: Cluster,
    pub(crate) paths: Paths,
    /// The administrator's TLS configuration.
    pub(crate) administrator: Arc<ClientConfig>,
    /// Vaultyard's TLS configuration.
    pub(crate) vaultyard: Arc<ClientConfig>,
    /// The name in the certificate of this pod's server, which the temporary server also presents.
    pub(crate) name: TlsName<'static>,
    /// The auth settings to apply to another cluster's data.
    pub(crate) access: Settings,
    /// How long to wait for the lock. Only one temporary server can run at a time.
    pub(crate) lock_timeout: Duration,
}

/// The clients of the temporary server.
pub(crate) struct Asked {
    /// Its API address.
    pub(crate) address: SocketAddr,
    /// A client with the administrator's certificate.
    pub(crate) administrator: Client,
    /// A client with Vaultyard's certificate.
    pub(crate) vaultyard: Client,
}

impl ThrowAwayServer {
    /// Restores an isolated copy of a snapshot, unseals it with one of the keys, and logs in as the administrator.
    pub(crate) async fn restore_isolated(
        &self,
        asked: &Asked,
        keys: &[&Keys],
        unlocked: Unlocked<BufReader<File>>,
    ) -> Result<IsolatedCopy, Failure> {
        let server = self.temporary(asked, self.paths.throw_away_folder().join("root-tokens.json"));
        server.restore_isolated(keys, unlocked, &self.paths.volume(), &Progress::quiet()).await
    }

    /// Runs `work` on a temporary server sized for a snapshot of `bytes` bytes. `successor` is the server that will
    /// take over its data; without one, it is isolated. Afterwards, removes everything that `work` has not moved away.
    pub(crate) async fn with_server<T>(
        &self,
        successor: Option<&ServerName>,
        bytes: u64,
        work: impl AsyncFnOnce(&Asked) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let _taken = self.lock().await?;
        clear(&self.paths).map_err(cannot("clear", self.paths.throw_away_folder()))?;
        self.gone().await?;
        self.refuse_without_room(bytes)?;
        let [api, raft] = free_addresses().map_err(cannot("listen on", "127.0.0.1"))?;
        if let (None, Some(isolation)) = (successor, NetworkIsolation::for_cluster(&self.cluster)) {
            let (file, text) = (self.paths.throw_away_isolation(), serde_json::to_vec(&isolation));
            durable::replace(&file, &text.map_err(failed)?, MODE)
                .map_err(cannot("write", &file))?;
        }
        let text =
            throw_away(&self.cluster, successor, &self.places(), api, raft, crate::pod::owner());
        durable::replace(&self.paths.throw_away(), text.as_bytes(), MODE)
            .map_err(cannot("write", self.paths.throw_away()))?;
        let software = self.cluster.servers.software;
        let client =
            |tls| identities::client(api.into(), self.name.clone(), tls).for_software(software);
        let asked = Asked {
            address: api,
            administrator: client(&self.administrator),
            vaultyard: client(&self.vaultyard),
        };
        let done = tokio::select! {
            done = work(&asked) => done,
            why = self.ended() => {
                Err(ControllerError::NoThrowAwayServer(why).failed())
            }
        };
        let cleared = clear(&self.paths);
        let gone = self.gone().await;
        let done = done?;
        cleared.map_err(cannot("clear", self.paths.throw_away_folder()))?;
        gone?;
        Ok(done)
    }

    async fn lock(&self) -> Result<File, Failure> {
        let began = Instant::now();
        loop {
            match try_lock(&self.paths).map_err(cannot("lock", self.paths.throw_away_lock()))? {
                Some(lock) => return Ok(lock),
                None if began.elapsed() < self.lock_timeout => sleep(POLL_INTERVAL).await,
                None => return Err(ControllerError::ThrowAwayServerInUse.failed()),
            }
        }
    }

    fn refuse_without_room(&self, bytes: u64) -> Result<(), Failure> {
        let there = statvfs(self.paths.volume()).map_err(cannot("measure", self.paths.volume()))?;
        let free = there.f_bavail * there.f_frsize;
        // Reserve space for an empty server, and the same again for this pod's server.
        let needed = bytes * COPIES + 2 * LEAST_FREE_BYTES;
        if free >= needed {
            return Ok(());
        }
        Err(ControllerError::NoRoom { free: free >> 20, needed: needed >> 20 }.failed())
    }

    /// Waits until the prover reports that the server is not running, and returns the reason.
    async fn ended(&self) -> String {
        loop {
            match said(&self.paths.throw_away_ended()) {
                Ok(Some(why)) => return why,
                Ok(None) => {}
                Err(error) => return format!("cannot read the exit reason: {error}"),
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn gone(&self) -> Result<(), Failure> {
        let began = Instant::now();
        while self.paths.throw_away_folder().exists() {
            if began.elapsed() > GONE {
                return Err(ControllerError::ThrowAwayServerStays(GONE).failed());
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns a handle to the temporary server. Its root tokens are recorded in `record`.
    pub(crate) fn temporary<'a>(&self, asked: &'a Asked, record: PathBuf) -> TemporaryServer<'a> {
        let admin_login = AdminLogin {
            socket: Client::unix(self.admin_socket()),
            record: RootRecord::new(record),
            client_authorities: self.access.client_authorities.clone(),
        };
        let file = self.paths.throw_away_folder().join(prover::LOG);
        let (kind, last_error) =
            (self.cluster.key_kind(), Box::new(move || log::last_error(&file)));
        TemporaryServer { client: &asked.administrator, admin_login, kind, last_error }
    }

    fn admin_socket(&self) -> PathBuf {
        self.paths.throw_away_folder().join("admin.sock")
    }

    fn places(&self) -> Places {
        let folder = self.paths.throw_away_folder();
        let text = |path: PathBuf| path.display().to_string();
        Places {
            data: text(folder.join("data")),
            tls_certificate: text(self.paths.served_certificate()),
            tls_key: text(self.paths.served_key()),
            certificate_authority: text(self.paths.served_authority()),
            admin_socket: text(self.admin_socket()),
            plugins: plugins::folder(),
            plugin_checksums: plugins::checksums(),
        }
    }
}

/// Returns the lock on the temporary server, unless it is held. The kernel releases it when its holder exits.
fn try_lock(paths: &Paths) -> io::Result<Option<File>> {
    let directory = File::open(paths.throw_away_lock())?;
    match directory.try_lock() {
        Ok(()) => Ok(Some(directory)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Withdraws the request for a temporary server if its requester has exited or given up.
pub(crate) fn clear_abandoned(paths: &Paths) -> io::Result<()> {
    try_lock(paths)?.map_or(Ok(()), |_lock| clear(paths))
}

/// Signals the prover to stop the temporary server, if any.
fn clear(paths: &Paths) -> io::Result<()> {
    durable::remove(&paths.throw_away())?;
    durable::remove(&paths.throw_away_isolation())?;
    durable::remove(&paths.throw_away_ended())
}

/// Reads the prover's exit reason. The server can write this file too and its contents are published, so symlinks are
/// rejected, the length is limited and control characters are removed.
fn said(path: &Path) -> io::Result<Option<String>> {
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let file = match open(path, flags, Mode::empty()) {
        Ok(file) => File::from(file),
        Err(Errno::NOENT) => return Ok(None),
        Err(error) => return Err(error.into()),
    };
    if !file.metadata()?.is_file() {
        return Err(io::Error::other("not a regular file"));
    }
    let mut bytes = Vec::new();
    file.take(LONGEST).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    Ok(Some(text.chars().map(|it| if it.is_control() { ' ' } else { it }).collect()))
}

/// Returns two unused loopback addresses.
fn free_addresses() -> io::Result<[SocketAddr; 2]> {
    let listen = || TcpListener::bind((Ipv4Addr::LOCALHOST, 0));
    let (first, second) = (listen()?, listen()?);
    Ok([first.local_addr()?, second.local_addr()?])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_withdrawn_only_after_its_requester_has_released_the_lock() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::below(root.path().to_owned());
        for directory in [paths.volume(), paths.throw_away_lock()] {
            std::fs::create_dir(directory).unwrap();
        }
        let lock = try_lock(&paths).unwrap().unwrap();
        std::fs::write(paths.throw_away(), "{}").unwrap();
        clear_abandoned(&paths).unwrap();
        assert!(paths.throw_away().exists());
        lock.unlock().unwrap();
        clear_abandoned(&paths).unwrap();
        assert!(!paths.throw_away().exists());
    }

    #[test]
    fn an_exit_message_is_truncated_sanitised_and_never_read_through_a_link() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        assert_eq!(said(&at("none")).unwrap(), None);
        std::fs::write(at("plain"), "it has\x1b[2J ended\n").unwrap();
        assert_eq!(said(&at("plain")).unwrap().as_deref(), Some("it has [2J ended "));
        std::fs::write(at("long"), vec![b'a'; 1 << 20]).unwrap();
        assert_eq!(said(&at("long")).unwrap().map(|text| text.len()), Some(LONGEST as usize));
        std::fs::write(at("secret"), "secret").unwrap();
        std::os::unix::fs::symlink(at("secret"), at("link")).unwrap();
        assert!(said(&at("link")).is_err());
        assert!(said(folder.path()).is_err());
    }
}
