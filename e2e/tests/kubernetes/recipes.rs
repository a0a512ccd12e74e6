//! The recipes of `docs/secrets-in-pods.md`, with the names of a test cluster.

use std::process::{Child, Command};
use std::time::Duration;

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE, Undo, image, server_image};
use vaultyard_e2e::wait;
use vaultyard_testkit::parts;

const PAGE: &str = include_str!("../../../docs/secrets-in-pods.md");
const PARTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../target/test-parts");
/// Several refresh intervals.
const REFRESH: Duration = Duration::from_secs(90);

/// Returns the application's namespace, which is also the name of its store.
fn shop(cluster: &Kube) -> String {
    format!("{}-shop", cluster.name())
}

/// Writes the files of a section and runs its commands.
#[track_caller]
fn follow(cluster: &Kube, heading: &str) {
    let (name, shop) = (cluster.name(), shop(cluster));
    let names = [
        ("vault.vault.svc", format!("{name}.{name}.svc")),
        ("vault-ca", format!("{name}-ca")),
        ("-n vault", format!("-n {name}")),
        ("namespace: vault", format!("namespace: {name}")),
        ("{name: vault}", format!("{{name: {name}}}")),
        ("-n shop", format!("-n {shop}")),
        ("namespace shop", format!("namespace {shop}")),
        ("namespace: shop", format!("namespace: {shop}")),
        ("namespaces: [shop]", format!("namespaces: [{shop}]")),
        ("name: shop}", format!("name: {shop}}}")),
        ("OPENBAO_IMAGE", server_image("openbao", "2.7.2")),
        ("APPLICATION_IMAGE", image("pause")),
    ];
    let section = PAGE.split("\n## ").find(|it| it.starts_with(heading)).unwrap();
    let section = names.iter().fold(section.to_owned(), |text, (from, to)| text.replace(from, to));
    for block in section.split("```").skip(1).step_by(2) {
        match block.strip_prefix("yaml\n# ").and_then(|it| it.split_once('\n')) {
            Some((file, content)) => drop(cluster.write(file, content)),
            None => {
                drop(cluster.shell(&format!("cd\n{}", block.strip_prefix("sh").unwrap())).done())
            }
        }
    }
}

/// Asserts that `read` returns the secret's first value, and then its next.
fn follows_the_secret(cluster: &Kube, read: impl Fn() -> String) {
    assert_eq!(read(), "first");
    let vaultyard = format!("vaultyard --namespace {}", cluster.name());
    let change = "bao kv put secret/shop/database password=second";
    let _ =
        cluster.shell(&format!("eval \"$({vaultyard} env)\"; {vaultyard} login; {change}")).done();
    wait("the new value arrives", REFRESH, || (read() == "second").then_some(()));
}

#[test]
fn an_agent_writes_a_secret_into_a_pod() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up(SINGLE);
    follow(&cluster, "Prepare");
    follow(&cluster, "Agent");
    let application = cluster.process_in(&shop(&cluster), "web", "application").unwrap();
    let file = format!("/proc/{}/root/secrets/password", application.as_raw_nonzero());
    follows_the_secret(&cluster, || std::fs::read_to_string(&file).unwrap());
    let _ = cluster.kubectl(&["delete", "namespace", "--wait=false", &shop(&cluster)]);
}

/// External Secrets Operator, which stops when dropped.
struct Operator(Child);

impl Operator {
    /// Starts it outside the cluster, where the name of the cluster's Service needs an entry in `/etc/hosts`.
    fn start(cluster: &Kube) -> Self {
        parts::require("external-secrets");
        let definitions = format!("{PARTS}/external-secrets-definitions");
        let _ = cluster.kubectl(&["apply", "--server-side", "-f", &definitions]);
        let _ = cluster.kubectl(&["wait", "--for=condition=Established", "-f", &definitions]);
        let name = cluster.name();
        let address = cluster.kubectl(&["get", "service", name, "-o=jsonpath={.spec.clusterIP}"]);
        let hosts = cluster.write("hosts", &format!("{address} {name}.{name}.svc\n"));
        let line = format!(
            "mount --bind {hosts} /etc/hosts && exec {PARTS}/external-secrets/external-secrets --metrics-addr=0 \
             --loglevel=error --enable-cluster-external-secret-reconciler=false \
             --enable-cluster-push-secret-reconciler=false --enable-push-secret-reconciler=false"
        );
        Self(Command::new("unshare").args(["--mount", "sh", "-c", &line]).spawn().unwrap())
    }
}

impl Drop for Operator {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(crate) fn external_secrets_operator_copies_a_secret(machines: &Machines) {
    let cluster = Kube::declared_up(SINGLE);
    let (_operator, shop) = (Operator::start(&cluster), shop(&cluster));
    let _undo =
        Undo::new(machines, &["delete", "namespace,clustersecretstore", "--wait=false", &shop]);
    follow(&cluster, "Prepare");
    follow(&cluster, "External");
    let read = ["get", "secret", "database", "-o=go-template={{.data.password | base64decode}}"];
    follows_the_secret(&cluster, || cluster.kubectl_in(&shop, &read));
}
