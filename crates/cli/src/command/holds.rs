//! `vaultyard seal`, `unseal`, `pause` and `resume`

use std::process::ExitCode;

use vaultyard_admin::HoldOperator;
use vaultyard_runtime::failure::Failure;

use super::delivery::operator_name;
use super::{interruptible, with_progress};
use crate::arguments::Common;
use crate::arguments::holds::{Pause, Resume, Seal, Unseal};
use crate::output::{self, ask};

fn admin(common: &Common) -> HoldOperator {
    HoldOperator::new(common.location(), crate::target::caller(), operator_name(common))
}

pub(super) async fn seal(
    common: &Common,
    Seal { reason, yes }: &Seal,
) -> Result<ExitCode, Failure> {
    let admin = admin(common);
    let name = admin.cluster_name().await?;
    let warning = format!(
        "This seals every server of the cluster {name:?}. Requests in flight and all later ones fail until \
         `vaultyard unseal`. The data stays on their volumes."
    );
    output::confirm_plan(common, &warning, &name, yes.as_deref(), 1)?;
    with_progress(common, async |progress| interruptible(admin.seal(reason, progress)).await)
        .await?;
    output::note(common, format!("every server of {name} is sealed, until `vaultyard unseal`"))
}

pub(super) async fn unseal(
    common: &Common,
    Unseal { restore, yes }: &Unseal,
) -> Result<ExitCode, Failure> {
    let admin = admin(common);
    let (name, planned) = (admin.cluster_name().await?, admin.plan_unseal().await?);
    let seal = planned.as_ref().map(|seal| format!(", which was sealed{seal}")).unwrap_or_default();
    let warning = format!(
        "This unseals the cluster {name:?}{seal}. All tokens that have not expired work again."
    );
    let first = restore.as_ref().map(|it| format!(
" First, all data is replaced with the snapshot {it}. Everything that was written after it is lost, and its \
         tokens and key shares become valid again. A copy of the current data is kept, if possible."
));
    let unfinished = planned.as_ref().and_then(|it| it.restoring.as_ref());
    let first = first.or(unfinished.map(|it| format!(
        " The restore of the snapshot {it} did not finish, so clients may get the data from before it."
    )));
    output::confirm_plan(
        common,
        &(warning + &first.unwrap_or_default()),
        &name,
        yes.as_deref(),
        1,
    )?;
    if let Some(snapshot) = restore {
        super::with_cleanup(common, async |progress| {
            common.admin().restore_sealed(snapshot, progress).await
        })
        .await?;
    }
    let runs = with_progress(common, async |progress| {
        interruptible(admin.unseal(planned.as_ref(), progress)).await
    });
    let state = if runs.await? { "has a leader" } else { "stopped; `vaultyard up` starts it" };
    output::note(common, format!("{name} is unsealed and {state}"))
}

pub(super) async fn pause(common: &Common, arguments: &Pause) -> Result<ExitCode, Failure> {
    let admin = admin(common);
    let name = admin.cluster_name().await?;
    if !arguments.yes {
        ask::approve(&format!(
            "This suspends rollouts, drift correction, restarts of hung servers and automatic data removal in the \
             cluster {name:?}. A hung leader then causes an outage."
        ))?;
    }
    let pause = with_progress(common, async |progress| {
        interruptible(admin.pause(arguments.duration, arguments.reason.as_deref(), progress)).await
    });
    let until = pause.await?.until.map(|until| format!("{until:.0} or ")).unwrap_or_default();
    output::note(
        common,
        format!("the automation of {name} is paused until {until}`vaultyard resume`"),
    )
}

pub(super) async fn resume(common: &Common, Resume { yes }: &Resume) -> Result<ExitCode, Failure> {
    let admin = admin(common);
    let name = admin.cluster_name().await?;
    if !yes {
        ask::approve(&format!(
            "This reverts manual changes to the objects and enforced settings of the cluster {name:?}, and resumes \
             rollouts and self-healing."
        ))?;
    }
    with_progress(common, async |progress| interruptible(admin.resume(progress)).await).await?;
    output::note(common, format!("the automation of {name} is running"))
}
