//! The users' permissions on clusters and settings, which Kubernetes aggregates into its `view`, `edit` and `admin` roles
//! (<https://kubernetes.io/docs/reference/access-authn-authz/rbac/#aggregated-clusterroles>).

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::labels::{MANAGED_BY, VAULTYARD};
use super::object::Object;

const OWN: &str = "vaultyard.dev";
/// The verbs for the kinds of GKE that belong to an Ingress and to monitoring. GKE does not aggregate them.
const MANAGE: &[&str] = &["get", "list", "watch", "create", "patch", "delete"];
const OBJECTS: &[&str] = &["vaultclusters", "vaultsettings"];
const STATUS: &[&str] = &["vaultclusters/status", "vaultsettings/status"];
const WRITE: [&str; 5] = ["create", "delete", "deletecollection", "patch", "update"];

/// Returns the roles to read, to edit, and to grant what our accounts need: users can grant only permissions they hold.
pub(super) fn roles() -> [Object; 3] {
    [
        role("view", &[(OWN, OBJECTS, &["get", "list", "watch"]), (OWN, STATUS, &["get"])]),
        role("edit", &[(OWN, OBJECTS, &WRITE)]),
        role(
            "admin",
            &[
                (OWN, STATUS, &["patch", "update"]),
                ("cloud.google.com", &["backendconfigs"], MANAGE),
                ("networking.gke.io", &["frontendconfigs"], MANAGE),
                ("monitoring.googleapis.com", &["podmonitorings", "rules"], MANAGE),
            ],
        ),
    ]
}

fn role(user_role: &str, rules: &[(&str, &[&str], &[&str])]) -> Object {
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
    let rules = rules.iter().map(|(group, resources, verbs)| PolicyRule {
        api_groups: Some(texts(&[*group])),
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
