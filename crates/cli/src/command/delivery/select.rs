//! `--environment`: points a command that works on one cluster at an environment of the pipeline.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};

use vaultyard_admin::Location;
use vaultyard_admin::images::ImageOptions;
use vaultyard_pipeline::{Access, Selected, pipeline_of, select};
use vaultyard_runtime::failure::{Failure, Kind, bad_input, cannot};
use vaultyard_runtime::system;

use super::{known, with_context};
use crate::arguments::images::ImageCommand;
use crate::arguments::settings::SettingsCommand;
use crate::arguments::{
    Certificates, CertificatesCommand, Command, Common, Images, Keys, Snapshot, Target, Up,
};

/// Replaces the environment in `common` with its location, and gives the command the merged document and the images.
pub(crate) async fn environment(
    common: &mut Common,
    command: &mut Command,
    name: &str,
) -> Result<(), Failure> {
    match command {
        Command::Approve(_)
        | Command::Reject(_)
        | Command::History(_)
        | Command::Releases(_)
        | Command::Ui(_) => {
            return Ok(());
        }
        Command::Rollback(rollback) if rollback.environment.is_none() => {
            rollback.environment = Some(name.to_owned());
            return Ok(());
        }
        Command::Init(_)
        | Command::Deliver(_)
        | Command::Promote(_)
        | Command::Maintenance(_)
        | Command::ResetApprovers(_)
        | Command::Rollback(_)
        | Command::Run(_) => {
            let what = "this command does not take --environment";
            return Err(
                Failure::text(Kind::BadInput, what).hint("omit it; `--help` shows the arguments")
            );
        }
        _ => {}
    }
    // These commands show or apply the files. All others work on the release that the environment runs.
    let uses_files = matches!(
        command,
        Command::Plan(_)
            | Command::Apply(_)
            | Command::Check(_)
            | Command::Certificates(Certificates {
                command: Some(CertificatesCommand::Csr(_)),
                ..
            })
            | Command::Render(_)
            | Command::Settings(
                SettingsCommand::Check(_)
                    | SettingsCommand::Plan { .. }
                    | SettingsCommand::Apply { .. }
            )
    );
    let access = match command {
        Command::Render(_)
        | Command::Settings(SettingsCommand::Check(_))
        | Command::Certificates(Certificates {
            command: Some(CertificatesCommand::Csr(_)), ..
        }) => Access::Offline,
        Command::Up(_)
        | Command::Apply(_)
        | Command::Snapshot(Snapshot::Import(_))
        | Command::Keys(Keys::Adopt { .. }) => Access::Create,
        _ => Access::Use,
    };
    // The settings of a running release are not those in the files.
    if let Command::Up(up) = command {
        up.without_settings |= up.document.file.is_none();
    }
    // `check --services` reports on the pipeline's bucket, so it must not depend on it.
    let uses_copy =
        access == Access::Offline || matches!(command, Command::Check(it) if it.services);
    let (mut file, mut images) = inputs(command);
    // A command that applies a document must not take it from an outdated log.
    let (mut pipeline, folder) = match file {
        _ if uses_copy => {
            let pipeline = super::declared(common)?;
            let folder = vaultyard_pipeline::Folder::open_copy(
                common.state.as_deref(),
                &pipeline,
                &common.pipeline,
            )?;
            (pipeline, folder)
        }
        Some(_) => known(common).await?,
        None => super::emergency::known_or_copy(common, name).await?,
    };
    let environment = &folder.environment_named(&pipeline, name)?;
    let release = match folder.running(environment) {
        running if uses_files && pipeline.environments.iter().any(|it| it.name == *environment) => {
            let given = images.as_ref().map(|it| [it.image.clone(), it.server_image.clone()]);
            let running =
                running.ok().and_then(|(_, it)| it.images).filter(|_| pipeline.images.is_none());
            let ([own, server], (own_before, server_before)) =
                (given.unwrap_or_default(), running.map(|it| (it.vaultyard, it.server)).unzip());
            let both = [own.or(own_before), server.or(server_before)];
            let on_kubernetes = folder.on_kubernetes(
                &vaultyard_pipeline::pipeline(&common.pipeline)?,
                common.target == Target::Kubernetes,
            )?;
            let release =
                vaultyard_pipeline::PipelineFiles::read(&common.pipeline, &on_kubernetes, both)?
                    .release;
            (release.digest().map_err(bad_input)?, release)
        }
        running => running?,
    };
    // Until a move has happened, the environment is where its running release says.
    if folder.state(environment)?.change.destination().is_some() && !uses_files {
        pipeline = pipeline_of(&release.1, pipeline)?;
    }
    let subject = (&pipeline, &folder, release);
    let selected = with_context(common, ImageOptions::default(), subject, async |context| {
        select(context, environment, access).await
    });
    let Selected { location, document, images: released } = selected.await?;
    if let Some(file) = file.as_mut().filter(|file| file.is_none()) {
        let origin = if uses_files { "files" } else { "release" };
        **file = Some(folder.write_document(environment, origin, &document)?);
        let base = common.pipeline.with_file_name(&pipeline.base);
        common.base_directory = base.parent().map(Path::to_owned);
    }
    if let (Some(images), Some(released)) = (&mut images, released) {
        images.image.get_or_insert(released.vaultyard);
        images.server_image.get_or_insert(released.server);
    }
    common.environment = None;
    match location {
        Location::Local(state) => (common.target, common.state) = (Target::Local, state),
        Location::Kubernetes(at) => {
            common.target = Target::Kubernetes;
            (common.kubernetes.context, common.kubernetes.namespace) = (at.context, at.namespace);
        }
    }
    match (command, common.target, &common.state) {
        (Command::Up(_), Target::Local, _) if common.admin().status().await.is_ok() => {
            let hint = format!(
                "run `vaultyard deliver` to deploy a release, or `vaultyard --environment {name} apply` to apply the files"
            );
            Err(Failure::text(Kind::Failed, format!("cannot start {name}: it is already running"))
                .hint(hint))
        }
        (Command::Up(up), Target::Local, Some(state)) => Err(exec_up(common, state, up)),
        _ => Ok(()),
    }
}

