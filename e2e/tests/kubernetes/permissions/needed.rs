//! Starts a cluster with empty Roles and grants each permission once it has been denied, until the cluster is ready.
//! A permission that is never requested is not needed.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};
use vaultyard_e2e::{Status, wait};

const DEADLINE: Duration = Duration::from_secs(420);
/// The poll interval. Each poll reads the logs of all pods.
const PAUSE: Duration = Duration::from_millis(600);
/// How far back logs are read. A poll takes far less.
const LATELY: Duration = Duration::from_secs(60);

/// A Role whose rules are restored verb by verb.
struct Role {
    namespace: String,
    name: String,
    account: String,
    rules: Vec<Rule>,
}

struct Rule {
    whole: Value,
    given: BTreeSet<String>,
}

/// A request that the API server denied.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Refusal {
    account: String,
    verb: String,
    group: String,
    resource: String,
    namespace: String,
}

impl Rule {
    /// Creates a rule with no verbs if `taken` matches it, and with all its verbs otherwise.
    fn without(whole: Value, taken: fn(&Self) -> bool) -> Self {
        let mut rule = Self { whole, given: BTreeSet::new() };
        // A missing permission on VaultSettings is not logged. The settings test needs each of them.
        let of_settings = texts(&rule.whole["resources"]).any(|it| it.starts_with("vaultsettings"));
        if !taken(&rule) || of_settings {
            rule.given = rule.verbs();
        } else if texts(&rule.whole["resources"]).any(|it| it == "persistentvolumeclaims") {
            // A claim is read only if its node is cordoned, which would disturb the tests that share the nodes.
            rule.given.extend(rule.verbs().take("get"));
        }
        rule
    }

    fn is_of(&self, groups: &[&str]) -> bool {
        texts(&self.whole["apiGroups"]).any(|group| groups.contains(&group.as_str()))
    }

    fn verbs(&self) -> BTreeSet<String> {
        texts(&self.whole["verbs"]).collect()
    }

    fn left(&self) -> Vec<String> {
        self.verbs().difference(&self.given).cloned().collect()
    }

    fn now(&self) -> Option<Value> {
        let mut rule = self.whole.clone();
        rule["verbs"] = json!(self.given);
        (!self.given.is_empty()).then_some(rule)
    }

    fn is_about(&self, refusal: &Refusal) -> bool {
        let has = |field: &str, text: &str| texts(&self.whole[field]).any(|it| it == text);
        has("apiGroups", &refusal.group)
            && has("resources", &refusal.resource)
            && has("verbs", &refusal.verb)
    }
}

impl Role {
    /// Returns every Role of the cluster, without the rules that `taken` matches.
    fn all(cluster: &Kube, taken: fn(&Rule) -> bool) -> Vec<Self> {
        let namespaces = [cluster.name().to_owned(), cluster.operations()];
        let in_namespace = |namespace: &String| {
            let bindings = cluster.object_in(namespace, &["rolebindings"]).unwrap();
            let bindings = bindings["items"].as_array().unwrap().clone();
            let read = |binding: Value| Self::read(cluster, namespace, &binding, taken);
            bindings.into_iter().map(read).collect::<Vec<_>>()
        };
        namespaces.iter().flat_map(in_namespace).collect()
    }

    fn read(cluster: &Kube, namespace: &str, binding: &Value, taken: fn(&Rule) -> bool) -> Self {
        let name = binding["roleRef"]["name"].as_str().unwrap();
        let role = cluster.object_in(namespace, &["role", name]).unwrap();
        let rules = role["rules"].as_array().unwrap().iter();
        let subject = &binding["subjects"][0];
        let text = |field: &str| subject[field].as_str().unwrap();
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            account: format!("{}:{}", text("namespace"), text("name")),
            rules: rules.map(|rule| Rule::without(rule.clone(), taken)).collect(),
        }
    }

    fn write(&self, cluster: &Kube) {
        let rules: Vec<_> = self.rules.iter().filter_map(Rule::now).collect();
        let patch = json!([{"op": "replace", "path": "/rules", "value": rules}]).to_string();
        let words = ["patch", "role", &self.name, "--type=json", "-p", &patch];
        let _ = cluster.kubectl_in(&self.namespace, &words);
    }

    /// Grants the denied permission if this Role originally had it, and returns whether it did.
    fn give(&mut self, refusal: &Refusal, cluster: &Kube) -> bool {
        if (&self.account, &self.namespace) != (&refusal.account, &refusal.namespace) {
            return false;
        }
        let (mut has, mut news) = (false, false);
        for rule in self.rules.iter_mut().filter(|rule| rule.is_about(refusal)) {
            has = true;
            news |= rule.given.insert(refusal.verb.clone());
        }
        if news {
            self.write(cluster);
        }
        has
    }
}

