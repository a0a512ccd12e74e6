//! The changes that repair steps make to a server's raft data. Each is atomic and can be repeated.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;
use serde_json::json;
use vaultyard_durable as durable;
use vaultyard_durable::{absent, remove_folder};
use vaultyard_model::ServerName;
use vaultyard_plan::repair::RepairStep;

use crate::failure::{Failure, Kind, cannot};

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
    /// Copies the data to [`COPY`]. The server keeps running: without quorum it commits nothing.
    pub async fn copy(&self) -> Result<(), Failure> {
        let (data, copy) = (self.data.clone(), self.data.with_file_name(COPY));
        let work = move || {
            let partial = copy.with_extension("partial");
            remove_folder(&partial)?;
            copy_directory(&data, &partial).inspect_err(|_| drop(remove_folder(&partial)))?;
            let modified = |folder: &Path| fs::metadata(folder.join("vault.db"))?.modified();
            match (modified(&copy), modified(&data)) {
                // An interrupted recovery has copied the same data.
                (Ok(copied), Ok(written)) if copied > written => remove_folder(&copy)?,
                _ => keep_earlier(&copy)?,
            }
            durable::rename(&partial, &copy)
        };
        let copied = tokio::task::spawn_blocking(work).await.map_err(io::Error::other).flatten();
        copied.map_err(|error| {
            Failure::text(Kind::Failed, format!("cannot copy the data of {}: {error}", self.server))
        })
    }

    /// Deletes [`COPY`], and the copies of earlier recoveries.
    pub fn delete_copies(&self) -> Result<(), Failure> {
        let parent = self.data.with_file_name("");
        for entry in fs::read_dir(&parent).map_err(cannot("read", &parent))? {
            let entry = entry.map_err(cannot("read", &parent))?;
            if entry
                .file_name()
                .to_string_lossy()
                .trim_end_matches(|it| matches!(it, '.' | '0'..='9'))
                == COPY
            {
                remove_folder(&entry.path()).map_err(cannot("remove", entry.path()))?;
            }
        }
        Ok(())
    }

    /// Makes the changes of a step. The server must be stopped.
    pub fn edit(&self, step: RepairStep) -> io::Result<()> {
        match step {
            RepairStep::Fence => set_aside(&self.data),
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
                let removed = self.data.with_extension("removed");
                remove_folder(&removed)?;
                absent(durable::rename(&self.data, &removed))?;
                durable::make_private_folder(&self.data)?;
                remove_folder(&removed)
            }
            RepairStep::Copy | RepairStep::HandOver | RepairStep::DeleteCopies => Ok(()),
        }
    }
}

/// Moves a stopped server's data directory to [`COPY`], and leaves it empty.
pub fn set_aside(data: &Path) -> io::Result<()> {
    // An empty directory must not replace the data that an interrupted recovery has moved aside.
    if !["vault.db", "raft"].iter().any(|name| data.join(name).exists()) {
        return Ok(());
    }
    let copy = data.with_file_name(COPY);
    keep_earlier(&copy)?;
    durable::rename(data, &copy)?;
    durable::make_private_folder(data)
}

/// Renames the copy of an earlier recovery, if there is one, by appending the first unused number.
fn keep_earlier(copy: &Path) -> io::Result<()> {
    let mut names = (1..).map(|number: u32| copy.with_added_extension(number.to_string()));
    let unused = names.find(|name| !name.exists()).unwrap_or_default();
    absent(durable::rename(copy, &unused)).map(drop)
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
        let copy = copy_sparse(from, to)?;
        if modified()? == before {
            return copy.sync_all();
        }
    }
    Err(io::Error::other(format!("{} keeps changing", from.display())))
}

/// Copies a file without filling its holes. Raft's files grow in steps of 16 MiB, most of which is never written.
fn copy_sparse(from: &Path, to: &Path) -> io::Result<File> {
    let (mut from, mut to) = (File::open(from)?, File::create(to)?);
    let metadata = from.metadata()?;
    to.set_permissions(metadata.permissions())?;
    to.set_len(metadata.len())?;
    let mut end = 0;
    loop {
        let start = match seek(&from, SeekFrom::Data(end)) {
            // There is no data after this offset (lseek(2)).
            Err(Errno::NXIO) => return Ok(to),
            start => start?,
        };
        end = seek(&from, SeekFrom::Hole(start))?;
        seek(&from, SeekFrom::Start(start))?;
        seek(&to, SeekFrom::Start(start))?;
        io::copy(&mut (&mut from).take(end - start), &mut to)?;
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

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
    fn a_file_with_holes_is_copied_exactly() {
        use std::os::unix::fs::FileExt;
        let root = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| root.path().join(name));
        let file = File::create(&from).unwrap();
        file.set_len(3 << 20).unwrap();
        for offset in [5_000, 1 << 20] {
            file.write_all_at(b"data", offset).unwrap();
        }
        copy_file(&from, &to).unwrap();
        assert!(fs::read(from).unwrap() == fs::read(to).unwrap());
    }

    #[test]
    fn fenced_data_outlives_a_repeated_fence_and_a_wipe() {
        let root = tempfile::tempdir().unwrap();
        let files = server(root.path());
        files.edit(RepairStep::Fence).unwrap();
        files.edit(RepairStep::Fence).unwrap();
        assert_eq!(fs::read_dir(&files.data).unwrap().count(), 0);
        fs::write(files.data.join("vault.db"), "rejoined").unwrap();
        files.edit(RepairStep::Wipe).unwrap();
        assert_eq!(fs::read_dir(&files.data).unwrap().count(), 0);
        assert_eq!(fs::read(root.path().join(COPY).join("vault.db")).unwrap(), b"secrets");
    }

    #[tokio::test]
    async fn a_later_recovery_keeps_earlier_copies_but_a_resumed_one_adds_none() {
        let root = tempfile::tempdir().unwrap();
        server(root.path()).edit(RepairStep::Fence).unwrap();
        let files = server(root.path());
        let written = |folder: &Path, time| File::open(folder.join("vault.db"))?.set_modified(time);
        written(&root.path().join(COPY), UNIX_EPOCH).unwrap();
        written(&files.data, UNIX_EPOCH + Duration::from_secs(1)).unwrap();
        files.copy().await.unwrap();
        files.copy().await.unwrap();
        files.edit(RepairStep::Fence).unwrap();
        let exists = |suffix| root.path().join(format!("{COPY}{suffix}/vault.db")).exists();
        assert_eq!(["", ".1", ".2", ".3"].map(exists), [true, true, true, false]);
    }
}
