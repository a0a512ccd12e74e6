//! Rebuilds quorum from one surviving server: copies its data, fences the others, and restarts it as the only voter.

use crate::guard::perform;
use std::time::Duration;

use tokio::time::Instant;
use vaultyard_api::Status;
use vaultyard_plan::operation::Operation;
use vaultyard_plan::quorum::{Census, Member, Presence};
use vaultyard_plan::repair::RepairStep;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::repair::COPY;

use super::{ServerAdmin, Unfinished, current_status, next_status, require_raft, step, until};
use crate::{Result, refuse_unknown_server};

/// How long to wait for servers that may only be restarting. The watchdog restarts a hung server after 15 s.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(20);

/// A description of a recovery, for confirmation.
#[derive(Debug)]
pub struct RecoveryPlan {
    /// The cluster's name.
    pub cluster: String,
    /// The server whose data is kept.
    pub survivor: Member,
    census: Census,
    on_kubernetes: bool,
}

/// Returns the recovery from the server `from`, or from the one with the newest data. Returns `None` if an interrupted
/// recovery has already restored quorum, so that only [`finish`] remains.
pub async fn plan(
    admin: &dyn ServerAdmin,
    from: Option<&str>,
    progress: &Progress,
) -> Result<Option<RecoveryPlan>> {
    admin.permit(Operation::Recover).await?;
    require_raft(admin, "recover").await?;
    let resumes = matches!(Unfinished::read(admin).await?, Some(Unfinished::Recover));
    let status = settled(admin, progress).await?;
    let names: Vec<_> = status.servers.iter().map(|server| server.name.as_str()).collect();
    refuse_unknown_server(&names, from)?;
    let refuse = |why: String, hint: &str| {
        Failure::text(Kind::Refused, format!("cannot recover: {why}")).hint(hint)
    };
    let census = status.census();
    match status.leader() {
        Some(_) if resumes => return Ok(None),
        Some(leader) => {
            let hint = match names.len() {
                1 => "nothing was changed",
                _ => "nothing was changed; to rebuild one server, run `vaultyard replace SERVER`",
            };
            return Err(refuse(format!("quorum is not lost, and {leader} is the leader"), hint));
        }
        None if census.has_quorum() && from.is_none() => {
            let hint = "wait for the election; if there is none, pass --from with the server whose data to keep";
            return Err(refuse(format!("a quorum of servers is unsealed ({census})"), hint));
        }
        None => {}
    }
    let survivor = match from {
        Some(name) => census.with(Presence::Unsealed).find(|member| member.name == name),
        None => census.survivor(),
    };
    let Some(survivor) = survivor.cloned() else {
        let why = from.map_or_else(
            || "no server is unsealed".to_owned(),
            |it| format!("{it} is not unsealed"),
        );
        let hint = "`vaultyard why` shows what each server is waiting for; if no server has data, run `vaultyard snapshot restore NAME`";
        let hint =
            census.survivor().map_or(hint.to_owned(), |it| format!("pass --from {}", it.name));
        return Err(refuse(format!("{why} ({census})"), &hint));
    };
    let on_kubernetes = status.target == "kubernetes";
    Ok(Some(RecoveryPlan { cluster: status.name, survivor, census, on_kubernetes }))
}

/// Returns the status once no server is between two states, or after [`SETTLE_TIMEOUT`].
async fn settled(admin: &dyn ServerAdmin, progress: &Progress) -> Result<Status> {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    let mut status = current_status(admin).await?;
    loop {
        let census = status.census();
        let undecided = [Presence::Unreachable, Presence::Sealed].map(|it| census.with(it).count());
        let is_settled = match status.leader() {
            // A leader without quorum is about to step down.
            Some(_) => census.has_quorum(),
            None => undecided == [0, 0] && !census.has_quorum(),
        };
        if is_settled || Instant::now() >= deadline {
            return Ok(status);
        }
        progress.waiting(format!("checking whether quorum returns ({census})"));
        status = next_status(admin).await?;
    }
}

/// Returns the servers if the cluster has no quorum although some may still have data. A restore then has no leader to
/// send the snapshot to.
pub(crate) async fn remains(
    admin: &dyn ServerAdmin,
    progress: &Progress,
) -> Result<Option<Census>> {
    if admin.observe_servers().await?.is_ready() || !admin.uses_raft().await? {
        return Ok(None);
    }
    let status = settled(admin, progress).await?;
    let census = status.census();
    let empty = census.with(Presence::Empty).count();
    let is_lost = census.is_lost() || !census.has_quorum() && (1..census.0.len()).contains(&empty);
    Ok((status.leader().is_none() && is_lost).then_some(census))
}

