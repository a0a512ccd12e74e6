//! `vaultyard approve` and `reject`

use std::io::IsTerminal;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use vaultyard_delivery::approval::Vote;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::EnvironmentState;
use vaultyard_model::port::clock::Clock;
use vaultyard_pipeline::{Ballot, Checkout, Folder, Subject, pipeline_of};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system::{self, SystemClock};

use super::git::Git;
use super::sign::Signer;
use super::{deliver, directory, known, plan};
use crate::arguments::{Approve, Common, Reject, Signature};
use crate::output;
use crate::shell::SameCluster;

/// The keyword that is accepted in place of a release.
const MAINTENANCE: &str = "maintenance";
/// The nominal validity of a rejection. Rejections never expire, but the statement format requires an expiry.
const REJECTION_VALIDITY: Duration = Duration::from_secs(24 * 3600);

/// An approval or a rejection to sign.
pub(crate) struct Decision<'a> {
    pub(crate) release: &'a str,
    pub(crate) environment: Option<&'a str>,
    pub(crate) vote: Vote,
    pub(crate) key: Option<&'a Path>,
    pub(crate) reason: &'a str,
    /// How long an approval is valid.
    pub(crate) valid_for: Duration,
}

pub(crate) async fn approve(common: &Common, arguments: &Approve) -> Result<ExitCode, Failure> {
    let vote = if arguments.exception { Vote::Exception } else { Vote::Approval };
    let decision = Decision::new(common, &arguments.release, vote, &arguments.signature);
    let confirm =
        |question: &str, _: &Signer| match arguments.yes || !std::io::stdin().is_terminal() {
            true => Ok(()),
            false => output::ask::approve(&format!("\n{question}")),
        };
    print(
        common,
        &decide(common, &Decision { valid_for: arguments.valid_for, ..decision }, confirm).await?,
    )
}

pub(crate) async fn reject(common: &Common, arguments: &Reject) -> Result<ExitCode, Failure> {
    let decision = Decision::new(common, &arguments.release, Vote::Rejection, &arguments.signature);
    print(common, &decide(common, &decision, |_, _| Ok(())).await?)
}

impl<'a> Decision<'a> {
    fn new(
        common: &'a Common,
        release: &'a str,
        vote: Vote,
        Signature { key, reason }: &'a Signature,
    ) -> Self {
        let (environment, key) = (common.environment.as_deref(), key.as_deref());
        Self { release, environment, vote, key, reason, valid_for: REJECTION_VALIDITY }
    }
}

fn print(common: &Common, message: &str) -> Result<ExitCode, Failure> {
    output::data(SameCluster::new(common, system::variable).in_text(message))
        .map(|()| ExitCode::SUCCESS)
}

