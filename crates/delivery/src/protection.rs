//! Approval enforcement inside a cluster, so that it accepts only approved documents, regardless of who applies them.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::approval::{Signed, enough};
use crate::canonical::Digest;
use crate::release::{Images, Policy, Release};

/// The number of past releases that a cluster can roll back to without new approvals.
const REMEMBERED: usize = 32;

/// The evidence presented to a cluster. Any client can write one, so only its signatures are trusted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Permit {
    /// The cluster's environment.
    pub environment: String,
    /// The canonical text of the release to run.
    pub release: String,
    /// The release's approvals.
    pub approvals: Vec<Signed>,
    /// The approvals of [`maintenance`].
    pub maintenance: Vec<Signed>,
    /// The rollback target. Only a cluster that is not yet protected trusts it.
    pub last_good: Option<Digest>,
}

/// The state that a protected cluster stores.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Protection {
    /// The pipeline's name.
    pub pipeline: String,
    /// The cluster's environment.
    pub environment: String,
    /// The environment's previous names, under which earlier releases have its document.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    formerly: Vec<String>,
    /// The policy of the last accepted release.
    pub policy: Policy,
    /// The accepted releases and their acceptance times, newest first.
    accepted: Vec<(Digest, Timestamp)>,
}

/// The document, settings and images that a permit allows.
#[derive(Debug, PartialEq)]
pub struct Permitted {
    /// The document of the cluster.
    pub document: Value,
    /// The [digest](crate::release::settings_digest) of its settings; `None` if it has none.
    pub settings: Option<Digest>,
    /// Its images.
    pub images: Option<Images>,
    /// The new protection state; `None` if the release requires no approvals.
    pub protection: Option<Protection>,
}

/// Returns the digest that approvers sign, instead of a release's, to temporarily allow manual changes.
#[must_use]
pub fn maintenance(pipeline: &str) -> Digest {
    Digest::compute(format!("maintenance of {pipeline}").as_bytes())
}

impl Permit {
    /// Evaluates the permit against the previous protection state.
    ///
    /// # Errors
    /// A message that explains why the permit is rejected.
    pub fn judge(&self, before: Option<&Protection>, now: Timestamp) -> Result<Permitted, String> {
        let (mut release, digest) = Release::read(&self.release).map_err(|why| why.to_string())?;
        let name = digest.release_name(&release.pipeline);
        let renamed_from = release.environments.get(&self.environment);
        let renamed_from = renamed_from.and_then(|content| content.renamed_from.clone());
        let mut formerly = before.map(|it| it.formerly.clone()).unwrap_or_default();
        let environment = match before.map(|it| it.environment.clone()) {
            // Use the stored environment, so that a permit cannot pass off acceptance approvals as production ones.
            Some(stored) if renamed_from.as_ref() != Some(&stored) => stored,
            stored => {
                formerly.extend(stored);
                self.environment.clone()
            }
        };
        let mut names = std::iter::once(&environment).chain(formerly.iter().rev());
        let content = names.find_map(|name| release.environments.remove(name));
        let content = content.ok_or_else(|| format!("{name} has no environment {environment}"))?;
        let permitted = |protection| Permitted {
            document: content.document,
            settings: content.settings,
            images: release.images,
            protection,
        };
        let mut accepted: Vec<_> = self.last_good.iter().map(|it| (it.clone(), now)).collect();
        if let Some(before) = before {
            let known = before.accepted.iter().position(|(it, _)| *it == digest);
            let used = known.map(|place| before.accepted[place].1);
            let of = (&digest, environment.as_str(), release.author.as_slice());
            match (known, enough(of, &before.policy, &self.approvals, used, now)) {
                // Rolling back to a release does not restore its approvers.
                (Some(0), _) | (Some(_), Err(_)) => return Ok(permitted(Some(before.clone()))),
                (None, Err(missing)) => return Err(format!("approvals of {name}: {missing}")),
                (_, Ok(_)) => accepted.clone_from(&before.accepted),
            }
        }
        accepted.retain(|(it, _)| *it != digest);
        accepted.insert(0, (digest, now));
        accepted.truncate(REMEMBERED);
        let pipeline = release.pipeline;
        Ok(permitted(content.policy.map(|policy| Protection {
            pipeline,
            environment,
            formerly,
            policy,
            accepted,
        })))
    }
}

impl Protection {
    /// Returns whether the approvers currently allow manual changes to the cluster.
    #[must_use]
    pub fn is_in_maintenance(&self, permit: &Permit, now: Timestamp) -> bool {
        let of = (&maintenance(&self.pipeline), self.environment.as_str(), [].as_slice());
        enough(of, &self.policy, &permit.maintenance, None, now).is_ok()
    }
}

#[cfg(test)]
mod tests;
