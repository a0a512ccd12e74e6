//! The progress and result of a copy.

use crate::digest::Digest;
use crate::manifest::{Descriptor, Platform};
use crate::store::Arrival;

/// A summary of a completed copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    /// The digest of the copied image or index.
    pub digest: Digest,
    /// The number of blobs sent.
    pub sent_blobs: u64,
    /// The number of blob bytes sent, including retransmissions.
    pub sent_bytes: u64,
    /// The number of blobs that already existed or were mounted from another repository.
    pub present_blobs: u64,
    /// Their total size in bytes.
    pub present_bytes: u64,
    /// The platforms of the copied images.
    pub platforms: Vec<Platform>,
    /// The copied signatures, attestations and SBOMs, sorted by digest.
    pub companions: Vec<Descriptor>,
    /// The companions that were skipped because they are missing from the registry or have an unsupported type.
    pub left: Vec<Descriptor>,
    /// The companions of the source's index, if selecting platforms changed the digest. They do not apply to the copy.
    pub dropped: Vec<Descriptor>,
}

/// A receiver of progress updates.
pub trait Progress: Send + Sync {
    /// Reports the current offset in a blob. It may decrease after an interruption.
    fn at(&self, blob: &Descriptor, byte: u64);

    /// Reports that the target has a blob.
    fn done(&self, blob: &Descriptor, arrival: Arrival);
}

impl Receipt {
    pub(super) fn new(digest: Digest) -> Self {
        Self {
            digest,
            sent_blobs: 0,
            sent_bytes: 0,
            present_blobs: 0,
            present_bytes: 0,
            platforms: Vec::new(),
            companions: Vec::new(),
            left: Vec::new(),
            dropped: Vec::new(),
        }
    }

    pub(super) fn add(&mut self, blob: &Descriptor, arrival: Arrival) {
        match arrival {
            Arrival::Present => {
                self.present_blobs += 1;
                self.present_bytes += blob.size;
            }
            Arrival::Sent(bytes) => {
                self.sent_blobs += 1;
                self.sent_bytes += bytes;
            }
        }
    }
}
