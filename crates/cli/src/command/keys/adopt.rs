//! `vaultyard keys adopt`

use std::path::Path;
use std::process::ExitCode;

use vaultyard_admin::kubernetes::exec;
use vaultyard_controllers::key_store;
use vaultyard_daemon as local;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_target_local::StateDirectory;
use vaultyard_target_local::state::StateError;

use crate::arguments::Common;
use crate::output;

/// Adopts the stores for a local cluster. It need not exist yet, because `up` refuses stores with another owner.
pub(super) async fn on_this_machine(
    common: &Common,
    file: Option<&Path>,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let directory = local::state::folder(common.state.as_deref())?;
    let cluster = local::document::find(file, &directory)?.cluster;
    confirm(&cluster.name, yes)?;
    let state = match StateDirectory::open(&directory) {
        Err(StateError::Missing { .. }) => {
            local::state::take(&directory, &cluster.name).await.map(|(state, _)| state)
        }
        other => other,
    };
    let state = state.map_err(bad_input)?;
    state.refuse_other(&cluster.name).map_err(bad_input)?;
    let adopted = local::ownership::stores(&cluster, &state)?.adopt().await;
    output::data(adopted.map_err(failed)?).map(|()| ExitCode::SUCCESS)
}

/// Runs in a server's pod, which has the credentials for the stores. No pod starts while the data bucket has another
/// owner, so that case needs the user's credentials.
pub(super) async fn on_kubernetes(common: &Common, yes: Option<&str>) -> Result<ExitCode, Failure> {
    let found = common.cluster().await?;
    let cluster = found.document().await?.cluster;
    confirm(&cluster.name, yes)?;
    let first = cluster.name.server(0);
    let report = match exec::run(&found.api, (&found.names, first.as_str()), &["adopt"], None).await
    {
        Ok(printed) => printed.expose_text().unwrap_or_default().to_owned(),
        Err(_) if cluster.servers.bucket.is_some() => {
            let stores = key_store::stores_from_outside(&found.api, &cluster).await?;
            stores.adopt().await.map_err(failed)?
        }
        Err(failure) => return Err(failure),
    };
    output::data(report.trim_end()).map(|()| ExitCode::SUCCESS)
}

fn confirm(cluster: &ClusterName, yes: Option<&str>) -> Result<(), Failure> {
    let what = "This makes the cluster the owner of the key store, snapshot store and data bucket that \
                its document specifies. Continue only if the cluster that owns them no longer exists.";
    output::ask::confirm(what, cluster.as_str(), yes, 1)
}
