//! The sources of vulnerability data, and the packages that each covers.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::inventory::{Ecosystem, Inventory};

/// A source of advisories or exploit data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Source {
    /// Go modules, and Go itself.
    Go,
    /// Alpine Linux packages.
    Alpine,
    /// Debian packages.
    Debian,
    /// Ubuntu packages.
    Ubuntu,
    /// Red Hat Enterprise Linux and its Universal Base Images.
    RedHat,
    /// AlmaLinux packages.
    AlmaLinux,
    /// Rocky Linux packages.
    RockyLinux,
    /// Rust crates from crates.io.
    CratesIo,
    /// Known exploited vulnerabilities: CISA's KEV catalogue.
    Exploited,
    /// Exploit probabilities: FIRST's EPSS.
    Likelihood,
}

/// An error parsing the name of a [`Source`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown advisory source {0:?}; use one of: {names}", names = names())]
pub struct NoSource(String);

fn names() -> String {
    Source::ALL.map(Source::as_str).join(", ")
}

impl Source {
    /// All sources.
    pub const ALL: [Self; 10] = [
        Self::Go,
        Self::Alpine,
        Self::Debian,
        Self::Ubuntu,
        Self::RedHat,
        Self::AlmaLinux,
        Self::RockyLinux,
        Self::CratesIo,
        Self::Exploited,
        Self::Likelihood,
    ];

    /// The sources of a first update, which cover the default images of OpenBao, Vault and Vaultyard.
    pub const DEFAULT: [Self; 6] =
        [Self::Go, Self::Alpine, Self::Debian, Self::CratesIo, Self::Exploited, Self::Likelihood];

    /// Returns whether OSV publishes this source.
    pub const fn is_of_osv(self) -> bool {
        !matches!(self, Self::Exploited | Self::Likelihood)
    }

    /// Returns the source's name, which for advisories is the OSV ecosystem.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Go => "Go",
            Self::Alpine => "Alpine",
            Self::Debian => "Debian",
            Self::Ubuntu => "Ubuntu",
            Self::RedHat => "Red Hat",
            Self::AlmaLinux => "AlmaLinux",
            Self::RockyLinux => "Rocky Linux",
            Self::CratesIo => "crates.io",
            Self::Exploited => "KEV",
            Self::Likelihood => "EPSS",
        }
    }

    /// Returns the sources that cover an image's packages.
    pub fn for_inventory(inventory: &Inventory) -> BTreeSet<Self> {
        let ecosystems: BTreeSet<_> = inventory.packages.iter().map(|it| it.ecosystem).collect();
        let source = |ecosystem| Self::for_packages(ecosystem, inventory.distribution.as_ref());
        ecosystems.into_iter().filter_map(source).map(|(source, _)| source).collect()
    }

    /// Returns the path of the source's file.
    pub(super) fn path(self, folder: &Path) -> PathBuf {
        folder.join(self.file())
    }

    /// Returns the path of the empty file that exists until the source's first download has succeeded.
    pub(super) fn pending(self, folder: &Path) -> PathBuf {
        self.path(folder).with_extension("pending")
    }

    pub(super) fn file(self) -> String {
        format!("{}.advisories", self.as_str().replace(' ', ""))
    }

    /// Returns the ecosystem that orders this source's versions, if any.
    pub(super) fn rule(self) -> Option<Ecosystem> {
        match self {
            Self::Go => Some(Ecosystem::Go),
            Self::Alpine => Some(Ecosystem::Alpine),
            Self::Debian | Self::Ubuntu => Some(Ecosystem::Debian),
            Self::RedHat | Self::AlmaLinux | Self::RockyLinux => Some(Ecosystem::Rpm),
            Self::CratesIo => Some(Ecosystem::Rust),
            Self::Exploited | Self::Likelihood => None,
        }
    }

    /// Maps an OSV ecosystem, such as `Debian:12` or `Red Hat:enterprise_linux:9::baseos`, to a source and release.
    /// Returns `None` for unsupported ones, such as those that need a subscription.
    pub(super) fn from_ecosystem(name: &str) -> Option<(Self, String)> {
        let (first, rest) = name.split_once(':').unwrap_or((name, ""));
        let source =
            Self::ALL.into_iter().find(|it| it.as_str() == first && it.rule().is_some())?;
        let release = match source {
            Self::RedHat => rest.strip_prefix("enterprise_linux:")?,
            _ => rest,
        };
        source.release(release.split(':').next()?.trim_start_matches('v')).map(|it| (source, it))
    }

    /// Returns the source and release for this ecosystem in this distribution, which is named as in `os-release`.
    pub(crate) fn for_packages(
        ecosystem: Ecosystem,
        distribution: Option<&(String, String)>,
    ) -> Option<(Self, String)> {
        let (name, version) = distribution.map_or(("", ""), |it| (it.0.as_str(), it.1.as_str()));
        let source = match (ecosystem, name) {
            (Ecosystem::Go, _) => Self::Go,
            (Ecosystem::Rust, _) => Self::CratesIo,
            (Ecosystem::Alpine, "alpine") => Self::Alpine,
            (Ecosystem::Debian, "debian") => Self::Debian,
            (Ecosystem::Debian, "ubuntu") => Self::Ubuntu,
            (Ecosystem::Rpm, "rhel") => Self::RedHat,
            (Ecosystem::Rpm, "almalinux") => Self::AlmaLinux,
            (Ecosystem::Rpm, "rocky") => Self::RockyLinux,
            _ => return None,
        };
        source.release(version).map(|it| (source, it))
    }

    /// Returns a release's name in advisories: two version components for Alpine and Ubuntu, and one for the others.
    fn release(self, version: &str) -> Option<String> {
        let parts = match self {
            Self::Go | Self::CratesIo => return Some(self.as_str().to_owned()),
            Self::Alpine | Self::Ubuntu => 2,
            _ => 1,
        };
        let numbers: Vec<_> = version.split('.').take(parts).collect();
        let is_number = |it: &&str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_digit());
        (numbers.len() == parts && numbers.iter().all(is_number))
            .then(|| format!("{}:{}", self.as_str(), numbers.join(".")))
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Source {
    type Err = NoSource;

    fn from_str(text: &str) -> Result<Self, NoSource> {
        let found = Self::ALL.into_iter().find(|it| it.as_str().eq_ignore_ascii_case(text));
        found.ok_or_else(|| NoSource(text.chars().take(100).collect()))
    }
}
