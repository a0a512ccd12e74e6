//! Prepares the statements that an approver signs, and stores them once they are signed. The caller signs, so that the
//! key may be in an agent or a device.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use vaultyard_delivery::approval::{FORMAT, Refusal, Refused, Signed, Statement, Vote, judge};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::EnvironmentState;
use vaultyard_delivery::protection::maintenance;
use vaultyard_delivery::release::{Policy, Release};
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, failed};

use crate::approvals::authors;
use crate::folder::APPROVALS;
use crate::plan::Plan;
use crate::plan::saved::PLAN;
use crate::{Folder, PipelineError};

/// The subject of an approver's decision.
#[derive(Clone, Copy)]
pub enum Subject<'a> {
    /// A release.
    Release(&'a (Digest, Release), Vote),
    /// A period in which manual changes are allowed.
    Maintenance,
}

/// A decision about one change of one environment, before it is signed.
pub struct Ballot<'a> {
    /// The environment that the decision applies to.
    pub environment: ClusterName,
    /// The people who cannot approve. The caller may add those that only its own checkout shows.
    pub authors: Vec<String>,
    /// The plan to show, which the signature covers; `None` for a rejection or a maintenance.
    pub plan: Option<Plan>,
    subject: Subject<'a>,
    /// The digests to sign. An exception includes the approval.
    digests: Vec<Digest>,
    policy: Policy,
    /// The change that the approver is shown.
    change: (Option<Proposed>, u32),
}

/// A proposal's number, and whether it moves the environment.
type Proposed = (u64, bool);

fn change(state: &EnvironmentState) -> (Option<Proposed>, u32) {
    let proposal = state.change.proposal.as_ref();
    (proposal.map(|(_, it)| (it.number, it.destination.is_some())), state.change.rollbacks)
}

