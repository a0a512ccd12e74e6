//! The file layout of a server's pod, matching the volume mounts in the manifests.

use std::path::{Path, PathBuf};

use vaultyard_render::kubernetes::server_configuration::{FORWARDING_CA, LOG_FILE};
use vaultyard_render::kubernetes::server_pod::REVIEWER;
use vaultyard_render::server_configuration::AUDIT_FILE;

/// The directories and files of one pod.
#[derive(Debug, Clone)]
pub struct Paths {
    root: PathBuf,
}

impl Default for Paths {
    fn default() -> Self {
        Self::below(PathBuf::from("/vaultyard"))
    }
}

impl Paths {
    /// Returns the same layout under another root, for tests.
    pub fn below(root: PathBuf) -> Self {
        Self { root }
    }

    /// The server's own volume, which outlives its pods; also its working directory.
    pub fn volume(&self) -> PathBuf {
        self.root.join("data")
    }

    /// The server's audit file.
    pub fn audit(&self) -> PathBuf {
        self.volume().join(AUDIT_FILE)
    }

    /// The Raft data.
    pub fn data(&self) -> PathBuf {
        self.volume().join("data")
    }

    /// The Raft data while it is being removed.
    pub(crate) fn removed(&self) -> PathBuf {
        self.volume().join("data.removed")
    }

    /// The snapshot of the last rollback for which the Raft data was discarded.
    pub(crate) fn rolled_back(&self) -> PathBuf {
        self.volume().join("rolled-back")
    }

    /// The unsealer's records, which survive the removal of the Raft data.
    pub fn records(&self) -> PathBuf {
        self.volume().join("unsealer")
    }

    /// When the stored keys last unsealed this server.
    pub fn last_unsealed(&self) -> PathBuf {
        self.volume().join("last-unsealed.json")
    }

    /// The root tokens that were generated here from the key shares and may still be valid.
    pub fn root_tokens(&self) -> PathBuf {
        self.volume().join("root-tokens.json")
    }

    /// The snapshots that were taken of this server.
    pub fn snapshots(&self) -> PathBuf {
        self.volume().join("snapshots")
    }

    /// The configuration of a temporary server, which runs as long as this file exists.
    pub fn throw_away(&self) -> PathBuf {
        self.volume().join("throw-away.json")
    }

    /// Returns the path of the temporary server's network isolation settings. The file may not exist.
    pub fn throw_away_isolation(&self) -> PathBuf {
        self.volume().join("throw-away.isolation")
    }

    /// The directory that a process locks for as long as it needs the temporary server.
    pub fn throw_away_lock(&self) -> PathBuf {
        self.run()
    }

    /// The temporary server's directory.
    pub fn throw_away_folder(&self) -> PathBuf {
        self.volume().join("throw-away")
    }

    /// The data that the temporary server restored, until this pod's server takes it over.
    pub fn recovered(&self) -> PathBuf {
        self.volume().join("recovered")
    }

    /// The reason why a requested temporary server is not running.
    pub fn throw_away_ended(&self) -> PathBuf {
        self.volume().join("throw-away.ended")
    }

    /// The name of the server that owns the volume.
    pub(crate) fn owner(&self) -> PathBuf {
        self.volume().join("server-name")
    }

    /// The in-memory directory that the pod's containers share.
    fn run(&self) -> PathBuf {
        self.root.join("run")
    }

    /// The server's configuration.
    pub fn configuration(&self) -> PathBuf {
        self.run().join("server.json")
    }

    /// The server's configuration while the cluster is sealed.
    pub(crate) fn withheld_configuration(&self) -> PathBuf {
        self.run().join("server.withheld.json")
    }

    /// The configuration that the server last loaded, present while a reload is pending.
    pub(crate) fn loaded_configuration(&self) -> PathBuf {
        self.run().join("server.told.json")
    }

    /// The copy of the server's log.
    pub(crate) fn log(&self) -> PathBuf {
        self.run().join(LOG_FILE)
    }

    /// The certificate that the server serves.
    pub fn served_certificate(&self) -> PathBuf {
        self.run().join("tls.crt")
    }

    /// The private key of the served certificate.
    pub fn served_key(&self) -> PathBuf {
        self.run().join("tls.key")
    }

    /// The CA that servers trust.
    pub fn served_authority(&self) -> PathBuf {
        self.run().join("ca.pem")
    }

    /// The CA of the proxies' client certificate, as the server loaded it at startup.
    pub fn forwarding_authority(&self) -> PathBuf {
        self.run().join(FORWARDING_CA)
    }

    /// The files that the server's `kubernetes` auth method sees at the standard service account token path.
    pub fn reviewer(&self) -> PathBuf {
        self.run().join(REVIEWER)
    }

    /// The server's unix socket.
    pub fn admin_socket(&self) -> PathBuf {
        self.run().join("admin.sock")
    }

    /// The mounted Secret of all servers' certificates.
    pub fn certificates(&self) -> PathBuf {
        self.root.join("certificates")
    }

    /// The mounted Secret of the identities that log in with a certificate.
    pub fn identities(&self) -> PathBuf {
        self.root.join("identities")
    }

    /// The mounted cluster document.
    pub fn document(&self) -> PathBuf {
        self.root.join("document/cluster.yaml")
    }

    /// The root directory.
    pub fn root(&self) -> &Path {
        &self.root
    }
}
