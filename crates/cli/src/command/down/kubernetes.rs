//! `vaultyard down --target kubernetes`

use std::process::ExitCode;

use vaultyard_controllers::declared::STOPPED;
use vaultyard_installer::install;
use vaultyard_render::kubernetes::labels::Component;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::cluster::ClusterObject;

use crate::arguments::Common;
use crate::command::destroy;
use crate::kubernetes::find_cluster::{self, Found};
use crate::output;

/// Stops the servers and proxies. All other objects remain, and the controllers keep reconciling them.
pub(crate) async fn run(common: &Common) -> Result<ExitCode, Failure> {
    let Found { api, names } = find_cluster::cluster(common).await?;
    let progress = output::progress(common.quiet);
    let object = ClusterObject::new(api.clone(), &names);
    object.annotate(install::MANAGER, STOPPED, Some("true")).await.map_err(failed)?;
    let stopped = async {
        // The controller stops them, so warn if it is not running.
        if let Some(why) = find_cluster::silence(&api, &names).await {
            progress.say(&why);
        }
        let hint = "the request is stored and takes effect once a cluster controller is running; see `vaultyard status --target kubernetes`";
        for component in [Component::Proxy, Component::Server] {
            destroy::kubernetes::ended(&api, &names, names.namespace(), component, &progress, hint)
                .await?;
        }
        Ok::<(), Failure>(())
    };
    let stopped = stopped.await;
    progress.end();
    stopped?;
    if !common.quiet {
        eprintln!("stopped; data and keys are kept");
    }
    Ok(ExitCode::SUCCESS)
}
