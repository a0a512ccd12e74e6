//! Describes what is in force in an environment beyond its running release.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{EnvironmentState, Event, Step};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::Failure;

use crate::DeliveryContext;
use crate::context::name;

/// Describes an unfinished deployment or rollback, and what a finished rollback has left.
pub(crate) fn describe(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    state: &EnvironmentState,
) -> Result<Vec<String>, Failure> {
    let (Some(running), Some(accepted)) = (&state.running, &state.accepted) else {
        return Ok(Vec::new());
    };
    let (folder, history) = (context.folder, context.folder.history(environment)?);
    let is_complete = |release: &Digest| {
        let last = history.iter().rfind(|it| {
            it.release.as_ref() == Some(release)
                && matches!(it.event, Event::Began | Event::Applied)
        });
        last.is_some_and(|it| it.event == Event::Applied)
    };
    let unfinished =
        state.interrupted.as_ref().filter(|it| it.step == Step::Apply).map(|it| &it.release);
    let mut remains =
        Vec::from_iter(unfinished.or(Some(running).filter(|it| !is_complete(it))).map(|it| {
            let verb = if it == accepted { "deployment of" } else { "rollback to" };
            format!(
                "the {verb} {} is incomplete, so parts of two releases may be in force",
                name(context, it)
            )
        }));
    let mut since =
        history.iter().rev().take_while(|it| !matches!(it.event, Event::Accepted { .. }));
    if running == accepted || !since.any(|it| matches!(it.event, Event::RolledBack { .. })) {
        return Ok(remains);
    }
    let (old, new, left) =
        (folder.release(running)?, folder.release(accepted)?, name(context, accepted));
    let policy = folder.policy(environment, state, None)?;
    if old.environments.get(environment.as_str()).is_some_and(|it| it.policy != policy) {
        remains.push(match policy {
            Some(it) => {
                format!("the approvers of {left} stay in force ({} required)", it.required.max(1))
            }
            None => format!("releases still need no approvals, as {left} declared"),
        });
    }
    // A restore has returned the settings together with the data.
    if crate::failed_release::between([&old, &new], environment)?.is_safe() {
        let verb = if is_complete(accepted) { "did not undo" } else { "may not have undone" };
        let kept = folder
            .settings_between([Some(&new), Some(&old)], environment)?
            .kept
            .into_iter()
            .map(|it| format!("creates {it}"));
        let changes = match &state.approved_plan {
            Some(plan) => folder.saved_plan(plan)?.settings.unwrap_or_default().changes,
            None => folder.settings_between([Some(&old), Some(&new)], environment)?.changes,
        };
        let lost = changes.into_iter().filter_map(|it| {
            Some(
                format!("{}: {}", it.path, it.irreversible?)
                    + &it.note.map(|it| format!(" ({it})")).unwrap_or_default(),
            )
        });
        remains.extend(
            kept.chain(lost).map(|it| format!("the rollback {verb} this part of {left}: {it}")),
        );
    }
    Ok(remains)
}
