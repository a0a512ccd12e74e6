//! Whether the approvals of a release are enough for an environment.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use ssh_key::HashAlg;

use super::judgement::{Accepted, Judgement, Obstacle, Refusal, Refused};
use super::signed::{Broken, NAMESPACE, Signed};
use super::statement::Statement;
use crate::approvers::{Approver, Approvers};
use crate::canonical::Digest;
use crate::release::Policy;

/// The clocks of two machines may differ by so much.
const CLOCK_DIFFERENCE: SignedDuration = SignedDuration::from_mins(5);

/// Judges the approvals of a release for an environment: N persons out of those in the policy's file, none of them the author.
///
/// The order of the approvals changes nothing. Of several by one person, the one that holds longest counts. With no author
/// given, nobody is left out.
#[must_use]
pub fn judge(
    release: &Digest,
    environment: &str,
    author: Option<&str>,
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
    let is_author = |line: &&Approver| author.is_some_and(|author| line.is_of(author));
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
    // The sort is stable, so what is equal here stays in the order of the texts.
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

/// The same as an answer: who has approved, or what is missing, for people. Approvals up to `used` have let the release in before,
/// and do not bring it back after another one.
///
/// # Errors
/// They are not enough.
pub fn enough(
    (release, environment, author): (&Digest, &str, Option<&str>),
    policy: &Policy,
    approvals: &[Signed],
    used: Option<Timestamp>,
    now: Timestamp,
) -> Result<Vec<Accepted>, String> {
    // What cannot be read is refused with its reason.
    let is_used =
        |it: &Signed| Statement::read(&it.statement).is_ok_and(|it| Some(it.made) <= used);
    let fresh: Vec<_> = approvals.iter().filter(|it| !is_used(it)).cloned().collect();
    let judged = judge(release, environment, author, policy, &fresh, now);
    if let Some(obstacle) = judged.obstacle {
        return Err(obstacle.to_string());
    }
    if judged.missing == 0 {
        return Ok(judged.accepted);
    }
    let mut missing = format!("{} of {} missing", judged.missing, policy.required.max(1));
    for Refused { who, why } in judged.refused {
        missing += &format!("; that of {who} does not count: {why}");
    }
    Err(missing)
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

/// Returns an obstacle if these lines name fewer than `required` persons who can approve.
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

/// What every approval is held against.
struct Case<'a> {
    release: &'a Digest,
    environment: &'a str,
    policy: &'a Policy,
    approvers: &'a Approvers,
    /// The persons whose keys may sign for the author.
    authors: BTreeSet<usize>,
    now: Timestamp,
}

impl Case<'_> {
    /// The person, and what their approval says.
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
        // Only keys of the file are computed with: a stranger's could be made to take long.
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
        // A key may stand in several lines, and one that allows it is enough. Else the first says why not.
        let answers = self.approvers.lines_of(key).map(|line| self.check_line(line, &statement));
        let answer =
            answers.reduce(|first, next| if next.is_ok() { first.or(next) } else { first });
        let (principal, until) = answer.unwrap_or(Err(Refusal::UnknownKey)).map_err(refuse)?;
        Ok((person, Accepted { principal, fingerprint, reason: statement.reason, until }))
    }

    /// Whether the statement is for this release and environment.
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

    /// The signer's name and the end of the approval, if this line allows it.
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
        // When it was made is only the signer's word. So the key must be valid now as well: whoever finds an old one could write
        // any date.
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

    /// The approval holds for as long as its statement says, and never longer than the policy allows.
    fn end_of(&self, statement: &Statement) -> Timestamp {
        let seconds = i64::try_from(self.policy.valid_for_seconds).unwrap_or(i64::MAX);
        let by_policy = statement.made.checked_add(SignedDuration::from_secs(seconds));
        // A time that cannot be written is later than any other.
        statement.until.min(by_policy.unwrap_or(Timestamp::MAX))
    }
}

#[cfg(test)]
mod tests;
