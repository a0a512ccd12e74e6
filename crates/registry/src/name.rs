//! Parses image references.

use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use crate::digest::Digest;

/// The default registry for names without a host, as in Docker.
const DOCKER: &str = "docker.io";
const LATEST: &str = "latest";
const EXPECTED_DIGEST: &str = "expected sha256: and 64 hexadecimal digits after @";
/// The other names of Docker Hub.
const DOCKER_ALIASES: [&str; 2] = ["index.docker.io", "registry-1.docker.io"];
/// The prefixes of image names, as in skopeo and Podman (containers-transports(5)).
const REGISTRY: &str = "docker://";
const LAYOUT: &str = "oci:";
const ARCHIVES: [&str; 2] = ["oci-archive:", "docker-archive:"];
const ENGINES: [&str; 2] = ["docker-daemon:", "containers-storage:"];
/// The file name endings of archives.
const ARCHIVE_ENDINGS: [&str; 6] = [".tar", ".tgz", ".tar.gz", ".tar.zst", ".tar.xz", ".tar.bz2"];

/// A reference to an image in a registry, a directory or an archive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImageName {
    /// An image in a registry: `[docker://]HOST/REPOSITORY[:TAG|@DIGEST]`.
    Registry(Remote),
    /// An image in an OCI layout or a `docker save` archive: `oci:PATH[:TAG|@DIGEST]`.
    Layout {
        /// The directory or archive.
        path: PathBuf,
        /// The image's tag or digest, or `None` for the only image. In an archive, the tag may be `REPOSITORY:TAG`.
        version: Option<Version>,
        /// Whether the prefix specifies an archive.
        is_archive: bool,
    },
}

/// An image in a registry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remote {
    /// The registry, with its port if it is not the default.
    pub host: String,
    /// The repository name.
    pub repository: String,
    /// The tag or digest.
    pub version: Version,
}

/// The tag or digest that selects an image in a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Version {
    /// A tag, optionally pinned to a digest.
    Tag(String, Option<Digest>),
    /// An immutable digest.
    Digest(Digest),
}

/// An error parsing an image reference.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a valid image reference: {why}")]
pub struct NoImage {
    text: String,
    why: &'static str,
}

impl Version {
    /// Returns the reference for API paths, preferring the digest.
    pub fn reference(&self) -> String {
        match self {
            Self::Tag(tag, None) => tag.clone(),
            Self::Tag(_, Some(digest)) | Self::Digest(digest) => digest.to_string(),
        }
    }
}

impl FromStr for ImageName {
    type Err = NoImage;

    fn from_str(text: &str) -> Result<Self, NoImage> {
        parse(text).map_err(|why| NoImage { text: text.chars().take(200).collect(), why })
    }
}

fn parse(text: &str) -> Result<ImageName, &'static str> {
    let (rest, digest) = match text.rsplit_once('@') {
        Some((rest, digest)) if digest.starts_with("sha256:") => {
            (rest, Some(digest.parse().map_err(|_| EXPECTED_DIGEST)?))
        }
        _ => (text, None),
    };
    let local = |(path, tag): (&str, Option<&str>), is_archive| match path {
        "" => Err("the path is missing; expected oci:PATH or oci:PATH:TAG"),
        _ => Ok(ImageName::Layout { path: path.into(), version: version(tag, digest), is_archive }),
    };
    if let Some(rest) = rest.strip_prefix(REGISTRY) {
        remote(rest, digest)
    } else if let Some(rest) = rest.strip_prefix(LAYOUT) {
        local(split_tag(rest), false)
    } else if let Some(rest) = ARCHIVES.iter().find_map(|it| rest.strip_prefix(it)) {
        local(rest.split_once(':').map_or((rest, None), |(path, name)| (path, Some(name))), true)
    } else if ENGINES.iter().any(|it| rest.starts_with(it)) {
        Err(
            "a container engine's storage cannot be read; use `docker save -o FILE`, then docker-archive:FILE",
        )
    } else if rest.contains("://") {
        Err("expected HOST/REPOSITORY[:TAG] without a URL scheme, or oci:PATH")
    } else if is_path(rest, digest.is_some()) {
        local(split_tag(rest), false)
    } else {
        remote(rest, digest)
    }
}

fn remote(text: &str, digest: Option<Digest>) -> Result<ImageName, &'static str> {
    if text.contains('@') {
        return Err(EXPECTED_DIGEST);
    }
    let (rest, tag) = match text.rsplit_once(':') {
        Some((rest, tag)) if !tag.contains('/') => (rest, Some(tag)),
        _ => (text, None),
    };
    if tag.is_some_and(|tag| !is_tag(tag)) {
        return Err("a tag must be 1 to 128 letters, digits or . _ - and not start with . or -");
    }
    let (host, repository) = match rest.split_once('/') {
        Some((host, path)) if is_host(host) => (canonical_host(host), path),
        None if rest == "localhost" || rest.parse::<IpAddr>().is_ok() => {
            return Err("the repository is missing; expected HOST/REPOSITORY");
        }
        _ => (DOCKER, rest),
    };
    if repository.len() > 255 || !repository.split('/').all(is_part) {
        return Err("expected HOST/REPOSITORY in lower case, with :TAG or @DIGEST, or oci:PATH");
    }
    let is_official = host == DOCKER && !repository.contains('/');
    let repository = format!("{}{repository}", if is_official { "library/" } else { "" });
    let version = version(tag, digest).unwrap_or_else(|| Version::Tag(LATEST.to_owned(), None));
    Ok(ImageName::Registry(Remote { host: host.to_owned(), repository, version }))
}