fn texts(list: &Value) -> impl Iterator<Item = String> {
    let list = list.as_array().cloned().unwrap_or_default();
    list.into_iter().filter_map(|text| text.as_str().map(str::to_owned))
}

/// `User "system:serviceaccount:N:A" cannot get resource "R" in API group "G" in the namespace "N"`
fn refusal(line: &str) -> Option<Refusal> {
    let line = line.replace("\\\"", "\"");
    let (_, said) = line.split_once("User \"system:serviceaccount:")?;
    let (account, said) = said.split_once('"')?;
    let (verb, said) = said.strip_prefix(" cannot ")?.split_once(" resource \"")?;
    let (resource, said) = said.split_once('"')?;
    let (group, said) = said.strip_prefix(" in API group \"")?.split_once('"')?;
    let (namespace, _) = said.strip_prefix(" in the namespace \"")?.split_once('"')?;
    let text = str::to_owned;
    Some(Refusal {
        account: text(account),
        verb: text(verb),
        group: text(group),
        resource: text(resource),
        namespace: text(namespace),
    })
}

/// Returns the recent denials in the pod logs and the status.
fn refusals(cluster: &Kube) -> BTreeSet<Refusal> {
    // Denials for optional objects block nothing and are reported in the status.
    let object = cluster.object(&["vaultcluster", cluster.name()]).unwrap_or_default();
    let conditions = object["status"]["conditions"].as_array().cloned().unwrap_or_default();
    let told = conditions.iter().filter_map(|condition| condition["message"].as_str());
    let told = told.flat_map(|message| message.split("; ")).filter_map(refusal);
    let lines = cluster.lines_of_all(LATELY);
    lines.iter().filter_map(|line| refusal(line)).chain(told).collect()
}

/// Returns the permissions that have not been requested yet.
fn left(roles: &[Role]) -> Vec<String> {
    let each = |role: &Role| {
        let rules = role.rules.iter().filter(|rule| !rule.left().is_empty());
        let line = |rule: &Rule| {
            let resources: Vec<_> = texts(&rule.whole["resources"]).collect();
            format!("{}: {} {}", role.name, rule.left().join(", "), resources.join(", "))
        };
        rules.map(line).collect::<Vec<_>>()
    };
    roles.iter().flat_map(each).collect()
}

/// Triggers the use of rarely needed permissions.
fn disturb(cluster: &Kube, roles: &[Role], round: u32) {
    let rules = roles.iter().flat_map(|role| role.rules.iter().map(move |rule| (role, rule)));
    for (role, rule) in rules.filter(|(_, rule)| !rule.left().is_empty()) {
        let lacks = |verb: &str, resource: &str| {
            rule.left() == [verb] && texts(&rule.whole["resources"]).any(|it| it == resource)
        };
        // The Lease or pod may not exist yet, so results are ignored.
        if lacks("get", "leases") {
            // The holder sees a changed Lease and reads it again.
            let label = format!("round={round}");
            let words = ["label", "lease", &role.name, "--overwrite", &label];
            let _ = cluster.try_kubectl(&[&words[..], &["-n", &role.namespace]].concat());
        }
        if lacks("get", "pods") {
            // Kubelet sends this before it stops a server, and the unsealer checks its pod to confirm.
            let (namespace, server) = (&role.namespace, cluster.server(0));
            let path = format!("/api/v1/namespaces/{namespace}/pods/{server}:8204/proxy/drained");
            let _ = cluster.try_kubectl(&["get", "--raw", &path]);
        }
        // Permissions for document changes are tested once the others are granted.
        if left(roles).len() <= 4 && lacks("patch", "persistentvolumeclaims") {
            let size = format!("{}Gi", 11 + round / 64);
            declare(cluster, &json!({"storage": {"raft": {"size": size}}}));
        }
        if left(roles).len() <= 2 && lacks("create", "pods/eviction") {
            // Servers are replaced only when all are healthy, and one that started late is already up to date.
            let longest = if (round / 64).is_multiple_of(2) { "1000h" } else { "2000h" };
            declare(cluster, &json!({"configuration": {"max_lease_ttl": longest}}));
        }
    }
}

