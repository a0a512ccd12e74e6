//! `vaultyard keys --target kubernetes`. Verifying, exporting and copying use the caller's kubeconfig and cloud
//! credentials. No pod is involved, so they also work when none is running.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use vaultyard_admin::kubernetes::{exec, login};
use vaultyard_api::keys::MadeRootToken;
use vaultyard_api::operation::Work;
use vaultyard_controllers::{declared, key_store};
use vaultyard_keys::stored;
use vaultyard_manifest::Target;
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::key_store::Opened;

use super::{adopt, copy, export, take_over, verify};
use crate::arguments::{self, Common, Keys};
use crate::command::resumable;
use crate::output::keys::{NEW_SHARES, new_shares, rewrapped};
use crate::output::{self, root_token};
use vaultyard_admin::kubernetes::connect::ClusterHandle;

pub(crate) async fn run(common: &Common, keys: &Keys) -> Result<ExitCode, Failure> {
    match keys {
        Keys::Verify { restore: true, .. } => {
            let what = "`keys verify --restore` is not supported for a cluster on Kubernetes";
            Err(Failure::text(Kind::BadInput, what)
                .hint("run `vaultyard snapshot verify --restore` to test the keys there"))
        }
        Keys::Verify { output, .. } => {
            let (name, (store, encryption)) = open_cluster_keys(common).await?;
            let verified = vaultyard_keys::verify::verify(&name, &*store, &*encryption, None);
            verify::show(common, verified.await.map_err(failed)?, output).await
        }
        Keys::Export { shares, recipients, allow_threshold } => {
            let (name, (store, encryption)) = open_cluster_keys(common).await?;
            let keys = stored::load_settled(&name, &*store, &*encryption).await.map_err(failed)?;
            export::run(&keys, *shares, recipients, *allow_threshold)
        }
        Keys::Rekey { shares, threshold, yes } => {
            let cluster = common.cluster().await?;
            output::ask::confirm(NEW_SHARES, cluster.names.cluster(), yes.as_deref(), 1)?;
            let work = Work::Rekey { shares: *shares, threshold: *threshold };
            let made = change_shares(common, &cluster, work, "is generating new shares").await?;
            let number = |field: &str| made[field].as_u64().unwrap_or_default();
            output::data(new_shares(
                number("shares"),
                number("threshold"),
                made["recovery"] == true,
            ))?;
            Ok(ExitCode::SUCCESS)
        }
        Keys::Rewrap => {
            let stored = change_shares(
                common,
                &common.cluster().await?,
                Work::Rewrap,
                "is re-encrypting the shares",
            )
            .await?;
            output::data(rewrapped(stored["by"].as_str().unwrap_or_default()))?;
            Ok(ExitCode::SUCCESS)
        }
        Keys::Copy { file } => {
            let [from, to] = stores(common, file).await?;
            copy::run(from, to, "Run `vaultyard apply -f FILE` to use the new store.").await
        }
        Keys::TakeOver(left) => take_over::run(arguments::Target::Kubernetes, left).await,
        Keys::Adopt { yes, .. } => adopt::on_kubernetes(common, yes.as_deref()).await,
        Keys::RepairLogin => {
            let found = common.cluster().await?;
            let status = found.status().await?;
            let at = (&found.names, root_token::leader(&status)?);
            exec::run(&found.api, at, &["repair-login"], None).await?;
            login::until_possible(&found).await?;
            root_token::repaired(common)
        }
        Keys::GenerateRoot { yes } => generate_root(common, yes.as_deref()).await,
    }
}

/// Changes the stored shares. Requires a complete rollout: a server with outdated settings would stay sealed.
async fn change_shares(
    common: &Common,
    cluster: &ClusterHandle,
    work: Work,
    doing: &str,
) -> Result<serde_json::Value, Failure> {
    cluster.refuse_unless_rolled_out().await?;
    resumable(common, async |progress| cluster.request(work, doing, progress).await).await
}

/// Generates a root token in the leader's pod, to recover access when no auth method works.
async fn generate_root(common: &Common, yes: Option<&str>) -> Result<ExitCode, Failure> {
    let (found, cluster) = followed(common).await?;
    let status = found.status().await?;
    root_token::ask(&cluster, yes)?;
    let at = (&found.names, root_token::leader(&status)?);
    let said = exec::run(&found.api, at, &["generate-root"], None).await?;
    let MadeRootToken { token, accessor } =
        serde_json::from_slice(said.expose()).map_err(failed)?;
    root_token::show(common, &accessor, &token)
}

/// Returns the selected cluster's name, key store and encryption.
async fn open_cluster_keys(common: &Common) -> Result<(ClusterName, Opened), Failure> {
    let (found, cluster) = followed(common).await?;
    let opened = key_store::existing(&found.api, &found.names, &cluster.keys).await?;
    Ok((cluster.name, opened))
}

/// Returns the cluster's key store and the one specified in `file`.
async fn stores(common: &Common, file: &Path) -> Result<[Arc<dyn KeyStore>; 2], Failure> {
    let (found, cluster) = followed(common).await?;
    let document = document::from_file(file, Target::Kubernetes)?.cluster;
    if document.name != cluster.name {
        let what = format!(
            "{} declares {}, but the cluster is {}",
            file.display(),
            document.name,
            cluster.name
        );
        return Err(Failure::text(Kind::BadInput, what).hint("pass the document of this cluster"));
    }
    let from = key_store::store(&found.api, &found.names, &cluster.keys.store).await?;
    Ok([from, key_store::stores_from_outside(&found.api, &document).await?.keys()])
}

/// Returns the selected cluster and the document that is in effect.
async fn followed(common: &Common) -> Result<(ClusterHandle, Cluster), Failure> {
    let found = common.cluster().await?;
    // The declared document may have been refused, in which case the keys have not moved.
    let followed = declared::followed(&found.api, &found.names).await.map_err(failed)?;
    let cluster = match followed {
        Some(followed) => followed.cluster,
        None => found.document().await?.cluster,
    };
    Ok((found, cluster))
}
