//! The ConfigMaps of the application namespace: the document for the pods, and the proxies' root certificate for
//! clients.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::ConfigMap;

use super::labels::{Scope, metadata};
use super::names::Names;
use super::object::Object;
use super::pod::DOCUMENT_FILE;

/// The ConfigMap with the document's text.
pub(super) fn document(names: &Names, text: &str) -> Object {
    Object::from_resource(&ConfigMap {
        metadata: metadata(names, Scope::Application, None, names.document()),
        data: Some(BTreeMap::from([(DOCUMENT_FILE.to_owned(), text.to_owned())])),
        ..Default::default()
    })
}

/// The key of the root certificate in [`trust`], as Gateways expect it.
pub const TRUST_KEY: &str = "ca.crt";

/// The ConfigMap with the root certificate as PEM.
pub fn trust(names: &Names, root: &str) -> Object {
    Object::from_resource(&ConfigMap {
        metadata: metadata(names, Scope::Application, None, names.trust()),
        data: Some(BTreeMap::from([(TRUST_KEY.to_owned(), root.to_owned())])),
        ..Default::default()
    })
}

/// The entry in the document's ConfigMap that specifies who must approve changes.
pub const PROTECTION_FILE: &str = "protection.json";

/// The entry in the document's ConfigMap with the snapshot of a rollback in progress.
pub const ROLLBACK_FILE: &str = "rollback";

/// The entry in the document's ConfigMap with the seal, while the cluster is sealed.
pub const SEAL_FILE: &str = "seal.json";

/// Adds an entry to the document's ConfigMap in a cluster's workload.
pub fn add(workload: &mut [Object], names: &Names, entry: &str, text: &str) {
    let is_it = |it: &&mut Object| it.kind == "ConfigMap" && it.name == names.document();
    for map in workload.iter_mut().filter(is_it) {
        map.body["data"][entry] = text.into();
    }
}
