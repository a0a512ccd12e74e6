//! Manages a temporary server, which the prover runs in this pod with its own directory and loopback ports.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::fs::{Mode, OFlags, open, statvfs};
use rustix::io::Errno;
use rustls::ClientConfig;
use rustls::pki_types::ServerName as TlsName;
use tokio::sync::Mutex;
use tokio::time::sleep;
use vaultyard_durable as durable;
use vaultyard_keys::access::Settings;
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::generate_root::record::RootRecord;
use vaultyard_model::{Cluster, ServerName};
use vaultyard_plan::health_issue::LEAST_FREE_BYTES;
use vaultyard_render::kubernetes::server_configuration::throw_away;
use vaultyard_render::server_configuration::Paths as Places;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::identities;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test::{AdminLogin, TemporaryServer};
use vaultyard_snapshots::file::Unlocked;
use vaultyard_target_kubernetes::pod::{Paths, log};
use vaultyard_vault::Client;

use crate::error::ControllerError;
use crate::{plugins, prover};

/// The required disk space, as a multiple of the snapshot size. The server holds the uploaded, unpacked and restored
/// data.
const COPIES: u64 = 4;
/// How long the prover may take to clean up a server.
const GONE: Duration = Duration::from_secs(30);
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
    /// Held while in use, because only one temporary server can run at a time.
    pub(crate) taken: Mutex<()>,
}

/// The clients of the temporary server.
pub(crate) struct Asked {
    /// A client with the administrator's certificate.
    pub(crate) administrator: Client,
    /// A client with Vaultyard's certificate.
    pub(crate) vaultyard: Client,
}

impl ThrowAwayServer {
    /// Restores a snapshot of `bytes` bytes, unseals it with one of the keys, and logs in as the administrator. Returns
    /// the number of secrets engines.
    pub(crate) async fn restore(
        &self,
        keys: &[&Keys],
        unlocked: Unlocked<BufReader<File>>,
        bytes: u64,
    ) -> Result<usize, Failure> {
        let quiet = Progress::quiet();
        let record = self.paths.throw_away_folder().join("root-tokens.json");
        let run_test = async |asked: &Asked| {
            self.temporary(asked, record).test_restore(keys, unlocked, &quiet).await
        };
        self.with_server(None, bytes, run_test).await
    }

    /// Runs `work` on a temporary server sized for a snapshot of `bytes` bytes. `successor` is the server that will
    /// take over its data, if any. Afterwards, removes everything that `work` has not moved away.
    pub(crate) async fn with_server<T>(
        &self,
        successor: Option<&ServerName>,
        bytes: u64,
        work: impl AsyncFnOnce(&Asked) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let _taken = self.taken.lock().await;
        clear(&self.paths).map_err(cannot("clear", self.paths.throw_away_folder()))?;
        self.gone().await?;
        self.refuse_without_room(bytes)?;
        let [api, raft] = free_addresses().map_err(cannot("listen on", "127.0.0.1"))?;
        let text = throw_away(&self.cluster, successor, &self.places(), api, raft);
        durable::replace(&self.paths.throw_away(), text.as_bytes(), MODE)
            .map_err(cannot("write", self.paths.throw_away()))?;
        let software = self.cluster.servers.software;
        let client =
            |tls| identities::client(api.into(), self.name.clone(), tls).for_software(software);
        let asked = Asked {
            administrator: client(&self.administrator),
            vaultyard: client(&self.vaultyard),
        };
        let done = tokio::select! {
            done = work(&asked) => done,
            why = self.ended() => {
                Err(failed(ControllerError::NoThrowAwayServer(why)))
            }
        };
        let cleared = clear(&self.paths);
        let gone = self.gone().await;
        let done = done?;
        cleared.map_err(cannot("clear", self.paths.throw_away_folder()))?;
        gone?;
        Ok(done)
    }

    fn refuse_without_room(&self, bytes: u64) -> Result<(), Failure> {
        let there = statvfs(self.paths.volume()).map_err(cannot("measure", self.paths.volume()))?;
        let free = there.f_bavail * there.f_frsize;
        // Reserve space for an empty server, and the same again for this pod's server.
        let needed = bytes * COPIES + 2 * LEAST_FREE_BYTES;
        if free >= needed {
            return Ok(());
        }
        Err(failed(ControllerError::NoRoom { free: free >> 20, needed: needed >> 20 }))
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
                return Err(failed(ControllerError::ThrowAwayServerStays(GONE)));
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
        }
    }
}

/// Signals the prover to stop the temporary server, if any.
pub fn clear(paths: &Paths) -> io::Result<()> {
    durable::remove(&paths.throw_away())?;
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
