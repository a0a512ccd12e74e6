//! Continuous delivery: `vaultyard deliver`, `approve`, `promote`, `rollback ENVIRONMENT`, `maintenance` and `history`.

pub(super) mod approve;
pub(super) mod history;
mod report;

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Duration;

use vaultyard_admin::images::ImageOptions;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_pipeline::{
    Data, DeliveryContext, Folder, PipelineFiles, RealClusters, environment_of, pipeline_of,
};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{SystemClock, read_text};

use super::{interruptible, with_progress};
use crate::arguments::{
    Common, Deliver, Format, Images, Maintenance, PipelineFile, Promote, Rollback, Target,
};
use crate::output;
use report::Report;

/// The interval between checks of the files.
const POLL_INTERVAL: Duration = Duration::from_secs(30);

/// `vaultyard deliver`
pub(super) async fn deliver(common: &Common, arguments: &Deliver) -> Result<ExitCode, Failure> {
    if !arguments.watch {
        return once(common, arguments, &mut None).await;
    }
    let mut stops = Stops::listen()?;
    let (mut last_reported, mut report) = (None, None);
    loop {
        // An error may be transient, so keep polling and print it only once.
        let wrong = match once(common, arguments, &mut report).await {
            Err(failure) if failure.kind() == Kind::Interrupted => return Ok(ExitCode::SUCCESS),
            result => result.err().map(|failure| failure.in_full()),
        };
        if let Some(wrong) = wrong.as_ref().filter(|_| wrong != last_reported) {
            eprintln!("{wrong}");
        }
        last_reported = wrong;
        tokio::select! {
            () = tokio::time::sleep(POLL_INTERVAL) => {}
            _ = stops.next() => return Ok(ExitCode::SUCCESS),
        }
    }
}

async fn once(
    common: &Common,
    arguments: &Deliver,
    last_reported: &mut Option<Report>,
) -> Result<ExitCode, Failure> {
    let mut file = arguments.pipeline.file.clone();
    let author = match &arguments.author_file {
        None => arguments.author.clone().or_else(|| author(&file)),
        Some(named) => {
            // A symlink may switch to the next commit at any time, and all files must come from the same commit.
            file = file.canonicalize().map_err(cannot("read", &file))?;
            Some(read_text(&file.with_file_name("").join(named))?.trim().to_owned())
        }
    };
    let Images { image, server_image, .. } = &arguments.images;
    let images =
        (common.target == Target::Kubernetes).then(|| [image.clone(), server_image.clone()]);
    let PipelineFiles { pipeline, release } =
        PipelineFiles::read(&file, author.filter(|it| !it.is_empty()), images)?;
    let folder = Folder::open(common.state.as_deref(), &pipeline, &file).await?;
    let of = (&pipeline, &folder, (release.digest().map_err(bad_input)?, release));
    let ending =
        with_context(common, arguments.images.options(), of, vaultyard_pipeline::deliver_written)
            .await?;
    report::end(common, ending, arguments.output.output, last_reported)
}

/// `vaultyard promote`
pub(super) async fn promote(common: &Common, arguments: &Promote) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common, &arguments.pipeline).await?;
    let release = folder.named(&arguments.release)?;
    let pipeline = pipeline_of(&release.1, pipeline)?;
    let environment = environment_of(&pipeline, &arguments.environment)?;
    let images = arguments.registries.options(&arguments.advisories);
    let ending = with_context(common, images, (&pipeline, &folder, release), async |context| {
        vaultyard_pipeline::promote(context, environment, &arguments.reason).await?;
        vaultyard_pipeline::deliver(context).await
    });
    report::end(common, ending.await?, Format::Table, &mut None)
}

