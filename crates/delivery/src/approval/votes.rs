//! Approvals, exceptions and rejections of a release. All are signed statements, which differ in the digest that they
//! name, so a cluster of an earlier version never mistakes the latter two for an approval.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{Accepted, Signed, Statement, enough, judge};
use crate::approval::MissingApprovals;
use crate::approvers::Approvers;
use crate::canonical::Digest;
use crate::release::Policy;

/// An approver's decision on a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Vote {
    /// It may be deployed.
    Approval,
    /// It may be deployed during a freeze or outside the windows.
    Exception,
    /// It must not be deployed, until the same person approves it.
    Rejection,
}

impl Vote {
    /// Returns the digest that a statement of this kind names.
    #[must_use]
    pub fn subject(self, release: &Digest) -> Digest {
        match self {
            Self::Approval => release.clone(),
            Self::Exception => Digest::compute(format!("exception for {release}").as_bytes()),
            Self::Rejection => Digest::compute(format!("rejection of {release}").as_bytes()),
        }
    }
}

/// The statements about one release in one environment.
pub struct Votes<'a> {
    /// The digest of the release.
    pub release: &'a Digest,
    /// The name of the environment.
    pub environment: &'a str,
    /// The policy that specifies who may vote.
    pub policy: &'a Policy,
    /// All approvals, including void ones, which still lift an earlier rejection.
    pub approvals: Vec<Signed>,
    /// The signed exceptions from freezes and windows.
    pub exceptions: Vec<Signed>,
    /// The rejections. They do not expire.
    pub rejections: Vec<Signed>,
}

/// The result of counting [`Votes`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tally {
    /// The approvals that count, or a description of what is missing.
    pub approvals: Result<Vec<Accepted>, MissingApprovals>,
    /// The approvals that count, even if they are too few.
    pub given: Vec<Accepted>,
    /// Whether as many approvers as the policy requires have granted an exception.
    pub exception: bool,
    /// The rejections that are in force.
    pub rejections: Vec<Accepted>,
}

impl Default for Tally {
    /// Returns the result for an environment that requires no approvals.
    fn default() -> Self {
        Self {
            approvals: Ok(Vec::new()),
            given: Vec::new(),
            exception: false,
            rejections: Vec::new(),
        }
    }
}

impl Votes<'_> {
    /// Counts the votes. A rejection withdraws the same person's earlier approvals and exceptions.
    #[must_use]
    pub fn tally(
        &self,
        authors: &[String],
        is_void: impl Fn(&Signed) -> bool,
        now: Timestamp,
    ) -> Tally {
        let rejected = self.latest(Vote::Rejection, &self.rejections);
        let valid = |vote: Vote, all: &[Signed]| {
            let is_withdrawn = |signed: &Signed| {
                let signer = (!rejected.is_empty()).then(|| self.signer(vote, signed)).flatten();
                signer.is_some_and(|(person, made, _)| {
                    rejected.get(&person).is_some_and(|(at, _)| made <= *at)
                })
            };
            Vec::from_iter(all.iter().filter(|it| !is_void(it) && !is_withdrawn(it)).cloned())
        };
        let count = |vote: Vote, valid: &[Signed]| {
            let subject = (&vote.subject(self.release), self.environment, authors);
            enough(subject, self.policy, valid, None, now)
        };
        let exception = count(Vote::Exception, &valid(Vote::Exception, &self.exceptions)).is_ok();
        let valid = valid(Vote::Approval, &self.approvals);
        let approvals = count(Vote::Approval, &valid);
        let given = approvals.clone().unwrap_or_else(|_| {
            judge(self.release, self.environment, authors, self.policy, &valid, now).accepted
        });
        let approved = match rejected.is_empty() {
            true => BTreeMap::new(),
            false => self.latest(Vote::Approval, &self.approvals),
        };
        let in_force = rejected
            .into_iter()
            .filter(|(person, (at, _))| approved.get(person).is_none_or(|(made, _)| made <= at));
        Tally { approvals, given, exception, rejections: in_force.map(|(_, (_, it))| it).collect() }
    }

    /// Returns each person's latest valid statement and its date.
    fn latest(&self, vote: Vote, all: &[Signed]) -> BTreeMap<usize, (Timestamp, Accepted)> {
        let mut valid: Vec<_> = all.iter().filter_map(|signed| self.signer(vote, signed)).collect();
        valid.sort_by_key(|(_, made, _)| *made);
        valid.into_iter().map(|(person, made, accepted)| (person, (made, accepted))).collect()
    }

    /// Returns the person who signed a statement, and when, if it was valid then.
    fn signer(&self, vote: Vote, signed: &Signed) -> Option<(usize, Timestamp, Accepted)> {
        let (made, alone) = (Statement::read(&signed.statement).ok()?.made, [signed.clone()]);
        let subject = vote.subject(self.release);
        let accepted =
            judge(&subject, self.environment, &[], self.policy, &alone, made).accepted.pop()?;
        let approvers = Approvers::read(&self.policy.approvers).ok()?;
        let line = approvers.lines().find(|line| line.names.contains(&accepted.principal))?;
        Some((line.person, made, accepted))
    }
}
