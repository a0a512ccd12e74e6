//! Lists what needs a person, with the reason and the command.

use jiff::SignedDuration;
use vaultyard_api::Condition;
use vaultyard_delivery::next_steps::{Next, Stage, Why, first_step};
use vaultyard_model::status::ConditionType;
use vaultyard_pipeline::{PipelineState, choices};

use super::parts::{Link, Notice, Prose, Tone, relative};
use super::{Context, health};
use crate::board::{ONLY_CLUSTER, Problem};

/// The time without a log entry after which a delivery has probably exited.
const SILENCE: SignedDuration = SignedDuration::from_mins(15);
/// The pause between two steps of a running delivery is shorter than this.
const BETWEEN_STEPS: SignedDuration = SignedDuration::from_secs(10);

/// Returns the notices for a pipeline and all its clusters, the most urgent first.
pub(super) fn for_pipeline(
    context: &Context<'_>,
    state: &PipelineState,
    stages: &[Stage],
) -> Vec<Notice> {
    let mut notices = Vec::new();
    for name in
        state.environments.iter().map(|it| it.name.as_str()).filter(|it| !context.is_rehearsal(it))
    {
        let link = || Some(link("Open cluster", format!("/cluster?environment={name}")));
        notices.extend(
            for_cluster(context, name).into_iter().map(|notice| Notice { link: link(), ..notice }),
        );
    }
    for (name, _) in state.logs.iter().filter(|(_, log)| log.lost_head.is_some()) {
        let problem = Problem::new("it no longer has an entry that this console has seen");
        let notice = context.notice(
            Tone::Bad,
            format!("The log of {name} was truncated or rewritten"),
            &problem,
            None,
        );
        notices.push(Notice { link: Some(link("Open history", "/history".to_owned())), ..notice });
    }
    notices.extend(stages.iter().filter_map(|stage| for_stage(context, state, stage)));
    notices.extend(for_delivery(context, state, stages));
    notices.sort_by_key(|notice| notice.tone);
    notices
}

pub(super) fn for_cluster(context: &Context<'_>, name: &str) -> Vec<Notice> {
    let subject = match name {
        ONLY_CLUSTER => context.name(context.last_status(name).map_or("Cluster", |it| &it.name)),
        _ => name.to_owned(),
    };
    let (health::Verdict { badge, why }, mut notices) = (health::judge(context, name), Vec::new());
    if why.hint.is_some() {
        let title = format!("{subject}: {}", badge.label.to_lowercase());
        notices.push(context.notice(badge.tone, title, &why, Some(name)));
    }
    if let Some(until) = context.maintenance_end(name) {
        let reason =
            format!("manual changes are allowed; this expires {}", relative(until, context.now));
        notices.push(context.notice(
            Tone::Waiting,
            format!("{name} is in maintenance"),
            &Problem::new(reason),
            None,
        ));
    }
    // While a cluster starts or changes, many conditions are false without a need to act.
    let status = context.sample(name).and_then(|it| it.status.as_ref());
    let settled = status.filter(|_| !matches!(badge.tone, Tone::Busy | Tone::Unknown));
    let is_new = |it: &&Condition| needs_a_person(it) && it.message != why.message;
    for condition in settled.iter().flat_map(|it| &it.conditions).filter(is_new) {
        let hint = Some("run `vaultyard status` for details".to_owned())
            .filter(|_| !context.report(&condition.message, None).has_command());
        let problem = Problem { message: condition.message.clone(), hint };
        notices.push(context.notice(
            Tone::Warning,
            format!("{subject}: {}", context.name(title(condition))),
            &problem,
            Some(name),
        ));
    }
    notices
}

/// Returns whether a condition calls for action now. The others describe a lasting choice, or resolve automatically.
fn needs_a_person(condition: &Condition) -> bool {
    let is_lasting = condition.known_type().is_some_and(ConditionType::is_informational);
    condition.needs_attention() && !is_lasting && condition.reason != "Progressing"
}

