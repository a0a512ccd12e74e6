//! The layout of a state directory.

use std::path::{Path, PathBuf};

use vaultyard_model::ServerName;
use vaultyard_render::server_configuration::AUDIT_FILE;

/// The file with which a pipeline protects a state directory. It holds the end time of the last maintenance.
pub const PROTECTED: &str = "protected";
/// The file with the progress of an unfinished `recover` or `compact`.
pub const REPAIR_JOURNAL: &str = "repair.json";
/// The file that names the holder of the lock on operations.
pub const LOCK_HOLDER: &str = "operation";

/// The paths of one state directory. All are absolute and UTF-8.
///
/// ```text
/// state.json           format, cluster name, creation time and Vaultyard version
/// lock                 held by the running `up`; contains its process id
/// network.json         the first loopback address
/// cluster.yaml         the last applied document
/// former-cluster.yaml  the previous document
/// control.sock         the control socket of the running `up`
/// vaultyard.log        with .1
/// binaries/VERSION/    fetched binaries
/// declared-plugins     a link to binaries/plugins, created with the first plugin
/// protected            present if a pipeline protects the cluster
/// sealed, paused       present after `seal` and `pause`
/// pki/                 the private CA
/// keys/                the encrypted unseal shares
/// key-encryption/      their key-encryption key, in its own directory
/// snapshots/           snapshots of the data, encrypted
/// recovery/            the temporary server that restores a snapshot after data loss
/// standing.json        the current number of servers
/// last-unsealed.json   when and where the keys last unsealed a server
/// root-tokens.json     root tokens that were generated from the shares and may still be valid
/// version-change.json  the last version change, and the snapshot from before it
/// servers/NAME/        see ServerFolder
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Paths {
    root: String,
}

impl Paths {
    /// Creates the paths under `root`, which must be absolute.
    pub(super) fn new(root: String) -> Self {
        Self { root }
    }

    fn at(&self, name: &str) -> PathBuf {
        Path::new(&self.root).join(name)
    }

    /// The state directory itself.
    pub fn root(&self) -> &Path {
        Path::new(&self.root)
    }

    /// The record that identifies the state directory.
    pub fn record(&self) -> PathBuf {
        self.at("state.json")
    }

    /// The lock file.
    pub fn lock(&self) -> PathBuf {
        self.at("lock")
    }

    /// The chosen addresses.
    pub fn network(&self) -> PathBuf {
        self.at("network.json")
    }

    /// The current number of servers.
    pub fn replicas_file(&self) -> PathBuf {
        self.at("standing.json")
    }

    /// The last applied document.
    pub fn document(&self) -> PathBuf {
        self.at("cluster.yaml")
    }

    /// The previous document.
    pub fn former_document(&self) -> PathBuf {
        self.at("former-cluster.yaml")
    }

    /// The control socket of the running Vaultyard.
    pub fn control_socket(&self) -> PathBuf {
        self.at("control.sock")
    }

    /// Vaultyard's own log.
    pub fn log(&self) -> PathBuf {
        self.at("vaultyard.log")
    }

    /// The log from before the last rotation.
    pub(super) fn rotated_log(&self) -> PathBuf {
        self.at("vaultyard.log.1")
    }

    /// The temporary server that recovers lost data from a snapshot.
    pub fn recovery(&self) -> PathBuf {
        self.at("recovery")
    }

    /// The fetched binaries, one directory per version.
    pub fn binaries(&self) -> PathBuf {
        self.at("binaries")
    }

    /// The link to the plugin directory, which other clusters may share.
    pub fn plugins(&self) -> PathBuf {
        self.at("declared-plugins")
    }

    /// The record of a seal.
    pub fn sealed(&self) -> PathBuf {
        self.at("sealed")
    }

    /// The record of a pause.
    pub fn paused(&self) -> PathBuf {
        self.at("paused")
    }

    /// The private certificate authority.
    pub fn pki(&self) -> PathBuf {
        self.at("pki")
    }

    /// The store of encrypted shares, unless the document names another.
    pub fn keys(&self) -> PathBuf {
        self.at("keys")
    }

    /// The directory of the key-encryption key.
    pub fn key_encryption(&self) -> PathBuf {
        self.at("key-encryption")
    }

    /// Snapshots of the data.
    pub fn snapshots(&self) -> PathBuf {
        self.at("snapshots")
    }

