//! Resolves the images of a request: pinned by digest, copied to the document's mirror, and checked against its
//! policy.

pub mod admission;
pub mod verdict;

use std::path::PathBuf;
use std::time::Duration;

use vaultyard_model::Cluster;
use vaultyard_model::cluster::Repository;
use vaultyard_registry::ImageName;
use vaultyard_registry::client::Registries;
use vaultyard_registry::name::{Remote, Version};
use vaultyard_registry::store::Image;
use vaultyard_render::kubernetes::{Ports, Release};
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::progress::Progress;

/// The images to run on Kubernetes, and how to reach their registries and advisories.
#[derive(Debug, Clone, Default)]
pub struct ImageOptions {
    /// Vaultyard's own image.
    pub image: Option<String>,
    /// The servers' image.
    pub server_image: Option<String>,
    /// The registries to reach without TLS.
    pub plain_http: Vec<String>,
    /// Additional CA certificates for registries.
    pub registry_ca: Option<PathBuf>,
    /// The advisories directory.
    pub advisories: Option<PathBuf>,
}

impl ImageOptions {
    /// Returns a client for registries.
    pub fn registries(&self) -> Result<Registries, Failure> {
        vaultyard_runtime::images::registries(&self.plain_http, self.registry_ca.as_deref())
    }
}

/// The timeout for resolving a tag at a registry.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
/// The component that runs each image, and the flag that specifies the image.
const OWN: (&str, &str) = ("the controllers", "--image");
const OF_SERVERS: (&str, &str) = ("the servers", "--server-image");

/// Returns the specified images, and requires a digest for each.
pub fn release(images: &ImageOptions) -> Result<Release, Failure> {
    let image = |given: &Option<String>, (whose, flag): (&str, &str)| {
        let image = named(given, whose, flag)?;
        if has_digest(&image) {
            return Ok(image);
        }
        Err(Failure::text(Kind::BadInput, format!("{flag} {image} has no digest"))
            .hint("a tag can be moved to another image; use REPOSITORY@sha256:DIGEST"))
    };
    Ok(Release {
        vaultyard: image(&images.image, OWN)?,
        server: image(&images.server_image, OF_SERVERS)?,
        ports: Ports::default(),
        platform: Default::default(),
    })
}

/// Returns the image references that will run, in the document's mirror if it has one. Copies nothing.
pub(crate) async fn planned(images: &ImageOptions, cluster: &Cluster) -> Result<Release, Failure> {
    let mut release = by_digest(images).await?;
    refuse_file_capabilities(&release, cluster)?;
    if let Some(mirror) = &cluster.images.mirror {
        for image in [&mut release.vaultyard, &mut release.server] {
            *image = in_mirror(image, mirror)?.to_string();
        }
    }
    Ok(release)
}

/// Copies the images to the mirror, checks them against the document's policy, and returns their references.
pub(crate) async fn admitted(
    images: &ImageOptions,
    cluster: &Cluster,
    progress: &Progress,
) -> Result<Release, Failure> {
    let mut release = by_digest(images).await?;
    refuse_file_capabilities(&release, cluster)?;
    if cluster.images.mirror.is_none() && cluster.images.policy.is_none() {
        return Ok(release);
    }
    let mut admission = admission::Admission::open(images, &cluster.images, progress)?;
    for image in [&mut release.vaultyard, &mut release.server] {
        progress.waiting(format!("checking the image {image}"));
        *image = admission.admit(image).await?;
        progress.done(format!("the image {image} is allowed"));
    }
    Ok(release)
}

/// Refuses the official images whose binary requires `IPC_LOCK`, which the pods drop (hashicorp/vault#31919).
fn refuse_file_capabilities(release: &Release, cluster: &Cluster) -> Result<(), Failure> {
    let version = cluster.servers.version.to_string();
    if release.server.contains("hashicorp/vault")
        && ["1.19.17", "1.20.11", "1.21.6", "2.0.1"].contains(&version.as_str())
    {
        let message = format!(
            "cannot run the official image of Vault {version}: its binary requires the capability IPC_LOCK"
        );
        return Err(Failure::text(Kind::BadInput, message).hint("use the next patch release"));
    }
    Ok(())
}

/// Returns the specified images. For a tag, the error suggests the digest that it currently points to.
async fn by_digest(images: &ImageOptions) -> Result<Release, Failure> {
    let refused = match release(images) {
        Ok(release) => return Ok(release),
        Err(refused) => refused,
    };
    let (Some(own), Some(of_servers)) = (&images.image, &images.server_image) else {
        return Err(refused);
    };
    let Some(tagged) = [own, of_servers].into_iter().find(|image| !has_digest(image)) else {
        return Err(refused);
    };
    Err(match tokio::time::timeout(LOOKUP_TIMEOUT, look_up(images, tagged)).await {
        Ok(Some(image)) => {
            refused.hint(format!("a tag can be moved to another image; use {image}"))
        }
        _ => refused,
    })
}

/// Resolves a tag to a reference by digest. Returns `None` if the lookup fails.
async fn look_up(images: &ImageOptions, tagged: &str) -> Option<Remote> {
    let name: ImageName = tagged.parse().ok()?;
    let image = Image::new(&name, &images.registries().ok()?).await.ok()?;
    let (found, _) = image.resolve().await.ok()?;
    let ImageName::Registry(remote) = name else { return None };
    Some(Remote { version: Version::Digest(found.digest), ..remote })
}

fn named(given: &Option<String>, whose: &str, flag: &str) -> Result<String, Failure> {
    // Kubernetes does not accept the prefix.
    let given = given.as_deref().map(|text| text.trim_start_matches("docker://").to_owned());
    given.filter(|text| !text.is_empty()).ok_or_else(|| {
        Failure::text(Kind::BadInput, format!("no image is specified for {whose}"))
            .hint(format!("specify it by digest: {flag} REPOSITORY@sha256:DIGEST"))
    })
}

fn has_digest(image: &str) -> bool {
    let digest = image.rsplit_once("@sha256:").map(|(_, digest)| digest);
    digest.is_some_and(|it| it.len() == 64 && it.bytes().all(|it| it.is_ascii_hexdigit()))
}

/// Returns an image's reference in the mirror: the last component of its repository, and the same digest.
fn in_mirror(image: &str, mirror: &Repository) -> Result<Remote, Failure> {
    let name: ImageName = image.parse().map_err(bad_input)?;
    let not_there = || {
        Failure::text(
            Kind::BadInput,
            format!("cannot mirror {image}: expected a registry reference"),
        )
    };
    let ImageName::Registry(Remote { repository, version, .. }) = name else {
        return Err(not_there());
    };
    let last = repository.rsplit('/').next().unwrap_or_default();
    let (host, path) = mirror.as_str().split_once('/').ok_or_else(not_there)?;
    let version = match version {
        Version::Tag(_, Some(digest)) => Version::Digest(digest),
        other => other,
    };
    Ok(Remote { host: host.to_owned(), repository: format!("{path}/{last}"), version })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_keeps_its_last_name_and_digest_in_the_mirror() {
        let mirror = Repository::new("registry.example.com/vault").unwrap();
        let digest = "sha256:681e2575ca858e2910df90435846b00a3b14c6babe33bff93dc0b1ea0100aa2e";
        for from in ["ghcr.io/openbao/openbao", "127.0.0.1:5000/openbao", "ghcr.io/x/openbao:2.7.2"]
        {
            let found = in_mirror(&format!("{from}@{digest}"), &mirror).unwrap().to_string();
            assert_eq!(found, format!("registry.example.com/vault/openbao@{digest}"));
        }
    }
}
