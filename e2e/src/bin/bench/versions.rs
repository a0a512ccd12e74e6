//! Measures the effect of a version change on clients that send 200 mixed requests per second.

use std::time::Duration;

use vaultyard_e2e::{Access, Client, Cluster, Home, Said, journal};
use vaultyard_model::Software;

use crate::open_loop::{self, EVERYTHING, Kept};
use crate::outcome::{Outcome, failed, figures, gaps, reasons_of};
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};
use crate::{Effort, rollout, runtime};

/// The timeout for reading back an acknowledged write.
const TIMEOUT: Duration = Duration::from_secs(40);

/// A sequence of versions for one cluster.
pub(crate) struct Way {
    what: &'static str,
    pub(crate) software: Software,
    pub(crate) from: &'static str,
    pub(crate) to: &'static [&'static str],
}

pub(crate) const WAYS: [Way; 2] = [
    Way { what: "2.6.2 -> 2.7.2", software: Software::OpenBao, from: "2.6.2", to: &["2.7.2"] },
    Way {
        what: "2.7.1 -> 2.7.2 -> 2.7.1",
        software: Software::OpenBao,
        from: "2.7.1",
        to: &["2.7.2", "2.7.1"],
    },
];

pub(crate) const OF_VAULT: [Way; 1] = [Way {
    what: "Vault 1.21.0 -> 1.21.1 -> 1.21.0",
    software: Software::Vault,
    from: "1.21.0",
    to: &["1.21.1", "1.21.0"],
}];

/// One version change.
pub(crate) struct Change {
    outcome: Outcome,
    kept: Kept,
}

pub(crate) fn three_servers(effort: Effort) -> Report {
    run(effort, &WAYS, "3 servers", |way| run_of(way, 3))
}

pub(crate) fn five_servers(effort: Effort) -> Report {
    run(effort, &WAYS, "5 servers", |way| run_of(way, 5))
}

pub(crate) fn vault_servers(effort: Effort) -> Report {
    run(effort, &OF_VAULT, "3 servers", |way| run_of(way, 3))
}

/// Runs each sequence ten times, each time on a new cluster described by `servers`.
pub(crate) fn run(
    effort: Effort,
    server_clients: &[Way],
    servers: &str,
    changes: impl Fn(&Way) -> Vec<Change>,
) -> Report {
    let (runs, mut rows, mut notes) = (effort.choose(10, 1), Vec::new(), Vec::new());
    for way in server_clients {
        let changes: Vec<Change> = (0..runs).flat_map(|_| changes(way)).collect();
        let (kept, outcomes): (Vec<_>, Vec<_>) =
            changes.into_iter().map(|change| (change.kept, change.outcome)).unzip();
        let times: Samples = outcomes.iter().map(|it| it.election).collect();
        let (lost, twice) =
            kept.iter().fold((0, 0), |(lost, twice), it| (lost + it.lost, twice + it.twice));
        let failures: usize = outcomes.iter().map(|it| failed(&it.sent).count()).sum();
        let sent: usize = outcomes.iter().map(|it| it.sent.len()).sum();
        let figures = format!("{}; {}", figures(&outcomes), median_and_max(&times));
        let what = format!("{}, {servers}, {runs} runs", way.what);
        let good = (failures, lost, twice) == (0, 0, 0);
        let row = Row::new(&*what, figures, String::new());
        rows.push(row.goal("0 failed, lost or duplicated", good));
        let gap = gaps(&outcomes);
        let row = Row::new("longest gap", median_and_max(&gap), String::new());
        rows.push(row.goal("<= 0.3 s", gap.max() <= 0.3));
        notes.push(format!(
            "{what}: {failures} of {sent} requests failed; {lost} acknowledged writes were lost and {twice} were \
             applied twice.{}",
            reasons_of(&outcomes)
        ));
    }
    notes.insert(
        0,
        "Request mix: 50% secret reads, 30% writes to distinct keys, 10% transit encryptions and 10% logins. Each \
         row shows the failed requests, the gap (the longest time without a successful write, or without any other \
         success) and the duration of `vaultyard apply`, including its snapshot. Figures are medians and maxima."
            .to_owned(),
    );
    Report { against: "", rows, notes }
}

/// Runs the version changes on a new cluster.
fn run_of(way: &Way, servers: u8) -> Vec<Change> {
    let home = Home::new();
    match way.software {
        // The default version is already installed.
        Software::OpenBao => ["2.6.2", "2.7.1"].iter().for_each(|it| home.has_fetched(it)),
        Software::Vault => ["1.21.0", "1.21.1"].iter().for_each(|it| home.has_vault(it)),
    }
    let file = declared(&home, way.software, way.from, servers);
    let cluster = Cluster::from_parts(home, &["-f", &file]);
    under_load(&cluster.access(), way, |version| {
        let file = declared(cluster.home(), way.software, version, servers);
        cluster.home().run(&["apply", "-f", &file, "--yes"])
    })
}

/// Applies one version after another under load.
pub(crate) fn under_load(access: &Access, way: &Way, apply: impl Fn(&str) -> Said) -> Vec<Change> {
    journal::provide(access);
    let mut client = Client::new(access);
    runtime().block_on(async {
        rollout::write_hello(&mut client).await;
        open_loop::provide(&mut client).await;
    });
    let change = |(number, version): (usize, &&str)| {
        let load = open_loop::start(access, &format!("change-{number}"), EVERYTHING);
        let (sent, began, over) = rollout::applied(load, || apply(version));
        let mut client = Client::new(access);
        let kept = runtime().block_on(async {
            let keys = open_loop::acknowledged(&sent);
            let kept = open_loop::kept(&mut client, keys, TIMEOUT).await;
            open_loop::finds_planted_faults(&mut client, &sent, TIMEOUT).await;
            kept.expect("the cluster answers afterwards")
        });
        let lost = Some(kept.lost);
        Change {
            outcome: Outcome { sent, event: began..=over, election: over - began, lost },
            kept,
        }
    };
    way.to.iter().enumerate().map(change).collect()
}

fn declared(home: &Home, software: Software, version: &str, servers: u8) -> String {
    let text = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{software: {software}, version: {version}, replicas: {servers}}}}}\n"
    );
    home.write("cluster.yaml", &text).display().to_string()
}
