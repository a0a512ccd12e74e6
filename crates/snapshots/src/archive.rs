//! The raft snapshot archive that OpenBao and Vault send: a gzipped tar of `meta.json`, `state.bin`, their checksums in
//! `SHA256SUMS`, and a copy of those encrypted by the seal in `SHA256SUMS.sealed` (hashicorp/raft-snapshot,
//! `archive.go`).

mod isolate;

use std::collections::BTreeMap;
use std::io::{self, Read};

use aws_lc_rs::digest::{Context, SHA256};
use flate2::read::GzDecoder;
use serde::Deserialize;
use vaultyard_keys::text::hex;

pub use isolate::{isolate, isolate_verified, without_audit_devices};

/// The members whose checksums must be in [`SUMS`].
const META: &str = "meta.json";
const STATE: &str = "state.bin";
const SUMS: &str = "SHA256SUMS";
/// The checksums encrypted by the cluster's seal. Only a server can decrypt them.
const SEALED: &str = "SHA256SUMS.sealed";
/// The maximum size of the metadata and checksum members, in bytes.
const SMALL: u64 = 1 << 20;

/// An archive's metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Meta {
    /// The last raft index that it includes.
    pub index: u64,
    /// The raft term of that index.
    pub term: u64,
}

/// Why an archive is invalid. Messages follow the name of the archive.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// It is truncated, or damaged outside the checksummed members.
    #[error("is truncated or damaged: {0}")]
    Damaged(io::Error),
    /// A required member is missing.
    #[error("is incomplete: {0} is missing")]
    Missing(&'static str),
    /// It has an unexpected member.
    #[error("is not a raft snapshot: it contains {0:?}")]
    Foreign(String),
    /// A member does not match its checksum.
    #[error("was changed or damaged: {0} does not match its checksum")]
    Checksum(String),
    /// The metadata or the checksum file cannot be parsed.
    #[error("contains a malformed {0}")]
    NotUnderstood(&'static str),
}

/// Reads a whole archive and verifies its checksums. Only the small members are held in memory.
///
/// # Errors
/// [`ArchiveError`] if the archive is truncated, malformed or does not match its checksums.
pub fn check(archive: impl Read) -> Result<Meta, ArchiveError> {
    let mut parts = tar::Archive::new(GzDecoder::new(archive));
    let (mut digests, mut meta, mut sums) = (BTreeMap::new(), None, None);
    for part in parts.entries().map_err(ArchiveError::Damaged)? {
        let mut part = part.map_err(ArchiveError::Damaged)?;
        let name = String::from_utf8_lossy(&part.path_bytes()).into_owned();
        match name.as_str() {
            STATE => drop(digests.insert(name, digest(part).map_err(ArchiveError::Damaged)?)),
            META => {
                let text = small(part, META)?;
                digests.insert(name, digest(&*text).map_err(ArchiveError::Damaged)?);
                meta = Some(text);
            }
            SUMS => sums = Some(small(part, SUMS)?),
            SEALED => drop(io::copy(&mut part, &mut io::sink()).map_err(ArchiveError::Damaged)?),
            _ => return Err(ArchiveError::Foreign(name)),
        }
    }
    // Read to the end, so that gzip's trailing checksum is verified.
    io::copy(&mut parts.into_inner(), &mut io::sink()).map_err(ArchiveError::Damaged)?;
    compare(&digests, &sums.ok_or(ArchiveError::Missing(SUMS))?)?;
    let meta = meta.ok_or(ArchiveError::Missing(META))?;
    serde_json::from_slice(&meta).map_err(|_| ArchiveError::NotUnderstood(META))
}

/// Checks that both members exist and match their `DIGEST  NAME` lines in `sums`.
fn compare(digests: &BTreeMap<String, String>, sums: &[u8]) -> Result<(), ArchiveError> {
    let not_understood = || ArchiveError::NotUnderstood(SUMS);
    let sums = std::str::from_utf8(sums).map_err(|_| not_understood())?;
    let mut said = BTreeMap::new();
    for line in sums.lines() {
        let (digest, name) = line.split_once("  ").ok_or_else(not_understood)?;
        said.insert(name, digest);
    }
    for name in [META, STATE] {
        let digest = digests.get(name).ok_or(ArchiveError::Missing(name))?;
        if said.get(name).is_none_or(|said| said != digest) {
            return Err(ArchiveError::Checksum(name.to_owned()));
        }
    }
    Ok(())
}

fn small(part: impl Read, name: &'static str) -> Result<Vec<u8>, ArchiveError> {
    let mut bytes = Vec::new();
    part.take(SMALL + 1).read_to_end(&mut bytes).map_err(ArchiveError::Damaged)?;
    if bytes.len() as u64 > SMALL {
        return Err(ArchiveError::NotUnderstood(name));
    }
    Ok(bytes)
}

/// Returns the SHA-256 of the reader's contents, in hexadecimal.
fn digest(mut from: impl Read) -> io::Result<String> {
    let mut digest = Context::new(&SHA256);
    let mut buffer = vec![0; 64 * 1024];
    loop {
        match from.read(&mut buffer)? {
            0 => break,
            read => digest.update(&buffer[..read]),
        }
    }
    Ok(hex(digest.finish().as_ref()))
}

#[cfg(test)]
pub(crate) mod tests {
    use flate2::Compression;
    use flate2::write::GzEncoder;
    use proptest::prelude::*;

    use super::*;

    const INDEX: &[u8] = br#"{"Version":1,"ID":"bolt-snapshot","Index":4711,"Term":3,"Size":11}"#;

    /// Builds an archive from these members.
    fn packed(parts: &[(&str, &[u8])]) -> Vec<u8> {
        let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        for (name, bytes) in parts {
            let mut header = tar::Header::new_gnu();
            header.set_size(bytes.len() as u64);
            header.set_mode(0o600);
            tar.append_data(&mut header, name, *bytes).unwrap();
        }
        tar.into_inner().unwrap().finish().unwrap()
    }

    fn sums(state: &[u8]) -> String {
        let digest = |bytes| digest(bytes).unwrap();
        format!("{}  meta.json\n{}  state.bin\n", digest(INDEX), digest(state))
    }

    /// Builds a valid archive, as a server would.
    pub(crate) fn whole(state: &[u8]) -> Vec<u8> {
        let sums = sums(state);
        packed(&[(META, INDEX), (STATE, state), (SUMS, sums.as_bytes()), (SEALED, b"sealed")])
    }

    fn unpacked(archive: &[u8]) -> Option<Vec<u8>> {
        let mut tar = Vec::new();
        GzDecoder::new(archive).read_to_end(&mut tar).ok().map(|_| tar)
    }

    #[test]
    fn a_complete_archive_reports_its_index() {
        assert_eq!(check(&*whole(b"the state")).unwrap(), Meta { index: 4711, term: 3 });
    }

    #[test]
    fn missing_unexpected_or_modified_entries_are_reported() {
        let said = |parts: &[(&str, &[u8])]| check(&*packed(parts)).unwrap_err().to_string();
        let good = sums(b"state");
        let good = good.as_bytes();
        assert_eq!(
            said(&[(META, INDEX), (STATE, b"other"), (SUMS, good)]),
            "was changed or damaged: state.bin does not match its checksum"
        );
        assert_eq!(said(&[(META, INDEX), (SUMS, good)]), "is incomplete: state.bin is missing");
        assert_eq!(
            said(&[(META, INDEX), (STATE, b"state")]),
            "is incomplete: SHA256SUMS is missing"
        );
        assert_eq!(said(&[("vault.db", b"")]), "is not a raft snapshot: it contains \"vault.db\"");
        assert_eq!(
            said(&[(META, INDEX), (STATE, b"state"), (SUMS, b"nonsense")]),
            "contains a malformed SHA256SUMS"
        );
    }

    proptest! {
        #[test]
        fn a_changed_byte_or_truncation_is_always_detected(
            state in proptest::collection::vec(any::<u8>(), 0..2_000),
            place in any::<prop::sample::Index>(),
            flip in 1u8..,
        ) {
            let archive = whole(&state);
            // Skip the gzip header, whose timestamp and operating system fields are not checked.
            let body = 10..archive.len();
            let at = body.start + place.index(body.len());
            prop_assert!(check(&archive[..at]).is_err(), "cut at {at}");
            let mut changed = archive.clone();
            changed[at] ^= flip;
            // Some bits of the compressed stream are unused.
            let same = || unpacked(&changed) == unpacked(&archive);
            prop_assert!(check(&*changed).is_err() || same(), "changed at {at}");
        }
    }
}
