//! The application and operations namespaces.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Namespace;

use super::labels::{Scope, metadata};
use super::names::Names;
use super::object::Object;

/// Returns the application and operations namespaces.
pub(super) fn namespaces(names: &Names) -> [Object; 2] {
    [namespace(names, names.namespace()), namespace(names, names.operations())]
}

/// A namespace that enforces the `restricted` Pod Security level.
fn namespace(names: &Names, name: &str) -> Object {
    let mut metadata = metadata(names, Scope::Everywhere, None, name);
    let level =
        |mode: &str| (format!("pod-security.kubernetes.io/{mode}"), "restricted".to_owned());
    let levels = BTreeMap::from(["enforce", "audit", "warn"].map(level));
    metadata.labels.get_or_insert_default().extend(levels);
    Object::from_resource(&Namespace { metadata, ..Default::default() })
}
