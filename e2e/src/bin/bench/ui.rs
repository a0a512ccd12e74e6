//! Measures the web console's overview of a large pipeline in a browser, with and without an unreachable environment.

use std::fs;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use vaultyard_e2e::{Browser, Console, Home};

use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};

const ENVIRONMENTS: usize = 20;
const ENTRIES: usize = 10_000;
/// Navigates from another page, and resolves with the seconds until the overview has been painted.
const RENDER: &str = "return new Promise(done => {
    const began = performance.now();
    const painted = () => requestAnimationFrame(() => setTimeout(() => done((performance.now() - began) / 1000)));
    new MutationObserver((_, observer) => {
        if (document.getElementById('environments')) { observer.disconnect(); painted(); }
    }).observe(document.body, {childList: true, subtree: true});
    location.hash = '/';
})";
const ASSET_BYTES: &str = "return Promise.all(['/', '/app.css', '/app.js', '/icon.svg'].map(it => fetch(it).then(it => it.blob())))
    .then(all => all.reduce((sum, it) => sum + it.size, 0))";

pub(crate) fn run(effort: Effort) -> Report {
    let home = delivered();
    let (browser, began) = (Browser::start(), Instant::now());
    let console = Console::start(home.vaultyard(), &[]);
    browser.open(&console.link());
    browser.wait_for("#attention", "A newer version fixes");
    let loaded = began.elapsed().as_secs_f64();
    let renders = || -> Samples {
        let render = |_| {
            browser.run("location.hash = '/unknown'");
            browser.wait_for("main", "Not found");
            Duration::from_secs_f64(browser.run(RENDER).as_f64().unwrap())
        };
        (0..effort.choose(31, 3)).map(render).collect()
    };
    let reachable = renders();
    let processes = home.processes();
    processes.signal(processes.supervisor("e1").unwrap(), Signal::STOP);
    browser.wait_for("#environment-e1", "Unreachable");
    let unreachable = renders();
    let updates: Samples = (2..effort.choose(13, 3))
        .map(|number| {
            let (name, began) = (format!("e{number}"), Instant::now());
            processes.signal(processes.supervisor(&name).unwrap(), Signal::KILL);
            browser.wait_for(&format!("#environment-{name}"), "Stopped");
            began.elapsed()
        })
        .collect();
    let kilobytes = browser.run(ASSET_BYTES).as_f64().unwrap() / 1000.0;
    let rows = vec![
        Row::new("render the overview", median_and_max(&reachable), String::new())
            .goal("< 0.2 s", reachable.max() < 0.2),
        Row::new(
            "the same with one environment unreachable",
            median_and_max(&unreachable),
            median_and_max(&reachable),
        )
        .ratio(unreachable.median() / reachable.median())
        .goal("< 0.2 s", unreachable.max() < 0.2),
        Row::new(
            "meanwhile, from killing another cluster to seeing it",
            median_and_max(&updates),
            String::new(),
        )
        .goal("< 2 s", updates.max() < 2.0),
        Row::new(
            "from starting `ui` to a complete overview",
            format!("{loaded:.2} s"),
            String::new(),
        ),
        Row::new("assets, uncompressed", format!("{kilobytes:.1} kB"), String::new())
            .goal("< 100 kB", kilobytes < 100.0),
    ];
    let note = format!(
        "A pipeline of {ENVIRONMENTS} running one-server clusters, whose logs are extended to {ENTRIES} entries in all. Each of 31 \
         renders is timed in headless Chromium from the navigation to the painted frame, including the request. The \
         unreachable environment's `up` is suspended, so its requests hang; 11 other clusters are then killed in turn."
    );
    Report { against: "all reachable", rows, notes: vec![note] }
}

/// Delivers a release to a chain of environments, and repeats each log's last entry.
fn delivered() -> Home {
    let home = Home::new();
    home.has_fetched("2.7.2");
    let environment = |it: usize| json!({"name": format!("e{it}"), "after": Vec::from_iter(it.checked_sub(1).map(|it| format!("e{it}")))});
    let pipeline = json!({"base": "vaultyard.yaml", "environments": Vec::from_iter((0..ENVIRONMENTS).map(environment))});
    for (file, kind, spec) in [
        ("pipeline.yaml", "Pipeline", pipeline),
        ("vaultyard.yaml", "VaultCluster", json!({"servers": {"replicas": 1}})),
    ] {
        let document = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": kind, "metadata": {"name": "vault"}, "spec": spec});
        let _ = home.write(file, &document.to_string());
    }
    let _ = home.run(&["deliver"]).done();
    for file in (0..ENVIRONMENTS).map(|it| home.state().join(format!("e{it}.log"))) {
        let mut lines =
            Vec::from_iter(fs::read_to_string(&file).unwrap().lines().map(str::to_owned));
        while let Some(last) = lines.last().filter(|_| lines.len() < ENTRIES / ENVIRONMENTS) {
            let mut next: Value = serde_json::from_str(last).unwrap();
            let digits: String =
                Sha256::digest(last).iter().map(|it| format!("{it:02x}")).collect();
            (next["previous"], next["sequence"]) =
                (format!("sha256:{digits}").into(), (lines.len() + 1).into());
            lines.push(next.to_string());
        }
        fs::write(&file, lines.join("\n") + "\n").unwrap();
    }
    home
}
