//! The values that the templates need, from flags or prompts.

use std::path::Path;

use vaultyard_manifest::{BUILT_IN, Target};
use vaultyard_model::Version;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Failure, Kind, bad_input};

use super::approvers;
use super::flags::{
    DOMAIN, EMAIL, Flag, IMAGE, MANAGED_ZONE, PROJECT, Prompt, REGION, SERVER_IMAGE,
};
use crate::arguments::{Init, Platform};

/// The validated input of `init`.
pub(super) struct Values {
    pub(super) platform: Platform,
    /// The absolute path of the repository.
    pub(super) root: String,
    pub(super) version: Version,
    /// The lines of the approvers file.
    pub(super) approvers: Vec<String>,
    pub(super) requires_approval: bool,
    /// Vaultyard's image and the servers' image.
    pub(super) images: Option<[String; 2]>,
    pub(super) google: Option<Google>,
}

/// The values that only GKE needs.
pub(super) struct Google {
    pub(super) project: String,
    pub(super) region: String,
    pub(super) domain: String,
    pub(super) email: String,
    pub(super) managed_zone: Option<String>,
}

impl Values {
    /// Validates the arguments, and asks for the required values that they lack.
    pub(super) fn new(
        arguments: &Init,
        platform: Platform,
        root: &Path,
        prompt: Prompt<'_>,
    ) -> Result<Self, Failure> {
        let Init { image, server_image, project, region, domain, email, managed_zone, .. } =
            arguments;
        let (is_local, is_gke) = (platform == Platform::Local, platform == Platform::Gke);
        for (flag, given, applies, platforms) in [
            (IMAGE, image, !is_local, "kubernetes or gke"),
            (SERVER_IMAGE, server_image, !is_local, "kubernetes or gke"),
            (PROJECT, project, is_gke, "gke"),
            (REGION, region, is_gke, "gke"),
            (DOMAIN, domain, is_gke, "gke"),
            (EMAIL, email, is_gke, "gke"),
            (MANAGED_ZONE, managed_zone, is_gke, "gke"),
        ] {
            match given {
                Some(_) if !applies => {
                    let what = format!("cannot use {} on this platform", flag.name);
                    let hint = format!("omit it, or pass --platform {platforms}");
                    return Err(Failure::text(Kind::BadInput, what).hint(hint));
                }
                // An invalid flag is reported before the first question.
                Some(text) => flag.validate(text)?,
                None => {}
            }
        }
        let root = root.to_str().ok_or_else(|| {
            let what = format!("cannot use {}: the path is not valid UTF-8", root.display());
            Failure::text(Kind::BadInput, what).hint("choose another directory")
        })?;
        let version = version(arguments.server_version.as_deref())?;
        let approvers = arguments.approver.iter().map(|it| approvers::given(it));
        let approvers = approvers.collect::<Result<Vec<_>, _>>()?;

        let require = |flag: Flag, given: &Option<String>| flag.require(given.as_deref(), prompt);
        let google = || -> Result<_, Failure> {
            Ok(Google {
                project: require(PROJECT, project)?,
                region: require(REGION, region)?,
                domain: require(DOMAIN, domain)?,
                email: require(EMAIL, email)?,
                managed_zone: managed_zone.clone(),
            })
        };
        let images = || -> Result<_, Failure> {
            Ok([require(IMAGE, image)?, require(SERVER_IMAGE, server_image)?])
        };
        let has_images =
            platform == Platform::Kubernetes || image.is_some() || server_image.is_some();
        Ok(Self {
            platform,
            root: root.to_owned(),
            version,
            requires_approval: !approvers.is_empty(),
            approvers,
            google: is_gke.then(google).transpose()?,
            images: has_images.then(images).transpose()?,
        })
    }
}

impl Google {
    /// Returns the Artifact Registry repository that images are mirrored to.
    pub(super) fn mirror(&self) -> String {
        format!("{}-docker.pkg.dev/{}/vault", self.region, self.project)
    }
}

fn version(given: Option<&str>) -> Result<Version, Failure> {
    let Some(text) = given else {
        let built_in = vaultyard_manifest::parse("built-in", BUILT_IN, Target::Local);
        return Ok(built_in.map_err(|it| bad_input(RuntimeError::Document(it)))?.servers.version);
    };
    Version::new(text).map_err(|why| {
        Failure::text(Kind::BadInput, format!("cannot use --server-version: {text:?} {why}"))
    })
}
