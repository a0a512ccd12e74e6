//! The RBAC rules of each account. Every rule but one, for EndpointSlices, lists its objects by name, for the maximum number of servers and
//! attempts, so that only the user's `up` changes a Role.
//!
//! Objects are created with server-side apply, for which the API server checks `patch` and `create` against the
//! object's name; a POST carries no name. A list or watch can be restricted by name if it selects `metadata.name`.
//!
//! Two permissions are cluster-wide: `TokenReview`, and reading nodes and volumes. Each belongs to a dedicated account
//! that no pod runs as. Unsealers may request tokens for the first and pass them to the servers, and the cluster
//! controller for the second. If the document has DNS sources, the certificates controller may also read those kinds in
//! all namespaces.

use std::collections::BTreeSet;

use k8s_openapi::api::rbac::v1::{
    ClusterRole, ClusterRoleBinding, PolicyRule, Role, RoleBinding, RoleRef, Subject,
};

use vaultyard_model::Cluster;
use vaultyard_model::cluster::SourceKind;

use super::controllers::{self, CERTIFICATES};
use super::labels::{Component, Scope, metadata};
use super::names::Names;
use super::object::Object;

const GROUP: &str = "rbac.authorization.k8s.io";
pub(super) const READ: [&str; 1] = ["get"];
pub(super) const FOLLOW: [&str; 2] = ["list", "watch"];
pub(super) const KEEP: [&str; 5] = ["get", "list", "watch", "create", "patch"];
pub(super) const WRITE: [&str; 2] = ["create", "patch"];
const CREATE: [&str; 3] = ["get", "create", "patch"];

/// Returns every Role and ClusterRole, each followed by its binding.
pub(super) fn roles(cluster: &Cluster, names: &Names) -> Vec<Object> {
    let unsealer = Account {
        component: Component::Server,
        name: names.stateful_set().to_owned(),
        namespace: names.namespace(),
    };
    let (application, operations) = (Scope::Application, Scope::Operations);
    let mut reviewer = vec![tokens_of(names.token_reviewer())];
    reviewer.extend(
        cluster.certificates.backup.then(|| rule("", "secrets", [names.authority()], READ)),
    );
    let mut all: Vec<Object> = [
        review_of_tokens(names),
        looks_at_nodes(names),
        unsealer.role(names, application, names.unsealer(), unsealer_rules(cluster, names)),
        unsealer.role(names, operations, names.token_reviewer(), reviewer),
    ]
    .into_iter()
    .flatten()
    .collect();
    if !cluster.dns.sources.is_empty() {
        all.extend(reads_sources(cluster, names));
    }
    for controller in controllers::for_cluster(cluster) {
        let (component, name) = (controller.component, controller.objects(names));
        let account = Account { component, name: name.clone(), namespace: names.operations() };
        let mut own = vec![rule("coordination.k8s.io", "leases", [name.clone()], KEEP)];
        own.extend((controller.rights)(cluster, names, operations));
        let rights = (controller.rights)(cluster, names, application);
        all.extend(account.role(names, application, name.clone(), rights));
        all.extend(account.role(names, operations, name, own));
    }
    all
}

/// Lets the cluster controller delete the optional objects that a synced document has dropped. `up` does that itself,
/// because its user may lack the permissions for kinds that the document never had.
pub(super) fn for_pruning(cluster: &Cluster, names: &Names) -> Vec<Object> {
    let account = Account {
        component: Component::ClusterController,
        name: names.cluster_controller(),
        namespace: names.operations(),
    };
    let role = |scope| {
        let kinds =
            super::optional::named(super::optional::prunable(cluster), names, scope).into_iter();
        let rules =
            Vec::from_iter(kinds.map(|((group, resource), objects)| {
                rule(group, resource, objects, ["get", "delete"])
            }));
        (!rules.is_empty())
            .then(|| account.role(names, scope, format!("{}-prune", account.name), rules))
    };
    [Scope::Application, Scope::Operations].into_iter().filter_map(role).flatten().collect()
}

/// Returns the rule for requesting tokens of this account.
pub(super) fn tokens_of(account: String) -> PolicyRule {
    rule("", "serviceaccounts/token", [account], ["create"])
}

/// Returns the unsealers' rules. They may create and read the immutable key Secrets, and delete only the probe.
fn unsealer_rules(cluster: &Cluster, names: &Names) -> Vec<PolicyRule> {
    let own = || [names.cluster().to_owned()];
    let mut rules = vec![
        rule("", "secrets", names.key_secrets(), CREATE),
        rule("", "secrets", [names.keys_probe()], ["delete"]),
        // To check whether its own pod is being deleted.
        rule("", "pods", names.every_server(), READ),
        // To see requests for snapshots and other operations.
        rule("vaultyard.dev", "vaultclusters", own(), FOLLOW),
        rule("vaultyard.dev", "vaultsettings", own(), FOLLOW),
        rule("vaultyard.dev", "vaultsettings/status", own(), ["patch"]),
    ];
    // A rule without names would cover every Secret.
    let mut secrets = cluster.settings.kubernetes_secrets();
    secrets.extend(cluster.audit.kubernetes_secrets());
    if !secrets.is_empty() {
        rules.push(rule("", "secrets", secrets.into_iter().map(str::to_owned), READ));
    }
    rules
}

