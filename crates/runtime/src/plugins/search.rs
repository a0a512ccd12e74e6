//! Finds a plugin binary by its checksum, or by its name in an image that is pinned by digest.
//! Nothing is unpacked by name, so paths in an image cannot escape.

use std::cmp::Reverse;
use std::fs::File;
use std::io::{self, Read, Seek, Write};

use serde::Deserialize;
use tokio::task::{JoinError, spawn_blocking};
use vaultyard_images::inventory::{LayerError, each_file};
use vaultyard_model::cluster::Checksum;
use vaultyard_registry::copy::layer_channel;
use vaultyard_registry::digest::Digesting;
use vaultyard_registry::manifest::{Index, Manifest};
use vaultyard_registry::store::{Feed, Image, StoreError};

/// The size limit of a binary in MiB. It is written to the server's data volume.
const LARGEST_MIB: u64 = 512;
/// The number of non-matching files that an error lists.
const NAMED: usize = 2;
/// The size limit of an image's configuration, in bytes.
const LARGEST_CONFIGURATION: u64 = 4 << 20;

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
    #[error("its image has no Linux file")]
    NoFile,
    #[error(
        "its image has no regular file {0:?}; set binaryName to the name of the binary, not of a link to it"
    )]
    NoSuchFile(String),
    #[error("its image has no entrypoint; set binaryName to the name of the binary")]
    NoEntrypoint,
    #[error("sha256sum is {wanted}, but {found}; compare both with the publisher's checksum")]
    Other { wanted: Checksum, found: String },
}

/// The state of a search.
pub(super) struct Search {
    /// The declared checksum. Without one, the first file with the right name is the binary.
    wanted: Option<Checksum>,
    /// The temporary file that holds the last candidate.
    room: File,
    /// The checksum of the binary, once it is in `room`.
    found: Option<String>,
    /// Descriptions of the largest non-matching files.
    others: Vec<(Reverse<u64>, String)>,
}

impl Search {
    pub(super) fn new(wanted: Option<Checksum>, room: File) -> Self {
        Self { wanted, room, found: None, others: Vec::new() }
    }

    /// Compares one file's checksum with the expected one.
    pub(super) fn look(&mut self, name: &str, contents: &mut dyn Read) -> io::Result<()> {
        self.room.set_len(0)?;
        self.room.rewind()?;
        let checksum = checksum(contents, &self.room)?;
        let is_wanted = self.wanted.as_ref().is_none_or(|it| it.as_str() == checksum);
        self.found = is_wanted.then(|| checksum.clone());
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
        // The user's machine may have another architecture than the servers. A checksum selects the right file.
        let architectures =
            if cfg!(target_arch = "aarch64") { ["arm64", "amd64"] } else { ["amd64", "arm64"] };
        let mut manifests = manifests(image, &architectures).await?;
        if self.wanted.is_none() {
            manifests.truncate(1);
        }
        let only = match (only, manifests.first()) {
            (None, Some(manifest)) if self.wanted.is_none() => {
                Some(entrypoint(image, manifest).await?)
            }
            _ => only.map(str::to_owned),
        };
        for layer in manifests.into_iter().flat_map(|it| it.layers.into_iter().rev()) {
            let (writer, reader) = layer_channel();
            let only = only.as_deref().map(|it| last_part(it).to_owned());
            let searched = spawn_blocking(move || {
                each_file(reader, |name, contents| {
                    if self.found.is_none()
                        && only.as_ref().is_none_or(|only| last_part(name) == only)
                    {
                        self.look(name, contents)?;
                    }
                    Ok::<_, SearchError>(())
                })?;
                Ok::<_, SearchError>(self)
            });
            let mut feed = Feed::new(&image.store, &layer, vec![writer]);
            // The layer's digest is verified at its end, which may follow the end of the archive.
            feed.finish().await?;
            drop(feed);
            self = searched.await??;
            if self.found.is_some() {
                return Ok(self);
            }
        }
        match only {
            Some(name) if self.others.is_empty() => Err(SearchError::NoSuchFile(name)),
            _ => Ok(self),
        }
    }

    /// Returns the binary and its checksum, if it was found.
    pub(super) fn end(self) -> Result<(File, String), SearchError> {
        let others: Vec<_> = self.others.into_iter().map(|(_, said)| said).collect();
        match (self.found, self.wanted) {
            (Some(checksum), _) => Ok((self.room, checksum)),
            (None, Some(wanted)) if !others.is_empty() => {
                Err(SearchError::Other { wanted, found: others.join(" and ") })
            }
            (None, _) => Err(SearchError::NoFile),
        }
    }
}

/// Returns the image's manifests for Linux on these architectures.
async fn manifests(image: &Image, architectures: &[&str]) -> Result<Vec<Manifest>, SearchError> {
    let (_, bytes) = image.resolve().await?;
    let Ok(index) = serde_json::from_slice::<Index>(&bytes) else {
        return Ok(vec![serde_json::from_slice(&bytes)?]);
    };
    let mut all = Vec::new();
    for architecture in architectures {
        let found =
            index.images().find(|(_, it)| it.os == "linux" && it.architecture == *architecture);
        if let Some((listed, _)) = found {
            all.push(serde_json::from_slice(&image.store.manifest(&listed.digest).await?.1)?);
        }
    }
    Ok(all)
}

/// Returns the program that the image runs. OpenBao's own downloader makes the same choice
/// (helper/pluginutil/oci/downloader.go).
async fn entrypoint(image: &Image, manifest: &Manifest) -> Result<String, SearchError> {
    #[derive(Deserialize)]
    struct Configuration {
        config: Option<Process>,
    }
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Process {
        entrypoint: Option<Vec<String>>,
        cmd: Option<Vec<String>>,
    }
    let bytes = image.store.small_blob(&manifest.config, LARGEST_CONFIGURATION).await?;
    let process = serde_json::from_slice::<Configuration>(&bytes)?.config;
    let words = process.into_iter().flat_map(|it| [it.entrypoint, it.cmd]);
    words.flatten().flatten().next().ok_or(SearchError::NoEntrypoint)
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
