//! The commands that work on a pipeline.

pub(super) mod approve;
pub(super) mod deliver;
pub(super) mod emergency;
pub(super) mod git;
pub(super) mod history;
mod plan;
pub(super) mod releases;
mod report;
pub(super) mod select;
pub(super) mod sign;

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use vaultyard_admin::images::ImageOptions;
use vaultyard_admin::{Caller, Location};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_pipeline::{DeliveryContext, Folder, Operator, RealClusters, pipeline_of};
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::progress::{Progress, Show};
use vaultyard_runtime::system::{self, SystemClock};

use super::{interruptible, with_progress};
use crate::arguments::{Common, Format, Promote, Rollback};
use crate::output;
use crate::shell::SameCluster;

/// Runs `vaultyard promote`.
pub(super) async fn promote(common: &Common, arguments: &Promote) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let release = folder.named(&arguments.release)?;
    let pipeline = pipeline_of(&release.1, pipeline)?;
    let environment = &folder.environment_named(&pipeline, &arguments.environment)?;
    let images = arguments.registries.options(&arguments.advisories);
    let ending = with_context(common, images, (&pipeline, &folder, release), async |context| {
        vaultyard_pipeline::promote(
            context,
            environment,
            operator(common, &arguments.reason),
            arguments.exception,
        )
        .await?;
        vaultyard_pipeline::deliver(context).await.map_err(|failure| {
            context.progress.warn(
                "Note: the promotion is recorded, and the next `vaultyard deliver` continues",
            );
            failure.after_changes()
        })
    });
    report::end(common, ending.await?, Format::Table, &mut None)
}

/// Runs `vaultyard rollback ENVIRONMENT`.
pub(super) async fn roll_back(
    common: &Common,
    environment: &str,
    arguments: &Rollback,
) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let environment = &folder.environment_named(&pipeline, environment)?;
    let to = arguments
        .release
        .as_deref()
        .map(|it| folder.named(it))
        .transpose()?
        .map(|(digest, _)| digest);
    let release = folder.running(environment)?;
    let (images, of) =
        (|| arguments.change.images.options(), || (&pipeline, &folder, release.clone()));
    let plan = async |context: &DeliveryContext<'_>| {
        vaultyard_pipeline::plan_rollback(context, environment, to, arguments.restore).await
    };
    let planned = with_context(common, images(), of(), plan).await?;
    let (text, release) =
        (plan::shown(environment.as_str(), &planned.plan), planned.release.clone());
    if arguments.restore {
        let restore = planned.restore.as_ref().map(|(_, text)| text.as_str());
        output::ask::approve_restore(
            restore.unwrap_or("No snapshot needs to be restored."),
            arguments.dry_run,
            arguments.change.yes || restore.is_none(),
        )?;
    }
    if arguments.dry_run {
        return output::data(format!("rollback to {release}\n{text}")).map(|()| ExitCode::SUCCESS);
    }
    eprint!("{text}");
    // A job can roll back without a flag, because that is how it ends an incident.
    if planned.restore.is_none() && !arguments.change.yes && std::io::stdin().is_terminal() {
        output::ask::approve(&format!("\nRoll {environment} back to {release}?"))?;
    }
    let back = async |context: &DeliveryContext<'_>| {
        vaultyard_pipeline::roll_back(
            context,
            environment,
            planned,
            operator(common, &arguments.reason),
        )
        .await
    };
    let remains = with_context(common, images(), of(), back).await?;
    output::data(format!("{environment} is rolled back to {release}"))?;
    remains.iter().for_each(|it| eprintln!("Note: {it}"));
    Ok(ExitCode::SUCCESS)
}

/// Runs `vaultyard down --all`.
pub(super) async fn down(common: &Common) -> Result<ExitCode, Failure> {
    let (_, folder) = known(common).await?;
    for name in folder.environments()? {
        let admin =
            vaultyard_admin::open(&Location::Local(Some(folder.environment(&name))), Caller::User);
        if admin.status().await.is_ok() {
            with_progress(common, async |progress| admin.down(progress).await).await?;
            output::note(common, format!("{name} is stopped"))?;
        }
    }
    output::note(common, "no environment runs on this machine; `deliver` starts them again")
}

/// Loads the pipeline and opens its state directory.
pub(super) async fn known(common: &Common) -> Result<(Pipeline, Folder), Failure> {
    let pipeline = declared(common)?;
    let folder = Folder::open(common.state.as_deref(), &pipeline, &common.pipeline).await?;
    Ok((pipeline, folder))
}

fn declared(common: &Common) -> Result<Pipeline, Failure> {
    let mut pipeline = vaultyard_pipeline::pipeline(&common.pipeline)?;
    // A cluster's identity is verified, so a command for one environment may reach it through another context.
    if common.kubernetes.context.is_some() {
        pipeline.environments.iter_mut().for_each(|it| it.kubernetes = None);
    }
    Ok(pipeline)
}

/// Returns the directory of a pipeline file.
fn directory(file: &Path) -> PathBuf {
    let file = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    file.parent().map(Path::to_owned).unwrap_or_default()
}

fn operator(common: &Common, reason: &str) -> Operator {
    Operator { name: operator_name(common), reason: reason.to_owned() }
}

/// Identifies the operator for a log: the user who started the CI job, else the Git user, else the OS user.
pub(super) fn operator_name(common: &Common) -> String {
    let first = |names: &[&str]| names.iter().find_map(|name| system::variable(name));
    let name = first(&["GITLAB_USER_EMAIL", "GITHUB_TRIGGERING_ACTOR", "GITHUB_ACTOR"])
        .or_else(|| git::user(&directory(&common.pipeline)))
        .or_else(|| first(&["VAULTYARD_AUTHOR", "SUDO_USER", "USER", "LOGNAME"]));
    name.unwrap_or_else(|| format!("user {}", rustix::process::getuid().as_raw()))
}

/// A progress reporter that adds the user's global options to suggested commands, so that they can be pasted.
struct Pasteable(SameCluster, Progress);

impl Show for Pasteable {
    fn done(&self, what: &str) {
        self.1.done(what);
    }

    fn waiting(&self, what: String) {
        self.1.waiting(what);
    }

    fn say(&self, what: &str) {
        self.1.say(self.0.in_text(what));
    }

    fn warn(&self, what: &str) {
        self.1.warn(self.0.in_text(what));
    }

    fn end(&self) {
        self.1.end();
    }

    fn resume(&self) {
        self.1.resume();
    }
}

/// Runs `work` on a release, on the target that the release was created for.
async fn with_context<T>(
    common: &Common,
    images: ImageOptions,
    (pipeline, folder, release): (&Pipeline, &Folder, (Digest, Release)),
    work: impl AsyncFnOnce(&DeliveryContext<'_>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let (kubernetes, images) = (&(&common.kubernetes).into(), &images);
    let run = async |progress: &Progress| {
        let progress =
            &Progress::to(Pasteable(SameCluster::new(common, system::variable), progress.clone()));
        let (clusters, clock) =
            (&RealClusters { directory: folder.checkout.clone() }, &SystemClock);
        interruptible(work(&DeliveryContext {
            folder,
            pipeline,
            clusters,
            kubernetes,
            images,
            release,
            progress,
            clock,
        }))
        .await
    };
    with_progress(common, run).await
}
