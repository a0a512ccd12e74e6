//! Presents an archive in Docker's format as an OCI layout
//! (<https://github.com/moby/docker-image-spec/blob/main/spec.md>, "Combined Image JSON + Filesystem Changeset Format").
//! That format has no image manifests, so they are generated. The layers are not changed.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};

use serde::Deserialize;
use serde_json::{Value, json};

use super::archive::{Archive, GZIP, ZSTD, normalize};
use super::index::INDEX;
use super::{FULL_NAME, name};
use crate::digest::{Digest, Digesting};
use crate::manifest::{Index, LARGEST_MANIFEST, OCI_MANIFEST};

/// The file that lists the images.
pub(super) const LIST: &str = "manifest.json";
const CONFIG: &str = "application/vnd.oci.image.config.v1+json";
const LAYER: &str = "application/vnd.oci.image.layer.v1.tar";

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct SavedImage {
    config: String,
    repo_tags: Option<Vec<String>>,
    layers: Option<Vec<String>>,
}

/// Returns whether the archive lacks a usable OCI index. Docker may write an empty one for an image without a tag.
pub(super) fn needs_conversion(file: &File, archive: &Archive) -> bool {
    let Some(place) = archive.find(INDEX) else { return true };
    let index =
        small_file(file, place).ok().and_then(|it| serde_json::from_slice::<Index>(&it).ok());
    archive.find(LIST).is_some() && index.is_none_or(|it| it.manifests.is_empty())
}

/// Adds an index, manifests and blob names to the archive.
pub(super) fn convert(file: &File, archive: &mut Archive) -> io::Result<()> {
    let neither =
        || io::Error::other(format!("the archive has neither {INDEX} nor {LIST} at its top level"));
    let list = small_file(file, archive.find(LIST).ok_or_else(neither)?)?;
    let images: Vec<SavedImage> = serde_json::from_slice(&list)
        .map_err(|why| io::Error::other(format!("{LIST} is not a list of images: {why}")))?;
    let mut entries = Vec::new();
    for image in images {
        let manifest = manifest(file, archive, &image)?.to_string();
        let digest = Digest::compute(manifest.as_bytes());
        let entry = json!({"mediaType": OCI_MANIFEST, "digest": digest, "size": manifest.len()});
        entries.extend(image.repo_tags.into_iter().flatten().map(|full_name| {
            json!({"mediaType": OCI_MANIFEST, "digest": digest, "size": manifest.len(),
                   "annotations": {FULL_NAME: full_name}})
        }));
        entries.push(entry);
        archive.generated.insert(name(&digest), manifest.into());
    }
    let index = json!({"schemaVersion": 2, "manifests": entries});
    archive.generated.insert(INDEX.to_owned(), index.to_string().into());
    Ok(())
}

fn manifest(file: &File, archive: &mut Archive, image: &SavedImage) -> io::Result<Value> {
    let config = small_file(file, locate(archive, &image.config)?)?;
    let parsed: Value = serde_json::from_slice(&config).unwrap_or_default();
    let mut layers = Vec::new();
    for (at, path) in image.layers.iter().flatten().enumerate() {
        let place = locate(archive, path)?;
        let mut first = Vec::new();
        open(file, place)?.take(4).read_to_end(&mut first)?;
        let formats = [(GZIP, "+gzip"), (ZSTD, "+zstd")];
        let suffix = formats.iter().find(|(magic, _)| first.starts_with(magic)).map(|it| it.1);
        // The config lists the digests of uncompressed layers, which saves a pass. They are verified when read.
        let listed = parsed.pointer(&format!("/rootfs/diff_ids/{at}")).filter(|_| suffix.is_none());
        let digest = match listed.and_then(|it| it.as_str()?.parse().ok()) {
            Some(digest) => digest,
            None => hash(open(file, place)?)?,
        };
        layers.push(add_blob(
            archive,
            &format!("{LAYER}{}", suffix.unwrap_or_default()),
            digest,
            place,
        ));
    }
    let place = locate(archive, &image.config)?;
    let config = add_blob(archive, CONFIG, Digest::compute(&config), place);
    Ok(json!({"schemaVersion": 2, "mediaType": OCI_MANIFEST, "config": config, "layers": layers}))
}

/// Makes a file available under its digest, and returns its descriptor.
fn add_blob(archive: &mut Archive, media_type: &str, digest: Digest, place: (u64, u64)) -> Value {
    archive.files.insert(name(&digest), place);
    json!({"mediaType": media_type, "digest": digest, "size": place.1})
}

fn locate(archive: &Archive, path: &str) -> io::Result<(u64, u64)> {
    let missing =
        || io::Error::other(format!("{LIST} lists {path:?}, which is not in the archive"));
    archive.find(&normalize(path)).ok_or_else(missing)
}

fn open(mut file: &File, (offset, length): (u64, u64)) -> io::Result<impl Read> {
    file.seek(SeekFrom::Start(offset))?;
    Ok(file.take(length))
}

fn small_file(file: &File, place: (u64, u64)) -> io::Result<Vec<u8>> {
    if place.1 > LARGEST_MANIFEST as u64 {
        return Err(io::Error::other(format!(
            "{LIST} or a config exceeds {LARGEST_MANIFEST} bytes"
        )));
    }
    let mut bytes = Vec::new();
    open(file, place)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn hash(mut input: impl Read) -> io::Result<Digest> {
    let (mut digesting, mut buffer) = (Digesting::default(), vec![0; 128 * 1024]);
    loop {
        match input.read(&mut buffer)? {
            0 => return Ok(digesting.finish()),
            read => digesting.update(buffer.get(..read).unwrap_or_default()),
        }
    }
}