/// Returns a command's `--file` and its image options.
fn inputs(command: &mut Command) -> (Option<&mut Option<PathBuf>>, Option<&mut Images>) {
    match command {
        Command::Up(up) => (Some(&mut up.document.file), Some(&mut up.images)),
        Command::Check(check) => (Some(&mut check.document.file), Some(&mut check.images)),
        Command::Certificates(Certificates {
            command: Some(CertificatesCommand::Csr(csr)),
            ..
        }) => (Some(&mut csr.file), None),
        Command::Plan(plan) => (Some(&mut plan.file), Some(&mut plan.images)),
        Command::Apply(apply) if apply.plan.is_none() => {
            (Some(&mut apply.file), Some(&mut apply.images))
        }
        Command::Settings(
            SettingsCommand::Check(files)
            | SettingsCommand::Plan { files, .. }
            | SettingsCommand::Apply { files, .. },
        ) => (Some(&mut files.cluster), None),
        Command::Upgrade(upgrade) => {
            (Some(&mut upgrade.change.file), Some(&mut upgrade.change.images))
        }
        Command::Render(render) => (Some(&mut render.file), Some(&mut render.images)),
        Command::Snapshot(Snapshot::Import(import)) => {
            (Some(&mut import.document.file), Some(&mut import.images))
        }
        Command::Keys(Keys::Adopt { file, .. })
        | Command::Images(ImageCommand::Check { file, .. }) => (Some(file), None),
        _ => (None, None),
    }
}

/// Re-executes `up` without `--environment`. `up` reuses its command line at each restart, so that must not depend on
/// the checkout.
fn exec_up(common: &Common, state: &Path, up: &Up) -> Failure {
    let program = match system::own_program_or_refuse() {
        Ok(program) => program,
        Err(failure) => return failure,
    };
    let mut command = std::process::Command::new(&program);
    command
        .args(["--target=local", "--state"])
        .arg(state)
        .args(["up", "--file"])
        .args(&up.document.file);
    command.arg(format!("--timeout={}s", up.timeout.as_secs()));
    command.args(up.without_settings.then_some("--without-settings"));
    command.args(up.detach.then_some("--detach")).args(common.quiet.then_some("--quiet"));
    command.args(std::iter::repeat_n("--verbose", common.verbose.into()));
    command.args((!state.join("state.json").exists()).then_some("--address=auto"));
    cannot("run", &program)(command.exec())
}
