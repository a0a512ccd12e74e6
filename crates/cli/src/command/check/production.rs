//! `vaultyard check --production`: lists production readiness issues, whether or not the cluster is running.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_api::Status;
use vaultyard_daemon::document::named_or_default;
use vaultyard_plan::production::{ObservedFacts, gaps};
use vaultyard_runtime::failure::{Failure, Kind};

use crate::arguments::{Common, Target};
use crate::output;

pub(crate) async fn run(common: &Common, file: Option<&Path>) -> Result<ExitCode, Failure> {
    let (admin, target) = (common.admin(), common.target);
    // Without a file, the document of the running cluster is checked.
    let declared = match named_or_default(file) {
        None if target == Target::Kubernetes && admin.locate().await.is_ok() => {
            Some(admin.declared().await?.document)
        }
        _ => None,
    };
    let cluster = &declared.map_or_else(|| common.location().document(file), Ok)?.cluster;
    let status = admin.status_with_snapshots().await.ok();
    let status = status.filter(|status| status.name == cluster.name.as_str());
    let zones = status.as_ref().map_or(cluster.servers.zones.len(), zones);
    let snapshots = status.and_then(|status| status.snapshots);
    let known = ObservedFacts {
        one_machine: target == Target::Local,
        zones: (zones > 0).then_some(zones),
        restore_tested: snapshots.map(|all| all.iter().any(|snapshot| snapshot.proven.is_some())),
    };
    let gaps = gaps(cluster, known);
    if gaps.is_empty() {
        output::data(format!("no known issue blocks {} from production", cluster.name))?;
        return Ok(ExitCode::SUCCESS);
    }
    let row = |gap: &vaultyard_plan::production::Gap| {
        [gap.what, gap.why, gap.remedy].map(str::to_owned).into()
    };
    let rows = gaps.iter().map(row).collect();
    output::data(output::table(&["MISSING", "REASON", "FIX"], rows).trim_end())?;
    let (count, things) =
        (gaps.len(), if gaps.len() == 1 { "issue blocks" } else { "issues block" });
    let what = format!("{count} {things} {} from production", cluster.name);
    Err(Failure::text(Kind::Failed, what)
        .hint("run `vaultyard explain FIELD` for the documentation of a field"))
}

fn zones(status: &Status) -> usize {
    let zones = status.servers.iter().filter_map(|server| server.zone.as_ref());
    zones.collect::<BTreeSet<_>>().len()
}
