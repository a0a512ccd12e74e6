//! Human-readable output of the preflight checks.

use std::collections::BTreeMap;
use std::fmt::Write;

use vaultyard_controllers::sites;
use vaultyard_render::kubernetes::Names;
use vaultyard_target_kubernetes::access_review::Act;

use super::facts::{Facts, ObjectOwnership};
use super::finding::Finding;
use super::{Wanted, findings};

/// The maximum number of names in a table row. Above this, only the count is shown.
const NAMES: usize = 3;

/// Formats one line per check, followed by the non-blocking findings. The caller reports the blocking ones.
pub fn summary(plan: &Wanted<'_>, facts: &Facts, found: &[Finding]) -> String {
    let names = Names::for_cluster(plan.cluster);
    let mut text = String::new();
    let mut line = |heading: &str, says: String| {
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{heading:<11} {says}");
    };
    line(
        "permissions",
        match facts.missing.len() {
            0 => "sufficient for `up`".to_owned(),
            missing => format!("{missing} are missing"),
        },
    );
    line(
        "CRD",
        match facts.versions.as_deref() {
            None => "unknown: no permission to read the VaultCluster CRD".to_owned(),
            Some([]) => format!("VaultCluster will be installed, version {}", findings::version()),
            Some(versions) => format!("VaultCluster is installed, version {}", versions.join(", ")),
        },
    );
    line("namespaces", format!("{} and {}", names.namespace(), names.operations()));
    let count = |ownership: &ObjectOwnership| {
        facts.existing.iter().filter(|seen| seen.ownership == *ownership).count()
    };
    line(
        "objects",
        format!(
            "{} of {} exist and belong to this cluster",
            count(&ObjectOwnership::Ours),
            facts.existing.len()
        ),
    );
    line(
        "zones",
        match &facts.nodes {
            None => "unknown: no permission to list nodes".to_owned(),
            Some(nodes) => match findings::zones(nodes).as_slice() {
                [] => "none".to_owned(),
                zones => zones.join(", "),
            },
        },
    );
    line(
        "storage",
        match &facts.classes {
            None => "unknown: no permission to list StorageClasses".to_owned(),
            Some(classes) => {
                let wanted = plan.cluster.servers.storage_class.as_ref();
                match (findings::class(wanted, classes), wanted) {
                    (Some(class), _) => format!("the StorageClass {}", class.name),
                    (None, Some(name)) => format!("no StorageClass {name}"),
                    (None, None) => "no default StorageClass".to_owned(),
                }
            }
        },
    );
    line("address", format!("{} (within Kubernetes)", sites::url(&names)));
    if plan.cluster.ingress.front.is_some() {
        line("", format!("https://{} (from outside)", plan.cluster.dns.host));
    }
    for note in found.iter().filter(|finding| !finding.bars()) {
        line("note", finding(note));
    }
    text
}

/// Formats a finding, with a table of any missing permissions.
pub(super) fn finding(finding: &Finding) -> String {
    match finding {
        Finding::Rights(missing) => format!("{finding}:\n\n{}", rights(missing).trim_end()),
        other => other.to_string(),
    }
}

/// Formats permissions as a table with one row per namespace and resource.
fn rights(acts: &[Act]) -> String {
    let mut rows: BTreeMap<(String, String), Gathered<'_>> = BTreeMap::new();
    for act in acts {
        let place = act.namespace.clone().unwrap_or_else(|| "-".to_owned());
        let resource = match act.group.as_str() {
            "" => act.resource.clone(),
            group => format!("{}.{group}", act.resource),
        };
        let Gathered { verbs, names } = rows.entry((place, resource)).or_default();
        if !verbs.contains(&act.verb.as_str()) {
            verbs.push(&act.verb);
        }
        if let Some(name) = act.name.as_deref().filter(|name| !names.contains(name)) {
            names.push(name);
        }
    }
    let row = |((place, resource), gathered): ((String, String), Gathered<'_>)| {
        let Gathered { verbs, names } = gathered;
        let names = match names.len() {
            0 => "all".to_owned(),
            few if few <= NAMES => names.join(", "),
            many => format!("{many} of them"),
        };
        vec![verbs.join(", "), resource, place, names]
    };
    crate::table(&["VERBS", "RESOURCE", "NAMESPACE", "NAMES"], rows.into_iter().map(row).collect())
}

/// The denied verbs and names for one resource in one namespace.
#[derive(Default)]
struct Gathered<'a> {
    verbs: Vec<&'a str>,
    names: Vec<&'a str>,
}

#[cfg(test)]
mod tests {
    use vaultyard_target_kubernetes::kind::{NAMESPACE, SECRET};

    use super::*;

    #[test]
    fn rights_are_gathered_by_place_and_resource() {
        let secret = |name: &str| Act::on("get", SECRET, Some("n"), Some(name));
        let mut acts = ["a", "b", "c", "d"].map(secret).to_vec();
        acts.push(Act::on("get", NAMESPACE, None, Some("n")));
        acts.push(Act::on("create", NAMESPACE, None, Some("n")));
        let said = finding(&Finding::Rights(acts));
        let (sentence, table) = said.split_once(":\n\n").unwrap();
        assert!(sentence.contains("lacks permissions"), "{sentence}");
        let rows: Vec<Vec<_>> =
            table.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(rows[1], ["get,", "create", "namespaces", "-", "n"]);
        assert_eq!(rows[2], ["get", "secrets", "n", "4", "of", "them"]);
        assert_eq!(rows.len(), 3);
    }
}
