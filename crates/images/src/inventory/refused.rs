//! Limits and errors for scanning layers.

use std::io;

/// The limits for a layer. Larger ones are rejected as decompression bombs.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    /// The uncompressed size, in bytes.
    pub(super) unpacked: u64,
    /// The number of files.
    pub(super) entries: u64,
    /// The approximate size of the scan result, in bytes.
    pub(super) kept: usize,
}

/// An error scanning a layer.
#[derive(Debug, thiserror::Error)]
pub enum LayerError {
    /// The layer is incomplete or damaged.
    #[error("cannot read the whole layer; copy the image again")]
    Read(#[source] io::Error),
    /// The layer is not a valid tar archive.
    #[error("the layer's tar archive is damaged at byte {at}: {why}; rebuild the image")]
    Damaged {
        /// The offset in the uncompressed data.
        at: u64,
        /// A description of the damage.
        why: &'static str,
    },
    /// The uncompressed size exceeds the limit.
    #[error("cannot scan the layer: it unpacks to more than {0} bytes")]
    TooLarge(u64),
    /// The number of files exceeds the limit.
    #[error("cannot scan the layer: it has more than {0} files")]
    TooManyFiles(u64),
    /// The scan result exceeds the limit.
    #[error("cannot scan the layer: its package lists need more than {0} bytes")]
    TooMuch(usize),
}

impl From<io::Error> for LayerError {
    fn from(error: io::Error) -> Self {
        error.downcast().unwrap_or_else(Self::Read)
    }
}