/// Shows the plan of an approval, calls `confirm` with the question, and then signs and submits the decision. Returns
/// the message for the user.
pub(crate) async fn decide(
    common: &Common,
    decision: &Decision<'_>,
    confirm: impl FnOnce(&str, &Signer) -> Result<(), Failure>,
) -> Result<String, Failure> {
    let (&Decision { vote, reason, .. }, (mut pipeline, folder)) = (decision, known(common).await?);
    let is_maintenance = decision.release == MAINTENANCE && vote != Vote::Rejection;
    let release = (!is_maintenance).then(|| folder.named(decision.release)).transpose()?;
    let subject = release.as_ref().map_or(Subject::Maintenance, |it| Subject::Release(it, vote));
    let mut name = MAINTENANCE.to_owned();
    if let Some((digest, release)) = &release {
        pipeline = pipeline_of(release, pipeline)?;
        name = digest.release_name(&pipeline.name);
    }
    let mut ballot = folder.ballot(&pipeline, decision.environment, subject, SystemClock.now())?;
    let environment = &ballot.environment.clone();
    match (&release, vote) {
        (Some((digest, _)), Vote::Rejection) => {
            refuse_deployed(&folder.state(environment)?, digest, &name, environment.as_str())?
        }
        (Some(release), _) => {
            ballot.plan.iter().for_each(|it| eprint!("{}", plan::shown(environment.as_str(), it)));
            ballot.authors.extend(hidden_authors(common, &folder, &ballot, &release.0).await);
        }
        (None, _) => {}
    }
    let (question, valid_for) = match vote {
        Vote::Approval => (format!("Approve {name} for {environment}?"), decision.valid_for),
        Vote::Exception => (
            format!(
                "Approve {name} for {environment}, even during a freeze or outside its windows?"
            ),
            decision.valid_for,
        ),
        Vote::Rejection => (format!("Reject {name} for {environment}?"), REJECTION_VALIDITY),
    };
    let signer = Signer::new(decision.key, &directory(&common.pipeline))?;
    let statements = folder.statements(&ballot, (reason, valid_for), SystemClock.now())?;
    confirm(&question, &signer)?;
    // The question may have been open for minutes, and signing may ask for a passphrase.
    release.iter().try_for_each(|release| folder.refuse_superseded(release))?;
    let signed: Vec<_> = statements.iter().map(|it| signer.sign(it)).collect::<Result<_, _>>()?;
    let missing = folder.submit(&ballot, &signed, SystemClock.now()).await?;
    let state = folder.state(environment)?;
    let is_elsewhere = state.identity.as_ref().map(|it| &it.place).filter(|place| {
        place.is_local() && !folder.environment(environment).exists() && pipeline.store.is_some()
    });
    Ok(match (missing, &release, is_elsewhere) {
        _ if vote == Vote::Rejection => format!(
            "rejected for {environment}, until you approve it or another release supersedes it"
        ),
        (Some(missing), ..) => format!("approved for {environment}; {missing}"),
        (None, Some((digest, _)), _) if runs(&state, digest) => {
            format!("approved; {environment} already runs it")
        }
        (None, _, Some(place)) => {
            format!("approved for {environment}; it continues where the pipeline runs ({place})")
        }
        (None, Some(_), None) => {
            format!("approved for {environment}; the next `vaultyard deliver` continues")
        }
        (None, None, None) => {
            format!("approved; run `vaultyard maintenance {environment}` to begin")
        }
    })
}

/// Refuses to reject a release whose deployment has begun.
fn refuse_deployed(
    state: &EnvironmentState,
    release: &Digest,
    name: &str,
    environment: &str,
) -> Result<(), Failure> {
    if state.interrupted.as_ref().is_none_or(|it| it.release != *release) && !runs(state, release) {
        return Ok(());
    }
    let what =
        format!("cannot reject {name}: it is already deployed to {environment}, fully or in part");
    let hint = format!("run `vaultyard rollback {environment}` to return to the previous release");
    Err(Failure::text(Kind::Refused, what).hint(hint))
}

fn runs(state: &EnvironmentState, release: &Digest) -> bool {
    state.running.as_ref() == Some(release) && state.verified_since.is_some()
}

/// Returns the authors that the approver's own clone shows, if the release was created in a shallow one.
async fn hidden_authors(
    common: &Common,
    folder: &Folder,
    ballot: &Ballot<'_>,
    digest: &Digest,
) -> Vec<String> {
    let authors = async {
        let state = folder.state(&ballot.environment).ok()?;
        let change = &state.change;
        let commit =
            Some(&change.proposal_of(digest)?.source).filter(|it| it.shallow)?.commit.as_ref()?;
        let images =
            folder.named(digest.as_str()).ok()?.1.images.map(|it| (it.vaultyard, it.server));
        let (files, _) =
            deliver::read(common, &common.pipeline, images.unzip().into()).await.ok()?;
        let checkout = Git::open(&common.pipeline, &files, None, true).at(commit)?;
        let (authors, is_complete) =
            checkout.authors(folder.since(&state, change.base.as_ref()).ok()?.as_ref());
        is_complete.then_some(authors)
    };
    authors.await.into_iter().flatten().collect()
}
