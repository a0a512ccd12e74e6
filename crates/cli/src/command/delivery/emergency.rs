//! `vaultyard maintenance` and `reset-approvers`, and access to an environment while the pipeline's bucket is down.

use std::process::ExitCode;
use std::time::Duration;

use vaultyard_admin::images::ImageOptions;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_pipeline::{Folder, begin_maintenance, declared_policy, end_maintenance};
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::shell::printable;

use super::{declared, known, operator, operator_name, with_context};
use crate::arguments::{Common, Maintenance, ResetApprovers};
use crate::output;

/// How long a command for one cluster waits for the bucket before it uses the local copy of the logs.
const BUCKET_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) async fn maintenance(
    common: &Common,
    arguments: &Maintenance,
) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let environment = &folder.environment_named(&pipeline, &arguments.environment)?;
    let subject = (&pipeline, &folder, folder.running(environment)?);
    let message = with_context(common, ImageOptions::default(), subject, async |context| {
        Ok(if !arguments.end {
            format!(
                "{environment} may be changed manually until {:.0}",
                begin_maintenance(context, environment).await?
            )
        } else if end_maintenance(context, environment, operator_name(common)).await? {
            format!(
                "the maintenance of {environment} has ended; the next delivery undoes manual changes to what its release declares"
            )
        } else {
            format!("{environment} is not in maintenance")
        })
    });
    output::data(message.await?).map(|()| ExitCode::SUCCESS)
}

pub(crate) async fn reset_approvers(
    common: &Common,
    arguments: &ResetApprovers,
) -> Result<ExitCode, Failure> {
    let (pipeline, folder) = known(common).await?;
    let environment = &folder.environment_named(&pipeline, &arguments.environment)?;
    let (subject, policy) = (
        (&pipeline, &folder, folder.running(environment)?),
        declared_policy(&common.pipeline, &pipeline, environment)?,
    );
    eprintln!("From now on, {environment} needs {} of these approvers:", policy.required);
    policy.approvers.lines().for_each(|it| eprintln!("  {}", printable(it)));
    if !arguments.yes {
        output::ask::approve(
            "The current approvers are not asked. The log and the webhook record this.",
        )?;
    }
    with_context(common, ImageOptions::default(), subject, async |context| {
        vaultyard_pipeline::reset_approvers(
            context,
            environment,
            policy,
            operator(common, &arguments.reason),
        )
        .await
    })
    .await?;
    output::data(format!(
        "the approvers of {environment} are replaced; commit the file, and deliver it"
    ))
    .map(|()| ExitCode::SUCCESS)
}

/// Like [`known`], but uses the local copy of the environment's log if the bucket does not respond.
pub(super) async fn known_or_copy(
    common: &Common,
    name: &str,
) -> Result<(Pipeline, Folder), Failure> {
    let pipeline = declared(common)?;
    let has_log = |it: &Folder| {
        it.environment_named(&pipeline, name).is_ok_and(|name| it.running(&name).is_ok())
    };
    let copy = pipeline
        .store
        .as_ref()
        .and_then(|_| Folder::open_copy(common.state.as_deref(), &pipeline, &common.pipeline).ok());
    let Some(copy) = copy.filter(has_log) else { return known(common).await };
    let reason = match tokio::time::timeout(BUCKET_TIMEOUT, known(common)).await {
        Ok(Ok(current)) => return Ok(current),
        Ok(Err(failure)) => failure.to_string(),
        Err(_) => "the pipeline's bucket does not respond".to_owned(),
    };
    eprintln!("Warning: using the local copy of the logs: {reason}");
    Ok((pipeline, copy))
}
