//! Compares Vaultyard with external-dns while both publish DNS records for Ingresses, each to its own BIND.

use std::fmt::Write as _;
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::json;
use vaultyard_e2e::kubernetes::{BRIDGE, Kube, SINGLE};
use vaultyard_e2e::wait;
use vaultyard_emulators::bind::Bind;

use super::counted::Counted;
use crate::process::{self, Owned};
use crate::report::{Report, Row};
use crate::samples::Samples;
use crate::{Effort, runtime};

const ZONE: &str = "example.test";
/// The timeout for every wait.
const TIMEOUT: Duration = Duration::from_secs(600);
/// The minimum interval between objects: external-dns handles events at most every five seconds.
const BETWEEN: Duration = Duration::from_secs(7);
/// The idle memory of cert-manager's three processes in MiB, measured in a separate setup.
const CERT_MANAGER: f64 = 165.0;

/// A controller under test and its zone.
struct Side {
    bind: Bind,
    /// The relay between the controller and its DNS server.
    through: Counted,
    appeared: Samples,
}

impl Side {
    fn start() -> Self {
        let bind = runtime().block_on(Bind::start(BRIDGE.into(), ZONE));
        let through = Counted::start(BRIDGE, bind.address);
        Self { bind, through, appeared: Samples::default() }
    }

    /// Counts the A records in the zone.
    fn count(&self) -> usize {
        let (at, key) = (self.bind.address, self.bind.key_file());
        let mut dig = Command::new("dig");
        dig.arg("-k").arg(key).arg(format!("@{}", at.ip())).args(["-p", &at.port().to_string()]);
        let said = dig.args([ZONE, "axfr"]).output().unwrap();
        String::from_utf8_lossy(&said.stdout).lines().filter(|line| line.contains("\tA\t")).count()
    }
}

/// The resources that a controller used in an interval.
struct Used {
    bytes: f64,
    cpu: f64,
    memory: f64,
}

pub(crate) fn run(effort: Effort) -> Report {
    let (mut ours, mut theirs) = (Side::start(), Side::start());
    let cluster = brought_up(&ours);
    let external_dns = external_dns(&cluster, &theirs);
    std::thread::sleep(BETWEEN);
    for number in 0..effort.choose(10, 2) {
        let name = format!("one-{number}");
        let file = cluster.write("one.json", &ingress(&name));
        let began = Instant::now();
        let _ = cluster.kubectl(&["create", "-f", &file]);
        std::thread::scope(|scope| {
            for side in [&mut ours, &mut theirs] {
                let name = format!("{name}.{ZONE}");
                scope.spawn(move || {
                    let answers = || answers(side.bind.address, &name);
                    while !answers() {
                        assert!(began.elapsed() < TIMEOUT, "{name} is not published");
                        std::thread::sleep(Duration::from_millis(5));
                    }
                    side.appeared.push(began.elapsed().as_secs_f64());
                });
            }
        });
        std::thread::sleep(BETWEEN);
    }

    let many = effort.choose(5_000, 100);
    create(&cluster, many);
    for side in [&ours, &theirs] {
        wait("all names are published", TIMEOUT, || (side.count() > many).then_some(()));
    }
    let controllers = controllers(&cluster);
    let whose = [(&ours, &controllers[..]), (&theirs, &[external_dns.id()][..])];
    // Let the zone transfer for the last change complete.
    std::thread::sleep(Duration::from_secs(effort.choose(90, 10)));
    let cpu = |ids: &[u32]| ids.iter().map(|id| process::cpu(*id).as_secs_f64()).sum::<f64>();
    let before = whose.map(|(side, ids)| (side.through.bytes(), cpu(ids)));
    let minutes = effort.choose(5, 1);
    std::thread::sleep(Duration::from_secs(60 * minutes));
    let each = |(side, ids): (&Side, &[u32]), (bytes, taken): (u64, f64)| Used {
        bytes: (side.through.bytes() - bytes) as f64 / minutes as f64,
        cpu: (cpu(ids) - taken) / minutes as f64,
        memory: ids.iter().map(|id| process::memory(*id).resident).sum(),
    };
    let used = [each(whose[0], before[0]), each(whose[1], before[1])];
    report((&ours, &theirs), &used, many)
}

