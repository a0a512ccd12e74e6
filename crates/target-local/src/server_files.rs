//! Writes and checks a server's files before it starts.

use std::fs::OpenOptions;
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use vaultyard_durable as durable;
use vaultyard_model::observed::DAMAGED_STORAGE;
use vaultyard_model::{Secret, ServerName};

use crate::fence;
use crate::state::paths::ServerFolder;

/// The mode of certificates, which are not secret. The directory is private regardless.
const PUBLIC: u32 = 0o644;

/// A server's certificate and key, and the CA that it trusts.
pub struct Certificates<'a> {
    /// The leaf certificate followed by its issuer, as PEM.
    pub certificate: &'a str,
    /// The private key, as PEM.
    pub key: &'a Secret,
    /// The CA of the servers' certificates, as PEM.
    pub authority: &'a str,
}

/// A problem with a server's files that prevents its start.
#[derive(Debug, thiserror::Error)]
pub enum ServerFilesError {
    /// A file system operation failed.
    #[error("cannot use {}", path.display())]
    Unusable {
        /// The path of the file or directory.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The audit file is not writable. If the server discovered this itself, it could be initialised and lose its keys.
    #[error("cannot open the audit file {} for writing", path.display())]
    Audit {
        /// The audit file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// A certificate or key is missing.
    #[error("{} is missing", path.display())]
    Missing {
        /// The path of the file.
        path: PathBuf,
    },
    /// The data belongs to another server. This one would run and unseal, but never take part in the cluster.
    #[error(
        "{DAMAGED_STORAGE}: the data in {} belongs to {found}, not to {wanted}",
        path.display()
    )]
    OtherNode {
        /// The data directory.
        path: PathBuf,
        /// Its owner, if known.
        found: String,
        /// The expected owner.
        wanted: ServerName,
    },
    /// The data is older than the last `recover`. With it, servers could form a second cluster.
    #[error("{DAMAGED_STORAGE}: the data in {} predates the recovery of {recovery:.0}", path.display())]
    Fenced {
        /// The data directory.
        path: PathBuf,
        /// The time of the recovery.
        recovery: jiff::Timestamp,
    },
    /// Part of the data is missing. The server would appear to be new.
    #[error(
        "{DAMAGED_STORAGE}: the data in {} is incomplete: raft/ exists but vault.db is missing or empty",
        path.display()
    )]
    Incomplete {
        /// The data directory.
        path: PathBuf,
    },
}

impl ServerFilesError {
    fn unusable(path: PathBuf) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Unusable { path, source }
    }
}

/// Creates the server's directory and its subdirectories.
///
/// # Errors
/// [`ServerFilesError::Unusable`] if a directory cannot be created.
pub fn make_folders(folder: &ServerFolder) -> Result<(), ServerFilesError> {
    for path in [folder.path().to_owned(), folder.unsealer()] {
        durable::make_private_folder(&path).map_err(ServerFilesError::unusable(path))?;
    }
    Ok(())
}

/// Writes the configuration atomically, since a server would accept a truncated file. Skips an unchanged file, so that
/// a full disk does not prevent a restart. Returns whether it wrote.
///
/// # Errors
/// [`ServerFilesError::Unusable`] if the file cannot be written.
pub fn write_configuration(folder: &ServerFolder, json: &str) -> Result<bool, ServerFilesError> {
    let path = folder.configuration();
    if durable::read(&path).is_ok_and(|before| before.as_deref() == Some(json.as_bytes())) {
        return Ok(false);
    }
    put(path, json.as_bytes(), durable::PRIVATE)?;
    Ok(true)
}

/// Writes the certificate, key and CA. Signal the server to load them only after this returns.
///
/// # Errors
/// [`ServerFilesError::Unusable`] if a file cannot be written.
pub fn write_certificates(
    folder: &ServerFolder,
    certificates: &Certificates<'_>,
) -> Result<(), ServerFilesError> {
    make_folders(folder)?;
    write_authority(folder, certificates.authority)?;
    put(folder.key(), certificates.key.expose(), durable::PRIVATE)?;
    put(folder.certificate(), certificates.certificate.as_bytes(), PUBLIC)
}

