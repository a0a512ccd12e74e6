//! Compares versions by the rules of their ecosystem.

mod alpine;
mod debian;
mod digits;
mod rpm;
mod semantic;
#[cfg(test)]
mod tests;

use std::cmp::Ordering;

pub use semantic::{commit_time, go_release, untagged_commit};

use crate::inventory::Ecosystem;

/// The maximum length of a version, in bytes. The longest in a Debian release has 60.
const LONGEST: usize = 256;

/// An invalid version.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{version:?} is not a valid {rule} version")]
pub struct NoVersion {
    version: String,
    rule: &'static str,
}

impl Ecosystem {
    /// Compares two versions. The order is total among strings that pass [`Ecosystem::check`].
    pub fn order(self, left: &str, right: &str) -> Ordering {
        match self {
            Self::Alpine => alpine::order(left, right),
            Self::Debian => debian::order(left, right),
            Self::Rpm => rpm::order(left, right),
            Self::Go | Self::Rust => semantic::order(left, right),
        }
    }

    /// Returns the first of several fixed versions. A release is preferred to a commit, which cannot be installed.
    pub(crate) fn first_fix(self, fixes: [Option<String>; 2]) -> Option<String> {
        let is_commit = |it: &str| self == Self::Go && untagged_commit(it).is_some();
        fixes.into_iter().flatten().min_by(|one, two| {
            is_commit(one).cmp(&is_commit(two)).then_with(|| self.order(one, two))
        })
    }

    /// Checks that this is a valid version.
    ///
    /// # Errors
    /// Fails if the version is not valid in this ecosystem.
    pub fn check(self, version: &str) -> Result<(), NoVersion> {
        let (is_one, rule) = match self {
            Self::Alpine => (alpine::is_version(version), "apk"),
            Self::Debian => (debian::is_version(version), "dpkg"),
            Self::Rpm => (rpm::is_version(version), "rpm"),
            Self::Go => (semantic::is_version(version), "Go"),
            Self::Rust => (semantic::is_version(version), "Cargo"),
        };
        if is_one && version.len() <= LONGEST {
            return Ok(());
        }
        Err(NoVersion { version: version.chars().take(100).collect(), rule })
    }
}
