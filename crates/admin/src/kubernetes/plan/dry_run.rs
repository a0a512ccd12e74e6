//! Runs a server-side dry run of every object. Writes nothing.

use crate::kubernetes::check::Wanted;
use crate::kubernetes::check::observe::AT_ONCE;
use crate::kubernetes::install;
use futures_util::stream::{self, StreamExt, TryStreamExt};
use vaultyard_api::plan::{Action, Change};
use vaultyard_controllers::{autopilot, cluster};
use vaultyard_manifest::KIND;
use vaultyard_render::kubernetes::{Object, optional};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::apply::{ApplyError, Difference, Options, Owner, Rehearsal};
use vaultyard_target_kubernetes::error::Refused;
use vaultyard_target_kubernetes::kind::STATEFUL_SET;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

use super::proposal::{change, update};
use crate::kubernetes::check::observe;

/// The path of a StatefulSet's volume claim templates.
const VOLUMES: &str = ".spec.volumeClaimTemplates";
/// How the API server names our policy. It reports a denial as `Invalid` unless the validation sets another reason.
const OUR_POLICY: &str = "ValidatingAdmissionPolicy 'vaultyard-";
const RECREATED: &str = "recreated without restarting its pods";

/// Returns the change for every object, or `None` for one that is up to date.
pub(crate) async fn all(api: &Api, plan: &Wanted<'_>) -> Result<Vec<Option<Change>>, Failure> {
    let installed = plan.installation.iter();
    let installed =
        installed.map(|object| (object, install::dry_run(object, plan.cluster, plan.takeover)));
    // The cluster controller force-applies these.
    let owner = match plan.takeover == crate::Takeover::Objects {
        true => Owner::Anybody,
        false => Owner::Cluster(plan.cluster.name.as_str()),
    };
    let kept = Options { manager: cluster::MANAGER, force: true, dry_run: true, owner };
    let kept = plan.workload.iter().map(|object| (object, kept));
    let each = installed.chain(kept).map(|(object, options)| async move {
        let optional = optional::includes(plan.cluster, object);
        one(api, object, options, optional).await
    });
    let mut all: Vec<_> = stream::iter(each).buffered(AT_ONCE).try_collect().await?;
    let unwanted = optional::unwanted(plan.cluster);
    let existing = observe::ours(api, plan.cluster, &unwanted).await?;
    let deleted = |reference: &Reference| {
        let change = change(reference, Action::Delete);
        Some(change.because("the document no longer requires it"))
    };
    all.extend(existing.iter().map(deleted));
    Ok(all)
}

async fn one(
    api: &Api,
    object: &Object,
    options: Options<'_>,
    optional: bool,
) -> Result<Option<Change>, Failure> {
    let reference = Reference::try_from(object).map_err(failed)?;
    let change = |action| change(&reference, action);
    let mut outcome = api.dry_run(&reference, &object.body, options).await;
    let admissible = outcome.as_ref().err().and_then(|it| autopilot::admissible(&object.body, it));
    if let Some(body) = &admissible {
        outcome = api.dry_run(&reference, body, options).await;
    }
    let body = admissible.as_ref().unwrap_or(&object.body);
    let error = match outcome {
        Ok(Rehearsal::Create) => return Ok(Some(change(Action::Create))),
        Ok(Rehearsal::Change(none)) if none.is_empty() => return Ok(None),
        Ok(Rehearsal::Change(fields)) => return Ok(Some(update(&reference, fields))),
        Err(error) => error,
    };
    let ApplyError::Api(ApiError { reason, .. }) = &error else { return Err(failed(error)) };
    // Our admission policy allows only the current state until the policy is updated too. Also, a user who may grant
    // the controller its permissions need not have them.
    let is_our_policy =
        matches!(reason, Reason::Invalid { .. }) && reason.to_string().contains(OUR_POLICY);
    let is_premature = match reason {
        Reason::Forbidden { refused, .. } => {
            matches!(refused, Refused::Admission | Refused::Rights)
        }
        _ => is_our_policy,
    };
    match reason {
        Reason::NoNamespace { .. } => Ok(Some(change(Action::Create))),
        Reason::UnknownKind { .. } if object.kind == KIND => Ok(Some(change(Action::Create))),
        _ if is_premature => {
            let compared = api.compare(&reference, body).await.map_err(failed)?;
            Ok(match compared {
                Some(none) if none.is_empty() => None,
                Some(fields) if is_our_policy => Some(update(&reference, fields)),
                Some(fields) => Some(update(&reference, fields).because(reason)),
                None => Some(change(Action::Unknown).because(reason)),
            })
        }
        // `volumeClaimTemplates` are immutable.
        Reason::Invalid { .. } if reference.kind() == STATEFUL_SET => {
            let compared = api.compare(&reference, body).await.map_err(failed)?;
            let grows = |fields: &Vec<Difference>| {
                fields.iter().any(|field| field.path.starts_with(VOLUMES))
            };
            match compared.filter(grows) {
                Some(fields) => Ok(Some(update(&reference, fields).because(RECREATED))),
                None => Err(failed(error)),
            }
        }
        // The cluster runs without it, and its status reports why.
        Reason::Invalid { .. } | Reason::Forbidden { .. } if optional => {
            Ok(Some(change(Action::Unknown).because(reason)))
        }
        _ => Err(failed(error)),
    }
}