    /// When and where the keys last unsealed a server.
    pub fn last_unsealed(&self) -> PathBuf {
        self.at("last-unsealed.json")
    }

    /// The root tokens that were generated from the shares and may still be valid.
    pub fn root_tokens(&self) -> PathBuf {
        self.at("root-tokens.json")
    }

    /// The last version change.
    pub fn version_change(&self) -> PathBuf {
        self.at("version-change.json")
    }

    /// The parent of all server directories.
    pub fn servers(&self) -> PathBuf {
        self.at("servers")
    }

    /// The directory of one server.
    pub fn server(&self, server: &ServerName) -> ServerFolder {
        self.server_called(server.as_str())
    }

    /// All existing server directories.
    pub fn server_folders(&self) -> Vec<ServerFolder> {
        let entries = std::fs::read_dir(self.servers()).into_iter().flatten().flatten();
        entries.map(|entry| self.server_called(&entry.file_name().to_string_lossy())).collect()
    }

    fn server_called(&self, server: &str) -> ServerFolder {
        ServerFolder { path: format!("{}/servers/{server}", self.root), plugins: self.plugins() }
    }
}

/// The directory of one server, which is also its working directory.
///
/// ```text
/// server.json                  its configuration
/// tls.crt tls.key ca.pem       its certificate, key and trusted CA
/// data/                        raft storage, and a marker of its owner
/// audit.log server.log         with .1, .2 and .3
/// admin.sock                   its socket for administration
/// unsealer/                    the unsealer's records; survive a wipe of the data
/// process.json                 the running process
/// release.json                 the binary and configuration that it was last started with
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerFolder {
    path: String,
    plugins: PathBuf,
}

impl ServerFolder {
    fn text(&self, name: &str) -> String {
        format!("{}/{name}", self.path)
    }

    fn at(&self, name: &str) -> PathBuf {
        PathBuf::from(self.text(name))
    }

    /// The directory itself.
    pub fn path(&self) -> &Path {
        Path::new(&self.path)
    }

    /// The server's configuration.
    pub fn configuration(&self) -> PathBuf {
        self.at("server.json")
    }

    /// The certificate of its API, followed by the issuer's.
    pub fn certificate(&self) -> PathBuf {
        self.at("tls.crt")
    }

    /// The private key of its API.
    pub fn key(&self) -> PathBuf {
        self.at("tls.key")
    }

    /// The CA of the servers' certificates.
    pub fn authority(&self) -> PathBuf {
        self.at("ca.pem")
    }

    /// Its raft storage.
    pub fn data(&self) -> PathBuf {
        self.at("data")
    }

    /// The path to which its raft storage is moved for removal.
    pub fn removed_data(&self) -> PathBuf {
        self.at("data.removed")
    }

    /// The marker in the data that names its owner.
    pub fn data_owner(&self) -> PathBuf {
        self.at("data/.vaultyard-node")
    }

    /// Its audit file.
    pub fn audit(&self) -> PathBuf {
        self.at(AUDIT_FILE)
    }

    /// Its standard output and standard error.
    pub fn log(&self) -> PathBuf {
        self.at("server.log")
    }

    /// Its socket for administration.
    pub fn admin_socket(&self) -> PathBuf {
        self.at("admin.sock")
    }

    /// The unsealer's records.
    pub fn unsealer(&self) -> PathBuf {
        self.at("unsealer")
    }

    /// The record of its process, for the next Vaultyard if this one is killed.
    pub fn process(&self) -> PathBuf {
        self.at("process.json")
    }

    /// The release that it was last started with.
    pub fn release(&self) -> PathBuf {
        self.at("release.json")
    }

    /// The resolved plugin directory, if the cluster has ever had a plugin. A server runs no plugin behind a symlink.
    pub fn plugins(&self) -> Option<PathBuf> {
        self.plugins.canonicalize().ok()
    }

    /// The paths that its configuration names.
    pub fn for_configuration(&self) -> vaultyard_render::Paths {
        vaultyard_render::Paths {
            data: self.text("data"),
            tls_certificate: self.text("tls.crt"),
            tls_key: self.text("tls.key"),
            certificate_authority: self.text("ca.pem"),
            admin_socket: self.text("admin.sock"),
            plugins: self.plugins().map(|folder| folder.display().to_string()),
            plugin_checksums: vaultyard_durable::checksums::recorded(&self.plugins),
        }
    }
}
