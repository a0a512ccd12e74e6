//! Describes how far a release has come in each environment.

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Entry, Event};
use vaultyard_delivery::next_steps::{Next, Stage, Why};
use vaultyard_delivery::window::may_change;
use vaultyard_pipeline::{EnvironmentRecord, PipelineState};

use super::Context;
use super::parts::{Badge, Tone, count, relative};

/// The progress of a release in one environment.
pub(super) struct Step {
    pub(super) badge: Badge,
    pub(super) detail: String,
}

/// Returns the next steps of the newest release. An environment that cannot be observed is judged by its log, so that
/// an approver without access to it still sees what it waits for.
pub(super) fn stages(context: &Context<'_>, state: &PipelineState) -> Vec<Stage> {
    let health = |record: &EnvironmentRecord| {
        let name = Some(record.name.as_str()).filter(|name| !context.is_rehearsal(name))?;
        Some(record.expectation.as_ref()?.health(context.sample(name)?.observation.as_ref()?))
    };
    state.stages(health, context.now)
}

/// Describes the next step of the newest release.
pub(super) fn current(
    context: &Context<'_>,
    state: &PipelineState,
    record: &EnvironmentRecord,
    stage: &Stage,
) -> Step {
    let (situation, newest) = (&record.situation, state.releases.first().map(|it| &it.digest));
    let running = |label: &str| {
        let began = state.entries(record).rfind(|it| it.event == Event::Began);
        let began =
            began.map(|it| format!("started {}", relative(it.at, context.now))).unwrap_or_default();
        let badge = if state.is_idle {
            Tone::Warning.badge("Interrupted")
        } else {
            Tone::Busy.badge(label)
        };
        match Some(&stage.release) == newest {
            true => (badge, began),
            false => (badge, format!("{}, {began}", state.name_of(&stage.release))),
        }
    };
    let result = || last_result(state, record, &stage.release).map(|it| outcome(context, it));
    // A rehearsal keeps its result if the release fails in its original.
    if matches!(stage.next, Next::Wait(Why::Decision(_)))
        && let Some(step) = result()
    {
        return step;
    }
    let (badge, detail) = match &stage.next {
        Next::Done
            if context.is_rehearsal(record.name.as_str())
                && situation.env_state.change.rehearsed.is_none() =>
        {
            (Tone::Idle.badge("Not needed"), "its original already runs the release".to_owned())
        }
        Next::Done
            if record.expectation.is_some() && context.sample(record.name.as_str()).is_none() =>
        {
            (Tone::Unknown.badge("Deployed"), "according to its log".to_owned())
        }
        Next::Done => {
            return result()
                .unwrap_or(Step { badge: Tone::Good.badge("Deployed"), detail: String::new() });
        }
        Next::Apply
            if stage.goes_on && situation.env_state.accepted.as_ref() != Some(&stage.release) =>
        {
            running("Rolling back")
        }
        Next::Apply if stage.goes_on => running("Deploying"),
        Next::Verify => running("Running checks"),
        Next::Rehearse if stage.goes_on => running("Rehearsing"),
        Next::Apply | Next::Rehearse | Next::Recheck(_) => {
            (Tone::Waiting.badge("Next"), "the next delivery continues here".to_owned())
        }
        Next::Remove => {
            (Tone::Waiting.badge("To be removed"), "the next delivery stops managing it".to_owned())
        }
        Next::Wait(Why::Approvals(_)) => {
            let (given, required) = (situation.votes.given.len(), record.required.unwrap_or(1));
            let declared = state.pipeline.environments.iter().find(|it| it.name == record.name);
            let closed = declared
                .and_then(|it| may_change(it, context.now).err())
                .filter(|_| !situation.has_exception(&stage.release));
            let closed = closed.map(|why| format!("; {why}")).unwrap_or_default();
            (
                Tone::Waiting.badge("Needs approval"),
                format!("{given} of {}{closed}", count(required.into(), "approval")),
            )
        }
        Next::Wait(Why::Environment(other)) => {
            (Tone::Idle.badge("Waiting"), format!("for {other}"))
        }
        Next::Wait(Why::Soak { environment, until }) => (
            Tone::Idle.badge("Waiting"),
            format!("the soak in {environment} ends {}", relative(*until, context.now)),
        ),
        Next::Wait(Why::Maintenance(name, until)) => (
            Tone::Idle.badge("Waiting"),
            format!("the maintenance of {name} ends {}", relative(*until, context.now)),
        ),
        Next::Wait(Why::Promotion) => (
            Tone::Waiting.badge("Needs promotion"),
            "an operator promotes releases here".to_owned(),
        ),
        Next::Wait(Why::Rejected { by, reason }) => {
            (Tone::Bad.badge("Rejected"), format!("by {by}: {reason}"))
        }
        Next::Wait(Why::Closed(closed)) => (Tone::Idle.badge("Closed"), closed.to_string()),
        Next::Wait(Why::Frozen { reason }) => {
            let other = situation.env_state.running.as_ref().filter(|it| Some(*it) != newest);
            let since =
                other.map(|it| format!("since {} failed: ", it.short())).unwrap_or_default();
            (Tone::Bad.badge("Suspended"), since + reason)
        }
        Next::Wait(Why::RehearsalFailed { rehearsal, .. }) if *rehearsal != record.name => {
            (Tone::Idle.badge("Blocked"), format!("the release failed in {rehearsal}"))
        }
        Next::Wait(Why::RehearsalFailed { reason, .. } | Why::VerificationFailed { reason }) => {
            let is_undone = situation.env_state.was_deployed()
                && situation.env_state.running.as_ref() != Some(&stage.release);
            (
                Tone::Bad.badge(if is_undone { "Failed and rolled back" } else { "Failed" }),
                reason.clone(),
            )
        }
        Next::Wait(Why::RolledBack { reason }) => {
            (Tone::Warning.badge("Rolled back"), reason.clone())
        }
        Next::Wait(Why::Unhealthy(why))
            if situation.env_state.running.as_ref() == Some(&stage.release) =>
        {
            (Tone::Warning.badge("Deployed, not healthy"), without_remedy(why))
        }
        Next::Wait(
            why @ (Why::Postponed(_)
            | Why::Unhealthy(_)
            | Why::Unobserved(_)
            | Why::Original { .. }
            | Why::Decision(_)),
        ) => (Tone::Warning.badge("Blocked"), without_remedy(&why.to_string())),
    };
    Step { badge, detail: context.text(detail) }
}

