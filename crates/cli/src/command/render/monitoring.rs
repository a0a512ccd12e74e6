//! `vaultyard render --monitoring rules|dashboard|scrape`

use std::path::Path;

use vaultyard_daemon::{document, prepare, state};
use vaultyard_model::{Cluster, ClusterName, Layout};
use vaultyard_render::monitoring::{self, Subject};
use vaultyard_runtime::failure::{Failure, bad_input};

use crate::arguments::{Common, MonitoringFile, Target};

/// Renders one file for the cluster that `up` would start.
pub(super) fn file(
    common: &Common,
    target: Target,
    file: Option<&Path>,
    kind: MonitoringFile,
) -> Result<String, Failure> {
    if target == Target::Kubernetes {
        let cluster = common.kubernetes_location().document(file)?.cluster;
        if kind == MonitoringFile::Scrape && cluster.monitoring.collector.is_none() {
            eprintln!(
                "warning: the cluster's NetworkPolicies admit no Prometheus; set spec.monitoring.prometheus"
            );
        }
        let subject = Subject::on_kubernetes(&cluster);
        return render(&subject, kind, || Ok(monitoring::scrape_pods(&cluster)));
    }
    let folder = state::folder(common.state.as_deref())?;
    let cluster = document::find(file, &folder)?.cluster;
    // The environments of a pipeline have clusters of the same name.
    let environment = document::pipeline_directory(&folder)
        .and_then(|_| ClusterName::new(folder.file_name()?.to_str()?).ok());
    let subject = Subject::on_one_machine(&cluster, environment.as_ref());
    render(&subject, kind, || Ok(monitoring::scrape_machine(&subject, &layout(&cluster, &folder)?)))
}

fn render(
    subject: &Subject<'_>,
    kind: MonitoringFile,
    scrape: impl FnOnce() -> Result<String, Failure>,
) -> Result<String, Failure> {
    match kind {
        MonitoringFile::Rules => Ok(monitoring::rules(subject)),
        MonitoringFile::Dashboard => Ok(monitoring::dashboard(subject)),
        MonitoringFile::Scrape => scrape(),
    }
}

/// Returns the addresses of the declared servers in this state directory.
fn layout(cluster: &Cluster, folder: &Path) -> Result<Layout, Failure> {
    let first = match state::known(Some(folder)) {
        Ok(known) => prepare::first(&known.layout),
        Err(failure) => {
            let (why, first) = (failure.message(), prepare::FIRST_ADDRESS);
            eprintln!("warning: assuming the default address {first}: {why}");
            first
        }
    };
    Layout::beginning_at(cluster, first).map_err(bad_input)
}
