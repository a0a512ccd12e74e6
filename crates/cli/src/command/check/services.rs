//! `vaultyard check --services`

use std::process::ExitCode;

use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::services::{self, ServiceCheck};

use crate::arguments::{Check, Common};
use crate::command::resumable;
use crate::output;

pub(crate) async fn run(
    common: &Common,
    arguments: &Check,
    environment: Option<&str>,
) -> Result<ExitCode, Failure> {
    let (document, images) = (
        common.location().document(arguments.document.file.as_deref())?,
        arguments.images.options(),
    );
    let cluster = &document.cluster;
    let mut own = Vec::from_iter(services::of_mirror(cluster, &images.registries()?).await);
    own.extend(services::of_scans(cluster).await);
    if let Some(environment) = environment {
        let pipeline = vaultyard_pipeline::pipeline(&common.pipeline)?;
        if let Some(store) = &pipeline.store {
            own.extend(services::of_reader("pipeline's store", store).await);
        }
        // A rehearsal copies the encrypted keys.
        if pipeline
            .environments
            .iter()
            .flat_map(|it| &it.rehearsal)
            .any(|it| it.of.as_str() == environment)
        {
            own.extend(services::of_reader("key store", &cluster.keys.store).await);
        }
    }
    let mut failures = print("You", &own)?;
    for (identity, checks) in resumable(common, async |progress| {
        common.admin().check_services(&document, &images, progress).await
    })
    .await?
    {
        failures += print(&identity, &checks)?;
        for delegation in checks.iter().flat_map(|it| &it.delegation) {
            failures += print("Your DNS resolver", &[services::of_delegation(delegation).await])?;
        }
    }
    if failures == 0 {
        return Ok(ExitCode::SUCCESS);
    }
    Err(Failure::text(Kind::Failed, format!("{failures} of the checks failed"))
        .hint("in a cloud, `vaultyard render --prerequisites terraform` prints the resources and roles; a new role can take minutes to apply"))
}

/// Returns the number of failures.
fn print(identity: &str, checks: &[ServiceCheck]) -> Result<usize, Failure> {
    output::data(format!(
        "{identity}:{}",
        if checks.is_empty() { " nothing to test" } else { "" }
    ))?;
    for ServiceCheck { service, problem, .. } in checks {
        output::data(match problem {
            None => format!("  ok      {service}"),
            Some(problem) => {
                format!("  FAILED  {service}\n          {}", problem.replace("; ", "\n          "))
            }
        })?;
    }
    Ok(checks.iter().filter(|it| it.problem.is_some()).count())
}
