//! The keys of a cluster on Kubernetes. Verifying, loading and copying use the caller's kubeconfig and cloud
//! credentials, so they also work when no pod is running.

use std::path::Path;
use std::sync::Arc;

use async_trait::async_trait;
use serde::de::DeserializeOwned;
use vaultyard_api::keys::{MadeRootToken, VerifiedKeys};
use vaultyard_api::operation::{NewShares, Rewrapped, Work};
use vaultyard_controllers::{declared, key_store};
use vaultyard_keys::envelope::Keys;
use vaultyard_keys::rekey::Wanted;
use vaultyard_keys::stored;
use vaultyard_keys::verify::verify;
use vaultyard_manifest::Target;
use vaultyard_model::port::key_storage::KeyStore;
use vaultyard_model::{Cluster, ClusterName, Secret};
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::document;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::key_store::Opened;
use vaultyard_runtime::progress::Progress;

use super::{Kubernetes, exec, login};
use crate::guard::perform;
use crate::keys::{KeyAdmin, ShowToken, leaderless, with_live_check};
use crate::kubernetes::connect::ClusterHandle;
use crate::{Guarded, Result};

#[async_trait(?Send)]
impl KeyAdmin for Kubernetes {
    async fn verify_keys(&self, restore: bool, _: &Progress) -> Result<VerifiedKeys> {
        if restore {
            let message = "`keys verify --restore` is not supported for a cluster on Kubernetes";
            return Err(Failure::text(Kind::BadInput, message)
                .hint("run `vaultyard snapshot verify --restore` to test the keys there"));
        }
        let (name, (store, encryption)) = self.cluster().await?.open_keys().await?;
        let verified = verify(&name, &*store, &*encryption, None).await.map_err(failed)?;
        Ok(with_live_check(self, verified, self.key_problem().await).await)
    }

    async fn load_keys(&self) -> Result<Keys> {
        let (name, (store, encryption)) = self.cluster().await?.open_keys().await?;
        stored::load_settled(&name, &*store, &*encryption).await.map_err(failed)
    }

    async fn key_stores(&self, file: &Path) -> Result<[Arc<dyn KeyStore>; 2]> {
        let handle @ ClusterHandle { api, names } = self.cluster().await?;
        let (old, new) =
            (handle.accepted().await?, document::from_file(file, Target::Kubernetes)?.cluster);
        if new.name != old.name {
            let message = format!(
                "{} declares {}, but the cluster is {}",
                file.display(),
                new.name,
                old.name
            );
            return Err(
                Failure::text(Kind::BadInput, message).hint("pass the document of this cluster")
            );
        }
        let from = key_store::store(api, names, &old.keys.store).await?;
        Ok([from, key_store::stores_from_outside(api, &new).await?.keys()])
    }

    async fn check_rekey(&self) -> Result<()> {
        self.cluster().await?.refuse_unless_rolled_out().await
    }

    async fn rekey(&self, split: Wanted, progress: &Progress) -> Result<NewShares> {
        let work = Work::Rekey { shares: split.shares, threshold: split.threshold };
        self.cluster().await?.change_shares(work, "is generating new shares", progress).await
    }

    async fn rewrap(&self, progress: &Progress) -> Result<Rewrapped> {
        self.cluster()
            .await?
            .change_shares(Work::Rewrap, "is re-encrypting the shares", progress)
            .await
    }

    async fn plan_adoption(&self, _: Option<&Path>) -> Result<Cluster> {
        Ok(self.cluster().await?.document().await?.cluster)
    }

    async fn adopt_stores(&self, cluster: &Cluster) -> Result<String> {
        let ClusterHandle { api, names } = self.cluster().await?;
        // A pod has the credentials for the stores, but none starts while the data bucket has another owner.
        match exec::run(api, (names, cluster.name.server(0).as_str()), &["adopt"], None).await {
            Err(_) if cluster.servers.bucket.is_some() => {
                key_store::stores_from_outside(api, cluster).await?.adopt().await.map_err(failed)
            }
            report => Ok(report?.expose_text().unwrap_or_default().to_owned()),
        }
    }

    async fn repair_login(&self) -> Result<()> {
        let cluster = self.cluster().await?;
        perform(self, Operation::RepairLogin, cluster.run_at_leader("repair-login")).await?;
        login::until_possible(cluster).await
    }

    async fn generate_root(&self, show: ShowToken<'_>) -> Result<()> {
        self.admit(Operation::GenerateRoot).await?;
        let output = self.cluster().await?.run_at_leader("generate-root").await?;
        let MadeRootToken { token, accessor } =
            serde_json::from_slice(output.expose()).map_err(failed)?;
        show(&accessor, &token)
    }
}

impl ClusterHandle {
    /// Requires a complete rollout: a server with outdated settings would stay sealed.
    async fn change_shares<T: DeserializeOwned>(
        &self,
        work: Work,
        doing: &str,
        progress: &Progress,
    ) -> Result<T> {
        let operation = work.operation();
        let change = async {
            self.refuse_unless_rolled_out().await?;
            self.request_for(work, doing, progress).await
        };
        perform(self, operation, change).await
    }

    /// Returns the leader, or else the first server that responds.
    pub(super) async fn any_server(&self) -> Result<String> {
        let status = self.written_status().await?;
        let first =
            status.servers.iter().find(|it| it.initialized.is_some()).map(|it| it.name.as_str());
        Ok(status.leader().or(first).map_or_else(|| self.names.server(0), str::to_owned))
    }

    pub(super) async fn run_at_leader(&self, command: &str) -> Result<Secret> {
        let status = self.status().await?;
        exec::run(
            &self.api,
            (&self.names, status.leader().ok_or_else(leaderless)?),
            &[command],
            None,
        )
        .await
    }

    async fn open_keys(&self) -> Result<(ClusterName, Opened)> {
        let cluster = self.accepted().await?;
        Ok((cluster.name, key_store::existing(&self.api, &self.names, &cluster.keys).await?))
    }

    /// Returns the document that is in effect. The declared one may have been refused.
    pub(super) async fn accepted(&self) -> Result<Cluster> {
        match declared::followed(&self.api, &self.names).await.map_err(failed)? {
            Some(accepted) => Ok(accepted.cluster),
            None => Ok(self.document().await?.cluster),
        }
    }
}