impl Folder {
    /// Prepares a decision for the named environment, or for the only one that requires approvals.
    ///
    /// # Errors
    /// The release is superseded, no environment or more than one matches, or the named one requires no approvals.
    pub fn ballot<'a>(
        &self,
        pipeline: &Pipeline,
        named: Option<&str>,
        subject: Subject<'a>,
        now: Timestamp,
    ) -> Result<Ballot<'a>, Failure> {
        let (release, digests) = match subject {
            Subject::Maintenance => (None, vec![maintenance(pipeline.name.as_str())]),
            Subject::Release(release, vote) => {
                self.refuse_superseded(release)?;
                let included = (vote == Vote::Exception).then(|| release.0.clone());
                (Some(release), included.into_iter().chain([vote.subject(&release.0)]).collect())
            }
        };
        let named = named.map(|name| self.environment_named(pipeline, name)).transpose()?;
        let declared = pipeline.environments.iter().map(|it| it.name.clone());
        let candidates = match &named {
            Some(named) => vec![named.clone()],
            None => declared.chain(self.to_remove(pipeline)?).collect(),
        };
        let mut ballots = Vec::new();
        for environment in candidates {
            let state = self.state(&environment)?;
            let policy = self.policy(&environment, &state, release.map(|it| &it.1))?;
            let authors = release.map(|release| authors(release, &state)).unwrap_or_default();
            let (digests, change) = (digests.clone(), change(&state));
            let plan = match subject {
                Subject::Release(release, Vote::Approval | Vote::Exception) if policy.is_some() => {
                    Some(self.plan(release, &environment, now)?)
                }
                _ => None,
            };
            ballots.extend(policy.map(|policy| Ballot {
                environment,
                authors,
                plan,
                subject,
                digests,
                policy,
                change,
            }));
        }
        if ballots.len() > 1 {
            let several: Vec<_> = ballots.iter().map(|it| it.environment.as_str()).collect();
            return Err(PipelineError::WhichEnvironment(several.join(", ")).bad_input());
        }
        let unprotected = named.unwrap_or_else(|| pipeline.name.clone());
        ballots.pop().ok_or_else(|| PipelineError::NotProtected(unprotected).bad_input())
    }

    /// Returns the statements to sign.
    ///
    /// # Errors
    /// The reason or the validity is invalid.
    pub fn statements(
        &self,
        ballot: &Ballot<'_>,
        (reason, valid_for): (&str, Duration),
        now: Timestamp,
    ) -> Result<Vec<Statement>, Failure> {
        let mut made = now;
        if let Subject::Release((digest, _), vote) = ballot.subject {
            // Dates order a person's approvals and rejections, so they must increase even if the clock went back.
            let opposite = if vote == Vote::Rejection { Vote::Approval } else { Vote::Rejection };
            let earlier = self.signed(&opposite.subject(digest), &ballot.environment)?;
            let earlier = earlier.iter().filter_map(|it| Statement::read(&it.statement).ok());
            let later = earlier.filter_map(|it| it.made.checked_add(Duration::from_micros(1)).ok());
            made = later.fold(now, Timestamp::max);
        }
        let lasts = SignedDuration::try_from(valid_for).unwrap_or(SignedDuration::MAX);
        let until = made.saturating_add(lasts).map_err(failed)?;
        let plan = ballot.plan.as_ref().map(|it| {
            it.plan_digest.clone().unwrap_or_else(|| Digest::compute(it.text().as_bytes()))
        });
        let statement = |digest: &Digest| {
            let (release, environment) = (digest.clone(), ballot.environment.to_string());
            let (principal, reason) = (None, reason.to_owned());
            let statement =
                Statement { format: FORMAT, release, environment, principal, reason, made, until };
            let statement = plan.iter().fold(statement, Statement::with_plan);
            statement.text().map(|_| statement).map_err(bad_input)
        };
        ballot.digests.iter().map(statement).collect()
    }

    /// Stores the signed statements. Returns a description of what the subject still lacks.
    ///
    /// # Errors
    /// Fails if a statement is not acceptable, the environment has changed meanwhile, or the write fails.
    pub async fn submit(
        &self,
        ballot: &Ballot<'_>,
        signed: &[Signed],
        now: Timestamp,
    ) -> Result<Option<String>, Failure> {
        let Ballot { environment, subject, digests, policy, .. } = ballot;
        self.synchronise().await?;
        if change(&self.state(environment)?) != ballot.change {
            return Err(PipelineError::ChangedMeanwhile(environment.clone()).refused());
        }
        let rejections = match subject {
            Subject::Release(release, _) => self.tally(environment, release, now)?.rejections,
            Subject::Maintenance => Vec::new(),
        };
        for (digest, signed) in digests.iter().zip(signed) {
            let (authors, at) = match subject {
                // An author may reject, and a rejection counts whatever its date.
                Subject::Release(_, Vote::Rejection) => {
                    (&[][..], Statement::read(&signed.statement).map_or(now, |it| it.made))
                }
                _ => (&ballot.authors[..], now),
            };
            let alone = std::slice::from_ref(signed);
            let judged = judge(digest, environment.as_str(), authors, policy, alone, at);
            // An author's approval never counts, but it lifts that author's rejection.
            let lifts = |it: &Refused| {
                it.why == Refusal::Author && rejections.iter().any(|by| by.principal == it.who)
            };
            if let Some(refusal) = judged.refused.into_iter().find(|it| !lifts(it)) {
                return Err(PipelineError::DoesNotCount(refusal).refused());
            }
        }
        if let Some(plan) = ballot.plan.as_ref().filter(|it| it.plan_digest.is_none()) {
            self.attach(PLAN, &plan.text()).await?;
        }
        for (digest, signed) in digests.iter().zip(signed) {
            // No lock is needed, because this replaces nothing. A delivery may be holding it.
            let bytes = serde_json::to_vec_pretty(signed).map_err(failed)?;
            let name = format!(
                "{}-{environment}-{}.json",
                digest.short(),
                Digest::compute(&bytes).short()
            );
            self.create(APPROVALS, &name, &bytes).await?;
        }
        let Subject::Release(release, vote) = subject else {
            return Ok(self.maintenance_approvals(environment, (&digests[0], policy), now)?.err());
        };
        let tally = self.tally(environment, release, now)?;
        let rejection =
            tally.rejections.first().map(|it| format!("{} has rejected it", it.principal));
        let exception = (*vote == Vote::Exception && !tally.exception)
            .then(|| format!("the exception needs {} approvers with --exception", policy.required));
        Ok(rejection.or(tally.approvals.err().map(|it| it.to_string())).or(exception))
    }
}
