//! The values that the templates need, from flags or prompts.

use std::path::Path;

use clap::ValueEnum;
use vaultyard_manifest::{BUILT_IN, Target};
use vaultyard_model::Version;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, Kind};

use super::approvers;
use super::cloud::Cloud;
use super::flags::{self, Flag, IMAGE, Prompt, SERVER_IMAGE};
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
    pub(super) cloud: Option<Cloud>,
    pub(super) backup: Option<super::backup::Backup>,
}

impl Values {
    /// Validates the arguments, and asks for the required values that they lack.
    pub(super) fn new(
        arguments: &Init,
        platform: Platform,
        root: &Path,
        prompt: Prompt<'_>,
    ) -> Result<Self, Failure> {
        let Init { image, server_image, .. } = arguments;
        validate_flags(arguments, platform)?;
        let root = root.to_str().ok_or_else(|| {
            let what = format!("cannot use {}: the path is not valid UTF-8", root.display());
            Failure::text(Kind::BadInput, what).hint("choose another directory")
        })?;
        let version = version(arguments.server_version.as_deref())?;
        let approvers = arguments.approver.iter().map(|it| approvers::given(it));
        let approvers = approvers.collect::<Result<Vec<_>, _>>()?;

        let require = |flag: Flag, given: &Option<String>| flag.require(given.as_deref(), prompt);
        let images = || -> Result<_, Failure> {
            Ok([require(IMAGE, image)?, require(SERVER_IMAGE, server_image)?])
        };
        let has_images = !matches!(platform, Platform::Local | Platform::Gke)
            || image.is_some()
            || server_image.is_some();
        Ok(Self {
            platform,
            root: root.to_owned(),
            version,
            requires_approval: !approvers.is_empty(),
            approvers,
            backup: super::backup::Backup::new(arguments)?,
            cloud: Cloud::new(arguments, platform, prompt)?,
            images: has_images.then(images).transpose()?,
        })
    }
}

/// Reports a flag that is invalid or belongs to another platform, before the first question is asked.
fn validate_flags(arguments: &Init, platform: Platform) -> Result<(), Failure> {
    use Platform::{Aks, Eks, Gke, Kubernetes, Openshift};
    let on_kubernetes = &[Kubernetes, Gke, Eks, Aks, Openshift];
    let region = if platform == Eks { flags::AWS_REGION } else { flags::REGION };
    let all: [(Flag, _, &[Platform]); 12] = [
        (flags::S3_BUCKET, &arguments.s3_bucket, &[Kubernetes, Openshift]),
        (IMAGE, &arguments.image, on_kubernetes),
        (SERVER_IMAGE, &arguments.server_image, on_kubernetes),
        (flags::PROJECT, &arguments.project, &[Gke]),
        (region, &arguments.region, &[Gke, Eks]),
        (flags::DOMAIN, &arguments.domain, &[Gke, Eks, Aks, Openshift]),
        (flags::EMAIL, &arguments.email, &[Gke, Aks]),
        (flags::MANAGED_ZONE, &arguments.managed_zone, &[Gke]),
        (flags::ACCOUNT, &arguments.account, &[Eks]),
        (flags::HOSTED_ZONE, &arguments.hosted_zone, &[Eks]),
        (flags::SUBSCRIPTION, &arguments.subscription, &[Aks]),
        (flags::RESOURCE_GROUP, &arguments.resource_group, &[Aks]),
    ];
    for (flag, given, platforms) in all {
        let Some(text) = given else { continue };
        if !platforms.contains(&platform) {
            let names = platforms
                .iter()
                .filter_map(|it| Some(it.to_possible_value()?.get_name().to_owned()));
            let what = format!("cannot use {} on this platform", flag.name);
            let hint =
                format!("omit it, or pass --platform {}", Vec::from_iter(names).join(" or "));
            return Err(Failure::text(Kind::BadInput, what).hint(hint));
        }
        flag.validate(text)?;
    }
    Ok(())
}

fn version(given: Option<&str>) -> Result<Version, Failure> {
    let Some(text) = given else {
        let built_in = vaultyard_manifest::parse("built-in", BUILT_IN, Target::Local);
        return Ok(built_in.map_err(|it| RuntimeError::Document(it).bad_input())?.servers.version);
    };
    Version::new(text).map_err(|why| {
        Failure::text(Kind::BadInput, format!("cannot use --server-version: {text:?} {why}"))
    })
}
