//! Matches a server against Vaultyard's own version table, which lists advisories months before OSV does.

use jiff::Timestamp;
use vaultyard_model::{Software, Version};

/// An advisory in Vaultyard's version table. The table has no ratings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuiltInAdvisory {
    /// The advisory's id.
    pub id: &'static str,
    /// The affected server.
    pub software: Software,
    /// The first fixed release of each minor version, in ascending order. Earlier minor versions count as affected.
    pub fixed: Vec<Version>,
    /// The start of the day on which the fixes were released.
    pub released: Timestamp,
}

impl BuiltInAdvisory {
    /// Returns the release that fixes this version, or `None` if it is not affected.
    pub(super) fn fix_for(&self, version: &Version) -> Option<&Version> {
        self.fixed.iter().find(|fix| fix.minor() >= version.minor()).filter(|fix| version < *fix)
    }

    /// Returns whether the fix was released in this version, or in an earlier patch of it.
    pub(super) fn is_patched_in(&self, version: &Version) -> bool {
        self.fixed.iter().any(|fix| fix.minor() == version.minor() && fix <= version)
    }
}
