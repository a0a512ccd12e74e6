//! A cluster in its own namespaces on the Kubernetes test cluster.
//!
//! The tests run where the API server, pods and Services are reachable (`cargo xtask cluster exec`), with `KUBECONFIG`
//! and the image names in the environment.

mod account;
mod authority;
mod aws;
mod azure;
mod cloud;
mod files;
mod front;
mod logs;
mod looks;
mod nodes;
mod other;
mod pod;
mod registry;
mod second;
mod tls_bridge;
mod traefik;
mod undo;

use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;
use tempfile::TempDir;
use vaultyard_testkit::parts;

use crate::home::{Said, binary, openbao};
use crate::journal::{self, Journal, Pace, Writing};
use crate::verdict::Fault;
use crate::{Access, Status, wait};

pub use account::{Account, NoPods};
pub use aws::Aws;
pub use azure::Azure;
pub use cloud::Cloud;
pub use files::Files;
pub use front::{Front, NGINX_TIMEOUT};
pub use logs::Logs;
pub use nodes::{Machines, Part};
pub use other::OtherCluster;
pub use pod::Container;
pub use registry::{More, another_digest, image, own_image, server_image, with, with_attestation};
pub use second::SecondCluster;
pub use traefik::Traefik;
pub use undo::Undo;

/// The bridge address of the test cluster's network, at which pods reach services that tests start.
pub const BRIDGE: Ipv4Addr = Ipv4Addr::new(10, 99, 0, 1);
/// The `spec` for tests in which no request may fail. Other clusters share this machine, and by default a leader that
/// gets no CPU time for half a second steps down.
pub const PATIENT: &str = "  servers: {storage: {raft: {performanceMultiplier: 5}}}\n";
/// The `spec` for tests that do not need three servers, which use twice the CPU time.
pub const SINGLE: &str = "  servers: {replicas: 1}\n";
/// The interval between a client's writes. Each write passes a proxy, reaches three disks and is read back, while three
/// clusters share two cores. The tests check that no write is lost, not throughput.
const PACE: Duration = Duration::from_millis(300);
/// Timeout for a cluster to become `Ready` on a busy machine.
const READY: Duration = Duration::from_secs(180);
/// Timeout for logins to work. After an API server outage, kube-proxy reconnects only after half a minute.
const LOGIN: Duration = Duration::from_secs(90);
/// Timeout for an event to appear.
const EVENT: Duration = Duration::from_secs(10);

/// A test's own cluster. Dropping it deletes it and its data.
#[derive(Debug)]
pub struct Kube {
    name: String,
    folder: TempDir,
    /// Extra environment variables for `vaultyard`.
    environment: Vec<(String, String)>,
}

impl Kube {
    /// Starts the built-in three-server cluster under a unique name and waits for `Ready`.
    #[must_use]
    #[track_caller]
    pub fn new() -> Self {
        Self::declared_up("")
    }

    /// Like [`Self::new`], for tests in which no request may fail.
    #[must_use]
    #[track_caller]
    pub fn patient() -> Self {
        Self::declared_up(PATIENT)
    }

    /// Starts a cluster with this `spec` (YAML, indented by two spaces).
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    #[track_caller]
    pub fn declared_up(spec: &str) -> Self {
        let cluster = Self::declared(spec);
        let said = cluster.up(&[]);
        assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
        cluster
    }

    /// Writes a document with this `spec` (YAML, indented by two spaces) without starting the cluster.
    #[must_use]
    pub fn declared(spec: &str) -> Self {
        static CLUSTERS: AtomicU16 = AtomicU16::new(0);
        let number = CLUSTERS.fetch_add(1, Ordering::Relaxed);
        let name = format!("t{}-{number}", std::process::id());
        let folder = tempfile::Builder::new().prefix("vaultyard-kube-").tempdir().unwrap();
        let cluster = Self { name, folder, environment: Vec::new() };
        cluster.declare(spec);
        cluster
    }

    /// Adds these variables to the environment of `vaultyard`.
    #[must_use]
    pub fn with_environment(mut self, environment: Vec<(String, String)>) -> Self {
        self.environment = environment;
        self
    }

    /// Rewrites the document with this `spec`.
    pub fn declare(&self, spec: &str) {
        let spec = if spec.is_empty() { String::new() } else { format!("spec:\n{spec}") };
        let document = format!(
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata:\n  name: {}\n{spec}",
            self.name
        );
        std::fs::write(self.folder.path().join("cluster.yaml"), document).unwrap();
    }

