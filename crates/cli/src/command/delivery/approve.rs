//! `vaultyard approve` and `reject`

use std::io::IsTerminal;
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

pub(crate) async fn approve(common: &Common, arguments: &Approve) -> Result<ExitCode, Failure> {
    let (mut pipeline, folder) = known(common).await?;
    let release =
        (arguments.release != MAINTENANCE).then(|| folder.named(&arguments.release)).transpose()?;
    let vote = if arguments.exception { Vote::Exception } else { Vote::Approval };
    let subject = release.as_ref().map_or(Subject::Maintenance, |it| Subject::Release(it, vote));
    if let Some((_, release)) = &release {
        pipeline = pipeline_of(release, pipeline)?;
    }
    let mut ballot = folder.ballot(&pipeline, common.environment.as_deref(), subject)?;
    let environment = &ballot.environment.clone();
    if let Some(release) = &release {
        eprint!(
            "{}",
            plan::shown(
                environment.as_str(),
                &folder.plan(release, environment, SystemClock.now())?
            )
        );
        ballot.authors.extend(hidden_authors(common, &folder, &ballot, &release.0).await);
    }
    let exception =
        if arguments.exception { ", even during a freeze or outside its windows" } else { "" };
    let question = format!("\nApprove {} for {environment}{exception}?", arguments.release);
    let question =
        Some(question.as_str()).filter(|_| !arguments.yes && std::io::stdin().is_terminal());
    let missing =
        vote_on(common, &folder, &ballot, (&arguments.signature, arguments.valid_for), question)
            .await?;
    let state = folder.state(environment)?;
    let is_elsewhere = state.identity.as_ref().map(|it| &it.place).filter(|place| {
        place.is_local() && !folder.environment(environment).exists() && pipeline.store.is_some()
    });
    let message = match (missing, &release, is_elsewhere) {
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
    };
    output::data(SameCluster::new(common, system::variable).in_text(&message))?;
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn reject(common: &Common, arguments: &Reject) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let release = folder.named(&arguments.release)?;
    let (pipeline, subject) =
        (pipeline_of(&release.1, pipeline)?, Subject::Release(&release, Vote::Rejection));
    let ballot = folder.ballot(&pipeline, common.environment.as_deref(), subject)?;
    let (environment, state) = (&ballot.environment, folder.state(&ballot.environment)?);
    let has_begun = state.interrupted.as_ref().is_some_and(|it| it.release == release.0);
    if has_begun || runs(&state, &release.0) {
        let what = format!(
            "cannot reject {}: it is already deployed to {environment}, fully or in part",
            arguments.release
        );
        let hint =
            format!("run `vaultyard rollback {environment}` to return to the previous release");
        return Err(Failure::text(Kind::Refused, what).hint(hint));
    }
    vote_on(common, &folder, &ballot, (&arguments.signature, REJECTION_VALIDITY), None).await?;
    output::data(format!(
        "rejected for {environment}, until you approve it or another release supersedes it"
    ))?;
    Ok(ExitCode::SUCCESS)
}

fn runs(state: &EnvironmentState, release: &Digest) -> bool {
    state.running.as_ref() == Some(release) && state.verified_since.is_some()
}

/// Prompts with `question`, if any, then signs and submits the ballot. Returns what the approval still lacks.
async fn vote_on(
    common: &Common,
    folder: &Folder,
    ballot: &Ballot<'_>,
    (Signature { key, reason }, valid_for): (&Signature, Duration),
    question: Option<&str>,
) -> Result<Option<String>, Failure> {
    let signer = Signer::new(key.as_deref(), &directory(&common.pipeline))?;
    let statements = folder.statements(ballot, (reason, valid_for), SystemClock.now())?;
    question.map_or(Ok(()), output::ask::approve)?;
    let signed: Vec<_> = statements.iter().map(|it| signer.sign(it)).collect::<Result<_, _>>()?;
    folder.submit(ballot, &signed, SystemClock.now()).await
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
