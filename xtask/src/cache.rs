//! The cache that all checkouts share: test parts and compiled dependencies. `target/test-parts` links to it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use sha2::{Digest, Sha256};

use crate::shell::{self, fault};

const DEFAULT_LIMIT_GIB: u64 = 10;
const LOCK: &str = "lock";

/// Returns the cache directory. The Makefile derives the same path.
pub(crate) fn directory() -> PathBuf {
    let variable = |name| std::env::var_os(name).filter(|it| !it.is_empty()).map(PathBuf::from);
    let base = variable("VAULTYARD_CACHE").or_else(|| variable("XDG_CACHE_HOME"));
    let base = base.or_else(|| Some(variable("HOME")?.join(".cache")));
    // Pruning deletes files, so the cache is never a directory that the user named.
    shell::root().join(base.unwrap_or_else(|| "target".into())).join("vaultyard-test-parts")
}

/// Creates the cache, and links it to where tests look for their parts.
pub(crate) fn attach() -> Result<(), String> {
    limit()?;
    fs::create_dir_all(directory()).map_err(|error| {
        format!(
            "cannot create {}. Set VAULTYARD_CACHE to a writable directory",
            fault(&directory(), &error)
        )
    })?;
    shell::link(&directory(), &shell::root().join("target/test-parts"))
}

/// Waits until no other process changes the cache.
pub(crate) fn lock() -> Result<File, String> {
    let path = directory().join(LOCK);
    File::create(&path).and_then(|it| it.lock().map(|()| it)).map_err(|error| fault(&path, &error))
}

/// Returns a short checksum of a list of values.
pub(crate) fn key(values: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let sum =
        values.into_iter().fold(Sha256::new(), |sum, it| sum.chain_update(it).chain_update([0]));
    sum.finalize()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Archives the compiled third-party crates, which the Makefile unpacks into a new checkout. A shared build directory
/// would not do: cargo judges workspace crates by modification time, and would use those of another checkout.
pub(crate) fn save_dependencies() -> Result<(), String> {
    let inputs = ["Cargo.lock", "Cargo.toml", "rust-toolchain.toml"];
    let key = key(inputs.map(|it| fs::read(shell::root().join(it)).unwrap_or_default()));
    let (archive, _lock) = (directory().join(format!("dependencies-{key}.tar")), lock()?);
    if archive.exists() {
        return Ok(());
    }
    let build = shell::xtask()?.with_file_name("");
    let names = |directory: &str| {
        let entries = fs::read_dir(build.join(directory)).into_iter().flatten().flatten();
        Vec::from_iter(entries.map(|it| format!("{directory}/{}", it.file_name().display())))
    };
    let files = third_party(&[".fingerprint", "build", "deps"].map(names).concat());
    let (partial, mut tar) = (directory().join("dependencies.partial"), Command::new("tar"));
    // Only this format has the nanoseconds of the modification times.
    shell::output(
        tar.current_dir(&build).args(["--format=posix", "-cf"]).arg(&partial).args(files),
    )?;
    fs::rename(&partial, &archive).map_err(|error| fault(&archive, &error))
}

/// Selects the files of other projects' crates. A file has the hash of its `.fingerprint/PACKAGE-HASH` directory.
fn third_party(files: &[String]) -> Vec<String> {
    let hash = |file: &str| Some(file.rsplit_once('-')?.1.split('.').next()?.to_owned());
    let units = files.iter().filter_map(|it| it.strip_prefix(".fingerprint/"));
    let foreign = units.filter(|it| !it.starts_with("vaultyard-") && !it.starts_with("xtask-"));
    let hashes: BTreeSet<_> = foreign.filter_map(hash).collect();
    files.iter().filter(|file| hash(file).is_some_and(|it| hashes.contains(&it))).cloned().collect()
}

/// Removes the least recently used entries until the cache is within its limit.
pub(crate) fn prune() -> Result<(), String> {
    let _lock = lock()?;
    let paths = fs::read_dir(directory()).into_iter().flatten().flatten().map(|it| it.path());
    let paths = paths.filter(|it| !it.is_symlink() && !it.ends_with(LOCK));
    for path in excess(paths.map(|it| (usage(&it), it)).collect(), limit()?) {
        println!("removing {}: the cache is over its limit (VAULTYARD_CACHE_GIB)", path.display());
        // A partly removed entry must not look complete.
        let doomed = directory().join("removed.partial");
        if path != doomed {
            shell::remove(&doomed)?;
            fs::rename(&path, &doomed).map_err(|error| fault(&path, &error))?;
        }
        shell::remove(&doomed)?;
    }
    Ok(())
}

fn limit() -> Result<u64, String> {
    let Ok(text) = std::env::var("VAULTYARD_CACHE_GIB") else { return Ok(DEFAULT_LIMIT_GIB << 30) };
    let limit = text.parse::<u32>().map(|it| u64::from(it) << 30);
    limit.map_err(|_| format!("cannot use VAULTYARD_CACHE_GIB={text}: expected a whole number"))
}

/// The last access to any file of an entry, in seconds since the epoch, and their total size.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Usage {
    accessed: i64,
    bytes: u64,
}

fn usage(path: &Path) -> Usage {
    let Ok(file) = path.symlink_metadata() else { return Usage::default() };
    if !file.is_dir() {
        return Usage { accessed: file.atime().max(file.ctime()), bytes: file.len() };
    }
    let children = fs::read_dir(path).into_iter().flatten().flatten().map(|it| usage(&it.path()));
    children.fold(Usage::default(), |a, b| Usage {
        accessed: a.accessed.max(b.accessed),
        bytes: a.bytes + b.bytes,
    })
}

fn excess(mut entries: Vec<(Usage, PathBuf)>, limit: u64) -> Vec<PathBuf> {
    entries.sort();
    let mut total = 0;
    let beyond = entries.into_iter().rev().filter_map(|(usage, path)| {
        total += usage.bytes;
        (total > limit).then_some(path)
    });
    beyond.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_entries_are_removed() {
        let entry = |(accessed, name): (i64, &str)| (Usage { accessed, bytes: 4 }, name.into());
        let entries = || [(2, "a"), (1, "b"), (3, "c")].map(entry).into();
        assert!(excess(entries(), 12).is_empty());
        assert_eq!(excess(entries(), 11), [Path::new("b")]);
    }

    #[test]
    fn no_file_of_a_workspace_crate_is_shared() {
        let files = [
            ".fingerprint/md-5-a1",
            "deps/libmd5-a1.rlib",
            ".fingerprint/vaultyard-e2e-b2",
            "deps/local-b2",
        ];
        assert_eq!(third_party(&files.map(str::to_owned)), files[..2]);
    }
}
