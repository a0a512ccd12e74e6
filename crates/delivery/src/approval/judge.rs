//! Evaluates whether a release has enough approvals for an environment.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use ssh_key::HashAlg;

use super::judgement::{Accepted, Judgement, MissingApprovals, Obstacle, Refusal, Refused};
use super::signed::{Broken, NAMESPACE, Signed};
use super::statement::Statement;
use crate::approvers::{Approver, Approvers};
use crate::canonical::Digest;
use crate::release::Policy;

/// The tolerated clock skew between machines.
const CLOCK_DIFFERENCE: SignedDuration = SignedDuration::from_mins(5);

/// Evaluates a release's approvals for an environment: the policy requires N distinct approvers, excluding the authors.
///
/// The order of the approvals does not matter. If one person gave several, the one that expires last counts.
#[must_use]
pub fn judge(
    release: &Digest,
    environment: &str,
    authors: &[String],
    policy: &Policy,
    approvals: &[Signed],
    now: Timestamp,
) -> Judgement {
    let required = policy.required.max(1);
    let approvers = match Approvers::read(&policy.approvers) {
        Ok(approvers) => approvers,
        Err(error) => {
            let obstacle = Some(Obstacle::Approvers(error));
            return Judgement { accepted: vec![], refused: vec![], missing: required, obstacle };
        }
    };
    let is_author = |line: &&Approver| authors.iter().any(|author| line.is_author(author));
    let authors = approvers.lines().filter(is_author).map(|line| line.person).collect();
    let case = Case { release, environment, policy, approvers: &approvers, authors, now };

    let mut approvals: Vec<&Signed> = approvals.iter().collect();
    approvals.sort_unstable();
    let (mut valid, mut refused) = (Vec::new(), Vec::new());
    for approval in approvals {
        match case.examine(approval) {
            Ok(person_and_approval) => valid.push(person_and_approval),
            Err(refusal) => refused.push(refusal),
        }
    }
    // The sort is stable, so ties stay ordered by their text.
    valid.sort_by_key(|(person, it)| (*person, Reverse(it.until)));
    let (mut accepted, mut persons) = (Vec::new(), BTreeSet::new());
    for (person, approval) in valid {
        if persons.insert(person) {
            accepted.push(approval);
        } else {
            refused.push(Refused { who: approval.principal, why: Refusal::SamePerson });
        }
    }
    accepted.sort_by(|one, other| one.principal.cmp(&other.principal));
    let count = u8::try_from(accepted.len()).unwrap_or(u8::MAX);
    let others = approvers.lines().filter(|line| !case.authors.contains(&line.person));
    let obstacle = too_few(others, required, now);
    Judgement { accepted, refused, missing: required.saturating_sub(count), obstacle }
}

/// Like [`judge()`], but returns the accepted approvals or a message about what is missing. Approvals created up to
/// `used` already admitted the release once, and cannot restore it after another release.
///
/// # Errors
/// The approvals are insufficient.
pub fn enough(
    (release, environment, authors): (&Digest, &str, &[String]),
    policy: &Policy,
    approvals: &[Signed],
    used: Option<Timestamp>,
    now: Timestamp,
) -> Result<Vec<Accepted>, MissingApprovals> {
    // Keep unreadable approvals, so that they are refused with a reason.
    let is_used =
        |it: &Signed| Statement::read(&it.statement).is_ok_and(|it| Some(it.made) <= used);
    let fresh: Vec<_> = approvals.iter().filter(|it| !is_used(it)).cloned().collect();
    let mut judged = judge(release, environment, authors, policy, &fresh, now);
    if let Some(obstacle) = judged.obstacle {
        return Err(obstacle.into());
    }
    if judged.missing == 0 {
        return Ok(judged.accepted);
    }
    let mut missing = format!("{} of {} missing", judged.missing, policy.required.max(1));
    judged.refused.dedup();
    for Refused { who, why } in judged.refused {
        missing += &match why {
            Refusal::SamePerson => {
                format!(
                    "; {who} has approved more than once, and counts once: ask another approver"
                )
            }
            why => format!("; the approval by {who} does not count: {why}"),
        };
    }
    Err(MissingApprovals::Pending(missing))
}

/// Returns why no release could be approved under this policy at `now`, by any author.
#[must_use]
pub fn unattainable(policy: &Policy, now: Timestamp) -> Option<Obstacle> {
    let approvers = match Approvers::read(&policy.approvers) {
        Ok(approvers) => approvers,
        Err(error) => return Some(error.into()),
    };
    too_few(approvers.lines().filter(|line| line.has_begun(now)), policy.required.max(1), now)
}

/// Returns an obstacle if these lines name fewer than `required` eligible approvers.
fn too_few<'a>(
    lines: impl Iterator<Item = &'a Approver>,
    required: u8,
    now: Timestamp,
) -> Option<Obstacle> {
    let can_approve = |line: &&Approver| {
        !line.names.is_empty() && line.is_for(NAMESPACE) && line.has_not_ended(now)
    };
    let persons = lines.filter(can_approve).map(|line| line.person).collect::<BTreeSet<_>>().len();
    (persons < usize::from(required)).then_some(Obstacle::TooFewPersons { required, persons })
}