/// Removes a trailing command, which the cluster's own notice shows with its options.
fn without_remedy(reason: &str) -> String {
    reason.split_once("; `").map_or(reason, |(reason, _)| reason).replace('`', "")
}

/// Describes what became of a superseded release.
pub(super) fn past(
    context: &Context<'_>,
    state: &PipelineState,
    record: &EnvironmentRecord,
    release: &Digest,
) -> Step {
    let skipped = || Step {
        badge: Tone::Idle.badge("Skipped"),
        detail: "a newer release superseded it".to_owned(),
    };
    last_result(state, record, release).map_or_else(skipped, |entry| outcome(context, entry))
}

fn last_result<'a>(
    state: &'a PipelineState,
    record: &'a EnvironmentRecord,
    release: &Digest,
) -> Option<&'a Entry> {
    state.entries(record).rfind(|entry| {
        entry.release.as_ref() == Some(release)
            && matches!(
                entry.event,
                Event::Began
                    | Event::Verified { .. }
                    | Event::VerificationFailed { .. }
                    | Event::RolledBack { by: Some(_), .. }
                    | Event::Rehearsed { .. }
                    | Event::RehearsalFailed { .. }
            )
    })
}

fn outcome(context: &Context<'_>, entry: &Entry) -> Step {
    let when = relative(entry.at, context.now);
    let (badge, detail) = match &entry.event {
        Event::Verified { checks } => (
            Tone::Good.badge("Deployed"),
            format!("passed {} {when}", count(*checks as usize, "check")),
        ),
        Event::Rehearsed { .. } => {
            (Tone::Good.badge("Rehearsed"), format!("passed on a copy {when}"))
        }
        Event::VerificationFailed { reason } | Event::RehearsalFailed { reason } => {
            (Tone::Bad.badge("Failed"), reason.clone())
        }
        Event::RolledBack { reason, .. } => (Tone::Warning.badge("Rolled back"), reason.clone()),
        _ => (Tone::Warning.badge("Not finished"), format!("started {when}")),
    };
    Step { badge, detail: context.text(detail) }
}
