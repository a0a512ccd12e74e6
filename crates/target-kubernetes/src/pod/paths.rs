//! Where everything lies in a server's pod. The manifests mount the volumes there.

use std::path::{Path, PathBuf};

use vaultyard_render::kubernetes::server_configuration::LOG_FILE;
use vaultyard_render::kubernetes::server_pod::REVIEWER;
use vaultyard_render::server_configuration::AUDIT_FILE;

/// The folders and files of one pod.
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
    /// The same layout below another folder, for tests.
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

    /// The raft data.
    pub fn data(&self) -> PathBuf {
        self.volume().join("data")
    }

    /// Where raft data lies while it is being removed.
    pub(crate) fn removed(&self) -> PathBuf {
        self.volume().join("data.removed")
    }

    /// The snapshot of the last rollback for which the raft data was discarded.
    pub(crate) fn rolled_back(&self) -> PathBuf {
        self.volume().join("rolled-back")
    }

    /// The unsealer's records: they survive the removal of the raft data.
    pub fn records(&self) -> PathBuf {
        self.volume().join("unsealer")
    }

    /// When the stored keys last unsealed this server.
    pub fn last_unsealed(&self) -> PathBuf {
        self.volume().join("last-unsealed.json")
    }

    /// Which root tokens were made here from the shares and may live.
    pub fn root_tokens(&self) -> PathBuf {
        self.volume().join("root-tokens.json")
    }

    /// The snapshots that were taken of this server.
    pub fn snapshots(&self) -> PathBuf {
        self.volume().join("snapshots")
    }

    /// The configuration of a temporary server, which runs for as long as this is there.
    pub fn throw_away(&self) -> PathBuf {
        self.volume().join("throw-away.json")
    }

    /// Where that server stands.
    pub fn throw_away_folder(&self) -> PathBuf {
        self.volume().join("throw-away")
    }

    /// What it has of a snapshot, until the server takes it for its own.
    pub fn recovered(&self) -> PathBuf {
        self.volume().join("recovered")
    }

    /// Why it does not run although it should.
    pub fn throw_away_ended(&self) -> PathBuf {
        self.volume().join("throw-away.ended")
    }

    /// Whose volume it is.
    pub(crate) fn owner(&self) -> PathBuf {
        self.volume().join("server-name")
    }

    /// In memory, shared by the containers of one pod.
    fn run(&self) -> PathBuf {
        self.root.join("run")
    }

    /// The server's configuration.
    pub fn configuration(&self) -> PathBuf {
        self.run().join("server.json")
    }

    /// The configuration that the server was last told, while it is to be told another one.
    pub(crate) fn told(&self) -> PathBuf {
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

    /// Its key.
    pub fn served_key(&self) -> PathBuf {
        self.run().join("tls.key")
    }

    /// The authority that servers believe.
    pub fn served_authority(&self) -> PathBuf {
        self.run().join("ca.pem")
    }

    /// What the server's auth method `kubernetes` finds where every pod has the token of its account.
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

    /// The document.
    pub fn document(&self) -> PathBuf {
        self.root.join("document/cluster.yaml")
    }

    /// The folder that everything lies in.
    pub fn root(&self) -> &Path {
        &self.root
    }
}