    /// Returns the name of the cluster and its namespace.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the operations namespace.
    #[must_use]
    pub fn operations(&self) -> String {
        format!("{}-operations", self.name)
    }

    /// Returns the name of a server.
    #[must_use]
    pub fn server(&self, ordinal: u8) -> String {
        format!("{}-{ordinal}", self.name)
    }

    /// Runs `vaultyard up` with these extra arguments.
    pub fn up(&self, words: &[&str]) -> Said {
        self.up_within("170s", words)
    }

    /// Like [`Self::up`], with this timeout.
    pub fn up_within(&self, time: &str, words: &[&str]) -> Said {
        let file = self.document();
        self.vaultyard(&[&["up", "-f", &file, "--timeout", time], words].concat())
    }

    /// Runs `vaultyard check` on the document.
    pub fn check(&self, words: &[&str]) -> Said {
        self.vaultyard(&[&["check", "-f", &self.document()], words].concat())
    }

    /// Runs `vaultyard plan` on the document.
    pub fn plan(&self, words: &[&str]) -> Said {
        self.vaultyard(&[&["plan", "-f", &self.document()], words].concat())
    }

    /// Runs `vaultyard apply` on the document.
    pub fn apply(&self, words: &[&str]) -> Said {
        self.apply_within("170s", words)
    }

    /// Like [`Self::apply`], with this timeout.
    pub fn apply_within(&self, time: &str, words: &[&str]) -> Said {
        let file = self.document();
        self.vaultyard(&[&["apply", "-f", &file, "--timeout", time], words].concat())
    }

    /// Runs `vaultyard upgrade` on the document.
    pub fn upgrade(&self, words: &[&str]) -> Said {
        let file = self.document();
        self.vaultyard(&[&["upgrade", "-f", &file, "--timeout", "170s"], words].concat())
    }

    /// Returns the YAML that `vaultyard render` prints for the document.
    #[track_caller]
    pub fn render(&self) -> String {
        self.vaultyard(&["render", "-f", &self.document()]).done()
    }

    /// Returns the `VaultCluster` CRD.
    #[track_caller]
    pub fn definition(&self) -> String {
        self.vaultyard(&["render", "--definition"]).done()
    }

    /// Returns the path of the document.
    pub fn document(&self) -> String {
        self.folder.path().join("cluster.yaml").display().to_string()
    }

    /// Writes an input file and returns its path.
    pub fn write(&self, name: &str, content: &str) -> String {
        let path = self.folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        path.display().to_string()
    }

    /// Runs `vaultyard` with these arguments to completion.
    pub fn vaultyard(&self, words: &[&str]) -> Said {
        self.run_by(&binary(), words)
    }

    /// Like [`Self::vaultyard`], with another binary.
    pub fn run_by(&self, program: &Path, words: &[&str]) -> Said {
        Said::from_command(&mut self.command(program, words))
    }

    /// Returns a command of this binary for the cluster.
    #[must_use]
    pub fn command(&self, program: &Path, words: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.env("VAULTYARD_TARGET", "kubernetes").env("HOME", self.folder.path());
        command.envs(self.environment.iter().cloned());
        if !matches!(words.first(), Some(&"up" | &"check" | &"plan" | &"apply" | &"render")) {
            command.args(["--namespace", &self.name]);
        }
        command.args(words);
        command
    }

    /// Runs a shell line in its own session, like a user's terminal for this cluster.
    pub fn shell(&self, line: &str) -> Said {
        parts::require_utilities(line);
        let program_folder = binary().parent().map(Path::to_path_buf);
        let machine = std::env::var_os("PATH").unwrap_or_default();
        let folders = program_folder.into_iter().chain([openbao()]);
        let path = std::env::join_paths(folders.chain(std::env::split_paths(&machine)));
        let mut shell = Command::new("setsid");
        shell.args(["--wait", "sh", "-e", "-c", line]).env("PATH", path.unwrap());
        shell.env("VAULTYARD_TARGET", "kubernetes").envs(self.environment.iter().cloned());
        Said::from_command(shell.env("HOME", self.folder.path()))
    }

    /// Runs `kubectl` in the cluster's namespace and returns its output.
    ///
    /// # Panics
    /// When it fails.
    #[track_caller]
    pub fn kubectl(&self, words: &[&str]) -> String {
        self.kubectl_in(&self.name, words)
    }

    /// Like [`Self::kubectl`], without asserting success.
    pub fn try_kubectl(&self, words: &[&str]) -> Said {
        kubectl(&self.name, words)
    }

