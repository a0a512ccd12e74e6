//! Filters a snapshot so that a server restored from it cannot affect external systems.
//!
//! When a server becomes active, it revokes expired leases and rotates passwords that are due, in databases and clouds
//! that the original cluster still uses. Removing the leases and credentials prevents that without a network policy.
//!
//! `state.bin` is a sequence of length-prefixed entries. Values are encrypted but keys are not (OpenBao,
//! `physical/raft/fsm.go`, `writeTo`), so nothing is decrypted here.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use serde_json::Value;

use super::{ArchiveError, META, STATE, SUMS, check, digest};

/// The first byte of an entry: the Protocol Buffers tag of field 1 of `StorageEntry`, its key.
const KEY: u8 = 0x0a;
/// The keys of the audit tables (Vault and OpenBao, `vault/audit.go`, `coreAuditConfigPath`).
const AUDIT_TABLES: [&str; 2] = ["core/audit", "core/local-audit"];

/// Returns the archive without rate limit quotas, secret leases, and the data of secrets engines whose UUID is not in
/// `engines`. The result has no sealed checksums, so it needs a forced restore, like another cluster's snapshot.
///
/// # Errors
/// [`ArchiveError`] if the archive cannot be read or rewritten.
pub fn isolate(archive: File, engines: &BTreeSet<String>) -> Result<File, ArchiveError> {
    keep_only(archive, &|key| stays(key, engines))
}

/// Like [`isolate`], for an archive that is already verified. It also removes the audit devices, which would write to
/// the original's audit log. The result and one intermediate file are unnamed files in `scratch`.
///
/// # Errors
/// Fails if the archive cannot be read or rewritten.
pub fn isolate_verified(
    archive: &File,
    engines: &BTreeSet<String>,
    scratch: &Path,
) -> io::Result<File> {
    let keep = |key: &str| !AUDIT_TABLES.contains(&key) && stays(key, engines);
    rewrite(archive, &|key| keep(key) || is_upgrade_marker(key), scratch)
}

/// Returns the same archive without its audit devices. A server does not become active if it cannot open one of them,
/// or if its configuration declares the same path.
///
/// # Errors
/// [`ArchiveError`] if the archive cannot be read or rewritten.
pub fn without_audit_devices(archive: File) -> Result<File, ArchiveError> {
    keep_only(archive, &|key| !AUDIT_TABLES.contains(&key))
}

fn keep_only(mut archive: File, keep: &dyn Fn(&str) -> bool) -> Result<File, ArchiveError> {
    archive.rewind().map_err(ArchiveError::Damaged)?;
    check(BufReader::new(&archive))?;
    rewrite(&archive, keep, &std::env::temp_dir()).map_err(ArchiveError::Damaged)
}

fn stays(key: &str, engines: &BTreeSet<String>) -> bool {
    let in_namespace = key.strip_prefix("namespaces/").and_then(|it| it.split_once('/'));
    let key = in_namespace.map_or(key, |(_, within)| within);
    if let Some(lease) = key.strip_prefix("sys/expire/id/") {
        // Keep token leases, because a token without its lease is rejected.
        return lease.starts_with("auth/");
    }
    // Rate limits count by address, and the test load of all clients comes from one address.
    if key.starts_with("sys/quotas/rate-limit/") {
        return false;
    }
    let engine = key.strip_prefix("logical/").and_then(|it| it.split('/').next());
    engine.is_none_or(|uuid| engines.contains(uuid))
}

/// Returns whether this is `logical/MOUNT/BACKEND/upgrading`. A KV version 2 engine without it starts to rewrite its
/// storage in the background (OpenBao, `builtin/logical/kv/upgrade.go`), which could overlap with a second restore.
fn is_upgrade_marker(key: &str) -> bool {
    const UUID_LENGTH: usize = 36;
    let last: Vec<_> = key.rsplit('/').take(4).collect();
    matches!(last[..], ["upgrading", backend, _, "logical"] if backend.len() == UUID_LENGTH)
}

