//! The scan result for one file.

use super::Package;

/// The approximate memory use of a package, excluding its strings.
const PACKAGE: usize = 200;

/// The distribution and packages found in one file.
#[derive(Debug, Default)]
pub(super) struct FileFindings {
    pub(super) distribution: Option<(String, String)>,
    pub(super) packages: Vec<Package>,
    /// Descriptions of what could not be parsed.
    pub(super) unread: Vec<String>,
}

impl FileFindings {
    pub(super) fn unread(why: &str) -> Self {
        Self { unread: vec![why.to_owned()], ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.distribution.is_none() && self.packages.is_empty() && self.unread.is_empty()
    }

    pub(super) fn size(&self) -> usize {
        let functions = self.packages.first().and_then(|it| it.functions.as_ref());
        let package = |it: &Package| {
            let source = it.source.as_ref().map_or(0, |(name, version)| name.len() + version.len());
            PACKAGE + it.name.len() + it.version.len() + source
        };
        self.packages.iter().map(package).sum::<usize>()
            + self.unread.iter().map(String::len).sum::<usize>()
            + functions.map_or(0, |it| it.0.len())
    }
}