/// The context in which each approval is evaluated.
struct Case<'a> {
    release: &'a Digest,
    environment: &'a str,
    policy: &'a Policy,
    approvers: &'a Approvers,
    /// The approvers whose keys may sign as the author.
    authors: BTreeSet<usize>,
    now: Timestamp,
}

impl Case<'_> {
    /// Validates an approval and returns it with its signer's number.
    fn examine(&self, approval: &Signed) -> Result<(usize, Accepted), Refused> {
        let Some(signature) = approval.read_signature() else {
            return Err(Refused { who: "unknown".to_owned(), why: Refusal::Signature });
        };
        let key = signature.public_key();
        let fingerprint = key.fingerprint(HashAlg::Sha256).to_string();
        let who = self.approvers.name_of(key).unwrap_or(&fingerprint).to_owned();
        let refuse = |why| Refused { who: who.clone(), why };

        let statement =
            Statement::read(&approval.statement).map_err(|error| refuse(error.into()))?;
        // Verify only with listed keys: an unknown key could be crafted to make verification slow.
        let person = self.approvers.lines_of(key).next().map(|line| line.person);
        let person = person.ok_or_else(|| refuse(Refusal::UnknownKey))?;
        approval.verify(&signature).map_err(|broken| {
            refuse(match broken {
                Broken::OtherNamespace(found) => Refusal::SignedForNamespace { found },
                Broken::Wrong => Refusal::Signature,
            })
        })?;
        self.check_scope(&statement).map_err(refuse)?;
        if self.authors.contains(&person) {
            return Err(refuse(Refusal::Author));
        }
        // A key may appear on several lines, and one that allows it is enough. Otherwise report the first error.
        let answers = self.approvers.lines_of(key).map(|line| self.check_line(line, &statement));
        let answer =
            answers.reduce(|first, next| if next.is_ok() { first.or(next) } else { first });
        let (principal, until) = answer.unwrap_or(Err(Refusal::UnknownKey)).map_err(refuse)?;
        Ok((
            person,
            Accepted {
                principal,
                fingerprint,
                reason: statement.reason_and_plan().0.to_owned(),
                until,
            },
        ))
    }

    /// Checks that the statement is for this release and environment, and is not dated in the future.
    fn check_scope(&self, statement: &Statement) -> Result<(), Refusal> {
        if statement.release != *self.release {
            return Err(Refusal::OtherRelease { release: statement.release.clone() });
        }
        if statement.environment != self.environment {
            let environment = statement.environment.clone();
            return Err(Refusal::OtherEnvironment { environment });
        }
        if statement.made.duration_since(self.now) > CLOCK_DIFFERENCE {
            return Err(Refusal::Future { made: statement.made });
        }
        Ok(())
    }

    /// Returns the signer's name and the approval's expiry, if this line allows the approval.
    fn check_line(
        &self,
        approver: &Approver,
        statement: &Statement,
    ) -> Result<(String, Timestamp), Refusal> {
        let line = approver.line;
        let first_name = approver.names.first().ok_or(Refusal::NobodyNamed { line })?;
        let claimed = statement.principal.as_deref();
        if let Some(principal) = claimed.filter(|it| !approver.is_of(it)) {
            return Err(Refusal::OtherPrincipal { principal: principal.to_owned(), line });
        }
        if !approver.is_for(NAMESPACE) {
            return Err(Refusal::KeyNotForApprovals { line });
        }
        // The signer chooses the creation time, so a leaked expired key could backdate an approval. Require the key to
        // be valid at the current time too.
        let moments = [statement.made, self.now];
        if !moments.iter().all(|at| approver.has_begun(*at) && approver.has_not_ended(*at)) {
            return Err(Refusal::KeyNotValid { line });
        }
        let end = self.end_of(statement);
        if end <= self.now {
            return Err(Refusal::Expired { at: end });
        }
        let until = approver.valid_before().map_or(end, |it| it.min(end));
        let is_claimed =
            |name: &&String| claimed.is_some_and(|it| it.to_lowercase() == name.to_lowercase());
        let name = approver.names.iter().find(is_claimed).unwrap_or(first_name);
        Ok((name.clone(), until))
    }

    /// Returns the approval's expiry: the earlier of the statement's and the policy's limit.
    fn end_of(&self, statement: &Statement) -> Timestamp {
        let seconds = i64::try_from(self.policy.valid_for_seconds).unwrap_or(i64::MAX);
        let by_policy = statement.made.checked_add(SignedDuration::from_secs(seconds));
        // An overflow means later than any other time.
        statement.until.min(by_policy.unwrap_or(Timestamp::MAX))
    }
}

#[cfg(test)]
mod tests;
