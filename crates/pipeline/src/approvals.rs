//! Who has approved a release, kept beside it.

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

/// What a person says.
pub struct Approval<'a> {
    /// The key that it is signed with, open.
    pub key: &'a PrivateKey,
    /// Why.
    pub reason: &'a str,
    /// For how long it holds.
    pub valid_for: Duration,
}

/// What is approved.
pub struct Subject<'a> {
    digest: Digest,
    release: Option<&'a Release>,
}

impl<'a> Subject<'a> {
    /// A release.
    pub fn release((digest, release): &'a (Digest, Release)) -> Self {
        Self { digest: digest.clone(), release: Some(release) }
    }

    /// That people change an environment by hand.
    pub fn maintenance(pipeline: &Pipeline) -> Self {
        Self { digest: maintenance(pipeline.name.as_str()), release: None }
    }

    fn author(&self) -> Option<&str> {
        self.release?.author.as_deref()
    }
}

impl Folder {
    /// The environment that is named, or the only one in which this needs approvals.
    ///
    /// # Errors
    /// There is none such, or more than one, or nobody must approve it there.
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

    /// Signs and keeps an approval. Returns what is still missing, for people.
    ///
    /// # Errors
    /// It would not count, or cannot be signed or kept.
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
        // No lock: a delivery may be under way, and nothing is replaced here.
        let bytes = serde_json::to_vec_pretty(&signed).map_err(failed)?;
        let name =
            format!("{}-{environment}-{}.json", subject.digest.short(), Digest::of(&bytes).short());
        self.create(APPROVALS, &name, &bytes).await?;
        Ok(self.approved(environment, subject, &log, now)?.err())
    }

    /// The policy of the release that was accepted there before: nobody changes the approvers and passes with them in one step. The first
    /// one that has a policy is judged by its own.
    pub(crate) fn policy(
        &self,
        environment: &ClusterName,
        log: &Log,
        release: Option<&Release>,
    ) -> Result<Option<Policy>, Failure> {
        let before = log.standing().accepted.map(|it| self.release(&it)).transpose()?;
        let of = |release: &Release| release.environments.get(environment.as_str())?.policy.clone();
        Ok(before.iter().chain(release).find_map(of))
    }

    /// Who has approved something for an environment, or what is missing.
    pub(crate) fn approved(
        &self,
        environment: &ClusterName,
        subject: &Subject<'_>,
        log: &Log,
        now: Timestamp,
    ) -> Result<Result<Vec<Accepted>, String>, Failure> {
        let Subject { digest, release } = subject;
        // The release's own policy judges the next release, so it must be possible to meet it.
        let is_new = log.standing().accepted.as_ref() != Some(digest);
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

    /// What the cluster of an environment is shown, so that it follows this release.
    pub(crate) fn permit(
        &self,
        environment: &ClusterName,
        digest: &Digest,
        now: Timestamp,
    ) -> Result<Permit, Failure> {
        let (release, log) = (self.release(digest)?, self.history(environment)?);
        // Approvals of a maintenance count from when its beginning is in the log.
        let mut events = log.entries().iter().map(|it| &it.event);
        let has_begun =
            events.any(|it| matches!(it, Event::Maintenance { until, .. } if *until > now));
        let maintenance = self.signed(&maintenance(&release.pipeline), environment, now)?;
        Ok(Permit {
            environment: environment.to_string(),
            release: release.text().map_err(failed)?,
            approvals: self.signed(digest, environment, now)?,
            maintenance: if has_begun { maintenance } else { Vec::new() },
            last_good: log.standing().last_good,
        })
    }

    /// All but those that expired so long ago that nobody wonders about them any more.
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
