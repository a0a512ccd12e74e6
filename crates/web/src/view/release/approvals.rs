//! The approvals of a release for one environment, and the form that asks the terminal for another.

use askama::Template;
use askama::filters::HtmlSafe;
use vaultyard_delivery::approval::Accepted;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::Event;
use vaultyard_pipeline::{EnvironmentRecord, PipelineState};

use crate::board::Problem;
use crate::view::Context;
use crate::view::parts::{Badge, Notice, Prose, Tone, count, relative};

#[derive(Template)]
#[template(path = "approvals.html")]
pub(super) struct Approvals {
    release: Digest,
    environment: String,
    summary: Badge,
    /// Why approvals do not count, or cannot be reached.
    remark: Option<String>,
    votes: Vec<VoteRow>,
    /// Whether the user can approve or reject on this page.
    has_form: bool,
    /// Whether the user has approved on this page, and can only reject.
    has_approved: bool,
    /// Whether the terminal is asking about a decision.
    is_asking: bool,
    /// The commands to use instead of the form.
    commands: Option<Prose>,
    outcome: Option<Notice>,
}

impl HtmlSafe for Approvals {}

struct VoteRow {
    badge: Badge,
    principal: String,
    reason: String,
    time: String,
}

impl Approvals {
    /// Returns `None` if the release needs no approvals here. Without `has_plan`, there is nothing to approve.
    pub(super) fn new(
        context: &Context<'_>,
        state: &PipelineState,
        record: &EnvironmentRecord,
        release: &Digest,
        has_plan: bool,
    ) -> Option<Self> {
        let (votes, change) = (&record.situation.votes, &record.situation.env_state.change);
        let row = |badge: Badge, principal: &str, reason: &str, time| VoteRow {
            badge,
            principal: context.name(principal),
            reason: context.text(reason),
            time,
        };
        let is_open = state.releases.first().is_some_and(|it| it.digest == *release)
            && !change.is_accepted
            && (record.situation.env_state.running.as_ref() != Some(release)
                || change.destination().is_some()
                || state.pipeline.removed.contains(&record.name));
        let (summary, rows, remark) = if is_open {
            let required = count(record.required?.into(), "approval");
            let given = |it: &Accepted| {
                row(
                    Tone::Good.badge("Approved"),
                    &it.principal,
                    &it.reason,
                    format!("expires {}", relative(it.until, context.now)),
                )
            };
            let rejected = |it: &Accepted| {
                row(Tone::Bad.badge("Rejected"), &it.principal, &it.reason, String::new())
            };
            let summary = match (&votes.approvals, votes.rejections.is_empty()) {
                (_, false) => Tone::Bad.badge("Rejected"),
                (Ok(_), _) => Tone::Good.badge(format!("{} of {required}", votes.given.len())),
                (Err(_), _) => Tone::Waiting.badge(format!("{} of {required}", votes.given.len())),
            };
            // The summary has the count, but not why an approval is refused.
            let remark =
                votes.approvals.as_ref().err().filter(|it| !it.to_string().ends_with(" missing"));
            let rows = votes.rejections.iter().map(rejected).chain(votes.given.iter().map(given));
            (summary, rows.collect(), remark.map(|it| context.text(it)))
        } else {
            let mut entries =
                state.entries(record).rev().filter(|it| it.release.as_ref() == Some(release));
            let (at, approvals) = entries.find_map(|entry| match &entry.event {
                Event::Accepted { approvals, .. } if !approvals.is_empty() => {
                    Some((entry.at, approvals))
                }
                _ => None,
            })?;
            let time = || format!("accepted {}", relative(at, context.now));
            let rows = approvals
                .iter()
                .map(|it| row(Tone::Good.badge("Approved"), &it.principal, &it.reason, time()));
            (Tone::Good.badge("Accepted"), rows.collect(), None)
        };
        let (name, environment) = (state.name_of(release), record.name.to_string());
        let commands = format!(
            "The console has no terminal in which to confirm a decision. Run \
             `vaultyard approve {name} --environment {environment} --reason TEXT` or \
             `vaultyard reject {name} --environment {environment} --reason TEXT`"
        );
        let has_approved = !votes.given.is_empty()
            && matches!(&context.readings.decision, Some((it, Some(Ok(()))))
                if it.approves && it.release == *release && it.environment == environment);
        Some(Self {
            has_approved,
            summary,
            remark,
            votes: rows,
            has_form: is_open && has_plan && context.can_decide,
            is_asking: matches!(context.readings.decision, Some((_, None))),
            commands: (is_open && !context.can_decide).then(|| context.advice(&commands, None)),
            outcome: outcome(context, state, release, &environment).filter(|_| is_open),
            release: release.clone(),
            environment,
        })
    }
}

/// Describes the last decision, if it is still open or concerns this environment.
fn outcome(
    context: &Context<'_>,
    state: &PipelineState,
    release: &Digest,
    environment: &str,
) -> Option<Notice> {
    let (decision, outcome) = context.readings.decision.as_ref()?;
    let kind = if decision.approves { "approval" } else { "rejection" };
    let subject = context.name(format!(
        "{kind} of {} for {}",
        state.name_of(&decision.release),
        decision.environment
    ));
    Some(match outcome {
        None => {
            let problem =
                Problem::new(format!("the {subject} is signed only when you answer there"));
            context.notice(Tone::Waiting, "Confirm in the terminal", &problem, None)
        }
        Some(_) if decision.environment != environment => return None,
        Some(Ok(())) if decision.release != *release => return None,
        Some(Ok(())) => context.notice(
            Tone::Good,
            "Signed",
            &Problem::new(format!("your {subject} is stored")),
            None,
        ),
        Some(Err(problem)) => {
            context.notice(Tone::Bad, format!("The {subject} was not stored"), problem, None)
        }
    })
}
