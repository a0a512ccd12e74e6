//! `vaultyard snapshot`, `keys rekey` and `keys rewrap` with `--target kubernetes`. The command writes a request to the
//! `VaultCluster` and waits for the result in its status.

use std::pin::pin;
use std::process::ExitCode;

use futures_util::StreamExt;
use jiff::SignedDuration;
use serde_json::Value;
use tokio::time::timeout;
use vaultyard_api::Listed;
use vaultyard_api::operation::{self, ASKED, Operation, Phase, SNAPSHOTS, WAITED_FOR, Work};
use vaultyard_controllers::declared::{self, is_stopped};
use vaultyard_installer::{install, protection};
use vaultyard_keys::rekey::Wanted;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::snapshots::{named, refuse_a_bucket};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use super::find_cluster::{self, Found};
use super::importing;
use crate::arguments::{Common, Snapshot};
use crate::output::keys::{NEW_SHARES, new_shares, not_ready, rewrapped};
use crate::output::{self, snapshots};

/// The minimum difference between the timestamps of two requests.
const MOMENT: SignedDuration = SignedDuration::from_millis(1);

/// `vaultyard snapshot`
pub(crate) async fn of_snapshots(common: &Common, what: &Snapshot) -> Result<ExitCode, Failure> {
    let place = || OperationTarget::of(common);
    match what {
        Snapshot::Import(arguments) => return importing::run(common, arguments).await,
        Snapshot::Take => {
            let place = place().await?;
            let object = place.read().await?;
            refuse_a_bucket(&declared::read(&object, &place.found.names)?.cluster)?;
            let (result, _) = place.ask(Work::TakeSnapshot, "is taking a snapshot").await?;
            let kept = result["place"].as_str().unwrap_or_default();
            place.say(format!("stored in {kept}, up to index {}", result["index"]));
            output::data(result["name"].as_str().unwrap_or_default())?;
        }
        Snapshot::List(arguments) => {
            return snapshots::show_all(&place().await?.all().await?, arguments);
        }
        Snapshot::Verify { name, restore, output: arguments } => {
            let place = place().await?;
            let name = place.existing(name.as_deref()).await?.name;
            let (found, _) = if *restore {
                place.refuse_while_rolled_out().await?;
                let doing = "is restoring the snapshot into a temporary server";
                place.ask(Work::ProveSnapshot { name }, doing).await?
            } else {
                place.ask(Work::VerifySnapshot { name }, "is verifying the snapshot").await?
            };
            let found: vaultyard_api::Found = serde_json::from_value(found).map_err(failed)?;
            output::print(arguments.output, &found, snapshots::verified)?;
        }
        Snapshot::Delete { name, yes } => {
            let place = place().await?;
            let name = place.existing(Some(name)).await?.name;
            let what = snapshots::removes(&named(&name)?);
            output::ask::confirm(&what, place.found.names.cluster(), yes.as_deref(), 1)?;
            place.ask(Work::DeleteSnapshot { name }, "is deleting the snapshot").await?;
        }
        Snapshot::Restore { name, yes } => {
            let place = place().await?;
            let found = place.existing(Some(name)).await?;
            let found_name = named(&found.name)?;
            let cluster = place.found.names.cluster();
            let taken = output::or_dash(found.taken);
            let what = snapshots::restores(&found_name, cluster, &taken);
            output::ask::confirm(&what, cluster, yes.as_deref(), 2)?;
            let work = Work::RestoreSnapshot { name: found.name };
            place.ask(work, "is restoring the snapshot").await?;
            place.until_ready().await?;
            place.say(format!("{cluster} has the data of {taken}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Imports another cluster's snapshot into the first server of an empty cluster.
pub(crate) async fn import(common: &Common, found: Found, name: String) -> Result<(), Failure> {
    let object = ClusterObject::new(found.api.clone(), &found.names);
    let place = OperationTarget { common, found, object };
    place.ask(Work::ImportSnapshot { name }, "is importing the snapshot").await.map(drop)
}

/// `vaultyard keys rekey`
pub(crate) async fn rekey(
    common: &Common,
    wanted: Wanted,
    yes: Option<&str>,
) -> Result<ExitCode, Failure> {
    let place = OperationTarget::of(common).await?;
    output::ask::confirm(NEW_SHARES, place.found.names.cluster(), yes, 1)?;
    place.refuse_unless_rolled_out().await?;
    let Wanted { shares, threshold } = wanted;
    let (made, _) =
        place.ask(Work::Rekey { shares, threshold }, "is generating new shares").await?;
    let number = |field: &str| made[field].as_u64().unwrap_or_default();
    let said = new_shares(number("shares"), number("threshold"), made["recovery"] == true);
    output::data(said)?;
    Ok(ExitCode::SUCCESS)
}

/// `vaultyard keys rewrap`
pub(crate) async fn rewrap(common: &Common) -> Result<ExitCode, Failure> {
    let place = OperationTarget::of(common).await?;
    // A server that does not have the new encryption settings yet would stay sealed.
    place.refuse_unless_rolled_out().await?;
    let (kept, _) = place.ask(Work::Rewrap, "is re-encrypting the shares").await?;
    output::data(rewrapped(kept["by"].as_str().unwrap_or_default()))?;
    Ok(ExitCode::SUCCESS)
}

/// The cluster that operations are requested from.
pub(crate) struct OperationTarget<'a> {
    common: &'a Common,
    found: Found,
    object: ClusterObject,
}

impl<'a> OperationTarget<'a> {
    pub(crate) async fn of(common: &'a Common) -> Result<Self, Failure> {
        let found = find_cluster::cluster(common).await?;
        let object = ClusterObject::new(found.api.clone(), &found.names);
        Ok(Self { common, found, object })
    }

    fn say(&self, what: impl std::fmt::Display) {
        if !self.common.quiet {
            eprintln!("{what}");
        }
    }

    async fn read(&self) -> Result<Value, Failure> {
        let gone = || Failure::text(Kind::Failed, "the VaultCluster was deleted");
        self.object.read().await.map_err(failed)?.ok_or_else(gone)
    }

    /// Requires a complete rollout, because an older unsealer may not support every operation.
    async fn refuse_unless_rolled_out(&self) -> Result<(), Failure> {
        let status = self.found.status().await?;
        let rolled_out =
            status.conditions.iter().any(|it| it.kind == "RolledOut" && it.status == "True");
        if status.phase == "Ready" && rolled_out {
            return Ok(());
        }
        Err(not_ready(&status))
    }

    /// Refuses during a rollout, which could replace the pod that runs the operation.
    async fn refuse_while_rolled_out(&self) -> Result<(), Failure> {
        match self.found.status().await?.under_way() {
            None => Ok(()),
            Some(under_way) => {
                let what = format!("servers are being replaced: {}", under_way.message);
                Err(Failure::text(Kind::Failed, what)
                    .hint("try again when the rollout is complete"))
            }
        }
    }

    /// Returns the snapshots that the unsealers report.
    async fn all(&self) -> Result<Vec<Listed>, Failure> {
        let mut object = self.read().await?;
        let all = object["status"][SNAPSHOTS].take();
        Ok(if all.is_null() { Vec::new() } else { serde_json::from_value(all).map_err(failed)? })
    }

    /// Returns the snapshot with this name, or the newest.
    pub(crate) async fn existing(&self, name: Option<&str>) -> Result<Listed, Failure> {
        let mut all = self.all().await?;
        let Some(name) = name else {
            return all.pop().ok_or_else(|| {
                Failure::text(Kind::BadInput, "there is no snapshot")
                    .hint("take one with `vaultyard snapshot take`")
            });
        };
        let name = named(name)?;
        let found = all.into_iter().find(|found| found.name == name.to_string());
        found.ok_or_else(|| snapshots::unknown(&name))
    }

    /// Requests an operation and waits for it. Returns its result and the server whose unsealer ran it.
    pub(crate) async fn ask(&self, work: Work, doing: &str) -> Result<(Value, String), Failure> {
        if work.needs_approval() {
            protection::by_hand(&self.found.api, &self.found.names).await?;
        }
        let object = self.read().await?;
        if is_stopped(&object) {
            return Err(Failure::text(Kind::Failed, "the servers are stopped")
                .hint("run `vaultyard up --target kubernetes` to start them"));
        }
        let (now, last) = (SystemClock.now(), operation::written(&object));
        if last.as_ref().is_some_and(|last| last.is_under_way(now)) {
            return Err(Failure::text(Kind::Refused, "another operation is in progress")
                .hint("`kubectl get vaultcluster -o yaml` shows it in status.operation"));
        }
        // The previous requester's clock may have been ahead.
        let after = last.map(|last| last.asked + MOMENT);
        let asked = after.map_or(now, |after| after.max(now));
        let question = serde_json::to_string(&Operation { asked, work }).map_err(failed)?;
        self.object.annotate(install::MANAGER, ASKED, Some(&question)).await.map_err(failed)?;
        let progress = output::progress(self.common.quiet);
        if let Some(why) = find_cluster::silence(&self.found.api, &self.found.names).await {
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
        let over = over.await;
        progress.end();
        let Some(last) = over? else {
            self.object.annotate(install::MANAGER, ASKED, None).await.map_err(failed)?;
            return Err(late("finished"));
        };
        match last.phase {
            Phase::Succeeded => Ok((last.result.unwrap_or_default(), last.server)),
            _ => Err(Failure::text(Kind::Failed, output::or_dash(last.message))
                .hint("it is safe to run the command again")),
        }
    }

    async fn until_ready(&self) -> Result<(), Failure> {
        let ready = |object: &Value| (object["status"]["phase"] == "Ready").then_some(());
        self.until(ready).await?.ok_or_else(|| late("ready"))
    }

    /// Watches the `VaultCluster` until `find` returns a value. Returns `None` on timeout.
    pub(crate) async fn until<T>(
        &self,
        mut find: impl FnMut(&Value) -> Option<T>,
    ) -> Result<Option<T>, Failure> {
        let found = async {
            let mut changes = pin!(self.object.watch());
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

fn late(what: &str) -> Failure {
    Failure::text(Kind::NotInTime, format!("not {what} within {WAITED_FOR:#}"))
        .hint("run `vaultyard why` to see what each server is waiting for")
}
