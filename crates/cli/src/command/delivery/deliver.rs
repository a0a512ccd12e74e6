//! `vaultyard deliver`

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use vaultyard_pipeline::{Folder, PipelineFiles, deliver_files, preview};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::read_text;

use super::git::Git;
use super::report::{self, Report};
use super::with_context;
use crate::arguments::{Common, Deliver, Target};

/// The interval between checks of the files.
const POLL_INTERVAL: Duration = Duration::from_secs(30);

pub(crate) async fn run(common: &Common, arguments: &Deliver) -> Result<ExitCode, Failure> {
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
    let (mut file, mut author) = (common.pipeline.clone(), arguments.author.clone());
    if let Some(named) = &arguments.author_file {
        // A symlink may switch to the next commit at any time, and all files must come from the same commit.
        file = file.canonicalize().map_err(cannot("read", &file))?;
        author = Some(read_text(&file.with_file_name("").join(named))?);
    }
    let images = [arguments.images.image.clone(), arguments.images.server_image.clone()];
    let (files, folder) = read(common, &file, images).await?;
    if last_reported.is_none() {
        if files.pipeline.images.is_some() && files.release.images.is_none() {
            eprintln!(
                "warning: spec.images is ignored, because every environment runs on this machine; set `kubernetes` for them, or pass --target kubernetes"
            );
        }
        files.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
    }
    let checkout = Git::open(&common.pipeline, &files, author, arguments.author_file.is_none());
    let PipelineFiles { pipeline, release, .. } = files;
    let subject = (&pipeline, &folder, (release.digest().map_err(bad_input)?, release));
    let ending =
        with_context(common, arguments.images.options(), subject, async |context| match arguments
            .dry_run
        {
            true => preview(context, &checkout).await,
            false => deliver_files(context, &checkout, arguments.supersede.as_deref()).await,
        });
    let (ending, format) = (ending.await?, arguments.output.output);
    if arguments.dry_run {
        return report::dry_run(common, ending, format);
    }
    report::end(common, ending, format, last_reported)
}

/// Reads the files of a pipeline, with each environment on the target that it is declared for or was found on.
pub(super) async fn read(
    common: &Common,
    file: &Path,
    images: [Option<String>; 2],
) -> Result<(PipelineFiles, Folder), Failure> {
    let pipeline = vaultyard_pipeline::pipeline(file)?;
    let mut folder = Folder::open(common.state.as_deref(), &pipeline, file).await?;
    let on_kubernetes = folder.on_kubernetes(&pipeline, common.target == Target::Kubernetes)?;
    let mut files = PipelineFiles::read(file, &on_kubernetes, images)?;
    folder.checkout_settings = std::mem::take(&mut files.settings);
    Ok((files, folder))
}
