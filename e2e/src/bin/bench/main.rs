//! The benchmarks. Each measures Vaultyard, alternating with a baseline or another tool where there is one, and writes
//! its results to `docs/benchmarks.md`. A missed goal is not an error.
//!
//! `bench [--quick] [NAME...]` runs the named benchmarks, or all that do not need Kubernetes. The name `kubernetes`
//! selects all that do. `--quick` is a smoke test: it makes few runs and writes nothing.
#![allow(
    clippy::unwrap_used,
    reason = "this package contains only tests, and a benchmark fails by panicking"
)]

mod acme;
mod bare;
mod closed_loop;
mod cold_up;
mod dead_lock;
mod delivery;
mod disruption;
mod dns;
mod front;
mod images;
mod kubernetes;
mod machine;
mod memory;
mod open_loop;
mod outcome;
mod pki;
mod planner;
mod process;
mod proxy;
mod recover;
mod render;
mod report;
mod restart;
mod rollout;
mod samples;
mod settings;
mod snapshots;
mod ui;
mod versions;

use std::process::ExitCode;
use std::sync::OnceLock;

use tokio::runtime::Runtime;

use report::Report;

/// The number of runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Effort {
    /// Enough for a reliable figure.
    Whole,
    /// Enough for a smoke test.
    Quick,
}

impl Effort {
    /// Selects the amount for this effort.
    fn choose<T>(self, whole: T, quick: T) -> T {
        match self {
            Self::Whole => whole,
            Self::Quick => quick,
        }
    }
}

/// A named benchmark.
struct Bench {
    name: &'static str,
    run: fn(Effort) -> Report,
}

const BENCHES: [Bench; 32] = [
    Bench { name: "cold-up", run: cold_up::run },
    Bench { name: "restart", run: restart::run },
    Bench { name: "proxy", run: proxy::run },
    Bench { name: "disruption", run: disruption::run },
    Bench { name: "dead-lock", run: dead_lock::run },
    Bench { name: "rollout", run: rollout::run },
    Bench { name: "versions", run: versions::three_servers },
    Bench { name: "versions-of-five", run: versions::five_servers },
    Bench { name: "versions-of-vault", run: versions::vault_servers },
    Bench { name: "delivery", run: delivery::run },
    Bench { name: "ui", run: ui::run },
    Bench { name: "settings", run: settings::run },
    Bench { name: "who-can", run: settings::who_can::run },
    Bench { name: "settings-large", run: settings::large },
    Bench { name: "snapshots", run: snapshots::run },
    Bench { name: "recover", run: recover::run },
    Bench { name: "planner", run: planner::run },
    Bench { name: "memory", run: memory::run },
    Bench { name: "dns", run: dns::run },
    Bench { name: "acme", run: acme::run },
    Bench { name: "images", run: images::run },
    Bench { name: "image-scan", run: images::scan::run },
    Bench { name: "render", run: render::run },
    Bench { name: "kubernetes-up", run: kubernetes::up::run },
    Bench { name: "kubernetes-restart", run: kubernetes::restart::run },
    Bench { name: "kubernetes-memory", run: kubernetes::memory::run },
    Bench { name: "kubernetes-certificates", run: kubernetes::certificates::run },
    Bench { name: "kubernetes-names", run: kubernetes::names::run },
    Bench { name: "kubernetes-idle", run: kubernetes::idle::run },
    Bench { name: "kubernetes-versions", run: kubernetes::versions::three_servers },
    Bench { name: "kubernetes-versions-of-five", run: kubernetes::versions::five_servers },
    Bench { name: "kubernetes-versions-of-vault", run: kubernetes::versions::vault_servers },
];

impl Bench {
    fn needs_kubernetes(&self) -> bool {
        self.name.starts_with("kubernetes-")
    }

    /// Returns whether this argument selects the benchmark.
    fn is_meant_by(&self, word: &str) -> bool {
        self.name == word || (word == "kubernetes" && self.needs_kubernetes())
    }

    fn is_wanted(&self, words: &[&str]) -> bool {
        if words.is_empty() {
            return !self.needs_kubernetes();
        }
        words.iter().any(|word| self.is_meant_by(word))
    }
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let (flags, names): (Vec<&str>, Vec<&str>) =
        words.iter().map(String::as_str).partition(|word| word.starts_with('-'));
    let effort = match flags.as_slice() {
        [] => Effort::Whole,
        ["--quick"] => Effort::Quick,
        _ => return usage(),
    };
    if names.iter().any(|name| !BENCHES.iter().any(|bench| bench.is_meant_by(name))) {
        return usage();
    }
    for Bench { name, run } in BENCHES.iter().filter(|bench| bench.is_wanted(&names)) {
        println!("\n== {name}");
        let load = machine::load();
        let block = run(effort).markdown(&machine::line(load));
        println!("\n{block}");
        if effort == Effort::Whole {
            report::write(name, &block);
        }
    }
    ExitCode::SUCCESS
}

fn usage() -> ExitCode {
    let names: Vec<&str> = BENCHES.iter().map(|bench| bench.name).collect();
    eprintln!("bench [--quick] [NAME...]\nnames: {}", names.join(", "));
    ExitCode::from(2)
}

/// Returns the clients' shared runtime. It has one worker thread, because more would take CPU from the benchmark.
fn runtime() -> &'static Runtime {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    RUNTIME.get_or_init(|| {
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
    })
}
