//! Reads and counts the stored approvals, exceptions and rejections.

use jiff::{SignedDuration, Timestamp};
use vaultyard_delivery::approval::{
    Accepted, MissingApprovals, Signed, Statement, Tally, Vote, Votes, enough, unattainable,
};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Entry, EnvironmentState, Event};
use vaultyard_delivery::protection::{Permit, maintenance};
use vaultyard_delivery::release::{Policy, Release};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};

use crate::folder::APPROVALS;
use crate::{Folder, PipelineError};

/// How long an expired approval is still reported in messages.
const MENTIONED: SignedDuration = SignedDuration::from_hours(24 * 7);

/// Returns the people who cannot approve this release.
pub(crate) fn authors(
    (digest, release): &(Digest, Release),
    state: &EnvironmentState,
) -> Vec<String> {
    let mut all =
        state.change.proposal_of(digest).map(|it| it.source.authors.clone()).unwrap_or_default();
    all.extend(release.author.clone());
    all.into_iter().collect()
}

impl Folder {
    /// Returns the policy of the last accepted release, so that a release cannot both change the approvers and be
    /// approved by the new ones. The first release with a policy is checked against its own.
    pub(crate) fn policy(
        &self,
        environment: &ClusterName,
        state: &EnvironmentState,
        release: Option<&Release>,
    ) -> Result<Option<Policy>, Failure> {
        let before = state.accepted.as_ref().map(|it| self.release(it)).transpose()?;
        let of = |release: &Release| release.policy_of(environment.as_str()).cloned();
        Ok(state.reset_policy.clone().or_else(|| before.iter().chain(release).find_map(of)))
    }

    /// Refuses a release whose own policy, which applies to the next release, could not be met.
    pub(crate) fn refuse_unattainable(
        &self,
        environment: &ClusterName,
        (digest, release): &(Digest, Release),
        state: &EnvironmentState,
        now: Timestamp,
    ) -> Result<(), Failure> {
        let next = release.policy_of(environment.as_str());
        let next = next.filter(|_| state.accepted.as_ref() != Some(digest));
        match next.and_then(|policy| unattainable(policy, now)) {
            Some(obstacle) => {
                Err(PipelineError::Unattainable(environment.clone(), obstacle).bad_input())
            }
            None => Ok(()),
        }
    }

    /// Counts the votes on a release for the environment's current change.
    pub(crate) fn tally(
        &self,
        environment: &ClusterName,
        release: &(Digest, Release),
        now: Timestamp,
    ) -> Result<Tally, Failure> {
        let (digest, state) = (&release.0, self.state(environment)?);
        self.refuse_unattainable(environment, release, &state, now)?;
        let Some(policy) = &self.policy(environment, &state, Some(&release.1))? else {
            return Ok(Tally::default());
        };
        let mut void = state.change.void.clone();
        if state.change.proposal_of(digest).is_none() {
            void.extend(self.approvals_to_void(environment, digest)?);
        }
        let votes = Votes {
            release: digest,
            environment: environment.as_str(),
            policy,
            approvals: self.signed(digest, environment)?,
            exceptions: self.signed(&Vote::Exception.subject(digest), environment)?,
            rejections: self.signed(&Vote::Rejection.subject(digest), environment)?,
        };
        void.extend(
            votes
                .approvals
                .iter()
                .chain(&votes.exceptions)
                .filter(|it| is_old(it, now))
                .map(Signed::id),
        );
        let mut addition = None;
        for approval in &votes.approvals {
            if !void.contains(&approval.id())
                && let Some(effect) = self.uncovered(approval, &state, release, environment)?
            {
                void.insert(approval.id());
                addition = Some(effect);
            }
        }
        let mut tally = votes.tally(&authors(release, &state), |it| void.contains(&it.id()), now);
        if let (Err(MissingApprovals::Pending(missing)), Some(effect)) =
            (&mut tally.approvals, addition)
        {
            *missing += &format!("; the plan now goes beyond the one that was approved: {effect}");
        }
        Ok(tally)
    }

