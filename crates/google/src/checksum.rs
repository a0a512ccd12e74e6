//! CRC32C, which Google's services use for integrity checks.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc_fast::{CrcAlgorithm, Digest};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// A CRC32C checksum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Crc32c(u32);

impl Crc32c {
    pub(crate) fn compute(bytes: &[u8]) -> Self {
        let mut growing = Growing::default();
        growing.add(bytes);
        growing.so_far()
    }

    /// Parses the Cloud Storage encoding: base64 of the big-endian bytes.
    pub(crate) fn from_base64(text: &str) -> Option<Self> {
        let bytes = STANDARD.decode(text).ok()?;
        Some(Self(u32::from_be_bytes(bytes.try_into().ok()?)))
    }

    /// Extracts the CRC32C from an `x-goog-hash` header.
    pub(crate) fn from_header(value: &str) -> Option<Self> {
        let found = value.split(',').find_map(|part| part.trim().strip_prefix("crc32c="));
        found.and_then(Self::from_base64)
    }
}

/// An incremental checksum.
pub(crate) struct Growing(Digest);

impl Default for Growing {
    fn default() -> Self {
        Self(Digest::new(CrcAlgorithm::Crc32Iscsi))
    }
}

impl Growing {
    pub(crate) fn add(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// Returns the checksum of all bytes added so far.
    pub(crate) fn so_far(&self) -> Crc32c {
        // The library returns a `u64` for every algorithm, but this one has 32 bits.
        Crc32c(u32::try_from(self.0.finalize()).unwrap_or_default())
    }
}

/// Uses the Cloud KMS encoding: a 64-bit integer as a JSON string.
impl Serialize for Crc32c {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Crc32c {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map(Self).map_err(|_| de::Error::custom("a checksum is not a number"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_matches_the_standard() {
        // RFC 3720, appendix B.4.
        assert_eq!(Crc32c::compute(&[0; 32]), Crc32c(0x8a91_36aa));
        assert_eq!(Crc32c::compute(b"123456789"), Crc32c(0xe306_9283));
    }

    #[test]
    fn the_checksum_is_base64_for_storage_and_a_number_for_kms() {
        let sum = Crc32c::compute(b"data1");
        assert_eq!(Crc32c::from_header("md5=x, crc32c=seMjNg=="), Some(sum));
        assert_eq!(Crc32c::from_header("md5=x"), None);
        assert_eq!(Crc32c::from_base64("seMjNg"), None);
        let json = serde_json::to_string(&sum).unwrap();
        assert_eq!(json, "\"2984452918\"");
        assert_eq!(serde_json::from_str::<Crc32c>(&json).unwrap(), sum);
    }
}
