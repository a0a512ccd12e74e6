//! The state directory, which holds all files of one local cluster.

pub mod paths;
mod record;

use std::fs::Permissions;
use std::io;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use aws_lc_rs::digest::{SHA256, digest};
use jiff::Timestamp;
use vaultyard_durable as durable;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::{ClusterName, ServerName};

use crate::lock::{Lock, LockError};
use paths::Paths;
use record::{Network, Record, ReplicasFile};

/// The longest path of a unix socket, in bytes: `sun_path` of unix(7) without the final zero.
const LONGEST_SOCKET_PATH: usize = 107;

/// The highest ordinal. A cluster has at most nine servers.
const LAST_ORDINAL: u8 = 8;

/// The entries allowed in a directory that is not yet a state directory. They come from an advance fetch, a killed
/// first start and the file system.
const HARMLESS: [&str; 3] = ["binaries", "lock", "lost+found"];

/// A validated state directory.
#[derive(Debug, Clone)]
pub struct StateDirectory {
    paths: Paths,
    cluster: ClusterName,
    created: Timestamp,
}

/// The reason why a directory cannot be used as the state directory. It is left unchanged.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// It does not exist.
    #[error("there is no state directory at {}; run `vaultyard up` to create one", path.display())]
    Missing {
        /// The path of the directory.
        path: PathBuf,
    },
    /// A file system operation failed.
    #[error("cannot use {} in the state directory", path.display())]
    Unusable {
        /// The path of the file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The path is not UTF-8, so it cannot appear in a server's configuration.
    #[error("the path {} is not UTF-8; choose another --state", path.display())]
    NotUtf8 {
        /// The path of the directory.
        path: PathBuf,
    },
    /// Socket paths in it would be too long.
    #[error(
        "the socket path {} would be {length} bytes long, but the limit is {LONGEST_SOCKET_PATH}; \
         choose a --state that is {} bytes shorter",
        path.display(),
        length - LONGEST_SOCKET_PATH
    )]
    PathTooLong {
        /// The longest socket path.
        path: PathBuf,
        /// Its length in bytes.
        length: usize,
    },
    /// It contains unrelated files.
    #[error(
        "{} is not a state directory and is not empty (it contains {found:?}); set --state to a \
         state directory or an empty directory",
        path.display()
    )]
    Foreign {
        /// The path of the directory.
        path: PathBuf,
        /// One of its entries.
        found: String,
    },
    /// A newer Vaultyard created it.
    #[error(
        "{} was written by Vaultyard {vaultyard} in format {format}, but this version supports \
         formats up to {known}; use that version or a newer one",
        path.display()
    )]
    Newer {
        /// The record.
        path: PathBuf,
        /// Its format.
        format: u64,
        /// The newest supported format.
        known: u64,
        /// The version that wrote it.
        vaultyard: String,
    },
    /// A state file cannot be parsed.
    #[error(
        "{} is damaged: {why}; restore it from a backup. The servers' data and the keys are not \
         affected",
        path.display()
    )]
    Damaged {
        /// The path of the file.
        path: PathBuf,
        /// The parse error.
        why: String,
    },
    /// It belongs to another cluster.
    #[error(
        "{} holds the cluster {found:?}, not {wanted:?}; choose another --state, or set \
         metadata.name to {found:?}",
        path.display()
    )]
    OtherCluster {
        /// The path of the directory.
        path: PathBuf,
        /// The cluster that it holds.
        found: String,
        /// The requested cluster.
        wanted: String,
    },
    /// Another Vaultyard is using it.
    #[error("the state directory {} is in use", path.display())]
    InUse {
        /// The path of the directory.
        path: PathBuf,
        /// The lock error, which names the holder.
        source: LockError,
    },
}

