//! `vaultyard check --production`: lists production readiness issues, whether or not the cluster is running.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_api::Status;
use vaultyard_daemon::document::named_or_default;
use vaultyard_model::Cluster;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_plan::production::{Gap, ObservedFacts, gaps};
use vaultyard_plan::reconcilers::EXPIRY;
use vaultyard_plan::survival::{BackupFacts, Fate, fates};
use vaultyard_runtime::expiry;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system::{self, SystemClock};

use crate::arguments::{Common, Target};
use crate::output;
use crate::shell::SameCluster;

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
    let expiring = expiring(cluster, target, status.as_ref());
    let mut lost = 0;
    if target == Target::Kubernetes {
        // The status describes the running document, which may name other stores.
        let is_current = admin.declared().await.is_ok_and(|it| {
            it.document.cluster.stores() == cluster.stores()
                && it.document.cluster.keys == cluster.keys
        });
        lost = print_fates(cluster, status.as_ref().filter(|_| is_current))?;
    }
    let snapshots = status.and_then(|status| status.snapshots);
    let known = ObservedFacts {
        one_machine: target == Target::Local,
        zones: (zones > 0).then_some(zones),
        restore_tested: snapshots.map(|all| all.iter().any(|snapshot| snapshot.proven.is_some())),
    };
    let mut gaps = gaps(cluster, known);
    if lost > 0 && gaps.is_empty() {
        gaps.push(Gap {
            what: "incomplete backup",
            why: "the cluster cannot be rebuilt as it is",
            remedy: "fix the items marked LOST",
        });
    }
    if gaps.is_empty() && expiring.is_none() {
        output::data(format!("no known issue blocks {} from production", cluster.name))?;
        return Ok(ExitCode::SUCCESS);
    }
    let same = SameCluster::new(common, system::variable);
    let row = |gap: &Gap| {
        let command = gap.remedy.strip_prefix("vaultyard ").map(|it| same.command(it));
        vec![gap.what.to_owned(), gap.why.to_owned(), command.unwrap_or(gap.remedy.to_owned())]
    };
    let mut rows: Vec<Vec<String>> = gaps.iter().map(row).collect();
    let (what, why) = ("certificate expiring", "connections fail once it has expired");
    rows.extend(expiring.as_ref().map(|_| [what, why, "see below"].map(str::to_owned).into()));
    let issues = rows.len();
    output::data(output::table(&["MISSING", "REASON", "FIX"], rows).trim_end())?;
    if let Some(message) = expiring {
        output::data(format!("\n{message}"))?;
    }
    let things = if issues == 1 { "issue blocks" } else { "issues block" };
    let what = format!("{issues} {things} {} from production", cluster.name);
    Err(Failure::text(Kind::Failed, what)
        .hint("run `vaultyard explain FIELD` for the documentation of a field"))
}

/// Prints what would survive the Kubernetes cluster, and returns how many things would not.
fn print_fates(cluster: &Cluster, status: Option<&Status>) -> Result<usize, Failure> {
    let facts = status.filter(|it| it.leader().is_some()).map(|status| {
        let holds = |kind| status.condition(kind).is_some_and(|it| it.status == "True");
        let in_bucket = status
            .snapshots
            .iter()
            .flatten()
            .filter(|it| it.bucket.is_some() && it.fault.is_none());
        BackupFacts {
            snapshot: in_bucket.filter_map(|it| it.taken.as_deref()).max(),
            has_keys: holds(ConditionType::KeysKept),
            has_ca: holds(ConditionType::CaBackedUp),
        }
    });
    let fates = fates(cluster, facts);
    let row = |(item, fate): &(&str, Fate)| {
        let (verdict, detail) = match fate {
            Fate::Kept(it) => ("kept", it),
            Fate::Unknown(it) => ("unknown", it),
            Fate::Lost(it) => ("LOST", it),
        };
        [*item, verdict, detail].map(str::to_owned).into()
    };
    let table = output::table(&["ITEM", "WOULD BE", "DETAILS"], fates.iter().map(row).collect());
    output::data(format!("If this Kubernetes cluster disappeared now:\n\n{}\n", table.trim_end()))?;
    if facts.is_none() {
        output::data(
            "No backup was verified: no running cluster with these stores was reached. Only the document was checked.\n",
        )?;
    }
    Ok(fates.iter().filter(|it| matches!(it.1, Fate::Lost(_))).count())
}

/// Describes the certificates that are about to expire: those of the running cluster, or else those of the document.
fn expiring(cluster: &Cluster, target: Target, status: Option<&Status>) -> Option<String> {
    let kind = EXPIRY.condition.as_ref()?.kind;
    let mut conditions = status.into_iter().flat_map(|status| &status.conditions);
    if let Some(condition) = conditions.find(|it| it.kind == kind && it.status == "False") {
        return Some(condition.message.clone());
    }
    // On Kubernetes, a path names an entry of a Secret and not a file of this machine.
    let mut all = if target == Target::Local { expiry::supplied(cluster) } else { Vec::new() };
    all.extend(expiry::bundles(cluster));
    expiry::warning(&all, SystemClock.now()).map(|waiting| waiting.reason)
}

fn zones(status: &Status) -> usize {
    let zones = status.servers.iter().filter_map(|server| server.zone.as_ref());
    zones.collect::<BTreeSet<_>>().len()
}