/// Patches `spec.servers`.
fn declare(cluster: &Kube, servers: &Value) {
    let patch = json!({"spec": {"servers": servers}}).to_string();
    let name = cluster.name();
    let words = ["patch", "vaultcluster", name, "--type=merge", "-p", &patch];
    let _ = cluster.try_kubectl(&[&words[..], &["-n", name]].concat());
}

/// Includes the optional objects for a GKE Ingress and Google's monitoring. Uses three servers, because one alone has
/// no PodDisruptionBudget.
pub(crate) fn a_cluster_needs_each_permission_that_it_is_granted() {
    let cluster = Kube::declared(
        "  ingress: {className: gce}\n  \
         monitoring: {podMonitoring: {}, alerts: true, dashboard: true}\n",
    );
    asks_for_each_right(&cluster, |_| true);
    asks_whose_a_token_is(&cluster);
}

/// Covers the optional objects for a GKE Gateway and Prometheus monitoring.
#[test]
fn a_cluster_behind_a_gateway_needs_each_permission_on_its_objects() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(&format!(
        "{SINGLE}  ingress: {{gatewayApi: {{gatewayClassName: gke-l7-global-external-managed}}}}\n  \
         monitoring: {{podMonitor: {{}}, alerts: true}}\n",
    ));
    asks_for_each_right(&cluster, |rule| {
        rule.is_of(&["gateway.networking.k8s.io", "networking.gke.io", "monitoring.coreos.com"])
    });
}

/// Removes the rules that `taken` matches, then grants each denied permission until none is left.
#[track_caller]
fn asks_for_each_right(cluster: &Kube, taken: fn(&Rule) -> bool) {
    cluster.define_all_kinds();
    // No pod may run until the permissions are removed.
    let quota = cluster.allow_no_pods();
    let said = cluster.up_within("1s", &[]);
    assert_eq!(said.code, Some(4), "{said:#?}");
    let mut roles = Role::all(cluster, taken);
    assert!(roles.len() >= 5, "{}", roles.len());
    assert!(!left(&roles).is_empty(), "nothing was taken");
    roles.iter().for_each(|role| role.write(cluster));
    drop(quota);

    let deadline = Instant::now() + DEADLINE;
    for round in 0.. {
        if left(&roles).is_empty() {
            break;
        }
        let asked = refusals(cluster);
        let mut unknown = Vec::new();
        for refusal in &asked {
            let mut has = false;
            for role in &mut roles {
                has |= role.give(refusal, cluster);
            }
            if !has {
                unknown.push(refusal);
            }
        }
        assert!(unknown.is_empty(), "asked for what no Role has: {unknown:#?}");
        assert!(
            Instant::now() < deadline,
            "unused permissions: {:#?}\nasked for: {asked:#?}\n{}",
            left(&roles),
            cluster.all_there_is()
        );
        disturb(cluster, &roles, round);
        std::thread::sleep(PAUSE);
    }
    let _ = cluster.wait_until_ready();
}

/// Checks the only cluster-scoped permission, which ServiceAccount logins require.
fn asks_whose_a_token_is(cluster: &Kube) {
    let role = format!("vaultyard-{0}-{0}", cluster.name());
    let rules = cluster.object(&["clusterrole", &role]).unwrap()["rules"].clone();
    let write = |rules: &Value| {
        let patch = json!([{"op": "replace", "path": "/rules", "value": rules}]).to_string();
        let _ = cluster.kubectl(&["patch", "clusterrole", &role, "--type=json", "-p", &patch]);
    };
    let log_in = || cluster.vaultyard(&["login", "--print"]).code == Some(0);
    let becomes = |what: &str, wanted: bool| {
        wait(what, DEADLINE, || (log_in() == wanted).then_some(()));
    };
    becomes("a login works", true);
    write(&json!([]));
    becomes("no login works", false);
    // On a busy machine, another reason may be reported briefly first.
    let told = |status: &Status| {
        status.holds("ServiceAccountLogins") == Some(false)
            && status.reason.contains("tokenreviews")
    };
    let status = cluster.wait_for("reporting failed logins", told);
    assert!(!status.is_ready(), "{status:#?}");
    write(&rules);
    becomes("a login works again", true);
}
