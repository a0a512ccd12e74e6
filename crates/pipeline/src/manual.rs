//! Manual promotions.

use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::{DeliveryContext, PipelineError, executables, identity};

/// The person who promotes or rolls back a release.
pub struct Operator {
    /// The operator's name, which is not authenticated.
    pub name: String,
    /// The reason to record in the log.
    pub reason: String,
}

/// Records a manual promotion of the release to an environment, optionally with an exception from freezes and windows.
///
/// # Errors
/// The release is superseded, the exception needs approvals, or the log cannot be written.
pub async fn promote(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    Operator { name, reason }: Operator,
    exception: bool,
) -> Result<(), Failure> {
    let DeliveryContext { folder, release, .. } = context;
    let (_lock, state) = (folder.lock("promote")?, folder.state(environment)?);
    folder.refuse_superseded(release)?;
    if let Some(script) = executables::changed(&release.1.scripts, &folder.checkout).pop() {
        return Err(PipelineError::ScriptChanged(script.clone()).bad_input());
    }
    if exception && folder.policy(environment, &state, Some(&release.1))?.is_some() {
        let release = crate::context::name(context, &release.0);
        return Err(PipelineError::ExceptionNeedsApprovals(release, environment.clone()).refused());
    }
    // The delivery that follows would refuse these, and the promotion would remain for the next one.
    identity::find_all(context).await?;
    crate::vulnerabilities::refuse(context, environment, &mut Default::default()).await?;
    let note = |event| context.note(environment, &release.0, event);
    if state.frozen.is_some() {
        note(Event::Resumed { reason: reason.clone() }).await?;
    }
    note(Event::Promoted { reason, by: Some(name), exception }).await
}
