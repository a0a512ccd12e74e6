//! The users' permissions on clusters and settings, which Kubernetes aggregates into its `view`, `edit` and `admin` roles
//! (<https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles>).

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::labels::{MANAGED_BY, VAULTYARD};
use super::object::Object;

const OBJECTS: &[&str] = &["vaultclusters", "vaultsettings"];
const STATUS: &[&str] = &["vaultclusters/status", "vaultsettings/status"];
const WRITE: [&str; 5] = ["create", "delete", "deletecollection", "patch", "update"];

/// Returns the roles to read, to edit, and to grant what our accounts need: users can grant only permissions they hold.
pub(super) fn roles() -> [Object; 3] {
    [
        role("view", &[(OBJECTS, &["get", "list", "watch"]), (STATUS, &["get"])]),
        role("edit", &[(OBJECTS, &WRITE)]),
        role("admin", &[(STATUS, &["patch", "update"])]),
    ]
}

fn role(user_role: &str, rules: &[(&[&str], &[&str])]) -> Object {
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
    let rules = rules.iter().map(|(resources, verbs)| PolicyRule {
        api_groups: Some(texts(&["vaultyard.dev"])),
        resources: Some(texts(resources)),
        verbs: texts(verbs),
        ..Default::default()
    });
    let labels = [
        (MANAGED_BY.to_owned(), VAULTYARD.to_owned()),
        (format!("rbac.authorization.k8s.io/aggregate-to-{user_role}"), "true".to_owned()),
    ];
    Object::from_resource(&ClusterRole {
        metadata: ObjectMeta {
            name: Some(format!("vaultyard-{user_role}")),
            labels: Some(labels.into()),
            ..Default::default()
        },
        rules: Some(rules.collect()),
        aggregation_rule: None,
    })
}
