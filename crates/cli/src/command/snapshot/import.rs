//! `vaultyard snapshot import`

use std::fs::File;
use std::process::ExitCode;
use std::time::Duration;

use vaultyard_admin::ApplyRequest;
use vaultyard_keys::envelope::{Header, Keys};
use vaultyard_model::Cluster;
use vaultyard_runtime::failure::Failure;

use crate::arguments::{Common, Import};
use crate::command::{interruptible, with_progress};
use crate::foreign_snapshot;
use crate::output::{self, applied};

/// How long the new cluster may take to become ready.
const TIMEOUT: Duration = Duration::from_secs(300);

pub(super) async fn local(common: &Common, arguments: &Import) -> Result<ExitCode, Failure> {
    let (admin, document) =
        (common.local(), common.location().document(arguments.document.file.as_deref())?);
    admin.check_import(&document).await?;
    let data = read(arguments, &document.cluster)?;
    let imported = with_progress(common, async |progress| {
        let Header { shares, threshold, .. } =
            admin.import(document.clone(), arguments.document.address, data, progress).await?;
        let file = arguments.snapshot.display();
        progress.say(format!("Imported the data of {file} and stored {shares} shares, of which {threshold} unseal a server."));
        admin.start(&document, TIMEOUT, progress).await
    });
    imported.await.map(|()| ExitCode::SUCCESS)
}

pub(super) async fn kubernetes(common: &Common, arguments: &Import) -> Result<ExitCode, Failure> {
    let (admin, document) =
        (common.on_kubernetes(), common.location().document(arguments.document.file.as_deref())?);
    let request = ApplyRequest::new(document, arguments.images.options(), TIMEOUT);
    let cluster = &request.document.cluster;
    with_progress(common, async |progress| admin.check_import(&request, progress).await).await?;
    let data = read(arguments, cluster)?;
    output::note(
        common,
        format!("{} in the namespace {}", request.document.headline(), cluster.namespace),
    )?;
    let applied = with_progress(common, async |progress| {
        interruptible(admin.import(&request, data, progress)).await
    })
    .await?;
    output::note(common, applied::summary(common, cluster, &applied))
}

fn read(arguments: &Import, cluster: &Cluster) -> Result<(File, Keys), Failure> {
    Ok((foreign_snapshot::whole(&arguments.snapshot)?, foreign_snapshot::keys(arguments, cluster)?))
}
