//! Preflight checks for `up`, which run before anything is written. [`Facts`](facts::Facts) are collected with I/O, and
//! [`findings`] derives the problems from them.

mod autoscaling;
pub mod display;
mod extras;
pub mod facts;
pub mod finding;
pub mod findings;
pub mod observe;
mod quota;
mod read;
mod rights;
pub mod service;

use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::{Names, Object};
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::Api;

use self::facts::{ExistingObject, ObjectOwnership};
use self::finding::Finding;
use super::{install, removed_plugins};
use crate::Takeover;

/// The desired state.
pub struct Wanted<'a> {
    /// The desired cluster specification.
    pub cluster: &'a Cluster,
    /// The objects that `up` writes.
    pub installation: &'a [Object],
    /// The objects that the cluster controller writes.
    pub workload: &'a [Object],
    /// The fields or objects to take over from other managers.
    pub takeover: Takeover,
}

/// Fails before anything is written if `up` cannot succeed. Returns the non-blocking findings as messages.
pub(super) async fn preflight(api: &Api, plan: &Wanted<'_>) -> Result<Vec<String>, Failure> {
    let facts = observe::facts(api, plan).await?;
    let findings = findings::evaluate(plan, &facts);
    refuse(&Names::for_cluster(plan.cluster), &findings)?;
    removed_plugins::refuse(api, plan.cluster).await?;
    Ok(findings.iter().map(display::finding).collect())
}

/// Adds our labels to workload objects that have another owner, so that the cluster controller adopts them.
pub(super) async fn adopt(
    api: &Api,
    plan: &Wanted<'_>,
    progress: &Progress,
) -> Result<(), Failure> {
    let seen = observe::existing(api, plan.cluster, plan.workload, Takeover::Nothing).await?;
    for (ExistingObject { reference, ownership }, object) in seen.iter().zip(plan.workload) {
        if let ObjectOwnership::Foreign(whose) = ownership {
            install::label(api, reference, object).await.map_err(failed)?;
            progress.done(format!("adopted {reference} from {whose}"));
        }
    }
    Ok(())
}

/// Fails if any finding blocks `up`.
pub fn refuse(names: &Names, findings: &[Finding]) -> Result<(), Failure> {
    let reasons: Vec<_> = findings.iter().filter(|finding| finding.bars()).collect();
    let what = match reasons.as_slice() {
        [] => return Ok(()),
        [one] => display::finding(one),
        several => {
            let lines = several.iter().map(|one| format!("\n  - {}", display::finding(one)));
            format!("{} problems{}", several.len(), lines.collect::<String>())
        }
    };
    let text = format!("cannot start {}: {what}", names.cluster());
    // Use the same exit codes as for a local cluster.
    let kind = match reasons.iter().all(|finding| finding.is_refused_upgrade()) {
        true => Kind::Refused,
        false => Kind::BadInput,
    };
    Err(Failure::text(kind, text)
        .caused_by_change(kind == Kind::Refused)
        .hint("nothing was changed"))
}
