//! `vaultyard up --target kubernetes`

use std::process::ExitCode;

use vaultyard_admin::{ApplyRequest, ClusterAdmin, Takeover};
use vaultyard_runtime::failure::{Failure, Kind};

use crate::arguments::{Common, Up};
use crate::command::{interruptible, with_progress};
use crate::output::{self, applied};

pub(crate) async fn run(common: &Common, arguments: &Up) -> Result<ExitCode, Failure> {
    let local_only =
        [("--address", arguments.document.address.is_some()), ("--detach", arguments.detach)];
    if let Some((flag, _)) = local_only.into_iter().find(|(_, given)| *given) {
        let what = format!("{flag} does not apply to Kubernetes");
        return Err(Failure::text(Kind::BadInput, what).hint("omit it, or omit --target"));
    }
    let (file, mut images) = (arguments.document.file.as_deref(), arguments.images.options());
    let document = common.location().desired(file, &mut images).await?;
    output::note(
        common,
        format!("{} in the namespace {}", document.headline(), document.cluster.namespace),
    )?;
    let settings = super::settings(common, arguments, &document.cluster).await?;
    let mut request = ApplyRequest::new(document, images, arguments.timeout);
    request.takeover = Takeover::from_flag(arguments.adopt);
    let admin = common.on_kubernetes();
    let applied = with_progress(common, async |progress| {
        let applied = interruptible(admin.apply(&request, progress)).await?;
        if let Some(settings) = &settings {
            interruptible(settings.apply(None, progress)).await?;
        }
        let cluster = &request.document.cluster;
        let left = arguments.timeout.saturating_sub(applied.took);
        super::published(&*common.admin_of(cluster), cluster, left, progress).await?;
        Ok(applied)
    })
    .await?;
    // The binding grants our permissions, so this must be the last request.
    if let Some(binding) = &arguments.delete_binding {
        admin.delete_binding(binding).await?;
    }
    output::note(common, applied::summary(common, &request.document.cluster, &applied))
}
