//! The load on a rehearsal copy during a rollout: the original's client reads, and the checks. Any that succeeded
//! before must keep succeeding. Requests may be held or retried, so the longest wait is reported.

use std::cell::Cell;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::time::{Instant, sleep};
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_vault::verification::Reason;
use vaultyard_vault::verification::replay::{Replay, Replayed};

use crate::cluster::Cluster;
use crate::verify::{Client, SERVED};

/// The pause between two rounds of checks, and between two reads.
const PAUSE: Duration = Duration::from_millis(20);

/// Applies the release to the copy under load. Returns `Ok(Err)` if a request failed.
pub(crate) async fn apply(
    copy: &Cluster<'_>,
    original: &Cluster<'_>,
) -> Result<Result<(), String>, Failure> {
    let mut client = Client::new(copy).await?;
    client.keep_what_passes().await?;
    let target = client.endpoint.target()?;
    let mut replay = Replay::new(&target, SERVED, copy.context.clock.now()).map_err(failed)?;
    let recorded = copy.admin.recorded_reads(&original.location, &copy.progress).await?;
    let mut reads = Vec::new();
    for read in &recorded {
        reads.extend(replay.send(read).await.is_ok().then_some(read));
    }
    let (progress, of) = (copy.context.progress, original.environment);
    progress.done(format!(
        "{} of {} reads in the audit log of {of} can be replayed",
        reads.len(),
        recorded.len()
    ));

    let is_over = Cell::new(false);
    let change = copy.apply().inspect(|_| is_over.set(true));
    let (applied, checked, read) =
        tokio::join!(change, check(&client, &is_over), read(&mut replay, &reads, &is_over));
    applied?;
    Ok(match (checked, read) {
        (Err(why), _) => Err(format!("during the rollout, {why}")),
        (_, Err(why)) => Err(format!("a read replayed from {of} failed: {why}")),
        (Ok((checks, longest)), Ok(reads)) => {
            progress.done(format!(
                "{reads} reads and {checks} checks passed while {} changed; the slowest round of checks took {:.1} s",
                copy.environment, longest.as_secs_f64()
            ));
            Ok(())
        }
    })
}

/// Repeats the checks, and returns how many passed and the longest round. Each round runs to completion, so that it
/// leaves no secret or token behind.
async fn check(client: &Client<'_>, is_over: &Cell<bool>) -> Result<(u32, Duration), String> {
    let (mut passed, mut longest) = (0, Duration::ZERO);
    while !is_over.get() {
        let began = Instant::now();
        passed += client.verify().await?;
        longest = longest.max(began.elapsed());
        sleep(PAUSE).await;
    }
    Ok((passed, longest))
}

/// Repeats the reads during the rollout, and sends each once more to the new release.
async fn read(
    replay: &mut Replay<'_>,
    reads: &[&Replayed],
    is_over: &Cell<bool>,
) -> Result<u32, Reason> {
    let mut passed = 0;
    for read in reads.iter().cycle().take_while(|_| !is_over.get()) {
        replay.send(read).await?;
        passed += 1;
        sleep(PAUSE).await;
    }
    for read in reads {
        replay.send(read).await?;
    }
    Ok(passed)
}
