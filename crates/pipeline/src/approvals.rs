//! Signs, stores and checks the approvals of releases.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use ssh_key::PrivateKey;
use vaultyard_delivery::approval::{
    self, Accepted, FORMAT, Signed, Statement, enough, judge, unattainable,
};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{Event, Log};
use vaultyard_delivery::protection::{Permit, maintenance};
use vaultyard_delivery::release::{Policy, Release};
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::{Failure, bad_input, cannot, failed, refused};

use crate::folder::APPROVALS;
use crate::{Folder, PipelineError, environment_of};

/// An approval to sign.
pub struct Approval<'a> {
    /// The decrypted signing key.
    pub key: &'a PrivateKey,
    /// The reason for the approval.
    pub reason: &'a str,
    /// How long it is valid.
    pub valid_for: Duration,
}

/// The subject of an approval: a release or a maintenance.
pub struct Subject<'a> {
    digest: Digest,
    release: Option<&'a Release>,
}

impl<'a> Subject<'a> {
    /// Returns the subject for a release.
    pub fn release((digest, release): &'a (Digest, Release)) -> Self {
        Self { digest: digest.clone(), release: Some(release) }
    }

    /// Returns the subject for a maintenance, which allows manual changes to an environment.
    pub fn maintenance(pipeline: &Pipeline) -> Self {
        Self { digest: maintenance(pipeline.name.as_str()), release: None }
    }

    fn author(&self) -> Option<&str> {
        self.release?.author.as_deref()
    }
}

