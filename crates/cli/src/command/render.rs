//! `vaultyard render`

mod cloud;
mod kubernetes;
mod monitoring;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_model::ClusterName;
use vaultyard_render::prerequisites::{gcloud, terraform};
use vaultyard_render::{Unit, systemd_template, systemd_unit};
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system;

use crate::arguments::{Command, Common, Render, Target, Tool};
use crate::output;

/// Returns whether the command reads `--environment` from the pipeline's files alone. Selecting an environment opens
/// the pipeline's bucket, which is one of the prerequisites.
pub(super) fn reads_pipeline(common: &Common, command: &Command) -> bool {
    matches!(command, Command::Render(it) if cloud::pipeline_file(common, it).is_some())
}

pub(super) fn run(
    common: &Common,
    target: Target,
    arguments: &Render,
) -> Result<ExitCode, Failure> {
    output::data(text(common, target, arguments)?.trim_end())?;
    Ok(ExitCode::SUCCESS)
}

/// Renders the requested output.
fn text(common: &Common, target: Target, arguments: &Render) -> Result<String, Failure> {
    let file = arguments.file.as_deref();
    if arguments.definition {
        return kubernetes::definition();
    }
    if let Some(kind) = arguments.monitoring {
        return monitoring::file(common, target, file, kind);
    }
    if let Some(tool) = arguments.prerequisites {
        return match tool {
            Tool::Gcloud => Ok(gcloud(&cloud::prerequisites(common, arguments)?)),
            Tool::Terraform => Ok(terraform(&cloud::prerequisites(common, arguments)?)),
            Tool::Kubernetes if arguments.cluster => {
                let what = "cannot render a GKE cluster as Kubernetes objects";
                Err(Failure::text(Kind::BadInput, what)
                    .hint("omit --cluster, or pass --prerequisites terraform or gcloud"))
            }
            Tool::Kubernetes => kubernetes::prerequisites(common, file, &arguments.images),
        };
    }
    if target == Target::Kubernetes {
        return kubernetes::objects(common, file, &arguments.images, arguments.with_workloads);
    }
    let unknown =
        || Failure::text(Kind::Failed, "cannot find the path of the vaultyard executable");
    let program = system::own_program().ok_or_else(unknown)?.display().to_string();
    if arguments.template {
        return Ok(systemd_template(&program));
    }
    let (cluster, document) = named(common, file)?;
    Ok(systemd_unit(&Unit { cluster, program, document: document.display().to_string() }))
}

/// Returns the cluster's name and the path at which the unit expects its document.
fn named(common: &Common, file: Option<&Path>) -> Result<(ClusterName, PathBuf), Failure> {
    if let Some(file) = file {
        let document = local::document::from_file(file)?;
        return Ok((
            document.cluster.name,
            std::path::absolute(file).map_err(cannot("find", file))?,
        ));
    }
    let name = local::state::known(common.state.as_deref())?.document.cluster.name;
    // The stored document is in a directory that only its owner can read.
    let document = PathBuf::from(format!("/etc/vaultyard/{name}.yaml"));
    Ok((name, document))
}
