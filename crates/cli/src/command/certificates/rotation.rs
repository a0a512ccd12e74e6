//! `vaultyard certificates rotate-ca`: another private certificate authority takes the place of the one that is there. What is
//! done next is read from the authority itself, so a command that was broken off is repeated.

pub(in crate::command) mod kubernetes;
pub(in crate::command) mod local;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use vaultyard_api::ListedCertificate;
use vaultyard_certificates::authority::rotation::{Asked, Rotation, Step};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use crate::arguments::CertificatesCommand;

/// Kubelet brings a changed Secret into a pod within two minutes.
const DEADLINE: Duration = Duration::from_secs(300);
const PAUSE: Duration = Duration::from_millis(500);

/// How far the command goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::command) enum Goal {
    /// Until both CAs are trusted.
    Begin,
    /// Until only the new CA is left.
    Finish,
    /// Back, until only the old CA is left.
    Abort,
}

impl From<CertificatesCommand> for Goal {
    fn from(CertificatesCommand::RotateCa { finish, abort }: CertificatesCommand) -> Self {
        match (finish, abort) {
            (_, true) => Self::Abort,
            (true, false) => Self::Finish,
            (false, false) => Self::Begin,
        }
    }
}

/// The cluster whose authority is replaced.
pub(super) trait Replacing {
    /// How far it is, and the fingerprint of the root that goes.
    async fn state(&self) -> Result<(Rotation, String), Failure>;
    /// Has a step done.
    async fn ask(&self, step: &Asked) -> Result<(), Failure>;
    /// Returns an error if the step was refused after it was asked for.
    async fn check_refusal(&self, _: &Asked) -> Result<(), Failure> {
        Ok(())
    }
    /// Returns who does not trust the next CA yet (`Begun`), or still shows a certificate of another
    /// CA than the one that signs (`Signing`).
    async fn lacks(&self, now: Rotation) -> Result<Option<String>, Failure>;
    /// Where clients find the roots that they are to believe.
    fn roots(&self) -> String;
}

/// Goes as far as was asked for.
pub(super) async fn run(
    cluster: &impl Replacing,
    goal: Goal,
    progress: &Progress,
) -> Result<ExitCode, Failure> {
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
        progress.end();
        return Ok(ExitCode::SUCCESS);
    }
    if now == Rotation::None {
        now = take(cluster, &step(Step::Begin), Rotation::Begun, progress).await?;
    }
    if now == Rotation::Begun {
        until_nothing_lacks(cluster, now, progress).await?;
        progress.done("the whole cluster trusts the new certificate authority and the old one");
        if goal == Goal::Begin {
            progress.end();
            let roots = cluster.roots();
            println!(
                "Both root certificates are in {roots}.\nGive them to clients that keep a copy of the root, then \
                 run `vaultyard certificates rotate-ca --finish`."
            );
            return Ok(ExitCode::SUCCESS);
        }
        now = take(cluster, &step(Step::Sign), Rotation::Signing, progress).await?;
    }
    until_nothing_lacks(cluster, now, progress).await?;
    progress.done("every certificate is from the new certificate authority");
    take(cluster, &step(Step::Withdraw), Rotation::None, progress).await?;
    progress.done("the old certificate authority is not trusted any more");
    progress.end();
    Ok(ExitCode::SUCCESS)
}

/// The first that a handshake does not show yet, in words.
fn not_shown(rows: &[ListedCertificate]) -> Option<String> {
    let old = rows.iter().find(|row| row.served == Some(false))?;
    Some(format!("{} does not show its new certificate yet", old.holder))
}

/// Has a step done, and sees that it was.
async fn take(
    cluster: &impl Replacing,
    step: &Asked,
    then: Rotation,
    progress: &Progress,
) -> Result<Rotation, Failure> {
    let began = Instant::now();
    progress.waiting(match step.step {
        Step::Begin => "a new certificate authority is made",
        Step::Sign => "certificates are issued by the new certificate authority",
        Step::Withdraw => "the old certificate authority is removed",
        Step::Revert => "certificates are issued by the old certificate authority",
        Step::Discard => "the new certificate authority is removed",
    });
    cluster.ask(step).await?;
    while cluster.state().await?.0 != then {
        cluster.check_refusal(step).await?;
        in_time(began, "the certificate authority is not changed yet")?;
        tokio::time::sleep(PAUSE).await;
    }
    Ok(then)
}

async fn until_nothing_lacks(
    cluster: &impl Replacing,
    now: Rotation,
    progress: &Progress,
) -> Result<(), Failure> {
    let began = Instant::now();
    while let Some(lacks) = cluster.lacks(now).await? {
        in_time(began, &lacks)?;
        progress.waiting(lacks);
        tokio::time::sleep(PAUSE).await;
    }
    Ok(())
}

fn in_time(began: Instant, lacks: &str) -> Result<(), Failure> {
    if began.elapsed() < DEADLINE {
        return Ok(());
    }
    let what = format!("{lacks}, after {} s", DEADLINE.as_secs());
    Err(Failure::text(Kind::NotInTime, what).hint(
        "both certificate authorities stay trusted; repeat the command, or undo it with --abort",
    ))
}