fn rewrite(mut archive: &File, keep: &dyn Fn(&str) -> bool, scratch: &Path) -> io::Result<File> {
    archive.rewind()?;
    let (mut state, mut meta) = (tempfile::tempfile_in(scratch)?, serde_json::Map::new());
    for part in tar::Archive::new(GzDecoder::new(archive)).entries()? {
        let part = part?;
        if *part.path_bytes() == *META.as_bytes() {
            meta = serde_json::from_reader(part)?;
        } else if *part.path_bytes() == *STATE.as_bytes() {
            filter(BufReader::new(part), BufWriter::new(&state), keep)?;
        }
    }
    let size = state.stream_position()?;
    meta.insert("Size".to_owned(), size.into());
    let meta = Value::from(meta).to_string();
    state.rewind()?;
    let sums = format!("{}  {META}\n{}  {STATE}\n", digest(meta.as_bytes())?, digest(&state)?);
    state.rewind()?;
    let mut parts =
        tar::Builder::new(GzEncoder::new(tempfile::tempfile_in(scratch)?, Compression::fast()));
    let mut append = |name: &str, size: u64, content: &mut dyn Read| {
        let mut header = tar::Header::new_gnu();
        header.set_size(size);
        header.set_mode(0o600);
        parts.append_data(&mut header, name, content)
    };
    append(META, meta.len() as u64, &mut meta.as_bytes())?;
    append(STATE, size, &mut state)?;
    append(SUMS, sums.len() as u64, &mut sums.as_bytes())?;
    let mut written = parts.into_inner()?.finish()?;
    written.rewind()?;
    Ok(written)
}

fn filter(
    mut from: impl BufRead,
    mut to: impl Write,
    keep: &dyn Fn(&str) -> bool,
) -> io::Result<()> {
    let odd = || io::Error::other("an entry in state.bin has no key");
    let mut entry = Vec::new();
    while !from.fill_buf()?.is_empty() {
        entry.clear();
        let begins = with_length(&mut from, &mut entry)?;
        let mut field = entry[begins..].strip_prefix(&[KEY]).ok_or_else(odd)?;
        let mut key = Vec::new();
        let begins = with_length(&mut field, &mut key)?;
        if keep(&String::from_utf8_lossy(&key[begins..])) {
            to.write_all(&entry)?;
        }
    }
    to.flush()
}

/// Appends a varint length and that many bytes to `read`. Returns the size of the length prefix.
fn with_length(from: &mut impl Read, read: &mut Vec<u8>) -> io::Result<usize> {
    let (mut length, mut byte) = (0, [0]);
    for place in 0..5 {
        from.read_exact(&mut byte)?;
        read.extend(byte);
        length |= u64::from(byte[0] & 0x7f) << (7 * place);
        if byte[0] < 0x80 {
            let is_whole = from.take(length).read_to_end(read)? as u64 == length;
            return is_whole.then_some(place + 1).ok_or(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn state(keys: &[&str]) -> Vec<u8> {
        let entry = |key: &&str| {
            // With its value it has 256 bytes.
            let head = [0x80, 2, KEY, key.len() as u8];
            [&head, key.as_bytes(), &vec![7; 254 - key.len()]].concat()
        };
        keys.iter().flat_map(entry).collect()
    }

    #[test]
    fn leases_and_credentials_are_removed_in_every_namespace_and_all_else_stays() {
        let stay = [
            "core/mounts",
            "logical/kv/a",
            "namespaces/n/logical/kv/a",
            "sys/expire/id/auth/token/create/h",
        ];
        let go = [
            "logical/db/config",
            "sys/quotas/rate-limit/global",
            "sys/expire/id/database/creds/a",
            "namespaces/n/logical/db/config",
            "namespaces/n/sys/expire/id/aws/creds/a",
        ];
        let mut left = Vec::new();
        filter(&*state(&[&go[..], &stay, &go].concat()), &mut left, &|key| {
            stays(key, &["kv".to_owned()].into())
        })
        .unwrap();
        assert_eq!(left, state(&stay));
    }

    #[test]
    fn only_the_upgrade_marker_of_a_kv_engine_is_recognised() {
        let marker = "logical/m/14164527-00ab-8332-fb27-fb42a58c8f50/upgrading";
        assert!(is_upgrade_marker(marker) && is_upgrade_marker(&format!("namespaces/n/{marker}")));
        assert!(!is_upgrade_marker("logical/m/config/upgrading"));
    }

    proptest! {
        #[test]
        fn a_state_truncated_within_an_entry_is_refused(length in 1_usize..258) {
            prop_assert!(filter(&state(&["core/mounts"])[..length], io::sink(), &|_| true).is_err());
        }
    }
}
