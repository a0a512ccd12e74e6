//! Parses image references.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;

use crate::digest::Digest;

/// The default registry for names without a host, as in Docker.
const DOCKER: &str = "docker.io";
const LATEST: &str = "latest";
/// The prefix of an OCI layout's name.
const LAYOUT: &str = "oci:";

/// A reference to an image in a registry or an OCI layout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImageName {
    /// An image in a registry: `HOST/REPOSITORY[:TAG|@DIGEST]`.
    Registry(Remote),
    /// An image in an OCI layout: `oci:PATH[:TAG]`.
    Layout {
        /// The directory or archive.
        path: PathBuf,
        /// The image's tag, or `None` if the layout has only one image.
        tag: Option<String>,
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
        let wrong = |why| NoImage { text: text.chars().take(200).collect(), why };
        if let Some(rest) = text.strip_prefix(LAYOUT) {
            // A tag has no slash. A path that contains a colon must be followed by a tag.
            let (path, tag) = match rest.rsplit_once(':') {
                Some((path, tag)) if is_tag(tag) => (path, Some(tag.to_owned())),
                _ => (rest, None),
            };
            if path.is_empty() {
                return Err(wrong("expected oci:PATH or oci:PATH:TAG"));
            }
            return Ok(Self::Layout { path: path.into(), tag });
        }
        let (rest, digest) = match text.split_once('@') {
            None => (text, None),
            Some((rest, digest)) => {
                let digest = digest
                    .parse()
                    .map_err(|_| wrong("expected sha256: and 64 hexadecimal digits after @"))?;
                (rest, Some(digest))
            }
        };
        let (rest, tag) = match rest.rsplit_once(':') {
            Some((rest, tag)) if !tag.contains('/') => (rest, Some(tag)),
            _ => (rest, None),
        };
        if tag.is_some_and(|tag| !is_tag(tag)) {
            return Err(wrong(
                "a tag must be 1 to 128 letters, digits or . _ - and not start with . or -",
            ));
        }
        let (host, repository) = match rest.split_once('/') {
            Some((host, path)) if is_host(host) => (host.to_owned(), path.to_owned()),
            Some(_) => (DOCKER.to_owned(), rest.to_owned()),
            None if rest == "localhost" || rest.parse::<IpAddr>().is_ok() => {
                return Err(wrong("the repository is missing; expected HOST/REPOSITORY"));
            }
            None => (DOCKER.to_owned(), format!("library/{rest}")),
        };
        if repository.len() > 255 || !repository.split('/').all(is_part) {
            return Err(wrong("expected HOST/REPOSITORY in lower case, with :TAG or @DIGEST"));
        }
        let version = match (tag, digest) {
            (None, Some(digest)) => Version::Digest(digest),
            (tag, digest) => Version::Tag(tag.unwrap_or(LATEST).to_owned(), digest),
        };
        Ok(Self::Registry(Remote { host, repository, version }))
    }
}

/// Applies Docker's and Podman's rule for a host. Anything else is part of the repository name.
fn is_host(text: &str) -> bool {
    (text.contains(['.', ':']) || text == "localhost")
        && text.bytes().all(|it| it.is_ascii_alphanumeric() || b".-:[]".contains(&it))
}

/// Returns whether the text is a valid tag (OCI distribution specification, "Pulling manifests").
fn is_tag(text: &str) -> bool {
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

impl fmt::Display for Remote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, repository, version } = self;
        match version {
            Version::Tag(tag, None) => write!(f, "{host}/{repository}:{tag}"),
            Version::Tag(tag, Some(digest)) => write!(f, "{host}/{repository}:{tag}@{digest}"),
            Version::Digest(digest) => write!(f, "{host}/{repository}@{digest}"),
        }
    }
}

impl fmt::Display for ImageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Registry(remote) => remote.fmt(f),
            Self::Layout { path, tag: None } => write!(f, "{LAYOUT}{}", path.display()),
            Self::Layout { path, tag: Some(tag) } => write!(f, "{LAYOUT}{}:{tag}", path.display()),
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
        ] {
            assert!(wrong.parse::<ImageName>().is_err(), "{wrong}");
        }
    }
}
