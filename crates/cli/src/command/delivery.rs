//! Continuous delivery: `vaultyard deliver`, `approve`, `promote`, `rollback ENVIRONMENT`, `maintenance` and `history`.

pub(super) mod approve;
pub(super) mod guard;
pub(super) mod history;
mod report;

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Duration;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_pipeline::{Data, Folder, Place, Way, Written, environment_of, pipeline_of};
use vaultyard_runtime::failure::{Failure, bad_input, cannot};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{SystemClock, read_text};

use crate::arguments::images::{AdvisoryFolder, Registries};
use crate::arguments::{
    Common, Deliver, Format, Images, Maintenance, PipelineFile, Promote, Rollback, Target,
};
use crate::output;
use report::Report;

/// The interval between checks of the files.
const LOOK: Duration = Duration::from_secs(30);

/// `vaultyard deliver`
pub(super) async fn deliver(common: &Common, arguments: &Deliver) -> Result<ExitCode, Failure> {
    if !arguments.watch {
        return once(common, arguments, &mut None).await;
    }
    let mut stops = Stops::listen()?;
    let (mut told, mut report) = (None, None);
    loop {
        // An error may be transient, so keep polling and print it only once.
        let wrong =
            once(common, arguments, &mut report).await.err().map(|failure| failure.in_full());
        if let Some(wrong) = wrong.as_ref().filter(|_| wrong != told) {
            eprintln!("{wrong}");
        }
        told = wrong;
        tokio::select! {
            () = tokio::time::sleep(LOOK) => {}
            _ = stops.next() => return Ok(ExitCode::SUCCESS),
        }
    }
}

async fn once(
    common: &Common,
    arguments: &Deliver,
    told: &mut Option<Report>,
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
    let Images { image, server_image, registries, advisories } = &arguments.images;
    let images =
        (common.target == Target::Kubernetes).then(|| [image.clone(), server_image.clone()]);
    let Written { pipeline, release } =
        Written::read(&file, author.filter(|it| !it.is_empty()), images)?;
    let folder = Folder::open(common.state.as_deref(), &pipeline, &file).await?;
    let of = (&pipeline, &folder, (release.digest().map_err(bad_input)?, release));
    let ending =
        on_its_way(common, Some((registries, advisories)), of, vaultyard_pipeline::deliver_written)
            .await?;
    report::end(ending, arguments.output.output, told)
}

/// `vaultyard promote`
pub(super) async fn promote(common: &Common, arguments: &Promote) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common, &arguments.pipeline).await?;
    let release = folder.named(&arguments.release)?;
    let pipeline = pipeline_of(&release.1, pipeline)?;
    let environment = environment_of(&pipeline, &arguments.environment)?;
    let images = Some((&arguments.registries, &arguments.advisories));
    let ending = on_its_way(common, images, (&pipeline, &folder, release), async |way| {
        vaultyard_pipeline::promote(way, environment, &arguments.reason).await?;
        vaultyard_pipeline::deliver(way).await
    });
    report::end(ending.await?, Format::Table, &mut None)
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
    let Images { registries, advisories, .. } = &arguments.change.images;
    let of = (&pipeline, &folder, folder.running(environment)?);
    let back = on_its_way(common, Some((registries, advisories)), of, async |way| {
        let data = if arguments.restore { Data::Restore } else { Data::Keep };
        if arguments.restore {
            let plan = vaultyard_pipeline::plan_restore(way, environment, to.clone()).await?;
            way.progress.end();
            output::data(plan.as_deref().unwrap_or("No snapshot needs to be restored."))?;
            if arguments.dry_run {
                return Ok(None);
            }
            if plan.is_some() && !arguments.change.yes {
                output::ask::approve("Roll back and lose this data?")?;
            }
            way.progress.resume();
        }
        vaultyard_pipeline::roll_back(way, environment, to, data, &arguments.reason).await.map(Some)
    });
    if let Some(release) = back.await? {
        output::data(format!("{environment} is rolled back to {release}"))?;
    }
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
    let until = on_its_way(common, None, of, async |way| {
        vaultyard_pipeline::begin_maintenance(way, environment).await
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
async fn on_its_way<T>(
    common: &Common,
    images: Option<(&Registries, &AdvisoryFolder)>,
    (pipeline, folder, release): (&Pipeline, &Folder, (Digest, Release)),
    work: impl AsyncFnOnce(&Way<'_>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let (registries, advisories) = images.unzip();
    let place = &Place {
        is_kubernetes: release.1.images.is_some(),
        kubeconfig: common.kubernetes.kubeconfig.clone(),
        context: common.kubernetes.context.clone(),
        plain_http: registries.map(|it| it.plain_http.clone()).unwrap_or_default(),
        registry_ca: registries.and_then(|it| it.registry_ca.clone()),
        advisories: advisories.and_then(|it| it.folder.clone()),
    };
    let progress = &output::progress(common.quiet);
    let done = work(&Way { folder, pipeline, place, release, progress, clock: &SystemClock }).await;
    progress.end();
    done
}