    /// Runs `kubectl` in another namespace and returns its output.
    ///
    /// # Panics
    /// When it fails.
    #[track_caller]
    pub fn kubectl_in(&self, namespace: &str, words: &[&str]) -> String {
        let said = kubectl(namespace, words);
        assert_eq!(said.code, Some(0), "kubectl {}: {said:#?}", words.join(" "));
        said.stdout
    }

    /// Installs the CRDs for all optional objects: the upstream ones, and our own for Google's and Traefik's.
    ///
    /// # Panics
    /// If they are missing or rejected.
    #[track_caller]
    pub fn define_all_kinds(&self) {
        parts::require("definitions");
        let checkout = concat!(env!("CARGO_MANIFEST_DIR"), "/..");
        for place in ["target/test-parts/definitions", "crates/render/schemas"] {
            let place = format!("{checkout}/{place}");
            let words = ["apply", "--server-side", "--force-conflicts", "-f", &place];
            let _ = self.kubectl_in("default", &words);
            let words = ["wait", "--for=condition=Established", "--timeout=60s", "-f", &place];
            let _ = self.kubectl_in("default", &words);
        }
    }

    /// Returns an object as JSON, or `None` if it does not exist.
    #[must_use]
    pub fn object(&self, words: &[&str]) -> Option<Value> {
        self.object_in(&self.name, words)
    }

    /// Like [`Self::object`], in another namespace.
    #[must_use]
    pub fn object_in(&self, namespace: &str, words: &[&str]) -> Option<Value> {
        let words = [&["get", "-o", "json"], words].concat();
        serde_json::from_str(&kubectl(namespace, &words).stdout).ok()
    }

    /// Returns the parsed `vaultyard status`, or the raw result if it cannot be parsed.
    fn status(&self) -> Result<Status, Said> {
        let said = self.vaultyard(&["status", "--output", "json"]);
        serde_json::from_str(&said.stdout).map_err(|_| said)
    }

    /// Waits until the status satisfies `holds`.
    ///
    /// # Panics
    /// On timeout.
    #[track_caller]
    pub fn wait_for(&self, what: &str, holds: impl Fn(&Status) -> bool) -> Status {
        let deadline = Instant::now() + READY;
        loop {
            let status = match self.status() {
                Ok(status) if holds(&status) => return status,
                status => status,
            };
            assert!(Instant::now() < deadline, "not {what}: {status:#?}\n{}", self.all_there_is());
            self.wait_until_written(&holds);
        }
    }

    /// Waits for `Ready`, and until Kubernetes counts every pod as ready.
    #[track_caller]
    pub fn wait_until_ready(&self) -> Status {
        wait("all pods are ready", READY, || {
            let pods = self.pods()?;
            (!pods.is_empty() && pods.iter().all(is_ready)).then_some(())
        });
        self.wait_for("Ready", Status::is_ready)
    }

    /// Returns the leader's name.
    #[track_caller]
    pub fn leader(&self) -> String {
        let status = self.wait_for("led", |status| status.leader().is_some());
        status.leader().unwrap_or_default().to_owned()
    }

    /// Returns the name of a standby.
    #[track_caller]
    pub fn standby(&self) -> String {
        let status = self.wait_for("led", |status| status.named("standby").next().is_some());
        status.named("standby").next().unwrap_or_default().to_owned()
    }

    /// Returns administrator access through the proxies' Service.
    ///
    /// # Panics
    /// If the Service is missing or the login fails.
    #[track_caller]
    pub fn access(&self) -> Access {
        let service = self.object(&["service", &self.name]).expect("the Service is there");
        let address = service["spec"]["clusterIP"].as_str().unwrap().to_owned();
        let address = format!("{address}:8200").parse().unwrap();
        let (ca, token) = self.login();
        // A connection that starts before kube-proxy has the Service's rules is never translated, and hangs.
        wait("kube-proxy routes the Service", LOGIN, || {
            TcpStream::connect_timeout(&address, Duration::from_secs(1)).ok()
        });
        Access::named(address, &format!("{0}.{0}.svc", self.name), ca.as_bytes(), &token)
    }

    /// Returns direct access to one server, without a token.
    ///
    /// # Panics
    /// When its pod has no address.
    #[must_use]
    #[track_caller]
    pub fn server_access(&self, server: &str) -> Access {
        let pod = self.pod(server).expect("the pod is there");
        let address = pod["status"]["podIP"].as_str().expect("it has an address");
        let address = format!("{address}:8200").parse().unwrap();
        let host = format!("{server}.{0}-servers.{0}.svc", self.name);
        Access::named(address, &host, self.root().as_bytes(), "")
    }