/// Returns the ClusterRole and binding for token reviews. A review cannot be restricted by name, and reveals only the
/// owner of a token that the caller already has.
fn review_of_tokens(names: &Names) -> [Object; 2] {
    let rule = anywhere("authentication.k8s.io", &["tokenreviews"], "create");
    everywhere(names, names.cluster_wide(), vec![rule], names.token_reviewer())
}

/// Returns the ClusterRole and binding for reading nodes and volumes, whose names are not known in advance.
fn looks_at_nodes(names: &Names) -> [Object; 2] {
    let rule = anywhere("", &["nodes", "persistentvolumes"], "get");
    everywhere(names, names.nodes(), vec![rule], names.node_reader())
}

/// Returns the RBAC objects for reading DNS sources, which may be in any namespace and are not secret.
pub(super) fn reads_sources(cluster: &Cluster, names: &Names) -> [Object; 2] {
    let kinds: BTreeSet<_> = cluster.dns.sources.iter().map(|source| source.kind).collect();
    let rule = |kind| {
        let (group, resources): (_, &[&str]) = match kind {
            SourceKind::Ingress => ("networking.k8s.io", &["ingresses"]),
            SourceKind::Service => ("", &["services"]),
            SourceKind::HttpRoute => ("gateway.networking.k8s.io", &["gateways", "httproutes"]),
        };
        let mut rule = anywhere(group, resources, "list");
        rule.verbs.push("watch".to_owned());
        rule
    };
    let account = CERTIFICATES.objects(names);
    everywhere(names, names.dns_sources(), kinds.into_iter().map(rule).collect(), account)
}

/// Returns a rule for all objects of these resources.
fn anywhere(group: &str, resources: &[&str], verb: &str) -> PolicyRule {
    PolicyRule {
        api_groups: Some(vec![group.to_owned()]),
        resources: Some(resources.iter().map(|it| (*it).to_owned()).collect()),
        verbs: vec![verb.to_owned()],
        ..Default::default()
    }
}

/// Returns a ClusterRole with these rules, and its binding to an account in the operations namespace.
fn everywhere(names: &Names, name: String, rules: Vec<PolicyRule>, account: String) -> [Object; 2] {
    let metadata = metadata(names, Scope::Everywhere, None, name.clone());
    let role =
        ClusterRole { metadata: metadata.clone(), rules: Some(rules), aggregation_rule: None };
    let binding = ClusterRoleBinding {
        metadata,
        role_ref: role_ref("ClusterRole", name),
        subjects: Some(vec![subject(account, names.operations())]),
    };
    [Object::from_resource(&role), Object::from_resource(&binding)]
}

pub(super) fn rule(
    group: &str,
    resource: &str,
    objects: impl IntoIterator<Item = String>,
    verbs: impl IntoIterator<Item = &'static str>,
) -> PolicyRule {
    PolicyRule {
        api_groups: Some(vec![group.to_owned()]),
        resources: Some(vec![resource.to_owned()]),
        resource_names: Some(objects.into_iter().collect()),
        verbs: verbs.into_iter().map(str::to_owned).collect(),
        ..Default::default()
    }
}

fn role_ref(kind: &str, name: String) -> RoleRef {
    RoleRef { api_group: Some(GROUP.to_owned()), kind: kind.to_owned(), name }
}

fn subject(account: String, namespace: &str) -> Subject {
    Subject {
        kind: "ServiceAccount".to_owned(),
        name: account,
        namespace: Some(namespace.to_owned()),
        api_group: None,
    }
}

/// The subject of a role binding.
struct Account<'a> {
    component: Component,
    name: String,
    namespace: &'a str,
}

impl Account<'_> {
    fn role(
        &self,
        names: &Names,
        scope: Scope,
        name: String,
        rules: Vec<PolicyRule>,
    ) -> [Object; 2] {
        let metadata = metadata(names, scope, Some(self.component), name.clone());
        let role = Role { metadata: metadata.clone(), rules: Some(rules) };
        let binding = RoleBinding {
            metadata,
            role_ref: role_ref("Role", name),
            subjects: Some(vec![subject(self.name.clone(), self.namespace)]),
        };
        [Object::from_resource(&role), Object::from_resource(&binding)]
    }
}