/// `vaultyard rollback ENVIRONMENT`
pub(super) async fn roll_back(
    common: &Common,
    environment: &str,
    arguments: &Rollback,
) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common, &arguments.pipeline).await?;
    let environment = environment_of(&pipeline, environment)?;
    let to = arguments
        .release
        .as_deref()
        .map(|it| folder.named(it))
        .transpose()?
        .map(|(digest, _)| digest);
    let release = folder.running(environment)?;
    let (images, of) =
        (|| arguments.change.images.options(), || (&pipeline, &folder, release.clone()));
    let mut data = Data::Keep;
    if arguments.restore {
        let plan = async |context: &DeliveryContext<'_>| {
            vaultyard_pipeline::plan_restore(context, environment, to.clone()).await
        };
        let plan = with_context(common, images(), of(), plan).await?;
        let text = plan.as_ref().map_or("No snapshot needs to be restored.", |(_, text)| text);
        if !output::ask::approve_restore(
            text,
            arguments.dry_run,
            arguments.change.yes || plan.is_none(),
        )? {
            return Ok(ExitCode::SUCCESS);
        }
        data = Data::Restore(plan.map(|(restore, _)| restore));
    }
    let back = async |context: &DeliveryContext<'_>| {
        vaultyard_pipeline::roll_back(context, environment, to, data, &arguments.reason).await
    };
    let release = with_context(common, images(), of(), back).await?;
    output::data(format!("{environment} is rolled back to {release}"))?;
    Ok(ExitCode::SUCCESS)
}

/// `vaultyard maintenance`
pub(super) async fn maintenance(
    common: &Common,
    arguments: &Maintenance,
) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common, &arguments.pipeline).await?;
    let environment = environment_of(&pipeline, &arguments.environment)?;
    let of = (&pipeline, &folder, folder.running(environment)?);
    let until = with_context(common, ImageOptions::default(), of, async |context| {
        vaultyard_pipeline::begin_maintenance(context, environment).await
    });
    output::data(format!("{environment} may be changed manually until {:.0}", until.await?))?;
    Ok(ExitCode::SUCCESS)
}

/// Loads the pipeline and opens its state directory.
async fn known(common: &Common, of: &PipelineFile) -> Result<(Pipeline, Folder), Failure> {
    let pipeline = vaultyard_pipeline::pipeline(&of.file)?;
    let folder = Folder::open(common.state.as_deref(), &pipeline, &of.file).await?;
    Ok((pipeline, folder))
}

/// Points `common` at the cluster of an environment.
pub(crate) async fn look_at(
    common: &mut Common,
    of: &PipelineFile,
    environment: &str,
) -> Result<(), Failure> {
    let (pipeline, folder) = known(common, of).await?;
    let name = environment_of(&pipeline, environment)?;
    match common.target {
        Target::Local => common.state = Some(folder.environment(name)),
        Target::Kubernetes => {
            common.kubernetes.namespace = Some(folder.namespace(&pipeline, name)?)
        }
    }
    Ok(())
}

/// Returns the git author of the pipeline's directory. Committed files yield the same release for every user.
fn author(pipeline: &Path) -> Option<String> {
    let git = |words: &[&str]| {
        let said =
            Command::new("git").arg("-C").arg(pipeline.parent()?).args(words).output().ok()?;
        said.status.success().then(|| String::from_utf8_lossy(&said.stdout).trim().to_owned())
    };
    let committed = git(&["diff", "--quiet", "HEAD", "--", "."]);
    let committed = committed.and_then(|_| git(&["log", "-1", "--format=%ae", "--", "."]));
    committed.filter(|it| !it.is_empty()).or_else(|| git(&["config", "user.email"]))
}

/// Runs `work` on a release, on the target that the release was created for.
async fn with_context<T>(
    common: &Common,
    images: ImageOptions,
    (pipeline, folder, release): (&Pipeline, &Folder, (Digest, Release)),
    work: impl AsyncFnOnce(&DeliveryContext<'_>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let (kubernetes, images) = (&(&common.kubernetes).into(), &images);
    let run = async |progress: &_| {
        let (clusters, clock) = (&RealClusters, &SystemClock);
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