impl StateDirectory {
    /// Opens and locks the directory for writing, creating it if needed. Hold the lock while making changes.
    /// `vaultyard` is this binary's version.
    ///
    /// # Errors
    /// [`StateError`]; an existing directory is left unchanged.
    pub fn take(
        folder: &Path,
        cluster: &ClusterName,
        vaultyard: &str,
        now: Timestamp,
    ) -> Result<(Self, Lock), StateError> {
        let paths = paths_of(folder)?;
        check_socket_paths(&paths, cluster)?;
        let root = paths.root().to_owned();
        let unusable = |source| StateError::Unusable { path: root.clone(), source };
        durable::make_private_folder(&root).map_err(unusable)?;
        match Record::read(&paths.record())? {
            Some(record) => refuse_other(&record.cluster, cluster, &root)?,
            None => refuse_foreign(&root)?,
        }
        std::fs::set_permissions(&root, Permissions::from_mode(0o700)).map_err(unusable)?;
        let lock = match Lock::take(&paths.lock()) {
            Ok(lock) => lock,
            Err(LockError::Unusable { path, source }) => {
                return Err(StateError::Unusable { path, source });
            }
            Err(source @ LockError::Held { .. }) => {
                return Err(StateError::InUse { path: root, source });
            }
        };
        // Read it again under the lock.
        let record = match Record::read(&paths.record())? {
            Some(record) => record,
            None => Record::create(&paths.record(), cluster, vaultyard, now)?,
        };
        refuse_other(&record.cluster, cluster, &root)?;
        Ok((Self { paths, cluster: record.cluster, created: record.created }, lock))
    }

    /// Opens the directory for reading.
    ///
    /// # Errors
    /// [`StateError`] if the directory is missing, unreadable or not a valid state directory.
    pub fn open(folder: &Path) -> Result<Self, StateError> {
        let paths = paths_of(folder)?;
        match Record::read(&paths.record())? {
            Some(record) => Ok(Self { paths, cluster: record.cluster, created: record.created }),
            None => {
                refuse_foreign(paths.root())?;
                Err(StateError::Missing { path: paths.root().to_owned() })
            }
        }
    }

    /// Checks that the directory belongs to the cluster `wanted`.
    ///
    /// # Errors
    /// [`StateError::OtherCluster`] if it belongs to another cluster.
    pub fn refuse_other(&self, wanted: &ClusterName) -> Result<(), StateError> {
        refuse_other(&self.cluster, wanted, self.paths.root())
    }

    /// Returns the paths in the directory.
    pub fn paths(&self) -> &Paths {
        &self.paths
    }

    /// Returns the cluster's name.
    pub fn cluster(&self) -> &ClusterName {
        &self.cluster
    }

    /// Returns the creation time.
    pub fn created(&self) -> Timestamp {
        self.created
    }

    /// Returns the id of this cluster instance. It follows from `state.json`, so it is the same for
    /// a state directory that was moved or restored from a backup.
    pub fn instance_id(&self) -> String {
        let sum = digest(&SHA256, format!("{} {}", self.cluster, self.created).as_bytes());
        sum.as_ref().iter().take(8).map(|byte| format!("{byte:02x}")).collect()
    }

    /// Returns the cluster's first loopback address, if one was chosen.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be read or parsed.
    pub fn first_address(&self) -> Result<Option<Ipv4Addr>, StateError> {
        Network::read(&self.paths.network())
    }

    /// Stores the first loopback address for the next start.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be written.
    pub fn keep_first_address(&self, first: Ipv4Addr) -> Result<(), StateError> {
        Network::write(&self.paths.network(), first)
    }

    /// Returns the recorded number of servers, if any. They have the lowest ordinals.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be read or parsed.
    pub fn recorded_replicas(&self) -> Result<Option<u8>, StateError> {
        ReplicasFile::read(&self.paths.replicas_file())
    }

    /// Records the number of servers.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be written.
    pub fn store_replicas(&self, servers: u8) -> Result<(), StateError> {
        ReplicasFile::write(&self.paths.replicas_file(), servers)
    }

    /// Returns the servers beyond the first `server_count` that still have files after an interrupted removal.
    pub fn fallen(&self, server_count: u8) -> Vec<ServerName> {
        let beyond = (server_count..=LAST_ORDINAL).map(|ordinal| self.cluster.server(ordinal));
        beyond.filter(|server| self.paths.server(server).path().exists()).collect()
    }

