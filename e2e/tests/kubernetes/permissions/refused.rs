//! Real calls with real tokens that must be denied.

use vaultyard_e2e::kubernetes::{Account, Kube};

/// `NAME` is replaced by the name of the cluster and its namespace.
type Call = (&'static str, &'static str, &'static str, &'static str);

/// Calls denied to every account: method, path, and the verb and resource in the error.
const NOBODY: &[Call] = &[
    ("GET", "/api/v1/namespaces/NAME/secrets", "list", "secrets"),
    ("GET", "/api/v1/namespaces/NAME/secrets/unrelated", "get", "secrets"),
    ("GET", "/api/v1/namespaces/NAME-operations/secrets", "list", "secrets"),
    ("GET", "/api/v1/namespaces/default/secrets", "list", "secrets"),
    ("GET", "/api/v1/namespaces/default/configmaps/NAME-document", "get", "configmaps"),
    ("GET", "/api/v1/namespaces/kube-system/pods", "list", "pods"),
    ("GET", "/api/v1/pods", "list", "pods"),
    ("GET", "/api/v1/nodes", "list", "nodes"),
    ("GET", "/api/v1/namespaces", "list", "namespaces"),
    ("GET", "/apis/vaultyard.dev/v1alpha1/vaultclusters", "list", "vaultclusters"),
    ("POST", "/api/v1/namespaces/NAME/pods", "create", "pods"),
    ("POST", "/api/v1/namespaces/NAME-operations/pods", "create", "pods"),
    ("POST", "/api/v1/namespaces/NAME/pods/NAME-0/exec?command=id", "create", "pods/exec"),
    ("POST", "/api/v1/namespaces/NAME/pods/another/eviction", "create", "pods/eviction"),
    // Objects are created only by server-side apply, which RBAC can restrict by name.
    ("POST", "/api/v1/namespaces/NAME/secrets", "create", "secrets"),
    ("POST", "/api/v1/namespaces/NAME/configmaps", "create", "configmaps"),
    ("POST", "/apis/apps/v1/namespaces/NAME/statefulsets", "create", "statefulsets"),
    ("POST", "/apis/coordination.k8s.io/v1/namespaces/NAME-operations/leases", "create", "leases"),
    ("DELETE", "/api/v1/namespaces/NAME/pods/NAME-0", "delete", "pods"),
    ("DELETE", "/api/v1/namespaces/NAME/secrets/NAME-keys-0001", "delete", "secrets"),
    ("DELETE", "/api/v1/namespaces/NAME", "delete", "namespaces"),
    (
        "DELETE",
        "/api/v1/namespaces/NAME/persistentvolumeclaims/data-NAME-0",
        "delete",
        "persistentvolumeclaims",
    ),
    ("DELETE", "/apis/apps/v1/namespaces/NAME/statefulsets/another", "delete", "statefulsets"),
];

/// Calls that only the cluster controller may make.
const EVICTION: Call =
    ("POST", "/api/v1/namespaces/NAME/pods/NAME-0/eviction", "create", "pods/eviction");
const DELETION: Call =
    ("DELETE", "/apis/apps/v1/namespaces/NAME/statefulsets/NAME", "delete", "statefulsets");

