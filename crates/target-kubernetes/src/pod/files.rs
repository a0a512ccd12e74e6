//! Writes the files that a server needs at startup into the directory that the pod's containers share.

use std::io;
use std::path::{Path, PathBuf};

use vaultyard_durable as durable;
use vaultyard_model::ServerName;
use vaultyard_model::observed::DAMAGED_STORAGE;
use vaultyard_render::kubernetes::server_configuration::FORWARDING_CA;
use vaultyard_render::server_configuration::reported_again;

use super::paths::Paths;

/// Why a server's files cannot be prepared.
#[derive(Debug, thiserror::Error)]
pub enum FilesError {
    /// An I/O error.
    #[error("cannot access {}", path.display())]
    Unusable {
        /// The file or directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The certificates Secret does not hold this server's certificate yet.
    #[error(
        "the server certificates Secret has no {file} yet; check the log of the certificates \
         controller, which writes it"
    )]
    NoCertificate {
        /// The key within the Secret.
        file: String,
    },
    /// The volume belongs to another server. With that data, the server would start and unseal but never join.
    #[error(
        "the volume belongs to {found}, not to {wanted}: reattach it to {found}, or run \
         `vaultyard replace {wanted}`, which first checks that the other servers have all data"
    )]
    OtherServer {
        /// The actual owner.
        found: String,
        /// The expected owner.
        wanted: ServerName,
    },
    /// Part of the data is missing, so the server would appear uninitialised.
    #[error(
        "{DAMAGED_STORAGE}: the data in {} is incomplete: raft/ exists but vault.db is missing or empty",
        path.display()
    )]
    Incomplete {
        /// The data directory.
        path: PathBuf,
    },
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> FilesError {
    move |source| FilesError::Unusable { path: path.to_owned(), source }
}

/// Whether delivery changed the server's certificates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delivered {
    /// The files were already up to date.
    Unchanged,
    /// The server must reload them.
    Changed,
}

/// Writes all of a server's files. The configuration is written last, atomically.
///
/// # Errors
/// Fails if the volume has another owner or incomplete data, a certificate is missing, or on an I/O error. The server's
/// configuration is then not written.
pub fn prepare(paths: &Paths, server: &ServerName, configuration: &str) -> Result<(), FilesError> {
    write_files(paths, server, configuration, &paths.configuration())
}

/// Like [`prepare`], but with the [gate](super::gate) closed, so that the server cannot start.
///
/// # Errors
/// As [`prepare`].
pub fn prepare_sealed(
    paths: &Paths,
    server: &ServerName,
    configuration: &str,
) -> Result<(), FilesError> {
    write_files(paths, server, configuration, &paths.withheld_configuration())?;
    super::gate::install_pipe(paths).map_err(at(&paths.configuration()))
}

fn write_files(
    paths: &Paths,
    server: &ServerName,
    configuration: &str,
    file: &Path,
) -> Result<(), FilesError> {
    claim_volume(paths, server)?;
    look_at_data(&paths.data())?;
    // OpenBao 2.6 and earlier exits if the directory is missing.
    durable::make_private_folder(&paths.data()).map_err(at(&paths.data()))?;
    durable::make_private_folder(&paths.records()).map_err(at(&paths.records()))?;
    // Mounted into the server's container, which is created later.
    durable::make_private_folder(&paths.reviewer()).map_err(at(&paths.reviewer()))?;
    deliver_certificates(paths, server)?;
    // A server reads this file only at startup.
    let (forwarding, pem) = (paths.forwarding_authority(), read_mounted(paths, FORWARDING_CA)?);
    durable::replace(&forwarding, &pem, durable::PUBLIC).map_err(at(&forwarding))?;
    durable::replace(file, configuration.as_bytes(), durable::PRIVATE).map_err(at(file))?;
    // A server that starts with this configuration needs no reload.
    record_reload(paths)
}

/// Removes the raft data before a rollback to `snapshot`. The volume records that, so a pod that
/// restarts later keeps the restored data.
///
/// # Errors
/// Fails on an I/O error. It is safe to retry.
pub fn discard_once(paths: &Paths, snapshot: &[u8]) -> Result<(), FilesError> {
    let (record, data, removed) = (paths.rolled_back(), paths.data(), paths.removed());
    if durable::read(&record).map_err(at(&record))?.as_deref() == Some(snapshot) {
        return Ok(());
    }
    durable::remove_folder(&removed).map_err(at(&removed))?;
    if data.exists() {
        durable::rename(&data, &removed).map_err(at(&data))?;
    }
    durable::remove_folder(&removed).map_err(at(&removed))?;
    durable::replace(&record, snapshot, durable::PRIVATE).map_err(at(&record))
}

