//! The changes that repair steps make to a server's raft data. Each is atomic and can be repeated.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use serde_json::json;
use vaultyard_durable::{self as durable, absent};
use vaultyard_model::ServerName;
use vaultyard_plan::repair::RepairStep;

use crate::failure::{Failure, Kind};

/// The directory, next to the data directory, that holds a server's data from before a recovery.
pub const COPY: &str = "data.before-recovery";
/// How often a file that changes while it is copied is copied again.
const ATTEMPTS: usize = 3;

/// The raft data of one server.
#[derive(Debug, Clone)]
pub struct RaftFiles {
    /// The server's name, which is also its node ID.
    pub server: ServerName,
    /// The host and port at which the other servers reach its raft listener.
    pub address: String,
    /// The data directory.
    pub data: PathBuf,
}

impl RaftFiles {
    /// Copies the data to [`COPY`], replacing an earlier copy. The server keeps running: without quorum it commits
    /// nothing.
    pub async fn copy(&self) -> Result<(), Failure> {
        let (data, copy) = (self.data.clone(), self.copy_directory());
        let work = move || {
            let partial = copy.with_extension("partial");
            remove_directory(&partial)?;
            copy_directory(&data, &partial).inspect_err(|_| drop(remove_directory(&partial)))?;
            remove_directory(&copy)?;
            durable::rename(&partial, &copy)
        };
        let copied = tokio::task::spawn_blocking(work).await.map_err(io::Error::other).flatten();
        copied.map_err(|error| {
            Failure::text(Kind::Failed, format!("cannot copy the data of {}: {error}", self.server))
        })
    }

    /// Makes the changes of a step. The server must be stopped.
    pub fn edit(&self, step: RepairStep) -> io::Result<()> {
        match step {
            // An empty directory must not replace the data that an interrupted recovery has moved aside.
            RepairStep::Fence if self.has_data() => {
                remove_directory(&self.copy_directory())?;
                durable::rename(&self.data, &self.copy_directory())?;
                durable::make_private_folder(&self.data)
            }
            // The server reads this file when it is unsealed, and deletes it
            // (<https://openbao.org/docs/concepts/integrated-storage/#manual-recovery-using-peersjson>).
            RepairStep::Promote => {
                let peers = json!([{"id": self.server.as_str(), "address": self.address, "non_voter": false}]);
                durable::replace(
                    &self.data.join("raft/peers.json"),
                    peers.to_string().as_bytes(),
                    durable::PRIVATE,
                )
            }
            // vault.db is also raft's snapshot, so the leader sends only the entries that follow it.
            RepairStep::TrimLog => durable::remove(&self.data.join("raft/raft.db")),
            RepairStep::Wipe => {
                remove_directory(&self.copy_directory())?;
                absent(durable::rename(&self.data, &self.copy_directory()))?;
                durable::make_private_folder(&self.data)?;
                remove_directory(&self.copy_directory())
            }
            RepairStep::Fence | RepairStep::Copy | RepairStep::HandOver => Ok(()),
        }
    }

    fn has_data(&self) -> bool {
        ["vault.db", "raft"].iter().any(|name| self.data.join(name).exists())
    }

    fn copy_directory(&self) -> PathBuf {
        self.data.with_file_name(COPY)
    }
}

fn remove_directory(directory: &Path) -> io::Result<()> {
    absent(fs::remove_dir_all(directory)).map(drop)
}

fn copy_directory(from: &Path, to: &Path) -> io::Result<()> {
    durable::make_private_folder(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let copy = if entry.file_type()?.is_dir() { copy_directory } else { copy_file };
        copy(&entry.path(), &to.join(entry.file_name()))?;
    }
    File::open(to)?.sync_all()
}

fn copy_file(from: &Path, to: &Path) -> io::Result<()> {
    let modified = || fs::metadata(from)?.modified();
    for _ in 0..ATTEMPTS {
        let before = modified()?;
        fs::copy(from, to)?;
        if modified()? == before {
            return File::open(to)?.sync_all();
        }
    }
    Err(io::Error::other(format!("{} keeps changing", from.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(root: &Path) -> RaftFiles {
        let data = root.join("data");
        fs::create_dir_all(data.join("raft")).unwrap();
        fs::write(data.join("vault.db"), "secrets").unwrap();
        fs::write(data.join("raft/raft.db"), "log").unwrap();
        let server = vaultyard_testkit::sample::cluster(1).name.server(0);
        RaftFiles { server, address: "127.0.0.11:8201".to_owned(), data }
    }

    #[tokio::test]
    async fn the_copy_has_all_data_from_before_the_promotion() {
        let root = tempfile::tempdir().unwrap();
        let files = server(root.path());
        files.copy().await.unwrap();
        files.edit(RepairStep::Promote).unwrap();
        let copy = |name| fs::read_to_string(root.path().join(COPY).join(name)).ok();
        assert_eq!(
            ["vault.db", "raft/raft.db"].map(copy),
            ["secrets", "log"].map(|it| Some(it.to_owned()))
        );
        assert_eq!(copy("raft/peers.json"), None);
        assert!(files.data.join("raft/peers.json").exists());
    }

    #[test]
    fn fenced_data_is_kept_until_the_server_is_wiped() {
        let root = tempfile::tempdir().unwrap();
        let files = server(root.path());
        files.edit(RepairStep::Fence).unwrap();
        files.edit(RepairStep::Fence).unwrap();
        assert!(!files.has_data() && root.path().join(COPY).join("vault.db").exists());
        files.edit(RepairStep::Wipe).unwrap();
        assert!(files.data.exists() && !root.path().join(COPY).exists());
    }
}
