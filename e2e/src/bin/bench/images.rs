//! Compares image copies and SBOMs with skopeo and syft, between two local registries.

pub(crate) mod scan;
mod wire;

use std::fs;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use vaultyard_e2e::images::{self, sample};
use vaultyard_emulators::registry::Registry;

use crate::process::{Owned, peak};
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};
use crate::{Effort, runtime};
use wire::Wire;

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The samples of one tool.
#[derive(Default)]
struct Side {
    seconds: Samples,
    /// The peak memory of its largest process, in MiB.
    memory: Samples,
}

/// Copies the image to a registry and returns the peak memory.
type Way = fn(&Bench, &str) -> f64;

struct Bench {
    folder: TempDir,
    /// The location of the image.
    source: String,
    _registry: Registry,
}

pub(crate) fn run(effort: Effort) -> Report {
    let folder = tempfile::Builder::new().prefix("vaultyard-bench-").tempdir().unwrap();
    let registry = registry();
    let source = format!("{}/openbao:1", registry.address);
    let size = sample::debian_with_openbao(&folder.path().join("image"));
    let bench = Bench { folder, source, _registry: registry };
    let made = format!("oci:{}", bench.path("image").display());
    bench.finished(&mut skopeo(&made, &bench.source));

    let rounds = effort.choose(5, 1);
    let copy = bench.in_turns(rounds, [Bench::mirror, Bench::copy_by_skopeo]);
    let list = bench.in_turns(rounds, [Bench::mirror_and_list, Bench::copy_and_syft]);
    let again = [Signal::INT, Signal::KILL].map(|signal| {
        let all: Vec<_> = (0..effort.choose(3, 1)).map(|_| bench.cut(signal, size)).collect();
        [0, 1].map(|side| all.iter().map(|it| it[side]).collect::<Samples>())
    });
    report(size, &copy, &list, &again)
}

fn report(size: u64, copy: &[Side; 2], list: &[Side; 2], again: &[[Samples; 2]; 2]) -> Report {
    let mib = |samples: &Samples| format!("{:.0} MiB", samples.median());
    let row = |what: &str, [ours, theirs]: [&Samples; 2], print: &dyn Fn(&Samples) -> String| {
        let ratio = ours.over(theirs).median();
        (Row::new(what, print(ours), print(theirs)).ratio(ratio), ratio)
    };
    let wall = |[ours, theirs]: &'_ [Side; 2], what: &str| {
        row(what, [&ours.seconds, &theirs.seconds], &median_and_max)
    };
    let memory =
        |[ours, theirs]: &'_ [Side; 2], what: &str| row(what, [&ours.memory, &theirs.memory], &mib);
    let (copied, copied_ratio) = wall(copy, "copy, cold; against skopeo");
    let (copied_in, _) = memory(copy, "copy: peak memory");
    let (listed, listed_ratio) = wall(list, "copy and SBOM; against skopeo, then syft");
    let (listed_in, listed_in_ratio) = memory(list, "copy and SBOM: peak memory");
    let twice = |what: &str, [ours, theirs]: &[Samples; 2]| {
        let what = format!("{what} at 98 % and restarted: data sent twice; against skopeo");
        Row::new(what, mib(ours), mib(theirs)).goal("<= 8 MiB", ours.median() <= 8.0)
    };
    Report {
        against: "other",
        rows: vec![
            copied.goal("<= 1.0 x", copied_ratio <= 1.0),
            copied_in.goal("<= 16 MiB", copy[0].memory.median() <= 16.0),
            listed.goal("<= 0.25 x", listed_ratio <= 0.25),
            listed_in.goal("<= 0.125 x", listed_in_ratio <= 0.125),
            twice("copy interrupted with Ctrl-C", &again[0]),
            twice("copy killed", &again[1]),
        ],
        notes: vec![format!(
            "Medians of {} runs each in alternating order ({} for interrupted copies), from one docker-registry to a \
             new, empty one. The image has one layer with Debian's package list and one with OpenBao, {} MB in \
             total. Memory is the peak of the largest process; most of Vaultyard's is pages of its executable. \
             docker-registry discards an upload whose request was cut off, so that blob is sent again after a kill.",
            copy[0].seconds.count(),
            again[0][0].count(),
            size / 1_000_000,
        )],
    }
}

