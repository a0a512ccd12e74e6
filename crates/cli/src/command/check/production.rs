//! `vaultyard check --production`: lists production readiness issues, whether or not the cluster is running.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_api::Status;
use vaultyard_daemon as local;
use vaultyard_plan::production::{Known, gaps};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::arguments::{Common, Target};
use crate::command::status;
use crate::output;
use crate::source::Source;

pub(crate) async fn run(
    common: &Common,
    target: Target,
    file: Option<&Path>,
) -> Result<ExitCode, Failure> {
    let running = Source::of(common, target).await.ok();
    let document = document((common, target), file, running.as_ref()).await?;
    let cluster = &document.cluster;
    let status = match &running {
        Some(source) => status::whole(common, source).await.ok(),
        None => None,
    };
    let status = status.filter(|status| status.name == cluster.name.as_str());
    let zones = status.as_ref().map_or(cluster.servers.zones.len(), zones);
    let snapshots = status.and_then(|status| status.snapshots);
    let known = Known {
        one_machine: target == Target::Local,
        zones: (zones > 0).then_some(zones),
        proven: snapshots.map(|all| all.iter().any(|snapshot| snapshot.proven.is_some())),
    };
    let gaps = gaps(cluster, known);
    if gaps.is_empty() {
        output::data(format!("no known issue blocks {} from production", cluster.name))?;
        return Ok(ExitCode::SUCCESS);
    }
    let row = |gap: &vaultyard_plan::production::Gap| {
        [gap.what, gap.why, gap.mend].map(str::to_owned).into()
    };
    let rows = gaps.iter().map(row).collect();
    output::data(output::table(&["MISSING", "REASON", "FIX"], rows).trim_end())?;
    let (count, things) =
        (gaps.len(), if gaps.len() == 1 { "issue blocks" } else { "issues block" });
    let what = format!("{count} {things} {} from production", cluster.name);
    Err(Failure::text(Kind::Failed, what)
        .hint("run `vaultyard explain FIELD` for the documentation of a field"))
}

/// Loads the given or default file, else the document of the running cluster.
async fn document(
    (common, target): (&Common, Target),
    file: Option<&Path>,
    running: Option<&Source>,
) -> Result<Document, Failure> {
    match (target, running) {
        (Target::Local, _) => {
            local::document::find(file, &local::state::folder(common.state.as_deref())?)
        }
        (Target::Kubernetes, Some(Source::Kubernetes(found)))
            if local::document::named_or_default(file).is_none() =>
        {
            found.document().await
        }
        (Target::Kubernetes, _) => super::kubernetes::document(&common.kubernetes, file),
    }
}

fn zones(status: &Status) -> usize {
    let zones = status.servers.iter().filter_map(|server| server.zone.as_ref());
    zones.collect::<BTreeSet<_>>().len()
}