impl Folder {
    /// Returns the named environment, or the only one that requires approvals for `subject`.
    ///
    /// # Errors
    /// No environment or more than one matches, or the named one requires no approvals.
    pub fn to_approve_for<'a>(
        &self,
        pipeline: &'a Pipeline,
        named: Option<&str>,
        subject: &Subject<'_>,
    ) -> Result<&'a ClusterName, Failure> {
        let mut wants = Vec::new();
        for name in pipeline.environments.iter().map(|it| &it.name) {
            wants.extend(self.policy(name, &self.history(name)?, subject.release)?.map(|_| name));
        }
        match (named.map(|name| environment_of(pipeline, name)).transpose()?, &wants[..]) {
            (Some(named), _) if wants.contains(&named) => Ok(named),
            (None, [only]) => Ok(only),
            (Some(named), _) => Err(bad_input(PipelineError::NotProtected(named.clone()))),
            (None, []) => Err(bad_input(PipelineError::NotProtected(pipeline.name.clone()))),
            (None, several) => {
                let several: Vec<_> = several.iter().map(|it| it.as_str()).collect();
                Err(bad_input(PipelineError::WhichEnvironment(several.join(", "))))
            }
        }
    }

    /// Signs and stores an approval. Returns a description of what is still missing.
    ///
    /// # Errors
    /// The approval would not count, or cannot be signed or stored.
    pub async fn approve(
        &self,
        environment: &ClusterName,
        subject: &Subject<'_>,
        of: &Approval<'_>,
        now: Timestamp,
    ) -> Result<Option<String>, Failure> {
        let lasts = SignedDuration::try_from(of.valid_for).unwrap_or(SignedDuration::MAX);
        let statement = Statement {
            format: FORMAT,
            release: subject.digest.clone(),
            environment: environment.to_string(),
            principal: None,
            reason: of.reason.to_owned(),
            made: now,
            until: now.saturating_add(lasts).map_err(failed)?,
        };
        let signed = approval::sign(&statement, of.key).map_err(bad_input)?;
        let log = self.history(environment)?;
        if let Some(policy) = self.policy(environment, &log, subject.release)? {
            let (digest, alone) = (&subject.digest, std::slice::from_ref(&signed));
            let judged = judge(digest, environment.as_str(), subject.author(), &policy, alone, now);
            if let Some(refusal) = judged.refused.into_iter().next() {
                return Err(refused(PipelineError::DoesNotCount(refusal)));
            }
        }
        // No lock is needed, because this replaces nothing. A delivery may be holding it.
        let bytes = serde_json::to_vec_pretty(&signed).map_err(failed)?;
        let name = format!(
            "{}-{environment}-{}.json",
            subject.digest.short(),
            Digest::compute(&bytes).short()
        );
        self.create(APPROVALS, &name, &bytes).await?;
        Ok(self.approved(environment, subject, &log, now)?.err())
    }

    /// Returns the policy of the last accepted release, so that a release cannot both change the approvers and be
    /// approved by the new ones. The first release with a policy is checked against its own.
    pub(crate) fn policy(
        &self,
        environment: &ClusterName,
        log: &Log,
        release: Option<&Release>,
    ) -> Result<Option<Policy>, Failure> {
        let before = log.environment_state().accepted.map(|it| self.release(&it)).transpose()?;
        let of = |release: &Release| release.environments.get(environment.as_str())?.policy.clone();
        Ok(before.iter().chain(release).find_map(of))
    }

    /// Returns the valid approvals of `subject` for an environment, or a description of what is missing.
    pub(crate) fn approved(
        &self,
        environment: &ClusterName,
        subject: &Subject<'_>,
        log: &Log,
        now: Timestamp,
    ) -> Result<Result<Vec<Accepted>, String>, Failure> {
        let Subject { digest, release } = subject;
        // The release's own policy applies to the next release, so it must be possible to meet it.
        let is_new = log.environment_state().accepted.as_ref() != Some(digest);
        let next =
            release.and_then(|it| it.environments.get(environment.as_str())?.policy.as_ref());
        if let Some(obstacle) = next.filter(|_| is_new).and_then(|it| unattainable(it, now)) {
            return Err(bad_input(PipelineError::Unattainable(environment.clone(), obstacle)));
        }
        let Some(policy) = self.policy(environment, log, *release)? else {
            return Ok(Ok(Vec::new()));
        };
        let accepted =
            log.entries().iter().rev().filter(|it| matches!(it.event, Event::Accepted { .. }));
        // Approvals are used up once another release was accepted after theirs.
        let used = accepted.enumerate().find(|(_, it)| it.release.as_ref() == Some(digest));
        let used = used.filter(|(since, _)| *since > 0).map(|(_, it)| it.at);
        let of = (digest, environment.as_str(), subject.author());
        Ok(enough(of, &policy, &self.signed(digest, environment, now)?, used, now))
    }

    /// Builds the permit that allows an environment's cluster to run this release.
    pub(crate) fn permit(
        &self,
        environment: &ClusterName,
        digest: &Digest,
        now: Timestamp,
    ) -> Result<Permit, Failure> {
        let (release, log) = (self.release(digest)?, self.history(environment)?);
        // Approvals of a maintenance count only once its start is in the log.
        let mut events = log.entries().iter().map(|it| &it.event);
        let has_begun =
            events.any(|it| matches!(it, Event::Maintenance { until, .. } if *until > now));
        let maintenance = self.signed(&maintenance(&release.pipeline), environment, now)?;
        Ok(Permit {
            environment: environment.to_string(),
            release: release.text().map_err(failed)?,
            approvals: self.signed(digest, environment, now)?,
            maintenance: if has_begun { maintenance } else { Vec::new() },
            last_good: log.environment_state().last_good,
        })
    }

    /// Reads the signed approvals, except those that expired more than a week ago.
    fn signed(
        &self,
        digest: &Digest,
        environment: &ClusterName,
        now: Timestamp,
    ) -> Result<Vec<Signed>, Failure> {
        let is_old =
            |it: Statement| now.duration_since(it.until) > SignedDuration::from_hours(24 * 7);
        let (mut all, prefix) = (Vec::new(), format!("{}-{environment}", digest.short()));
        let is_of_it = |name: &String| name.rsplit_once('-').is_some_and(|(of, _)| of == prefix);
        for name in self.names(APPROVALS)?.into_iter().filter(is_of_it) {
            let path = self.root().join(APPROVALS).join(name);
            let bytes = std::fs::read(&path).map_err(cannot("read", &path))?;
            all.push(serde_json::from_slice::<Signed>(&bytes).map_err(cannot("read", &path))?);
        }
        all.retain(|it| !Statement::read(&it.statement).is_ok_and(is_old));
        all.sort_unstable();
        Ok(all)
    }
}