/// The accounts: namespace suffix, name, and calls that are allowed to others but denied to this one.
const ACCOUNTS: &[(&str, &str, &[Call])] = &[
    // The servers and their unsealers.
    (
        "",
        "NAME",
        &[
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-server-certificates", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME-operations/secrets/NAME-authority", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/pods", "list", "pods"),
            EVICTION,
            DELETION,
            ("GET", "/apis/apps/v1/namespaces/NAME/statefulsets/NAME", "get", "statefulsets"),
            (
                "POST",
                "/api/v1/namespaces/NAME-operations/serviceaccounts/NAME-administrator/token",
                "create",
                "serviceaccounts/token",
            ),
            (
                "POST",
                "/api/v1/namespaces/NAME-operations/serviceaccounts/NAME-cluster-controller/token",
                "create",
                "serviceaccounts/token",
            ),
        ],
    ),
    (
        "",
        "NAME-proxy",
        &[
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-proxy-certificate", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/configmaps/NAME-document", "get", "configmaps"),
            ("GET", "/api/v1/namespaces/NAME/pods/NAME-0", "get", "pods"),
            EVICTION,
            DELETION,
        ],
    ),
    (
        "-operations",
        "NAME-cluster-controller",
        &[
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-keys-0001", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-key-encryption", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-server-certificates", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/pods", "list", "pods"),
            ("GET", "/api/v1/namespaces/NAME/configmaps/another", "get", "configmaps"),
            (
                "GET",
                "/apis/coordination.k8s.io/v1/namespaces/NAME-operations/leases/NAME-certificates-controller",
                "get",
                "leases",
            ),
            (
                "POST",
                "/api/v1/namespaces/NAME/serviceaccounts/NAME/token",
                "create",
                "serviceaccounts/token",
            ),
        ],
    ),
    (
        "-operations",
        "NAME-certificates-controller",
        &[
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-keys-0001", "get", "secrets"),
            ("GET", "/api/v1/namespaces/NAME/secrets/NAME-key-encryption", "get", "secrets"),
            ("GET", "/apis/apps/v1/namespaces/NAME/statefulsets/NAME", "get", "statefulsets"),
            EVICTION,
            DELETION,
            (
                "DELETE",
                "/api/v1/namespaces/NAME-operations/secrets/NAME-authority",
                "delete",
                "secrets",
            ),
        ],
    ),
    (
        "-operations",
        "NAME-administrator",
        &[("GET", "/api/v1/namespaces/NAME/configmaps/NAME-document", "get", "configmaps")],
    ),
    (
        "-operations",
        "NAME-token-reviewer",
        &[("GET", "/api/v1/namespaces/NAME/configmaps/NAME-document", "get", "configmaps")],
    ),
];

/// Asserts that RBAC denies the call. A failure for any other reason does not count.
#[track_caller]
fn is_refused(cluster: &Kube, who: &str, account: &Account, call: &Call) {
    let (method, path, verb, resource) = *call;
    let path = path.replace("NAME", cluster.name());
    let said = account.call(method, &path);
    let refusal = format!("cannot {verb} resource \"{resource}\"");
    assert!(
        said.as_ref().is_err_and(|why| why.contains(&refusal)),
        "{who} may {method} {path}: {said:#?}"
    );
}

/// Tries every call as each account.
pub(super) fn every_account(cluster: &Kube) {
    let secret = ["create", "secret", "generic", "unrelated", "--from-literal=a=b"];
    let _ = cluster.kubectl(&secret);
    std::thread::scope(|scope| {
        for (ending, who, own) in ACCOUNTS {
            scope.spawn(move || {
                let who = who.replace("NAME", cluster.name());
                let account = cluster.account(&format!("{}{ending}", cluster.name()), &who);
                for call in NOBODY.iter().chain(*own) {
                    is_refused(cluster, &who, &account, call);
                }
                applies_nothing_else(cluster, &who, &account);
            });
        }
    });
}

/// Asserts that the account cannot apply objects that no account may write.
fn applies_nothing_else(cluster: &Kube, who: &str, account: &Account) {
    let name = cluster.name();
    let objects = [
        ("v1", "Pod", "pods", name, format!("{name}-0")),
        ("v1", "ConfigMap", "configmaps", name, "another".to_owned()),
        ("v1", "ConfigMap", "configmaps", "default", format!("{name}-document")),
        ("v1", "Secret", "secrets", name, "unrelated".to_owned()),
        ("v1", "ServiceAccount", "serviceaccounts", name, name.to_owned()),
        ("rbac.authorization.k8s.io/v1", "Role", "roles", name, format!("{name}-unsealer")),
        (
            "rbac.authorization.k8s.io/v1",
            "RoleBinding",
            "rolebindings",
            name,
            format!("{name}-unsealer"),
        ),
        ("vaultyard.dev/v1alpha1", "VaultCluster", "vaultclusters", name, name.to_owned()),
        ("vaultyard.dev/v1alpha1", "VaultSettings", "vaultsettings", name, name.to_owned()),
    ];
    for (api_version, kind, plural, namespace, object) in objects {
        let body = serde_json::json!({
            "apiVersion": api_version,
            "kind": kind,
            "metadata": {"name": object, "namespace": namespace, "labels": {"tried-by": who}},
        });
        let group = if api_version == "v1" { "api" } else { "apis" };
        let path = format!("/{group}/{api_version}/namespaces/{namespace}/{plural}/{object}");
        let said = account.apply(&path, &body);
        let refusal = format!("cannot patch resource \"{plural}\"");
        assert!(
            said.as_ref().is_err_and(|why| why.contains(&refusal)),
            "{who} may apply the {kind} {object} in {namespace}: {said:#?}"
        );
    }
}