    /// Deletes all files of a stopped server.
    ///
    /// # Errors
    /// [`StateError`] if the files cannot be removed.
    pub fn remove_server(&self, server: &ServerName) -> Result<(), StateError> {
        let path = self.paths.server(server).path().to_owned();
        durable::remove_folder(&path).map_err(|source| StateError::Unusable { path, source })
    }

    /// Returns the last applied document.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be read.
    pub fn document(&self) -> Result<Option<String>, StateError> {
        read_text(self.paths.document())
    }

    /// Returns the previous document, if there was a different one.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be read.
    pub fn former_document(&self) -> Result<Option<String>, StateError> {
        read_text(self.paths.former_document())
    }

    /// Stores the applied document, and keeps the current one as the previous if they differ.
    ///
    /// # Errors
    /// [`StateError`] if a document cannot be read or written.
    pub fn keep_document(&self, text: &str) -> Result<(), StateError> {
        let keep = |path: PathBuf, text: &str| {
            durable::replace(&path, text.as_bytes(), durable::PRIVATE)
                .map_err(|source| StateError::Unusable { path, source })
        };
        if let Some(before) = self.document()?.filter(|before| before != text) {
            keep(self.paths.former_document(), &before)?;
        }
        keep(self.paths.document(), text)
    }

    /// Returns the last version change, if any.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be read or parsed.
    pub fn version_change(&self) -> Result<Option<VersionChange>, StateError> {
        record::read_change(&self.paths.version_change())
    }

    /// Stores a version change.
    ///
    /// # Errors
    /// [`StateError`] if the file cannot be written.
    pub fn keep_version_change(&self, change: &VersionChange) -> Result<(), StateError> {
        record::write_change(change, &self.paths.version_change())
    }

    /// Destroys the cluster. Removes all of Vaultyard's files, its keys in `keys_elsewhere` (the document's own key
    /// store), and the directory itself if it is then empty. Data is removed before its keys and `state.json` last, so
    /// that an interrupted removal can be repeated.
    ///
    /// # Errors
    /// [`StateError`] for the first thing that cannot be removed.
    pub fn destroy(self, keys_elsewhere: Option<&Path>, lock: Lock) -> Result<(), StateError> {
        let paths = &self.paths;
        let unusable = |path: PathBuf| |source| StateError::Unusable { path, source };
        durable::remove_folder(&paths.servers()).map_err(unusable(paths.servers()))?;
        if let Some(folder) = keys_elsewhere {
            remove_where(folder, is_key_object)?;
            remove_where(folder, |name| is_object("owner-", name))?;
        }
        let folders = [
            paths.snapshots(),
            paths.keys(),
            paths.key_encryption(),
            paths.pki(),
            paths.recovery(),
            paths.binaries(),
        ];
        for path in folders {
            durable::remove_folder(&path).map_err(unusable(path))?;
        }
        remove_where(paths.root(), is_half_written)?;
        let ours = [
            paths.control_socket(),
            paths.log(),
            paths.rotated_log(),
            paths.last_unsealed(),
            paths.root_tokens(),
            paths.version_change(),
            paths.plugins(),
            paths.root().join(paths::PROTECTED),
            paths.root().join(paths::REPAIR_JOURNAL),
            paths.root().join(paths::LOCK_HOLDER),
            paths.root().join(crate::fence::RECORD),
            paths.sealed(),
            paths.paused(),
            paths.former_document(),
            paths.document(),
            paths.network(),
            paths.replicas_file(),
            paths.record(),
            paths.lock(),
        ];
        for path in ours {
            durable::remove(&path).map_err(unusable(path))?;
        }
        drop(lock);
        match std::fs::remove_dir(paths.root()) {
            // The directory holds unrelated files, is a symlink, or is a mount point.
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::DirectoryNotEmpty
                        | io::ErrorKind::NotADirectory
                        | io::ErrorKind::ResourceBusy
                ) =>
            {
                Ok(())
            }
            other => other.map_err(unusable(paths.root().to_owned())),
        }
    }
}