/// Writes the CA (PEM) of the servers' certificates.
///
/// # Errors
/// [`ServerFilesError::Unusable`] if the file cannot be written.
pub fn write_authority(folder: &ServerFolder, authority: &str) -> Result<(), ServerFilesError> {
    keep(folder.authority(), authority.as_bytes(), PUBLIC)
}

/// Writes a file unless it is unchanged, so that a full disk does not prevent a restart.
fn keep(path: PathBuf, bytes: &[u8], mode: u32) -> Result<(), ServerFilesError> {
    durable::keep(&path, bytes, mode).map_err(ServerFilesError::unusable(path))
}

fn put(path: PathBuf, bytes: &[u8], mode: u32) -> Result<(), ServerFilesError> {
    durable::replace(&path, bytes, mode).map_err(ServerFilesError::unusable(path))
}

/// Checks for problems that a server reports too late or not at all, and marks its data as its own.
///
/// # Errors
/// [`ServerFilesError`] if a file is missing or unusable, or the data is incomplete or belongs to another server.
pub fn check(folder: &ServerFolder, server: &ServerName) -> Result<(), ServerFilesError> {
    for path in [folder.certificate(), folder.key(), folder.authority()] {
        if !path.exists() {
            return Err(ServerFilesError::Missing { path });
        }
    }
    OpenOptions::new()
        .append(true)
        .create(true)
        .mode(durable::PRIVATE)
        .open(folder.audit())
        .map_err(|source| ServerFilesError::Audit { path: folder.audit(), source })?;
    // Finish an interrupted removal.
    durable::remove_folder(&folder.removed_data())
        .map_err(ServerFilesError::unusable(folder.removed_data()))?;
    own_data(folder, server)
}

/// Marks new data with the server's name, and requires that mark on existing data.
fn own_data(folder: &ServerFolder, server: &ServerName) -> Result<(), ServerFilesError> {
    let path = folder.data();
    durable::make_private_folder(&path).map_err(ServerFilesError::unusable(path.clone()))?;
    let database = path.join("vault.db").metadata().is_ok_and(|it| it.len() > 0);
    if !database && path.join("raft").exists() {
        return Err(ServerFilesError::Incomplete { path });
    }
    let missed = match database {
        true => fence::missed(folder),
        false => fence::admit(folder, &path).map(|()| None),
    };
    if let Some(recovery) = missed.map_err(ServerFilesError::unusable(path.clone()))? {
        return Err(ServerFilesError::Fenced { path, recovery });
    }
    let mark = folder.data_owner();
    let owner = durable::read(&mark).map_err(ServerFilesError::unusable(mark.clone()))?;
    let owner = owner.map(|name| String::from_utf8_lossy(&name).trim().to_owned());
    match owner {
        Some(name) if name == server.as_str() => Ok(()),
        None if !database => put(mark, format!("{server}\n").as_bytes(), durable::PRIVATE),
        other => Err(ServerFilesError::OtherNode {
            path,
            found: other.unwrap_or_else(|| "an unknown server".to_owned()),
            wanted: server.clone(),
        }),
    }
}

/// Removes only the server's raft data. It is renamed first, so that the server never sees partial data.
///
/// # Errors
/// [`ServerFilesError::Unusable`]; the call can be repeated.
pub fn remove_data(folder: &ServerFolder) -> Result<(), ServerFilesError> {
    let (data, removed) = (folder.data(), folder.removed_data());
    let clear = || durable::remove_folder(&removed);
    clear().map_err(ServerFilesError::unusable(removed.clone()))?;
    match durable::rename(&data, &removed) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        other => other.map_err(ServerFilesError::unusable(data))?,
    }
    clear().map_err(ServerFilesError::unusable(removed.clone()))
}

/// Replaces a server's raft data with that of another directory on the same file system.
///
/// # Errors
/// [`ServerFilesError::Unusable`]; the call can be repeated while `from` still has the data.
pub fn take_data(from: &ServerFolder, to: &ServerFolder) -> Result<(), ServerFilesError> {
    fence::admit(to, &from.data()).map_err(ServerFilesError::unusable(from.data()))?;
    remove_data(to)?;
    let folder = to.path();
    durable::make_private_folder(folder).map_err(ServerFilesError::unusable(folder.to_owned()))?;
    durable::rename(&from.data(), &to.data()).map_err(ServerFilesError::unusable(to.data()))
}

#[cfg(test)]
mod tests;
