//! `vaultyard settings`

pub(super) mod included;

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_admin::ClusterAdmin;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::SettingsSpec;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure, Kind, bad_input, cannot};
use vaultyard_settings::{Options, Plan, Secrets, Settings, access, convert, export};

use super::{interruptible, with_progress};
use crate::arguments::settings::{SettingsCommand, SettingsFiles};
use crate::arguments::{Common, Format, detailed_exit_code};
use crate::output::{self, ask};

pub(super) async fn run(common: &Common, command: &SettingsCommand) -> Result<ExitCode, Failure> {
    let admin = &*common.admin();
    match command {
        SettingsCommand::Check(files) => {
            let (settings, _) = load(common, files).await?;
            warn(&vaultyard_settings::check(&settings).map_err(bad_input)?);
            let (items, tests) = (settings.items.len(), settings.tests.len());
            output::data(format!(
                "The settings are valid. Items: {items}. Access tests passed: {tests}."
            ))?;
        }
        SettingsCommand::Plan { files, detailed_exitcode, output } => {
            let (plan, _) = show_plan(common, admin, files, output.output).await?;
            return Ok(detailed_exit_code(*detailed_exitcode && plan.has_changes()));
        }
        SettingsCommand::Apply { files, yes, output } => {
            let (plan, secrets) = show_plan(common, admin, files, output.output).await?;
            if plan.has_changes() && !yes {
                ask::approve("Apply these changes?")?;
            }
            if !plan.is_empty() {
                with_progress(common, async |progress| {
                    interruptible(admin.apply_settings(plan, &secrets, progress)).await
                })
                .await?;
            }
        }
        SettingsCommand::Export { file } => {
            let inventory = admin.read_settings().await?;
            let text = export::document(
                admin.declared().await?.document.cluster.name.as_str(),
                &inventory.settings,
            );
            match file {
                Some(file) => create(file, &text)?,
                None => output::data(text.trim_end())?,
            }
            warn(&inventory.warnings);
        }
        SettingsCommand::Convert { file } => {
            let content = std::fs::read(file).map_err(|error| {
                RuntimeError::Unreadable { file: file.clone(), error }.bad_input()
            })?;
            let (text, warnings) =
                convert::bank_vaults(&file.display().to_string(), &content).map_err(bad_input)?;
            output::data(text.trim_end())?;
            warn(&warnings);
        }
        SettingsCommand::WhoCan { capability, path, within, files, output } => {
            let directory = match files.paths.is_empty() {
                true => admin.read_access().await?,
                false => (&load(common, files).await?.0).into(),
            };
            let holders = access::who_can(&directory, within.trim_matches('/'), capability, path);
            let holders = holders.map_err(|reason| Failure::text(Kind::BadInput, reason))?;
            output::print(output.output, &holders, |holders| match holders.as_slice() {
                [] => format!("No role, user or group has {capability} on {path}."),
                holders => holders.iter().map(|holder| format!("{holder}\n")).collect(),
            })?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Loads the given files, or else those of the cluster's document, which is then returned too.
async fn load(
    common: &Common,
    files: &SettingsFiles,
) -> Result<(Settings, Option<Cluster>), Failure> {
    let given = SettingsSpec {
        files: files.paths.clone(),
        overlay: files.overlay.clone(),
        ..SettingsSpec::default()
    };
    if let Some(settings) = included::load(&given, Path::new(""))? {
        return Ok((settings, None));
    }
    let file = files.cluster.as_deref();
    let cluster = common.location().document(file)?.cluster;
    let hint = if cluster.settings.files.is_empty() {
        "pass --file FILE, or list the files in spec.settings of ./vaultyard.yaml"
    } else {
        "for an environment of a pipeline, pass --environment NAME, so that its overlay applies; \
         otherwise pass --file FILE"
    };
    let none = Failure::text(Kind::BadInput, "cannot find any settings").hint(hint);
    Ok((included::for_cluster(common, file, &cluster).await?.ok_or(none)?, Some(cluster)))
}

async fn show_plan(
    common: &Common,
    admin: &dyn ClusterAdmin,
    files: &SettingsFiles,
    format: Format,
) -> Result<(Plan, Secrets), Failure> {
    let (settings, cluster) = load(common, files).await?;
    let cluster = match cluster {
        Some(cluster) => cluster,
        None => admin.declared().await?.document.cluster,
    };
    if let Some(overlay) = cluster
        .settings
        .overlay
        .as_ref()
        .filter(|_| !files.paths.is_empty() && files.overlay.is_none())
    {
        warn(&[format!(
            "the cluster's overlay {} is not applied; pass --overlay, or omit --file",
            overlay.display()
        )]);
    }
    let secrets = admin.settings_secrets(&cluster, &settings).await?;
    let plan = admin.plan_settings(&settings, &secrets, Options::default()).await?;
    output::print(format, &plan.summary, ToString::to_string)?;
    Ok((plan, secrets))
}

/// Creates a file without overwriting: an existing one may be the only copy of hand-written settings.
fn create(file: &Path, text: &str) -> Result<(), Failure> {
    let written = std::fs::File::create_new(file).and_then(|mut it| it.write_all(text.as_bytes()));
    written.map_err(|error| {
        cannot("create", file)(error).hint("name a new file, or omit --file to print the document")
    })
}

fn warn(warnings: &[impl std::fmt::Display]) {
    warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
}