fn title(condition: &Condition) -> String {
    match (condition.known_type(), condition.reason.as_str()) {
        (Some(ConditionType::SettingsInSync), "Drifted") => "the settings have drifted",
        (Some(ConditionType::KeysKept), _) => "the unseal keys cannot be read",
        (Some(ConditionType::CertificatesValid), _) => "a certificate needs renewal",
        (Some(ConditionType::SnapshotRestored), _) => "no snapshot has passed the restore test",
        (Some(ConditionType::RootTokenRevoked), "Generated") => "a root token is valid",
        (Some(ConditionType::SealUndone), _) => "a sealed server was unsealed again",
        (Some(ConditionType::Paused), _) => "automation is paused",
        (_, reason) => return format!("{} is {} ({reason})", condition.kind, condition.status),
    }
    .to_owned()
}

pub(super) fn for_stage(
    context: &Context<'_>,
    state: &PipelineState,
    stage: &Stage,
) -> Option<Notice> {
    let Next::Wait(why) = &stage.next else { return None };
    let (record, release) =
        (state.environment(stage.environment.as_str())?, state.name_of(&stage.release));
    let name = &record.name;
    let (tone, title) = match why {
        Why::Approvals(_) if state.pipeline.removed.contains(name) => {
            (Tone::Waiting, format!("{release} needs approval to remove {name}"))
        }
        Why::Approvals(_) => (Tone::Waiting, format!("{release} needs approval for {name}")),
        Why::Promotion => (Tone::Waiting, format!("{release} needs promotion to {name}")),
        Why::Rejected { .. } => (Tone::Warning, format!("{release} was rejected for {name}")),
        Why::RolledBack { .. } => (Tone::Warning, format!("{release} was rolled back in {name}")),
        Why::Frozen { .. } => (Tone::Bad, format!("Delivery to {name} is suspended")),
        Why::VerificationFailed { .. } => (Tone::Bad, format!("{release} failed in {name}")),
        Why::RehearsalFailed { rehearsal, .. } if rehearsal == name => {
            (Tone::Bad, format!("{release} failed its rehearsal"))
        }
        _ => return None,
    };
    let remedy = choices(&release, stage, record.required.is_some(), record.rollback.as_ref());
    Some(Notice {
        tone,
        title,
        // The reason is another person's text, so nothing in it becomes a command.
        reason: Prose(vec![context.text(match why {
            Why::Rejected { by, reason } => format!("{by}: {reason}"),
            _ => format!("{name} {why}"),
        })]),
        remedy: remedy.map(|text| context.advice(&text, None)),
        link: Some(link(
            "Review release",
            format!("/releases/{}?environment={name}", stage.release.short()),
        )),
    })
}

/// Returns a notice if a step could run, but no delivery seems to be running it.
fn for_delivery(context: &Context<'_>, state: &PipelineState, stages: &[Stage]) -> Option<Notice> {
    let stage = first_step(stages)?;
    let last =
        state.logs.values().filter_map(|it| it.log.entries().last()).map(|it| it.at).max()?;
    let (name, silence) = (&stage.environment, context.now.duration_since(last));
    let (tone, title, reason) = match stage.goes_on {
        true if state.is_idle => (
            Tone::Warning,
            format!("The delivery to {name} was interrupted"),
            "a step is unfinished, and no delivery is running".to_owned(),
        ),
        true if silence > SILENCE => (
            Tone::Warning,
            format!("The delivery to {name} may have been interrupted"),
            format!("the last log entry was written {}", relative(last, context.now)),
        ),
        false if silence > BETWEEN_STEPS => (
            Tone::Waiting,
            format!("{} can continue to {name}", state.name_of(&stage.release)),
            "nothing blocks its next step".to_owned(),
        ),
        _ => return None,
    };
    let hint = Some("run `vaultyard deliver`, or wait for the job that runs it".to_owned());
    Some(context.notice(tone, title, &Problem { message: reason, hint }, None))
}

fn link(label: &str, to: String) -> Link {
    Link { label: label.to_owned(), to, is_current: false }
}