    /// Returns the IDs of the approvals and exceptions that become void if a change to this release starts now.
    pub(crate) fn approvals_to_void(
        &self,
        environment: &ClusterName,
        release: &Digest,
    ) -> Result<Vec<Digest>, Failure> {
        let history = self.history(environment)?;
        let state = EnvironmentState::after(&history);
        let mut all = self.signed(release, environment)?;
        all.extend(self.signed(&Vote::Exception.subject(release), environment)?);
        if state.change.proposal.is_none() {
            // Earlier versions logged no proposals. What was approved since their last change stays valid.
            let ends_change = |entry: &&Entry| match entry.event {
                Event::Accepted { .. } => entry.release.as_ref() != Some(release),
                ref other => matches!(other, Event::RolledBack { .. }),
            };
            let changed = history.iter().rfind(ends_change).map(|entry| entry.at);
            all.retain(|it| {
                Statement::read(&it.statement).is_ok_and(|it| Some(it.made) <= changed)
            });
        }
        Ok(all.iter().map(Signed::id).filter(|id| !state.change.void.contains(id)).collect())
    }

    /// Returns the valid approvals of a maintenance, or a description of what is missing.
    pub(crate) fn maintenance_approvals(
        &self,
        environment: &ClusterName,
        (subject, policy): (&Digest, &Policy),
        now: Timestamp,
    ) -> Result<Result<Vec<Accepted>, String>, Failure> {
        let signed = self.unused(subject, environment, now)?;
        Ok(enough((subject, environment.as_str(), &[]), policy, &signed, None, now)
            .map_err(|it| it.to_string()))
    }

    /// Builds the permit that allows an environment's cluster to run this release.
    pub(crate) fn permit(
        &self,
        environment: &ClusterName,
        digest: &Digest,
        now: Timestamp,
    ) -> Result<Permit, Failure> {
        let (release, state) = (self.stored(digest)?, self.state(environment)?);
        // Approvals of a maintenance count only once its start is in the log.
        let has_begun = state.maintenance(now).is_some();
        let maintenance = self.unused(&maintenance(&release.pipeline), environment, now)?;
        Ok(Permit {
            environment: environment.to_string(),
            release: release.text().map_err(failed)?,
            approvals: self.recent(digest, environment, now)?,
            maintenance: if has_begun { maintenance } else { Vec::new() },
            last_good: state.last_good,
        })
    }

    /// Returns whether the release has an approval for any environment.
    pub(crate) fn has_votes(&self, release: &Digest) -> bool {
        self.names(APPROVALS).is_ok_and(|all| all.iter().any(|it| it.starts_with(release.short())))
    }

    /// Returns the recent approvals that are not void.
    pub(crate) fn unused(
        &self,
        subject: &Digest,
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Vec<Signed>, Failure> {
        let void = self.state(environment)?.change.void;
        Ok(self
            .recent(subject, environment, now)?
            .into_iter()
            .filter(|it| !void.contains(&it.id()))
            .collect())
    }

    fn recent(
        &self,
        subject: &Digest,
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Vec<Signed>, Failure> {
        Ok(self.signed(subject, environment)?.into_iter().filter(|it| !is_old(it, now)).collect())
    }

    /// Reads the signed statements about a subject.
    pub(crate) fn signed(
        &self,
        subject: &Digest,
        environment: &ClusterName,
    ) -> Result<Vec<Signed>, Failure> {
        let (mut all, prefix) = (Vec::new(), format!("{}-{environment}", subject.short()));
        let is_of_it = |name: &String| name.rsplit_once('-').is_some_and(|(of, _)| of == prefix);
        for name in self.names(APPROVALS)?.into_iter().filter(is_of_it) {
            let path = self.root().join(APPROVALS).join(name);
            let bytes = std::fs::read(&path).map_err(cannot("read", &path))?;
            all.push(serde_json::from_slice::<Signed>(&bytes).map_err(cannot("read", &path))?);
        }
        all.sort_unstable();
        Ok(all)
    }
}

fn is_old(signed: &Signed, now: Timestamp) -> bool {
    Statement::read(&signed.statement).is_ok_and(|it| now.duration_since(it.until) > MENTIONED)
}