/// The files that are written atomically, through a temporary file.
const WRITTEN_WHOLE: [&str; 9] = [
    "state.json",
    "cluster.yaml",
    "former-cluster.yaml",
    "network.json",
    "standing.json",
    "last-unsealed.json",
    "root-tokens.json",
    "version-change.json",
    paths::PROTECTED,
];

/// Returns whether this is a temporary file left by a killed Vaultyard.
fn is_half_written(name: &str) -> bool {
    WRITTEN_WHOLE.iter().any(|whole| durable::is_temporary_of(whole, name))
}

/// Returns whether a file in a key store is Vaultyard's.
fn is_key_object(name: &str) -> bool {
    let prefixes = ["intent-", "keys-", "rekey-", "rekeyed-", "probe-"];
    prefixes.iter().any(|prefix| is_object(prefix, name))
}

/// Returns whether a file is an object with this prefix, or the temporary file of one.
fn is_object(prefix: &str, name: &str) -> bool {
    name.starts_with(prefix) || durable::is_temporary_of(prefix, name)
}

/// Removes the files in `folder` whose names match `ours`. A missing directory is not an error.
fn remove_where(folder: &Path, ours: fn(&str) -> bool) -> Result<(), StateError> {
    let unusable = |path: &Path, source| StateError::Unusable { path: path.to_owned(), source };
    let entries = match std::fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(source) => return Err(unusable(folder, source)),
    };
    for entry in entries {
        let entry = entry.map_err(|source| unusable(folder, source))?;
        if entry.file_name().to_str().is_some_and(ours) {
            let path = entry.path();
            durable::remove(&path).map_err(|source| unusable(&path, source))?;
        }
    }
    Ok(())
}

/// Makes the path absolute, so that it does not depend on the working directory.
fn paths_of(folder: &Path) -> Result<Paths, StateError> {
    let absolute = std::path::absolute(folder)
        .map_err(|source| StateError::Unusable { path: folder.to_owned(), source })?;
    match absolute.into_os_string().into_string() {
        Ok(root) => Ok(Paths::new(root.trim_end_matches('/').to_owned())),
        Err(path) => Err(StateError::NotUtf8 { path: path.into() }),
    }
}

fn check_socket_paths(paths: &Paths, cluster: &ClusterName) -> Result<(), StateError> {
    let path = paths.server(&cluster.server(0)).admin_socket();
    let length = path.as_os_str().len();
    if length > LONGEST_SOCKET_PATH {
        return Err(StateError::PathTooLong { path, length });
    }
    Ok(())
}

fn refuse_other(found: &ClusterName, wanted: &ClusterName, root: &Path) -> Result<(), StateError> {
    if found == wanted {
        return Ok(());
    }
    Err(StateError::OtherCluster {
        path: root.to_owned(),
        found: found.to_string(),
        wanted: wanted.to_string(),
    })
}

fn refuse_foreign(root: &Path) -> Result<(), StateError> {
    let entries = match std::fs::read_dir(root) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(source) => return Err(StateError::Unusable { path: root.to_owned(), source }),
    };
    for entry in entries {
        let entry =
            entry.map_err(|source| StateError::Unusable { path: root.to_owned(), source })?;
        let found = entry.file_name().to_string_lossy().into_owned();
        let harmless = HARMLESS.contains(&found.as_str());
        if !harmless && !durable::is_temporary_of("state.json", &found) {
            return Err(StateError::Foreign { path: root.to_owned(), found });
        }
    }
    Ok(())
}

fn read_text(path: PathBuf) -> Result<Option<String>, StateError> {
    let bytes = durable::read(&path)
        .map_err(|source| StateError::Unusable { path: path.clone(), source })?;
    let text = bytes.map(String::from_utf8).transpose();
    text.map_err(|error| StateError::Damaged { path, why: error.to_string() })
}

#[cfg(test)]
mod tests;
