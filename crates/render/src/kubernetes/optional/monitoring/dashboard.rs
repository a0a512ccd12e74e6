//! The ConfigMap with the Grafana dashboard.

use serde_json::json;

use crate::kubernetes::labels::{Scope, metadata};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::{Resource, resource};
use crate::monitoring::{Subject, dashboard};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource("v1", "ConfigMap", "configmaps");

/// The label by which Grafana's sidecar finds dashboards.
const GRAFANA: &str = "grafana_dashboard";

/// A ConfigMap with the dashboard.
pub(super) fn config_map(subject: &Subject<'_>, names: &Names) -> Object {
    let mut metadata = metadata(names, Scope::Application, None, names.dashboard());
    metadata.labels.get_or_insert_default().insert(GRAFANA.to_owned(), "1".to_owned());
    let file = format!("{}-{}.json", names.namespace(), names.cluster());
    let text = dashboard(subject);
    RESOURCE.object_with(metadata, json!({"data": {file: text}}))
}