impl RecoveryPlan {
    fn fenced(&self) -> impl Iterator<Item = &Member> {
        self.census
            .0
            .iter()
            .filter(|it| it.name != self.survivor.name && it.presence != Presence::Empty)
    }

    /// Describes the steps and what may be lost.
    pub fn describe(&self, copy: bool) -> String {
        let Self { cluster, survivor: Member { name, last_index, .. }, census, .. } = self;
        let index = last_index.map(|index| format!(" (raft index {index})")).unwrap_or_default();
        let fence = |member: &Member| match (self.on_kubernetes, member.presence) {
            (true, Presence::Unreachable | Presence::Damaged) => format!(
                "fence {}: move its data to {COPY}, or, if its pod does not respond, delete its volume with any snapshots on it",
                member.name
            ),
            _ => format!("fence {}: move its data to {COPY}", member.name),
        };
        let steps = copy.then(|| format!("copy the data of {name} to {COPY}")).into_iter();
        let steps = steps.chain(self.fenced().map(fence)).chain([
            format!("restart {name} as the only voter"),
            "let the other servers join it".to_owned(),
        ]);
        let steps: Vec<_> =
            (1..).zip(steps).map(|(number, step)| format!("  {number}. {step}\n")).collect();
        let newer = census.survivor().filter(|it| it.last_index > *last_index).and_then(|newest| {
            let entries = newest.last_index? - (*last_index)?;
            Some(format!(
                "\nWarning: {} has {entries} newer raft entries, which are lost.",
                newest.name
            ))
        });
        format!(
            "The cluster \"{cluster}\" has no leader ({census}).\nIt is rebuilt from {name}{index}:\n{}\
             Writes that {name} has not received are lost. If it was cut off while the others served clients, these \
             are all writes since then.{}",
            steps.concat(),
            newer.unwrap_or_default()
        )
    }
}

/// Performs the recovery.
pub async fn run(
    admin: &dyn ServerAdmin,
    plan: &RecoveryPlan,
    copy: bool,
    progress: &Progress,
) -> Result<()> {
    perform(admin, Operation::Recover, recover(admin, plan, copy, progress)).await
}

async fn recover(
    admin: &dyn ServerAdmin,
    plan: &RecoveryPlan,
    copy: bool,
    progress: &Progress,
) -> Result<()> {
    let survivor = &plan.survivor.name;
    Unfinished::Recover.write(admin).await?;
    let steps = async {
        if copy {
            progress.waiting(format!("copying the data of {survivor}"));
            step(admin, RepairStep::Copy, survivor, progress).await?;
            progress.done(format!("copied the data of {survivor} to {COPY}"));
        }
        fence(admin, plan.fenced(), progress).await?;
        step(admin, RepairStep::Promote, survivor, progress).await
    };
    if let Err(failure) = steps.await {
        // An interrupted recovery had already promoted the survivor, which has won its election since the plan.
        let leads = next_status(admin).await.is_ok_and(|it| it.leader() == Some(survivor));
        if !leads || plan.fenced().next().is_some() {
            return Err(failure);
        }
    }
    finish(admin, progress).await
}

pub(crate) async fn fence(
    admin: &dyn ServerAdmin,
    servers: impl Iterator<Item = &Member>,
    progress: &Progress,
) -> Result<()> {
    admin.report_unreachable(progress).await;
    for Member { name, .. } in servers {
        progress.waiting(format!("fencing {name}"));
        step(admin, RepairStep::Fence, name, progress).await?;
        progress.done(format!("fenced {name}"));
    }
    Ok(())
}

/// Waits until the survivor is the leader, and the other servers have joined it.
pub async fn finish(admin: &dyn ServerAdmin, progress: &Progress) -> Result<()> {
    let status = until(admin, progress, |status| status.leader().is_some()).await?;
    progress
        .done(format!("{} is the leader and serves clients", status.leader().unwrap_or_default()));
    until(admin, progress, Status::is_ready).await?;
    admin.set_journal(None).await?;
    progress.say(format!("{} has recovered, and every server is a voter", status.name));
    Ok(())
}
