//! Lists the packages in an image.

mod apk;
mod archive;
mod build_info;
mod compression;
mod crates;
mod dpkg;
mod file;
mod file_findings;
mod function_file;
mod function_names;
mod functions;
mod layer;
mod lines;
mod merge;
mod numbers;
mod os_release;
mod program;
mod refused;
mod rpm;
mod rpm_old;
mod sqlite;
mod standalone;
#[cfg(test)]
mod tests;
mod window;

pub use functions::NoFunctions;
pub use layer::{Layer, each_file, read_layer};
pub use refused::LayerError;
pub use standalone::read_program;

use jiff::Timestamp;
use vaultyard_registry::digest::Digest;

/// The packages found in one image for one platform.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Inventory {
    /// The digest of its manifest.
    pub image: Option<Digest>,
    /// The distribution and version from `os-release`, such as `debian` and `12`, or `alpine` and `3.23.1`.
    pub distribution: Option<(String, String)>,
    /// The packages, sorted.
    pub packages: Vec<Package>,
    /// The files that could not be parsed: the path, which is empty for a whole layer, and the reason.
    pub unread: Vec<(String, String)>,
}

/// A distribution package, Go module or crate.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Package {
    /// The ecosystem that the package belongs to.
    pub ecosystem: Ecosystem,
    /// Its name, such as `libssl3`, `golang.org/x/crypto` or `stdlib`.
    pub name: String,
    /// Its version in the ecosystem's notation, such as `3.0.17-1~deb12u2`, `v0.45.0` or `1.26.4`.
    pub version: String,
    /// The name and version of its source package, if advisories refer to that.
    pub source: Option<(String, String)>,
    /// The file that lists or contains it.
    pub path: String,
    /// The functions linked into that file, if it is a Go binary.
    pub functions: Option<Functions>,
    /// The origin of its code.
    pub origin: Origin,
}

/// The origin of a package's code, which determines how far its version can be trusted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// The release that its version names.
    Release,
    /// A commit at this time. Only a Go binary's main module records one.
    Commit(Timestamp),
    /// A directory in the repository of the Go binary's main module. Go ignores the version that `go.mod` requires for
    /// it, so that version is often stale (<https://go.dev/ref/mod#go-mod-file-replace>).
    SourceTree,
}

/// A package ecosystem, which determines the version ordering and the applicable advisories.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Ecosystem {
    /// apk packages, from the inventory's distribution.
    Alpine,
    /// dpkg, on Debian and Ubuntu.
    Debian,
    /// rpm packages.
    Rpm,
    /// Go modules, and `stdlib`.
    Go,
    /// Rust crates.
    Rust,
}

impl Ecosystem {
    /// Returns the display name.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Alpine => "Alpine",
            Self::Debian => "Debian",
            Self::Rpm => "RPM",
            Self::Go => "Go",
            Self::Rust => "Rust",
        }
    }

    /// Returns its package URL type (purl specification).
    pub(crate) const fn url_type(self) -> &'static str {
        match self {
            Self::Alpine => "apk",
            Self::Debian => "deb",
            Self::Rpm => "rpm",
            Self::Go => "golang",
            Self::Rust => "cargo",
        }
    }
}

/// A compact probabilistic set of a binary's functions. It has no false negatives, and a false positive rate of about
/// 1 in 65,536.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Functions(pub std::sync::Arc<[u8]>);
