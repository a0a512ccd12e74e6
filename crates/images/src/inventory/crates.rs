//! Lists the crates in a Rust binary built by `cargo auditable`: zlib-compressed JSON in the `.dep-v0` section
//! (rust-secure-code/cargo-auditable, PARSING.md).

use std::io::{self, BufRead, Read};

use flate2::bufread::ZlibDecoder;
use flate2::{Decompress, FlushDecompress, Status};
use serde::Deserialize;

use super::{Ecosystem, Origin, Package};

/// The prefix of every decompressed list.
const START: &[u8] = b"{\"packages\":[";
/// The size limit, which is the same as cargo-auditable's.
const LONGEST: usize = 8 << 20;

#[derive(Deserialize)]
struct List {
    packages: Vec<Crate>,
}

#[derive(Deserialize)]
struct Crate {
    name: String,
    version: String,
    /// `build` for a build dependency, which is not part of the binary.
    #[serde(default)]
    kind: String,
}

/// Returns whether a list starts at these bytes.
pub(super) fn begin_here(bytes: &[u8]) -> bool {
    let mut start = [0; START.len()];
    ZlibDecoder::new(bytes).read_exact(&mut start).is_ok() && start == START
}

/// Reads the list at the current position. Returns `None` if it is damaged.
pub(super) fn read(input: &mut impl BufRead) -> io::Result<Option<Vec<Package>>> {
    // Avoid `ZlibDecoder`, whose errors are indistinguishable from those of the enclosing layer.
    let mut decoder = Decompress::new(true);
    let mut text = Vec::new();
    loop {
        let bytes = input.fill_buf()?;
        let last = bytes.is_empty();
        if text.len() == text.capacity() {
            text.reserve(32 << 10);
        }
        let before = decoder.total_in();
        let status = decoder.decompress_vec(bytes, &mut text, FlushDecompress::None);
        input.consume((decoder.total_in() - before) as usize);
        match status {
            Ok(Status::StreamEnd) => break,
            Ok(_) if !last && text.len() <= LONGEST => {}
            _ => return Ok(None),
        }
    }
    let Ok(list) = serde_json::from_slice::<List>(&text) else { return Ok(None) };
    let used = list.packages.into_iter().filter(|it| it.kind != "build");
    let package = |Crate { name, version, .. }| Package {
        ecosystem: Ecosystem::Rust,
        name,
        version,
        source: None,
        path: String::new(),
        functions: None,
        origin: Origin::Release,
    };
    Ok(Some(used.map(package).collect()))
}
