//! Replaces the private CA. The next step is derived from the stored CA, so an
//! interrupted command can be run again.

use std::time::{Duration, Instant};

use vaultyard_api::ListedCertificate;
use vaultyard_certificates::authority::rotation::{Asked, Rotation, Step};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use crate::Result;

/// The timeout for a step. The kubelet can need two minutes to propagate a changed Secret to a pod.
const DEADLINE: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(500);

/// The state at which the command stops.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Goal {
    /// Both CAs are trusted.
    Begin,
    /// Only the new CA is left.
    Finish,
    /// Only the old CA is left.
    Abort,
}

impl Goal {
    /// Returns the goal for `--finish` and `--abort`.
    pub fn from_flags(finish: bool, abort: bool) -> Self {
        match (finish, abort) {
            (_, true) => Self::Abort,
            (true, false) => Self::Finish,
            (false, false) => Self::Begin,
        }
    }
}

/// A cluster whose CA is being rotated.
pub(crate) trait Replacing {
    /// Returns the phase of the rotation and the fingerprint of the old root.
    async fn state(&self) -> Result<(Rotation, String)>;
    /// Requests a step.
    async fn ask(&self, step: &Asked) -> Result<()>;
    /// Returns an error if the requested step was refused.
    async fn check_refusal(&self, _: &Asked) -> Result<()> {
        Ok(())
    }
    /// Describes a component that does not trust the new CA yet (`Begun`), or that still serves a certificate that is
    /// not from the signing CA (`Signing`).
    async fn lacks(&self, now: Rotation) -> Result<Option<String>>;
    /// Returns the location of the root certificates, for distribution to clients.
    fn roots(&self) -> String;
}

/// Advances the rotation to `goal`.
pub(crate) async fn run(
    cluster: &impl Replacing,
    goal: Goal,
    progress: &Progress,
) -> Result<Option<String>> {
    let (mut now, old) = cluster.state().await?;
    let step = |step| Asked { step, old: old.clone() };
    if goal == Goal::Abort {
        if now == Rotation::Signing {
            now = take(cluster, &step(Step::Revert), Rotation::Begun, progress).await?;
        }
        if now == Rotation::Begun {
            until_nothing_lacks(cluster, Rotation::Signing, progress).await?;
            take(cluster, &step(Step::Discard), Rotation::None, progress).await?;
        }
        progress.done("no rotation is in progress; only the old certificate authority is trusted");
        return Ok(None);
    }
    if now == Rotation::None {
        now = take(cluster, &step(Step::Begin), Rotation::Begun, progress).await?;
    }
    if now == Rotation::Begun {
        until_nothing_lacks(cluster, now, progress).await?;
        progress.done("the whole cluster trusts the new certificate authority and the old one");
        if goal == Goal::Begin {
            return Ok(Some(cluster.roots()));
        }
        now = take(cluster, &step(Step::Sign), Rotation::Signing, progress).await?;
    }
    until_nothing_lacks(cluster, now, progress).await?;
    progress.done("every certificate is from the new certificate authority");
    take(cluster, &step(Step::Withdraw), Rotation::None, progress).await?;
    progress.done("the old certificate authority is no longer trusted");
    Ok(None)
}

/// Describes the first certificate that is not being served yet.
pub(crate) fn not_shown(rows: &[ListedCertificate]) -> Option<String> {
    let old = rows.iter().find(|row| row.served == Some(false))?;
    let error = old.error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
    Some(format!("{} is not serving its new certificate yet{error}", old.holder))
}

/// Requests a step and waits until it is complete.
async fn take(
    cluster: &impl Replacing,
    step: &Asked,
    then: Rotation,
    progress: &Progress,
) -> Result<Rotation> {
    let began = Instant::now();
    progress.waiting(match step.step {
        Step::Begin => "creating a new certificate authority",
        Step::Sign => "issuing certificates from the new certificate authority",
        Step::Withdraw => "removing the old certificate authority",
        Step::Revert => "issuing certificates from the old certificate authority",
        Step::Discard => "removing the new certificate authority",
    });
    cluster.ask(step).await?;
    while cluster.state().await?.0 != then {
        cluster.check_refusal(step).await?;
        in_time(began, "the certificate authority has not changed yet")?;
        tokio::time::sleep(PAUSE).await;
    }
    Ok(then)
}

async fn until_nothing_lacks(
    cluster: &impl Replacing,
    now: Rotation,
    progress: &Progress,
) -> Result<()> {
    let began = Instant::now();
    while let Some(lacks) = cluster.lacks(now).await? {
        in_time(began, &lacks)?;
        progress.waiting(lacks);
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

fn in_time(began: Instant, lacks: &str) -> Result<()> {
    if began.elapsed() < DEADLINE {
        return Ok(());
    }
    let what = format!("timed out after {} s: {lacks}", DEADLINE.as_secs());
    Err(Failure::text(Kind::NotInTime, what).hint(
        "both certificate authorities stay trusted; repeat the command, or undo it with --abort",
    ))
}
