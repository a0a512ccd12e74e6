//! Restricts a protected pipeline environment to approved releases. A [`Permit`] arrives as a `VaultCluster`
//! annotation. The accepted protection is stored with the accepted document, which outlives the `VaultCluster`.

use std::path::Path;

use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;
use vaultyard_api::object::VaultCluster;
use vaultyard_delivery::protection::{Permit, Permitted, Protection};
use vaultyard_delivery::release::{is_same_image, settings_digest};
use vaultyard_durable as durable;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::config_map::{self, PROTECTION_FILE};
use vaultyard_render::kubernetes::pod::DOCUMENT_FOLDER;
use vaultyard_render::kubernetes::{Names, Object, Release};
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, Reference};

pub use vaultyard_api::object::annotation::PERMIT;

/// A change to a protected environment was not approved.
#[derive(Debug, thiserror::Error)]
#[error("{environment} is a protected environment of the pipeline {pipeline}: {why}")]
pub struct NotApproved {
    /// The protected environment.
    pub environment: String,
    pipeline: String,
    why: String,
}

impl Advice for NotApproved {
    fn advice(&self) -> Option<String> {
        Some(format!(
            "run `vaultyard deliver` to deploy a release, or `vaultyard maintenance {}` to allow manual changes",
            self.environment
        ))
    }
}

/// Reads a cluster's accepted protection, or `None` if it is not protected.
pub async fn kept(api: &Api, names: &Names) -> Result<Option<Protection>, Failure> {
    let object = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
    let map = api.get(&object).await.map_err(failed)?.unwrap_or_default();
    let read = map["data"][PROTECTION_FILE].as_str().map(serde_json::from_str).transpose();
    read.map_err(cannot("read", format!("{PROTECTION_FILE} of {object}")))
}

/// Reads the protection in a server pod, where kubelet updates it within two minutes.
pub(crate) fn mounted() -> Result<Option<Protection>, Failure> {
    let file = Path::new(DOCUMENT_FOLDER).join(PROTECTION_FILE);
    let bytes = durable::read(&file).map_err(cannot("read", &file))?;
    bytes.as_deref().map(serde_json::from_slice).transpose().map_err(cannot("read", &file))
}

/// Adds the protection to the ConfigMap among these objects.
pub fn keep(
    protection: Option<&Protection>,
    names: &Names,
    workload: &mut [Object],
) -> Result<(), Failure> {
    if let Some(protection) = protection {
        let text = serde_json::to_string(protection).map_err(failed)?;
        config_map::add(workload, names, PROTECTION_FILE, &text);
    }
    Ok(())
}

/// The changes that a cluster currently allows.
pub struct Allowed {
    /// The protection that applies from this point on.
    pub protection: Option<Protection>,
    release: Result<Permitted, String>,
    is_in_maintenance: bool,
}

impl Allowed {
    /// Evaluates the permit in this `VaultCluster` against the previously accepted protection.
    pub fn new(before: Option<Protection>, object: &Value, now: Timestamp) -> Self {
        let text = VaultCluster::new(object).annotations.permit;
        let permit: Option<Permit> = text.and_then(|text| serde_json::from_str(text).ok());
        let release = permit.as_ref().ok_or_else(|| "no release was provided".to_owned());
        let release = release.and_then(|permit| permit.judge(before.as_ref(), now));
        let protection = release.as_ref().map_or(before, |it| it.protection.clone());
        let both = protection.as_ref().zip(permit);
        let is_in_maintenance = both.is_some_and(|(it, permit)| it.is_in_maintenance(&permit, now));
        Self { protection, release, is_in_maintenance }
    }

    /// Refuses manual operations that cannot be part of a release, such as a restore.
    pub fn by_hand(&self) -> Result<(), Failure> {
        self.refuse("no maintenance is approved")
    }

    /// Refuses a document that is neither already accepted nor the release's.
    pub fn document(&self, followed: Option<&Cluster>, wanted: &Cluster) -> Result<(), Failure> {
        let is_it = |release: &Permitted| {
            let text = release.document.to_string();
            vaultyard_manifest::parse("the release", text, Target::Kubernetes)
                .is_ok_and(|it| it == *wanted)
        };
        match &self.release {
            _ if followed == Some(wanted) => Ok(()),
            Ok(release) if is_it(release) => Ok(()),
            Ok(_) => self.refuse("the document does not match its release"),
            Err(why) => self.refuse(why),
        }
    }

    /// Refuses compiled settings that differ from the release's.
    pub fn settings(&self, wanted: &impl Serialize) -> Result<(), Failure> {
        match self.release.as_ref().map(|it| it.settings.as_ref()) {
            Ok(Some(it)) if settings_digest(wanted).is_ok_and(|wanted| wanted == *it) => Ok(()),
            Ok(_) => self.refuse("the settings do not match its release"),
            Err(why) => self.refuse(why),
        }
    }

    /// Refuses images whose digests differ from the release's. They may come from a mirror.
    pub fn images(&self, wanted: &Release) -> Result<(), Failure> {
        match self.release.as_ref().map(|it| &it.images) {
            Ok(Some(it))
                if is_same_image(&it.vaultyard, &wanted.vaultyard)
                    && is_same_image(&it.server, &wanted.server) =>
            {
                Ok(())
            }
            Ok(_) => self.refuse("the images do not match its release"),
            Err(why) => self.refuse(why),
        }
    }

    fn refuse(&self, why: &str) -> Result<(), Failure> {
        match self.protection.clone().filter(|_| !self.is_in_maintenance) {
            None => Ok(()),
            Some(Protection { pipeline, environment, .. }) => {
                Err(NotApproved { environment, pipeline, why: why.to_owned() }.refused())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_delivery::release::{self, Content, FORMAT, Policy};

    use super::*;

    /// Returns a `VaultCluster` with the permit for a protected environment with these settings, without approvals.
    fn with_release(settings: Option<&Value>) -> Value {
        let content = Content {
            settings: settings.map(|it| settings_digest(it).unwrap()),
            policy: Some(Policy { required: 1, valid_for_seconds: 60, approvers: String::new() }),
            ..Content::default()
        };
        let release =
            json!({"format": FORMAT, "pipeline": "vault", "environments": {"production": content}});
        let release: release::Release = serde_json::from_value(release).unwrap();
        let permit = json!({"environment": "production", "release": release.text().unwrap(),
            "approvals": [], "maintenance": []});
        json!({"metadata": {"annotations": {PERMIT: permit.to_string()}}})
    }

    #[test]
    fn a_protected_cluster_accepts_only_the_settings_of_its_approved_release() {
        let (approved, other) = (json!({"items": ["approved"]}), json!({"items": ["other"]}));
        let now = Timestamp::UNIX_EPOCH;
        let allows = |first: &Value, cluster: &Value, settings: &Value| {
            let protection = Allowed::new(None, first, now).protection;
            Allowed::new(protection, cluster, now).settings(settings).is_ok()
        };
        let (first, unprotected) = (with_release(Some(&approved)), json!({}));
        assert!(allows(&first, &first, &approved));
        assert!(!allows(&first, &first, &other));
        assert!(!allows(&first, &unprotected, &approved), "the permit was removed");
        assert!(!allows(&first, &with_release(Some(&other)), &other), "it is not approved");
        assert!(!allows(&with_release(None), &with_release(None), &approved));
        assert!(allows(&unprotected, &unprotected, &other));
    }
}
