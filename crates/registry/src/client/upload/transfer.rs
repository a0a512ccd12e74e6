//! Decides how a blob is divided into requests.

use http::StatusCode;

/// The size of a chunk in bytes. A blob up to this size is always sent in one `PUT`.
const CHUNK: u64 = 8 << 20;

/// A method of uploading a blob.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::client) enum Transfer {
    /// One `PATCH` without a length and then an empty `PUT`, as Docker sends. Such a request can end cleanly at any
    /// byte, so a stopped copy can resume. docker-registry discards an upload whose request is cut off
    /// (`registry/handlers/blobupload.go`).
    Stream,
    /// One `PUT` (distribution specification, "Pushing a blob monolithically").
    Whole,
    /// Several `PATCH` requests ("Pushing a blob in chunks"), for a proxy that limits the size of a request.
    Chunks,
}

/// The shape of one request.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Part {
    /// The number of bytes to send.
    pub(super) length: u64,
    /// Whether it is the `PUT` that completes the upload.
    pub(super) completes: bool,
    /// Whether it has `Content-Length`.
    pub(super) has_length: bool,
    /// Whether it has `Content-Range`.
    pub(super) has_range: bool,
}

impl Transfer {
    /// Returns the request that continues a blob of `size` bytes at `offset`. `least` is the minimum chunk size.
    pub(super) fn next(self, size: u64, offset: u64, least: u64) -> Part {
        let rest = size - offset;
        if rest == 0 || (offset == 0 && (self == Self::Whole || size <= CHUNK)) {
            return Part { length: rest, completes: true, has_length: true, has_range: false };
        }
        let is_chunk = self == Self::Chunks;
        Part {
            length: if is_chunk { rest.min(CHUNK.max(least)) } else { rest },
            completes: false,
            has_length: is_chunk,
            has_range: is_chunk || offset > 0,
        }
    }

    /// Returns the method to try after a refusal, if there is another one for a blob of `size` bytes.
    pub(super) fn after_refusal(self, status: StatusCode, size: u64) -> Option<Self> {
        match (self, status) {
            _ if size <= CHUNK => None,
            (Self::Stream | Self::Whole, StatusCode::PAYLOAD_TOO_LARGE) => Some(Self::Chunks),
            (Self::Stream, _) => Some(Self::Whole),
            _ => None,
        }
    }
}
