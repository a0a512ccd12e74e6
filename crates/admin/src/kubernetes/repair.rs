//! The repair steps on Kubernetes. A server's unsealer performs them, unless its pod or volume has to be deleted.

use std::time::Duration;

use async_trait::async_trait;
use tokio::time::{Instant, sleep};
use vaultyard_api::object::VaultCluster;
use vaultyard_api::object::annotation::REPAIR_JOURNAL;
use vaultyard_api::operation::{self, ASKED, Work};
use vaultyard_api::{Repair, Status};
use vaultyard_controllers::volumes;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::quorum::Presence;
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::POD;

use super::Kubernetes;
use super::connect::ClusterHandle;
use crate::repair::ServerAdmin;
use crate::{ClusterAdmin, Guarded, Result};

/// How long a running unsealer takes at most to claim an operation.
const CLAIM_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a deleted pod may remain.
const TERMINATION_TIMEOUT: Duration = Duration::from_secs(300);
/// How long a pod on a working node usually takes to terminate.
const HINT_DELAY: Duration = Duration::from_secs(10);
/// How long a new pod may take to get a node. If its claim is replaced while the scheduler binds it, the scheduler holds
/// its zone for ten minutes.
const SCHEDULING_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[async_trait(?Send)]
impl ServerAdmin for Kubernetes {
    async fn observe_servers(&self) -> Result<Status> {
        self.status().await
    }

    async fn uses_raft(&self) -> Result<bool> {
        Ok(self.cluster().await?.document().await?.cluster.servers.bucket.is_none())
    }

    async fn perform(&self, step: RepairStep, server: &str, progress: &Progress) -> Result<()> {
        self.permit(step.operation()).await?;
        let cluster = self.cluster().await?;
        match step {
            RepairStep::HandOver => cluster.delete_pod(server, progress).await,
            RepairStep::Fence => cluster.fence(server, progress).await,
            _ => {
                cluster.until_idle(progress).await?;
                cluster.request_step(step, server, progress).await
            }
        }
    }

    async fn replace_storage(&self, server: &str, progress: &Progress) -> Result<()> {
        self.permit(Operation::Replace).await?;
        self.cluster().await?.delete_volume(server, progress).await
    }

    async fn report_unreachable(&self, progress: &Progress) {
        let (Ok(ClusterHandle { api, names }), Ok(status)) =
            (self.cluster().await, self.status().await)
        else {
            return;
        };
        for server in status.census().with(Presence::Unreachable).map(|it| &it.name) {
            if let Some(node) = super::waiting::node_name(api, names, server).await {
                progress.warn(format!("{server} does not respond; {}", lost_node_hint(&node)));
            }
        }
    }

    async fn journal(&self) -> Result<Option<String>> {
        let object = self.cluster().await?.read().await?;
        Ok(VaultCluster::new(&object).annotations.repair_journal.map(str::to_owned))
    }

    async fn set_journal(&self, text: Option<&str>) -> Result<()> {
        self.cluster().await?.annotate(REPAIR_JOURNAL, text).await
    }
}

impl ClusterHandle {
    async fn request_step(
        &self,
        step: RepairStep,
        server: &str,
        progress: &Progress,
    ) -> Result<()> {
        let work = Work::Repair(Repair { server: server.to_owned(), step });
        self.request(work, &format!("is performing the step {}", step.name()), progress).await?;
        // The controller writes the servers' status just after the operation's.
        sleep(POLL_INTERVAL).await;
        Ok(())
    }