/// Writes the reloadable part of `configuration` if it differs from what the server last loaded. Returns whether the
/// server must be reloaded.
///
/// # Errors
/// Fails on an I/O error. It is safe to retry.
pub fn reconfigure(paths: &Paths, configuration: &str) -> Result<bool, FilesError> {
    let (file, loaded) = (paths.configuration(), paths.loaded_configuration());
    let text = |path: &Path| {
        let read = durable::read(path).map_err(at(path))?;
        Ok(read.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()))
    };
    let waits = text(&loaded)?;
    let Some(last) = waits.clone().map_or_else(|| text(&file), |loaded| Ok(Some(loaded)))? else {
        return Ok(false);
    };
    let updated = reported_again(&last, configuration);
    if waits.is_none() {
        if updated.is_none() {
            return Ok(false);
        }
        // Record the pending reload first, in case this process dies.
        durable::replace(&loaded, last.as_bytes(), durable::PRIVATE).map_err(at(&loaded))?;
    }
    let wanted = updated.unwrap_or(last);
    durable::keep(&file, wanted.as_bytes(), durable::PRIVATE).map_err(at(&file))?;
    Ok(true)
}

/// Records that the server has reloaded what [`reconfigure`] wrote.
///
/// # Errors
/// Fails on an I/O error. The server is then reloaded again.
pub fn record_reload(paths: &Paths) -> Result<(), FilesError> {
    match std::fs::remove_file(paths.loaded_configuration()) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(at(&paths.loaded_configuration())(error))
        }
        _ => Ok(()),
    }
}

/// Copies the server's certificate from the mounted Secret to where the server reads it, key and
/// certificate together.
///
/// # Errors
/// Fails if the certificate is missing or cannot be copied. The server's files are then unchanged.
pub fn deliver_certificates(paths: &Paths, server: &ServerName) -> Result<Delivered, FilesError> {
    let key = read_mounted(paths, &format!("{server}.key"))?;
    let certificate = read_mounted(paths, &format!("{server}.crt"))?;
    let authority = read_mounted(paths, "ca.crt")?;
    let files = [
        (paths.served_authority(), authority, durable::PUBLIC),
        (paths.served_key(), key, durable::PRIVATE),
        (paths.served_certificate(), certificate, durable::PUBLIC),
    ];
    let same = |(path, wanted, _): &(PathBuf, Vec<u8>, u32)| {
        durable::read(path).is_ok_and(|found| found.as_ref() == Some(wanted))
    };
    if files.iter().all(same) {
        return Ok(Delivered::Unchanged);
    }
    let files =
        files.each_ref().map(|(path, bytes, mode)| (path.as_path(), bytes.as_slice(), *mode));
    durable::replace_together(&files).map_err(at(&paths.served_certificate()))?;
    Ok(Delivered::Changed)
}

/// Reads an entry of the servers' Secret.
fn read_mounted(paths: &Paths, file: &str) -> Result<Vec<u8>, FilesError> {
    let path = paths.certificates().join(file);
    let found = durable::read(&path).map_err(at(&path))?;
    found.ok_or_else(|| FilesError::NoCertificate { file: file.to_owned() })
}

/// Records this server as the volume's owner if it has none, and fails if it has another.
fn claim_volume(paths: &Paths, server: &ServerName) -> Result<(), FilesError> {
    let file = paths.owner();
    durable::create(&file, server.as_str().as_bytes()).map_err(at(&file))?;
    let found = durable::read(&file).map_err(at(&file))?.unwrap_or_default();
    if found == server.as_str().as_bytes() {
        return Ok(());
    }
    let found = String::from_utf8_lossy(&found).into_owned();
    Err(FilesError::OtherServer { found, wanted: server.clone() })
}