    /// Starts clients that write through the proxies.
    #[must_use]
    #[track_caller]
    pub fn start_writing(&self) -> Writing {
        let access = self.access();
        journal::provide(&access);
        journal::start(&access, Pace { writers: 4, every: PACE })
    }

    /// Applies `harm` under load, waits for readiness and resumed writes, and checks the journal against the
    /// store.
    ///
    /// # Panics
    /// If any of these steps fails.
    #[track_caller]
    pub fn survives(&self, harm: impl FnOnce(&Self)) {
        let writing = self.start_writing();
        writing.wait_for(50);
        harm(self);
        let _ = self.wait_until_ready();
        writing.wait_for(50);
        let journal = writing.stop();
        assert_eq!(self.faults_of(&journal), [], "{:#?}", journal.failed().collect::<Vec<_>>());
    }

    /// Returns the message of the latest `VaultCluster` event with this reason.
    #[must_use]
    #[track_caller]
    pub fn event(&self, reason: &str) -> String {
        let selector = format!("involvedObject.kind=VaultCluster,reason={reason}");
        wait(&format!("an event {reason}"), EVENT, || {
            let events = self.object(&["events", "--field-selector", &selector])?;
            let time = |event: &&Value| event["lastTimestamp"].as_str().map(str::to_owned);
            let latest = events["items"].as_array()?.iter().max_by_key(time)?;
            Some(latest["message"].as_str()?.to_owned())
        })
    }

    /// Returns the journal's violations. Call it once the cluster is `Ready`.
    #[must_use]
    #[track_caller]
    pub fn faults_of(&self, journal: &Journal) -> Vec<Fault> {
        journal.verdict(&journal::read_back(&self.access(), journal))
    }

    /// Returns the pods and events of both namespaces, for failure messages.
    #[must_use]
    pub fn all_there_is(&self) -> String {
        let mut text = String::new();
        for namespace in [self.name.clone(), self.operations()] {
            for words in [&["get", "pods", "-o", "wide"][..], &["get", "events"]] {
                let said = kubectl(&namespace, words);
                text += &format!("{}{}\n", said.stdout, said.stderr);
            }
        }
        text
    }

    /// Returns the root certificate and a token from `vaultyard login`. Retries, as logins fail after an API server
    /// outage until the server's node has reconnected.
    fn login(&self) -> (String, String) {
        let token = wait("a login works", LOGIN, || {
            let said = self.vaultyard(&["login", "--print"]);
            if said.code != Some(0) {
                eprintln!("{}", said.stderr);
            }
            (said.code == Some(0)).then_some(said.stdout)
        });
        (self.root(), token.trim().to_owned())
    }

    /// Returns the cluster's root certificate from its public ConfigMap.
    fn root(&self) -> String {
        let trust = format!("configmap/{}-ca", self.name);
        self.kubectl(&["get", &trust, "-o", "jsonpath={.data.ca\\.crt}"])
    }
}

impl Default for Kube {
    fn default() -> Self {
        Self::new()
    }
}

impl Drop for Kube {
    fn drop(&mut self) {
        if std::env::var_os("VAULTYARD_E2E_KEEP").is_some() {
            return;
        }
        // Do not wait for the deletion. `destroy` has its own test.
        for namespace in [self.operations(), self.name.clone()] {
            let words = ["delete", "namespace", &namespace, "--ignore-not-found", "--wait=false"];
            let _ = self.try_kubectl(&words);
        }
        for ordinal in 0..3 {
            for container in ["server", "unsealer"] {
                let _ = self.try_kill_pod(&self.name, &self.server(ordinal), container);
            }
        }
        let everywhere = "clusterroles,clusterrolebindings,validatingadmissionpolicies,\
                          validatingadmissionpolicybindings";
        let label = format!("app.kubernetes.io/instance={}", self.name);
        let _ = self.try_kubectl(&["delete", everywhere, "-l", &label]);
    }
}

fn kubectl(namespace: &str, words: &[&str]) -> Said {
    Said::from_command(Command::new("kubectl").args(["--namespace", namespace]).args(words))
}

/// Returns whether a pod is ready and not terminating.
fn is_ready(pod: &Value) -> bool {
    let conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    let gone = pod["metadata"]["deletionTimestamp"].is_string();
    !gone && conditions.into_iter().any(|it| it["type"] == "Ready" && it["status"] == "True")
}
