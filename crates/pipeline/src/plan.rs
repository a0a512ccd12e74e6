//! The plan of a release for one environment, which approvers review and sign.
//!
//! ```text
//! cluster ──live──▶ Baseline ──compare──▶ Plan ──saved──▶ a digest in the log and in each approval
//! ```

mod compare;
mod fields;
mod impact;
pub(crate) mod live;
mod review;
mod risks;
mod safeguards;
pub(crate) mod saved;
mod scope;
mod secrets;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use vaultyard_api::plan as api;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::difference::Difference;
use vaultyard_delivery::log::{Entry, EnvironmentState};
use vaultyard_delivery::release::{Release, Verdict};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::Failure;
use vaultyard_settings::Summary;

use self::review::Review;
use crate::{Folder, Vulnerabilities};

pub use self::impact::{Impact, Restart};
pub use self::risks::{Risk, RiskKind};
pub(crate) use self::scope::Scope;

/// The plan of a release. A first release adds every field, and has no rollback.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Plan {
    /// The digest that an approval names; `None` unless the plan is stored.
    pub plan_digest: Option<Digest>,
    /// The data that is deleted, the access that is gained, the safeguards that are weakened, and the downtime.
    pub risks: Vec<Risk>,
    /// Why parts of the plan compare two releases instead of the cluster.
    pub not_compared: Vec<String>,
    /// The differences in the document and the images, and from the rules in force.
    pub changes: Vec<Difference>,
    /// The changed settings, who gains and loses access, and what a rollback cannot undo; `None` if they are the same.
    pub settings: Option<Summary>,
    /// What a rollback would require: `reload`, `restart`, `restore` or `none`.
    pub rollback_class: Option<String>,
    /// A description of the rollback.
    pub rollback: Option<String>,
    /// The output of `vaultyard plan`: objects, servers and restarts.
    pub steps: Option<String>,
    /// The same plan as structured data, like `vaultyard plan --output json`.
    pub cluster_plan: Option<api::Plan>,
    /// The vulnerabilities that it fixes and introduces; `None` if the software does not change.
    pub vulnerabilities: Option<Vulnerabilities>,
    /// The release's verdicts for this environment.
    pub verdicts: Vec<Verdict>,
    /// The effect on the running servers; `None` unless it updates an earlier release in the same cluster.
    #[serde(skip)]
    pub impact: Option<Impact>,
    /// The origin of the release, and the effects that no changed field shows.
    #[serde(flatten)]
    pub review: Review,
    #[serde(skip)]
    pub(crate) scope: Scope,
}

impl Folder {
    /// Returns the plan that a delivery has stored, or else one that is derived from the releases alone.
    ///
    /// # Errors
    /// A release, the plan or the log cannot be read.
    pub fn plan(
        &self,
        wanted: &(Digest, Release),
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Plan, Failure> {
        self.plan_after(&self.history(environment)?, wanted, environment, now)
    }

    /// Returns the plan that a release had after these entries of the environment's history.
    pub(crate) fn plan_after(
        &self,
        history: &[Entry],
        wanted: &(Digest, Release),
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Plan, Failure> {
        let state = EnvironmentState::after(history);
        if !is_pending(&state, wanted, environment) {
            return Ok(Plan::default());
        }
        let review = self.review(history, wanted, environment, now)?;
        match state.change.plan_of(&wanted.0) {
            // More authors can become known, and a window can close.
            Some(digest) => Ok(Plan { review, ..self.saved_plan(digest)? }),
            None => self.compare(
                self.baseline(&state, wanted, environment)?,
                &wanted.1,
                environment,
                review,
            ),
        }
    }
}

/// Returns whether the release would change a permanent environment.
pub(crate) fn is_pending(
    state: &EnvironmentState,
    (digest, release): &(Digest, Release),
    environment: &ClusterName,
) -> bool {
    let is_rehearsal =
        !release.environments.contains_key(environment.as_str()) && state.accepted.is_none();
    let runs = state.running.as_ref() == Some(digest)
        && state.interrupted.as_ref().is_none_or(|it| it.release == *digest);
    !is_rehearsal && (!runs || moves(state, digest) || state.change.is_replanned)
}

fn moves(state: &EnvironmentState, release: &Digest) -> bool {
    state.change.proposal_of(release).is_some_and(|it| it.destination.is_some())
}