fn look_at_data(data: &Path) -> Result<(), FilesError> {
    if data.join("raft").exists() && !data.join("vault.db").metadata().is_ok_and(|it| it.len() > 0)
    {
        return Err(FilesError::Incomplete { path: data.to_owned() });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use vaultyard_model::ClusterName;

    use super::*;

    fn server(ordinal: u8) -> ServerName {
        ClusterName::new("vault").unwrap().server(ordinal)
    }

    /// Creates the volumes of a pod, including the Secret with two servers' certificates.
    fn mounted(folder: &Path) -> Paths {
        let paths = Paths::below(folder.to_owned());
        for mount in ["data", "run", "certificates"] {
            fs::create_dir(folder.join(mount)).unwrap();
        }
        for file in
            ["vault-0.crt", "vault-0.key", "vault-1.crt", "vault-1.key", "ca.crt", FORWARDING_CA]
        {
            fs::write(paths.certificates().join(file), file).unwrap();
        }
        paths
    }

    fn read(path: PathBuf) -> String {
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn a_server_finds_its_configuration_and_its_own_certificate() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        prepare(&paths, &server(1), "{}").unwrap();
        assert_eq!(read(paths.configuration()), "{}");
        assert_eq!(read(paths.served_certificate()), "vault-1.crt");
        assert_eq!(read(paths.served_key()), "vault-1.key");
        assert_eq!(read(paths.served_authority()), "ca.crt");
        assert_eq!(read(paths.forwarding_authority()), FORWARDING_CA);
    }

    /// Returns a formatted configuration with this log level and maximum lease TTL.
    fn configuration(level: &str, lease: &str) -> String {
        let all = serde_json::json!({
            "storage": {"raft": {}}, "log_level": level, "max_lease_ttl": lease,
        });
        format!("{all:#}\n")
    }

    #[test]
    fn a_reload_stays_pending_until_it_is_acknowledged() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        let [info, debug, trace] = ["info", "debug", "trace"].map(|it| configuration(it, "24h"));
        assert!(!reconfigure(&paths, &info).unwrap(), "there is no server yet");
        prepare(&paths, &server(0), &info).unwrap();
        assert!(!reconfigure(&paths, &info).unwrap());
        // The writer died before reloading the server.
        for _ in 0..2 {
            assert!(reconfigure(&paths, &debug).unwrap());
            assert_eq!(read(paths.configuration()), debug);
        }
        record_reload(&paths).unwrap();
        record_reload(&paths).unwrap();
        assert!(!reconfigure(&paths, &debug).unwrap());
        // Changed and changed back before the reload was recorded. The server may have reloaded in between.
        assert!(reconfigure(&paths, &trace).unwrap());
        assert!(reconfigure(&paths, &debug).unwrap());
        assert_eq!(read(paths.configuration()), debug);
        record_reload(&paths).unwrap();
        // Settings that need a restart wait for a new pod. The others are still applied.
        assert!(!reconfigure(&paths, &configuration("debug", "48h")).unwrap());
        assert_eq!(read(paths.configuration()), debug);
        assert!(reconfigure(&paths, &configuration("trace", "48h")).unwrap());
        assert_eq!(read(paths.configuration()), trace);
        // A newly prepared server has no pending reload.
        prepare(&paths, &server(0), &info).unwrap();
        assert!(!reconfigure(&paths, &info).unwrap());
    }

    #[test]
    fn a_renewed_certificate_is_delivered_once() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        prepare(&paths, &server(0), "{}").unwrap();
        assert_eq!(deliver_certificates(&paths, &server(0)).unwrap(), Delivered::Unchanged);
        fs::write(paths.certificates().join("vault-0.crt"), "renewed").unwrap();
        assert_eq!(deliver_certificates(&paths, &server(0)).unwrap(), Delivered::Changed);
        assert_eq!(read(paths.served_certificate()), "renewed");
        assert_eq!(deliver_certificates(&paths, &server(0)).unwrap(), Delivered::Unchanged);
    }

    #[test]
    fn a_missing_certificate_is_named_and_nothing_is_written() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        let error = prepare(&paths, &server(2), "{}").unwrap_err();
        assert!(matches!(&error, FilesError::NoCertificate { file } if file == "vault-2.key"));
        assert!(!paths.configuration().exists());
    }

    #[test]
    fn the_volume_of_another_server_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        prepare(&paths, &server(0), "{}").unwrap();
        let error = prepare(&paths, &server(1), "other").unwrap_err();
        assert!(matches!(&error, FilesError::OtherServer { found, .. } if found == "vault-0"));
        assert_eq!(read(paths.configuration()), "{}");
    }

    #[test]
    fn data_without_its_database_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        fs::create_dir_all(paths.data().join("raft")).unwrap();
        let error = prepare(&paths, &server(0), "{}").unwrap_err();
        assert!(matches!(error, FilesError::Incomplete { .. }));
        fs::write(paths.data().join("vault.db"), "data").unwrap();
        prepare(&paths, &server(0), "{}").unwrap();
    }

    #[test]
    fn data_is_discarded_once_for_each_rollback() {
        let folder = tempfile::tempdir().unwrap();
        let paths = mounted(folder.path());
        for (snapshot, stays) in [("one", false), ("one", true), ("another", false)] {
            fs::create_dir_all(paths.data().join("raft")).unwrap();
            discard_once(&paths, snapshot.as_bytes()).unwrap();
            assert_eq!(paths.data().exists(), stays, "{snapshot}");
        }
    }
}
