//! The JSON output of `vaultyard images`.

use jiff::Timestamp;
use serde::Serialize;

/// An image that was copied.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct MirroredImage {
    /// The reference of the copy, by digest.
    pub image: String,
    /// The copied platforms.
    pub platforms: Vec<String>,
    /// The digests of the signatures, attestations and SBOMs that were copied with it.
    pub companions: Vec<String>,
    /// The digests of the index's signatures, attestations and SBOMs that `--platform` left behind.
    pub dropped_companions: Vec<String>,
    /// The number of bytes uploaded.
    pub sent_bytes: u64,
    /// The number of bytes skipped because the target already had them.
    pub present_bytes: u64,
}

/// A summary of the locally stored advisories from one source.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ListedAdvisories {
    /// The advisory source.
    pub source: String,
    /// The number of advisories.
    pub count: usize,
    /// The number of records that were invalid, wholly or in part.
    pub skipped: usize,
    /// When they were last updated.
    pub updated: Timestamp,
}
