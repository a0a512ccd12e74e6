//! Reads a tar archive of an OCI layout, as from `skopeo copy … oci-archive:`. It indexes file offsets instead of
//! extracting.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::Path;

use crate::store::StoreError;

/// The maximum number of files in an archive.
const MOST_FILES: usize = 100_000;

/// The offset and length of each file, by name.
pub(super) struct Archive(BTreeMap<String, (u64, u64)>);

impl Archive {
    pub(super) async fn open(path: &Path) -> Result<Self, StoreError> {
        let (path, shown) = (path.to_owned(), path.display().to_string());
        let found = tokio::task::spawn_blocking(move || read(&path)).await;
        let found = found.unwrap_or_else(|ended| Err(io::Error::other(ended)));
        found.map(Self).map_err(|why| StoreError::File {
            act: "read the archive",
            path: shown,
            why,
        })
    }

    pub(super) fn find(&self, name: &str) -> Option<(u64, u64)> {
        self.0.get(name).copied()
    }
}

fn read(path: &Path) -> io::Result<BTreeMap<String, (u64, u64)>> {
    let mut archive = tar::Archive::new(BufReader::new(File::open(path)?));
    let mut found = BTreeMap::new();
    for entry in archive.entries_with_seek()? {
        let entry = entry?;
        if found.len() == MOST_FILES {
            return Err(io::Error::other(format!("it has more than {MOST_FILES} files")));
        }
        if entry.header().entry_type().is_file() {
            let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
            let name = name.strip_prefix("./").map(str::to_owned).unwrap_or(name);
            found.insert(name, (entry.raw_file_position(), entry.size()));
        }
    }
    if !found.contains_key("index.json") {
        return Err(io::Error::other(
            "index.json is missing; expected an uncompressed OCI archive",
        ));
    }
    Ok(found)
}
