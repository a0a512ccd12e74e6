//! Operations that an unsealer performs, such as snapshots and rekeys. The request is an annotation of the
//! `VaultCluster`, and the result appears in its status.

use std::pin::pin;
use std::time::Duration;

use futures_util::StreamExt;
use jiff::SignedDuration;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::timeout;
use vaultyard_api::object::VaultCluster;
use vaultyard_api::operation::{self, ASKED, Operation, Phase, WAITED_FOR, Work};
use vaultyard_api::{Listed, Status};
use vaultyard_controllers::declared::is_stopped;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::snapshots::named;
use vaultyard_runtime::system::SystemClock;

use super::connect::{self, ClusterHandle};
use crate::Guarded;
use crate::snapshot_admin::unknown_snapshot;
use crate::wait::refuse_rekey_unless;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
pub(super) const WHY: &str = "run `vaultyard why` to see what each server is waiting for";
/// The minimum difference between the timestamps of two requests.
const MOMENT: SignedDuration = SignedDuration::from_millis(1);

impl ClusterHandle {
    /// Requires a complete rollout, because an older unsealer may not support every operation.
    pub async fn refuse_unless_rolled_out(&self) -> Result<(), Failure> {
        let status = self.status().await?;
        let rolled_out = status
            .conditions
            .iter()
            .any(|it| it.kind == ConditionType::RolledOut && it.status == "True");
        refuse_rekey_unless(status.is_ready() && rolled_out, &status)
    }

    /// Refuses during a rollout, which could replace the pod that runs the operation.
    pub async fn refuse_during_rollout(&self) -> Result<(), Failure> {
        match self.status().await?.under_way() {
            None => Ok(()),
            Some(under_way) => {
                let what = format!("servers are being replaced: {}", under_way.message);
                Err(Failure::text(Kind::Failed, what)
                    .hint("try again when the rollout is complete"))
            }
        }
    }

    /// Returns the snapshots that the unsealers report.
    pub async fn snapshots(&self) -> Result<Vec<Listed>, Failure> {
        Ok(VaultCluster::new(&self.read().await?)
            .status()
            .snapshots
            .into_option()
            .unwrap_or_default())
    }

    /// Returns the snapshot with this name, or the newest.
    pub async fn snapshot(&self, name: Option<&str>) -> Result<Listed, Failure> {
        let mut all = self.snapshots().await?;
        let Some(name) = name else {
            return all.pop().ok_or_else(|| {
                Failure::text(Kind::BadInput, "there is no snapshot")
                    .hint("take one with `vaultyard snapshot take`")
            });
        };
        let name = named(name)?;
        let found = all.into_iter().find(|found| found.name == name.to_string());
        found.ok_or_else(|| unknown_snapshot(&name))
    }

    /// Like [`Self::request`], with a typed result.
    pub(super) async fn request_for<T: DeserializeOwned>(
        &self,
        work: Work,
        doing: &str,
        progress: &Progress,
    ) -> Result<T, Failure> {
        serde_json::from_value(self.request(work, doing, progress).await?).map_err(failed)
    }

    /// Requests an operation and waits for it. Returns its result.
    pub async fn request(
        &self,
        work: Work,
        doing: &str,
        progress: &Progress,
    ) -> Result<Value, Failure> {
        self.permit(work.operation()).await?;
        let object = self.read().await?;
        if is_stopped(&object) {
            return Err(Failure::text(Kind::Failed, "the servers are stopped")
                .hint("run `vaultyard up --target kubernetes` to start them"));
        }
        crate::holds::refuse_sealed(&vaultyard_controllers::holds::requested(&object))?;
        let (now, last) = (SystemClock.now(), operation::written(&object));
        if last.as_ref().is_some_and(|last| last.is_under_way(now)) {
            return Err(Failure::text(Kind::Refused, "another operation is in progress")
                .hint("`kubectl get vaultcluster -o yaml` shows it in status.operation"));
        }
        // The previous requester's clock may have been ahead.
        let after = last.map(|last| last.asked + MOMENT);
        let asked = after.map_or(now, |after| after.max(now));
        let question = serde_json::to_string(&Operation { asked, work }).map_err(failed)?;
        self.annotate(ASKED, Some(&question)).await?;
        if let Some(why) = connect::silence(&self.api, &self.names).await {
            progress.say(why);
        }
        progress.waiting("waiting for an unsealer to start the operation");
        let mut begun = false;
        let over = self.until(|object| {
            let last = operation::written(object).filter(|last| last.asked == asked)?;
            if last.phase == Phase::Running && !begun {
                begun = true;
                progress.waiting(format!("{} {doing}", last.server));
            }
            (last.phase != Phase::Running).then_some(last)
        });
        let Some(last) = over.await? else {
            self.annotate(ASKED, None).await?;
            return Err(Failure::text(
                Kind::NotInTime,
                format!("operation not finished within {WAITED_FOR:#}"),
            )
            .hint(WHY));
        };
        match last.phase {
            Phase::Succeeded => Ok(last.result.unwrap_or_default()),
            _ => Err(Failure::text(Kind::Failed, last.message.unwrap_or_default())
                .hint("it is safe to run the command again")),
        }
    }

    /// Returns the status after a short pause.
    pub(super) async fn poll(&self) -> Result<Option<Status>, Failure> {
        tokio::time::sleep(POLL_INTERVAL).await;
        self.status().await.map(Some)
    }

    /// Watches the `VaultCluster` until `find` returns a value. Returns `None` on timeout.
    async fn until<T>(
        &self,
        mut find: impl FnMut(&Value) -> Option<T>,
    ) -> Result<Option<T>, Failure> {
        let object = self.object();
        let found = async {
            let mut changes = pin!(object.watch());
            while let Some(change) = changes.next().await {
                if let Some(found) = find(&change.map_err(failed)?.unwrap_or_default()) {
                    return Ok(found);
                }
            }
            Err(Failure::text(Kind::Failed, "the watch on the VaultCluster was closed"))
        };
        timeout(WAITED_FOR.unsigned_abs(), found).await.ok().transpose()
    }
}
