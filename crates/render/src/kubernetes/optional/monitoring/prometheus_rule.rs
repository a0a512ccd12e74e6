//! The `PrometheusRule` for prometheus-operator.

use std::collections::BTreeMap;

use serde_json::json;

use super::labelled;
use crate::kubernetes::names::Names;
use crate::kubernetes::object::Object;
use crate::kubernetes::optional::{Resource, resource};
use crate::monitoring::{Subject, alerts};

pub(in crate::kubernetes::optional) const RESOURCE: Resource =
    resource("monitoring.coreos.com/v1", "PrometheusRule", "prometheusrules");

pub(super) fn prometheus_rule(
    subject: &Subject<'_>,
    names: &Names,
    labels: &BTreeMap<String, String>,
) -> Object {
    let groups = alerts::groups(subject);
    RESOURCE.object_with(labelled(names, labels), json!({"spec": {"groups": groups}}))
}