fn registry() -> Registry {
    runtime().block_on(Registry::start(HERE))
}

impl Bench {
    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Runs the same task with two tools, each time into an empty registry.
    fn in_turns(&self, rounds: u32, server_clients: [Way; 2]) -> [Side; 2] {
        let mut sides = [Side::default(), Side::default()];
        for round in 0..rounds {
            let order = if round % 2 == 0 { [0, 1] } else { [1, 0] };
            for at in order {
                let registry = registry();
                let target = format!("{}/openbao:1", registry.address);
                let began = Instant::now();
                let memory = server_clients[at](self, &target);
                sides[at].seconds.push(began.elapsed().as_secs_f64());
                sides[at].memory.push(memory);
            }
        }
        sides
    }

    fn mirror(&self, target: &str) -> f64 {
        self.finished(&mut self.vaultyard(&["mirror", &self.source, target]))
    }

    fn mirror_and_list(&self, target: &str) -> f64 {
        self.finished(&mut self.vaultyard(&["mirror", "--sbom", "sbom", &self.source, target]))
    }

    fn copy_by_skopeo(&self, target: &str) -> f64 {
        self.finished(&mut skopeo(&format!("docker://{}", self.source), target))
    }

    fn copy_and_syft(&self, target: &str) -> f64 {
        let copied = self.copy_by_skopeo(target);
        let program = std::env::var_os("VAULTYARD_BENCH_SYFT");
        let mut syft = Command::new(program.expect("run `cargo xtask bench`, which fetches syft"));
        syft.args(["scan", &format!("registry:{target}"), "-o", "cyclonedx-json=sbom-of-syft"]);
        syft.env("SYFT_REGISTRY_INSECURE_USE_HTTP", "true");
        syft.env("SYFT_CHECK_FOR_APP_UPDATE", "false");
        copied.max(self.finished(&mut syft))
    }

    /// Returns the MiB that Vaultyard and skopeo send twice if this signal interrupts an almost complete copy.
    fn cut(&self, signal: Signal, size: u64) -> [f64; 2] {
        let ours = |target: &str| self.vaultyard(&["mirror", &self.source, target]);
        let theirs = |target: &str| skopeo(&format!("docker://{}", self.source), target);
        let server_clients: [&dyn Fn(&str) -> Command; 2] = [&ours, &theirs];
        server_clients.map(|way| {
            let registry = registry();
            let wire = Wire::to(registry.address);
            let target = format!("{}/openbao:1", wire.address);
            let mut copy = Owned::start(&mut way(&target), self.folder.path(), "log");
            while wire.passed() < size / 100 * 98 {
                assert!(copy.child().try_wait().unwrap().is_none(), "the copy finished too early");
                std::thread::sleep(Duration::from_micros(200));
            }
            kill_process(Pid::from_child(copy.child()), signal).unwrap();
            copy.wait();
            self.finished(&mut way(&target));
            #[expect(clippy::cast_precision_loss, reason = "some hundred megabytes")]
            let again = wire.passed().saturating_sub(size) as f64;
            again / f64::from(1 << 20)
        })
    }

    fn vaultyard(&self, words: &[&str]) -> Command {
        images::vaultyard(self.folder.path(), words)
    }

    fn finished(&self, command: &mut Command) -> f64 {
        finished(command, self.folder.path())
    }
}

/// Waits until the command exits, and returns its peak memory in MiB.
fn finished(command: &mut Command, folder: &Path) -> f64 {
    let mut process = Owned::start(command, folder, "log");
    let mut most = 0.0;
    let status = loop {
        // The kernel reports the peak only while the process runs.
        most = peak(process.id()).unwrap_or(most);
        if let Some(status) = process.child().try_wait().unwrap() {
            break status;
        }
        std::thread::sleep(Duration::from_millis(2));
    };
    let said = fs::read_to_string(folder.join("log")).unwrap_or_default();
    assert!(status.success(), "{command:?}: {said}");
    most
}

fn skopeo(source: &str, target: &str) -> Command {
    let mut skopeo = Command::new("skopeo");
    skopeo.args(["copy", "--quiet", "--src-tls-verify=false", "--dest-tls-verify=false", source]);
    skopeo.arg(format!("docker://{target}"));
    skopeo
}
