//! The `Rules` for Google's managed Prometheus.

use serde_json::{Value as Json, json};

use crate::kubernetes::labels::{Scope, metadata};
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::{Resource, resource};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource("monitoring.googleapis.com/v1", "Rules", "rules");

pub(super) fn rules(names: &Names, scope: Scope, mut group: Json) -> Object {
    // Google sets this label itself, and refuses rules that have it (GoogleCloudPlatform/prometheus-engine,
    // pkg/operator/apis/monitoring/v1/rules_config.go, `setLabel`).
    for rule in group["rules"].as_array_mut().into_iter().flatten() {
        if let Some(labels) = rule["labels"].as_object_mut() {
            labels.remove("namespace");
        }
    }
    let metadata = metadata(names, scope, None, names.front());
    RESOURCE.object_with(metadata, json!({"spec": {"groups": [group]}}))
}
