//! Finds a plugin binary by its checksum. Nothing is unpacked by name, so paths in an image cannot escape.

use std::cmp::Reverse;
use std::fs::File;
use std::io::{self, Read, Seek, Write};

use tokio::task::{JoinError, spawn_blocking};
use vaultyard_images::inventory::{LayerError, each_file};
use vaultyard_model::cluster::Checksum;
use vaultyard_registry::copy::layer_channel;
use vaultyard_registry::digest::Digesting;
use vaultyard_registry::manifest::{Descriptor, Index, Manifest};
use vaultyard_registry::store::{Feed, Image, StoreError};

/// The size limit of a binary in MiB. It is written to the server's data volume.
const LARGEST_MIB: u64 = 512;
/// The number of non-matching files that an error lists.
const NAMED: usize = 2;

/// The reason why the binary was not found.
#[derive(Debug, thiserror::Error)]
pub(super) enum SearchError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Layer(#[from] LayerError),
    #[error("cannot unpack its image")]
    Unpack(#[from] io::Error),
    #[error("its manifest is not an image manifest")]
    NoImage(#[from] serde_json::Error),
    #[error(transparent)]
    Thread(#[from] JoinError),
    #[error("its image has no Linux file, or none that matches binaryName")]
    NoFile,
    #[error("sha256sum is {wanted}, but {found}; compare both with the publisher's checksum")]
    Other { wanted: Checksum, found: String },
}

/// The state of a search.
pub(super) struct Search {
    wanted: Checksum,
    /// The temporary file that holds the last candidate.
    room: File,
    found: bool,
    /// Descriptions of the largest non-matching files.
    others: Vec<(Reverse<u64>, String)>,
}

impl Search {
    pub(super) fn new(wanted: Checksum, room: File) -> Self {
        Self { wanted, room, found: false, others: Vec::new() }
    }

    /// Compares one file's checksum with the expected one.
    pub(super) fn look(&mut self, name: &str, contents: &mut dyn Read) -> io::Result<()> {
        self.room.set_len(0)?;
        self.room.rewind()?;
        let checksum = checksum(contents, &self.room)?;
        self.found = checksum == self.wanted.as_str();
        self.others
            .push((Reverse(self.room.stream_position()?), format!("{name:?} has {checksum}")));
        self.others.sort();
        self.others.truncate(NAMED);
        Ok(())
    }

    /// Checks the files of an image, or `only` those with this name.
    pub(super) async fn in_image(
        mut self,
        image: &Image,
        only: Option<&str>,
    ) -> Result<Self, SearchError> {
        for layer in layers(image).await? {
            let (writer, reader) = layer_channel();
            let only = only.map(|it| last_part(it).to_owned());
            let searched = spawn_blocking(move || {
                each_file(reader, |name, contents| {
                    if !self.found && only.as_ref().is_none_or(|only| last_part(name) == only) {
                        self.look(name, contents)?;
                    }
                    Ok::<_, SearchError>(())
                })?;
                Ok::<_, SearchError>(self)
            });
            let mut feed = Feed::new(&image.store, &layer, vec![writer]);
            while !searched.is_finished() && feed.next(usize::MAX).await?.is_some() {}
            drop(feed);
            self = searched.await??;
            if self.found {
                break;
            }
        }
        Ok(self)
    }

    /// Returns the binary, if it was found.
    pub(super) fn end(self) -> Result<File, SearchError> {
        let others: Vec<_> = self.others.into_iter().map(|(_, said)| said).collect();
        match (self.found, others.is_empty()) {
            (true, _) => Ok(self.room),
            (false, true) => Err(SearchError::NoFile),
            (false, false) => {
                Err(SearchError::Other { wanted: self.wanted, found: others.join(" and ") })
            }
        }
    }
}

/// Returns the layers for both server architectures, topmost first. The user's machine may have another architecture
/// than the servers, and the checksum selects the right file.
async fn layers(image: &Image) -> Result<Vec<Descriptor>, SearchError> {
    let parse_layers = |bytes: &[u8]| {
        serde_json::from_slice(bytes).map(|it: Manifest| it.layers.into_iter().rev())
    };
    let (_, bytes) = image.resolve().await?;
    let Ok(index) = serde_json::from_slice::<Index>(&bytes) else {
        return Ok(parse_layers(&bytes)?.collect());
    };
    let mut all = Vec::new();
    for architecture in ["amd64", "arm64"] {
        let found =
            index.images().find(|(_, it)| it.os == "linux" && it.architecture == architecture);
        if let Some((listed, _)) = found {
            all.extend(parse_layers(&image.store.manifest(&listed.digest).await?.1)?);
        }
    }
    Ok(all)
}

fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Copies `contents` to `copy` and returns its SHA-256.
pub(super) fn checksum(contents: &mut dyn Read, mut copy: impl Write) -> io::Result<String> {
    let (mut digest, mut buffer) = (Digesting::default(), vec![0; 64 << 10]);
    let mut limited = contents.take((LARGEST_MIB << 20) + 1);
    while let read @ 1.. = limited.read(&mut buffer)? {
        digest.update(&buffer[..read]);
        copy.write_all(&buffer[..read])?;
    }
    match limited.limit() {
        0 => Err(io::Error::other(format!("a plugin must not exceed {LARGEST_MIB} MiB"))),
        _ => Ok(digest.finish().hex()),
    }
}
