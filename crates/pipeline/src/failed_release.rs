//! Handles a failed release: the environment is rolled back if that loses no data, and stopped otherwise.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Entry, EnvironmentState, Event};
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_plan::rollback_class::RollbackClass;
use vaultyard_runtime::failure::Failure;

use crate::Folder;
use crate::context::{DeliveryContext, name};
use crate::documents::declared;

/// Returns what a rollback from the second release to the first requires.
pub(crate) fn between(
    [old, new]: [&Release; 2],
    environment: &ClusterName,
) -> Result<RollbackClass, Failure> {
    let (before, after) = (declared(old, environment)?, declared(new, environment)?);
    let software = |release: &Release| {
        let files = release.environments.get(environment.as_str()).map(|it| it.files.clone());
        (release.images_of(environment.as_str()).cloned(), files)
    };
    let has_other_software = software(old) != software(new);
    Ok(RollbackClass::between(&before, &after, has_other_software))
}

impl Folder {
    /// Returns what a rollback of a frozen environment requires; `None` if it has no earlier release.
    pub(crate) fn rollback_if_frozen(
        &self,
        environment: &ClusterName,
        state: &EnvironmentState,
    ) -> Result<Option<RollbackClass>, Failure> {
        let (Some(_), Some(to), Some(from)) = (&state.frozen, &state.last_good, &state.running)
        else {
            return Ok(None);
        };
        between([&self.release(to)?, &self.release(from)?], environment).map(Some)
    }
}

/// Returns why the environment cannot safely roll back to this release. Only fully applied releases count: the cluster
/// itself checks whether a partly applied version has already been the leader.
pub(crate) fn barred(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    history: &[Entry],
    to: &Digest,
) -> Result<Option<RollbackClass>, Failure> {
    let applied = history.iter().rfind(|it| it.event == Event::Applied);
    let Some(applied) = applied.and_then(|it| it.release.as_ref()) else { return Ok(None) };
    let class =
        between([&context.folder.release(to)?, &context.folder.release(applied)?], environment)?;
    Ok((!class.is_safe()).then_some(class))
}

/// Returns the target and reason of the last decision, if that was a rollback that has not passed its checks yet.
pub(crate) fn under_way(history: &[Entry]) -> Option<(&Digest, &str)> {
    history.iter().rev().find_map(|entry| match &entry.event {
        Event::RolledBack { to, reason, .. } => Some(Some((to, reason.as_str()))),
        Event::Accepted { .. } | Event::Promoted { .. } | Event::Verified { .. } => Some(None),
        _ => None,
    })?
}

/// Rolls back or stops each environment with an unhandled failed release. Returns a message for each.
pub(crate) async fn decide(context: &DeliveryContext<'_>) -> Result<Vec<String>, Failure> {
    let mut messages = Vec::new();
    for environment in context.permanent() {
        let history = context.folder.history(environment)?;
        let env_state = EnvironmentState::after(&history);
        let moves = env_state.change.destination().is_some();
        let (Some(refusal), Some(running), false) =
            (env_state.undecided(), &env_state.running, moves)
        else {
            continue;
        };
        // A later release makes a promotion void, but the failure that it answered stays decided.
        let mut since = history
            .iter()
            .rev()
            .take_while(|it| !matches!(it.event, Event::VerificationFailed { .. }));
        if since.any(|it| matches!(it.event, Event::Resumed { .. })) {
            continue;
        }
        let back = match (under_way(&history), env_state.last_good.clone()) {
            (Some((_, reason)), _) => {
                Err(format!("the rollback failed too; it was started because: {reason}"))
            }
            (None, None) => {
                Err("cannot roll back: no earlier release has passed its last checks".to_owned())
            }
            (None, Some(to)) => barred(context, environment, &history, &to)?
                .map_or(Ok(to), |it| Err(it.to_string())),
        };
        let reason = refusal.reason.clone();
        let event = match back {
            Ok(to) => {
                messages.push(format!("{environment} is rolled back to {}", name(context, &to)));
                rollback(context, environment, to, reason, None)?
            }
            Err(why) => {
                messages.push(format!("delivery to {environment} is stopped: {why}"));
                Event::Frozen { reason: format!("{reason}; {why}") }
            }
        };
        context.note(environment, running, event).await?;
    }
    Ok(messages)
}

/// Returns the event for a rollback, after which the newest release needs its approvals again.
pub(crate) fn rollback(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    to: Digest,
    reason: String,
    by: Option<String>,
) -> Result<Event, Failure> {
    let void = match context.folder.state(environment)?.change.proposal {
        Some((newest, _)) => context.folder.approvals_to_void(environment, &newest)?,
        None => Vec::new(),
    };
    Ok(Event::RolledBack { to, reason, by, void })
}