fn version(tag: Option<&str>, digest: Option<Digest>) -> Option<Version> {
    tag.map(|tag| Version::Tag(tag.to_owned(), digest)).or(digest.map(Version::Digest))
}

/// Splits `PATH[:TAG]`. A tag has no slash, so a path whose last part contains a colon must be followed by a tag.
fn split_tag(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once(':') {
        Some((path, tag)) if is_tag(tag) => (path, Some(tag)),
        _ => (text, None),
    }
}

/// Returns whether a name without a prefix is written like a file path.
fn is_path(text: &str, has_digest: bool) -> bool {
    let (path, tag) = split_tag(text);
    // A repository may end with `.tar`, but then its name is complete.
    let has_host = path.split_once('/').is_some_and(|(host, _)| is_host(host));
    let is_complete = has_host && (tag.is_some() || has_digest);
    text.starts_with(['/', '.']) || (has_archive_ending(Path::new(path)) && !is_complete)
}

pub(crate) fn has_archive_ending(path: &Path) -> bool {
    let path = path.to_string_lossy().to_ascii_lowercase();
    ARCHIVE_ENDINGS.iter().any(|ending| path.ends_with(ending))
}

/// Returns `docker.io` for every name of Docker Hub, and any other host unchanged.
pub(crate) fn canonical_host(host: &str) -> &str {
    if DOCKER_ALIASES.contains(&host) { DOCKER } else { host }
}

/// Applies Docker's and Podman's rule for a host. Anything else is part of the repository name.
fn is_host(text: &str) -> bool {
    let name = match text.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => text,
    };
    let is_label =
        |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
    let address = name.strip_prefix('[').and_then(|it| it.strip_suffix(']'));
    let is_name = name.strip_suffix('.').unwrap_or(name).split('.').all(is_label);
    (text.contains(['.', ':']) || text == "localhost")
        && (is_name || address.is_some_and(|it| it.parse::<IpAddr>().is_ok()))
}

/// Returns whether the text is a valid tag (OCI distribution specification, "Pulling manifests").
pub(crate) fn is_tag(text: &str) -> bool {
    let is_word = |it: u8| it.is_ascii_alphanumeric() || it == b'_';
    (1..=128).contains(&text.len())
        && text.bytes().next().is_some_and(is_word)
        && text.bytes().all(|it| is_word(it) || b".-".contains(&it))
}

fn is_part(text: &str) -> bool {
    let is_plain = |it: u8| it.is_ascii_lowercase() || it.is_ascii_digit();
    let ends = [text.bytes().next(), text.bytes().next_back()];
    ends.into_iter().all(|it| it.is_some_and(is_plain))
        && text.bytes().all(|it| is_plain(it) || b"._-".contains(&it))
}

/// Formats the suffix of an image's name, including its separator.
impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Tag(tag, None) => write!(f, ":{tag}"),
            Self::Tag(tag, Some(digest)) => write!(f, ":{tag}@{digest}"),
            Self::Digest(digest) => write!(f, "@{digest}"),
        }
    }
}

impl fmt::Display for Remote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}{}", self.host, self.repository, self.version)
    }
}

impl fmt::Display for ImageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Registry(remote) => remote.fmt(f),
            Self::Layout { path, version, is_archive } => {
                let prefix = if *is_archive { ARCHIVES[0] } else { LAYOUT };
                write!(f, "{prefix}{}", path.display())?;
                version.as_ref().map_or(Ok(()), |version| version.fmt(f))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_read_as_docker_and_podman_read_them() {
        let digest = Digest::compute(b"");
        for (text, whole) in [
            ("vault", "docker.io/library/vault:latest".to_owned()),
            ("openbao/openbao:2.7.2", "docker.io/openbao/openbao:2.7.2".to_owned()),
            ("localhost/a", "localhost/a:latest".to_owned()),
            ("127.0.0.1:5000/a/b:c", "127.0.0.1:5000/a/b:c".to_owned()),
            (&format!("ghcr.io/a/b@{digest}"), format!("ghcr.io/a/b@{digest}")),
            (&format!("ghcr.io/a/b:c@{digest}"), format!("ghcr.io/a/b:c@{digest}")),
            ("docker.io/vault:1", "docker.io/library/vault:1".to_owned()),
            ("index.docker.io/vault", "docker.io/library/vault:latest".to_owned()),
            ("docker://[::1]:5000/a:1", "[::1]:5000/a:1".to_owned()),
            ("r.example/a.tar:1", "r.example/a.tar:1".to_owned()),
            (&format!("oci:a@b@{digest}"), format!("oci:a@b@{digest}")),
            ("docker-archive:a.tar:r.example/a:1", "oci-archive:a.tar:r.example/a:1".to_owned()),
            ("oci:/tmp/image", "oci:/tmp/image".to_owned()),
            ("oci:image.tar:v1", "oci:image.tar:v1".to_owned()),
        ] {
            assert_eq!(text.parse::<ImageName>().unwrap().to_string(), whole);
        }
        for wrong in [
            "",
            "A/b",
            "ghcr.io/",
            "a:",
            "a:b c",
            "a@sha256:1",
            "oci:",
            "a/../b",
            "a//b",
            "127.0.0.1:5000",
            "dir:/tmp/image",
            "https://r.example/a",
            "docker-daemon:a:1",
            "docker://./a",
        ] {
            assert!(wrong.parse::<ImageName>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_path_is_never_a_host_or_a_repository() {
        for path in [".", "./a", "../a/b:1", "/a", "a.tar", "a/b.tar.gz:1", "v1.2/a.tar"] {
            assert_eq!(path.parse::<ImageName>().unwrap().to_string(), format!("oci:{path}"));
        }
    }
}