fn report((ours, theirs): (&Side, &Side), [our, their]: &[Used; 2], many: usize) -> Report {
    let appeared = ours.appeared.over(&theirs.appeared).median();
    let seconds =
        |side: &Side| format!("{:.2} s, max {:.2} s", side.appeared.median(), side.appeared.max());
    let row = |what: &str, figures: [f64; 2], unit: &str, goal: f64, said: &str| {
        let [ours, theirs] = figures;
        let say = |figure: f64| format!("{figure:.2} {unit}");
        let what = format!("{what}, {many} records");
        let ratio = ours / theirs;
        Row::new(what, say(ours), say(theirs)).ratio(ratio).goal(said, ratio <= goal)
    };
    let kilobytes = [our.bytes / 1e3, their.bytes / 1e3];
    let both = their.memory + CERT_MANAGER;
    Report {
        against: "external-dns",
        rows: vec![
            Row::new("from creating an Ingress to the DNS answer", seconds(ours), seconds(theirs))
                .ratio(appeared)
                .goal("<= 0.2", appeared <= 0.2),
            row("DNS server traffic per minute", kilobytes, "kB", 0.01, "<= 0.01"),
            row("CPU time per minute", [our.cpu, their.cpu], "s", 0.1, "<= 0.1"),
            row("resident memory", [our.memory, their.memory], "MiB", 0.25, "<= 0.25"),
            Row::new(
                "resident memory; against external-dns plus cert-manager (not side by side)",
                format!("{:.0} MiB", our.memory),
                format!("{both:.0} MiB"),
            )
            .ratio(our.memory / both)
            .goal("<= 0.25", our.memory <= both / 4.0),
        ],
        notes: vec![format!(
            "external-dns 0.21.0 runs with `--events` and its default interval of one minute. Both controllers see \
             the same {} Ingresses, created one at a time, and each has its own BIND. Vaultyard's figures cover both \
             pods of the certificates controller, one of which is a standby. cert-manager was measured in a separate \
             setup: {CERT_MANAGER:.0} MiB when idle.",
            ours.appeared.count()
        )],
    }
}

/// Starts a cluster whose certificates controller publishes the records of all Ingresses in this zone.
fn brought_up(side: &Side) -> Kube {
    let server = side.through.address;
    let key = side.bind.key_file();
    let cluster = Kube::declared(&format!(
        "{SINGLE}  dns: {{zone: {ZONE}, policy: sync, sources: [{{kind: Ingress}}], provider: {{rfc2136: {{server: \
         \"{server}\", nameServers: [\"{server}\"], keyFile: {}}}}}}}\n",
        key.display()
    ));
    cluster.make_namespaces();
    let secret = format!("{}-provider-files", cluster.name());
    let file = format!("--from-file={}", key.display());
    let words = ["create", "secret", "generic", &secret, &file];
    let _ = cluster.kubectl_in(&cluster.operations(), &words);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let _ = cluster.wait_for("published", |status| status.holds("NamesPublished") == Some(true));
    cluster
}

fn external_dns(cluster: &Kube, side: &Side) -> Owned {
    let parts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/test-parts");
    let program = parts.join("external-dns-program-0.21.0/external-dns");
    let key = std::fs::read_to_string(side.bind.key_file()).unwrap();
    let server = side.through.address;
    let mut command = Command::new(program);
    command.args(["--source=ingress", "--events", "--policy=sync", "--txt-owner-id=peer"]);
    command.args(["--provider=rfc2136", "--rfc2136-tsig-axfr", "--metrics-address=127.0.0.1:0"]);
    command.arg(format!("--rfc2136-host={}", server.ip()));
    command.arg(format!("--rfc2136-port={}", server.port()));
    command.arg(format!("--rfc2136-zone={ZONE}")).arg("--rfc2136-tsig-keyname=vaultyard");
    command.arg(format!("--rfc2136-tsig-secret={}", key.split('"').nth(3).unwrap()));
    command.arg("--rfc2136-tsig-secret-alg=hmac-sha256");
    command.arg(format!("--namespace={}", cluster.name()));
    command.arg(format!("--kubeconfig={}", std::env::var("KUBECONFIG").unwrap()));
    let folder = PathBuf::from(cluster.document());
    Owned::start(&mut command, folder.parent().unwrap(), "external-dns.log")
}

fn ingress(name: &str) -> String {
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {
            "name": name,
            "annotations": {"external-dns.alpha.kubernetes.io/target": "192.0.2.7"},
        },
        "spec": {
            "rules": [{"host": format!("{name}.{ZONE}")}],
            "defaultBackend": {"service": {"name": "shop", "port": {"number": 80}}},
        },
    })
    .to_string()
}

/// Creates the given number of Ingresses with four parallel processes.
fn create(cluster: &Kube, many: usize) {
    std::thread::scope(|scope| {
        for part in 0..4 {
            scope.spawn(move || {
                let mut text = String::new();
                for number in (part..many).step_by(4) {
                    writeln!(text, "---\n{}", ingress(&format!("many-{number}"))).unwrap();
                }
                let file = cluster.write(&format!("many-{part}.yaml"), &text);
                let _ = cluster.kubectl(&["create", "-f", &file]);
            });
        }
    });
}

/// Returns the processes of the controllers that publish DNS records.
fn controllers(cluster: &Kube) -> Vec<u32> {
    let operations = cluster.operations();
    let pods = cluster.pods_of(&operations, "certificates-controller");
    let process = |pod: &String| cluster.process_in(&operations, pod, "controller").unwrap();
    pods.iter().map(|pod| process(pod).as_raw_nonzero().get().unsigned_abs()).collect()
}

/// Returns whether a server has an address for this name (RFC 1035, section 4.1).
fn answers(server: SocketAddr, name: &str) -> bool {
    let mut question = vec![0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.') {
        question.push(u8::try_from(label.len()).unwrap());
        question.extend(label.as_bytes());
    }
    question.extend([0, 0, 1, 0, 1]);
    let socket = UdpSocket::bind((BRIDGE, 0)).unwrap();
    socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
    socket.send_to(&question, server).unwrap();
    let mut answer = [0; 512];
    socket.recv(&mut answer).is_ok_and(|length| length > 12 && answer[7] > 0)
}