    /// Waits for the operation that an interrupted command has requested.
    async fn until_idle(&self, progress: &Progress) -> Result<()> {
        loop {
            let (object, now) = (self.read().await?, SystemClock.now());
            let is_recent = |asked| now.duration_since(asked).unsigned_abs() < CLAIM_TIMEOUT;
            let is_running = operation::written(&object).is_some_and(|it| it.is_under_way(now));
            if !is_running && !unclaimed(&object).is_some_and(is_recent) {
                return Ok(());
            }
            progress.waiting("waiting for the previous operation to finish");
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Has the server's unsealer move its data aside. If there is no unsealer to do that, deletes the volume.
    async fn fence(&self, server: &str, progress: &Progress) -> Result<()> {
        self.until_idle(progress).await?;
        let request = self.request_step(RepairStep::Fence, server, progress);
        let census = self.status().await?.census();
        let is_down = [Presence::Unreachable, Presence::Damaged]
            .map(|it| census.with(it).any(|it| it.name == server));
        if is_down == [false; 2] {
            return request.await;
        }
        let ignored = async {
            sleep(CLAIM_TIMEOUT).await;
            match self.read().await.as_ref().map(unclaimed) {
                Ok(Some(_)) => {}
                _ => std::future::pending().await,
            }
        };
        tokio::select! {
            fenced = request => {
                fenced?;
                // A new pod starts at once, while kubelet delays the restart of a container that has crashed.
                self.delete_pod(server, progress).await
            }
            () = ignored => {
                self.annotate(ASKED, None).await?;
                if let Some(leader) = self.status().await?.leader() {
                    let what = format!("cannot fence {server}: quorum has returned, and {leader} is the leader");
                    return Err(Failure::text(Kind::Refused, what));
                }
                self.delete_volume(server, progress).await
            }
        }
    }

    async fn delete_volume(&self, server: &str, progress: &Progress) -> Result<()> {
        let (claim, deadline) =
            (volumes::claim(&self.names, server), Instant::now() + SCHEDULING_TIMEOUT);
        let (stored, pod) = loop {
            let (stored, pod) =
                (self.api.get(&claim).await.map_err(failed)?, self.pod(server).await?);
            if pod["spec"]["nodeName"].is_string() || Instant::now() >= deadline {
                break (stored.unwrap_or_default(), pod);
            }
            progress.waiting(format!("checking whether {server} is being scheduled"));
            sleep(POLL_INTERVAL).await;
        };
        if let Some(uid) = stored["metadata"]["uid"].as_str() {
            self.api.delete(&claim, uid).await.map_err(failed)?;
        }
        self.terminate(server, &pod, progress).await?;
        progress.done(format!("deleted the volume of {server}"));
        Ok(())
    }

    async fn pod(&self, server: &str) -> Result<serde_json::Value> {
        let pod = Reference::within(POD, self.names.namespace(), server);
        self.api.get(&pod).await.map_err(failed).map(Option::unwrap_or_default)
    }

    async fn delete_pod(&self, server: &str, progress: &Progress) -> Result<()> {
        self.terminate(server, &self.pod(server).await?, progress).await
    }

    /// Deletes a pod, and waits until its node has confirmed that it stopped, or the node was removed. Until then, a
    /// server on a node that is only cut off could still reach the others.
    async fn terminate(
        &self,
        server: &str,
        old: &serde_json::Value,
        progress: &Progress,
    ) -> Result<()> {
        let pod = Reference::within(POD, self.names.namespace(), server);
        let Some(uid) = old["metadata"]["uid"].as_str() else { return Ok(()) };
        self.api.delete(&pod, uid).await.map_err(failed)?;
        let node = old["spec"]["nodeName"].as_str().unwrap_or_default();
        let hint = lost_node_hint(node);
        let deadline = Instant::now() + TERMINATION_TIMEOUT;
        let mut hint_at = Some(Instant::now() + HINT_DELAY);
        while self.pod(server).await?["metadata"]["uid"] == uid {
            if Instant::now() >= deadline {
                let what =
                    format!("the pod {server} has not terminated within {TERMINATION_TIMEOUT:?}");
                return Err(Failure::text(Kind::NotInTime, what)
                    .hint(format!("{hint}; then run the command again")));
            }
            if hint_at.take_if(|it| *it <= Instant::now()).is_some() {
                progress.warn(format!("The pod {server} is still terminating; {hint}"));
            }
            progress.waiting(format!("waiting for the pod {server} to terminate"));
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}

/// Returns the time of the request that no unsealer has claimed yet.
fn unclaimed(object: &serde_json::Value) -> Option<jiff::Timestamp> {
    let claimed = operation::written(object).map(|it| it.asked);
    operation::asked(object).map(|it| it.asked).filter(|asked| claimed < Some(*asked))
}

fn lost_node_hint(node: &str) -> String {
    format!("if its node is lost, power the node off and run `kubectl delete node {node}`")
}
