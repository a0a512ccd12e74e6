//! Compares `vaultyard settings` with OpenTofu and its Vault provider, and with plain writes.

mod usage;
pub(crate) mod who_can;
mod workload;

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use http::Method;
use serde_json::Value;
use vaultyard_e2e::{Access, Client, Cluster, Said, binary};

use crate::report::{Report, Row};
use crate::samples::{Samples, seconds};
use crate::{Effort, runtime};
use usage::Usage;
use workload::Workload;

const PLAIN_WRITERS: usize = 8;

/// The first apply on a new cluster, and the plan that follows.
struct Run {
    apply: Usage,
    plan: Usage,
}

pub(crate) fn run(effort: Effort) -> Report {
    report(effort.choose(500, 20), effort.choose(3, 1))
}

/// Runs ten times the usual size, which takes OpenTofu several minutes.
pub(crate) fn large(effort: Effort) -> Report {
    report(effort.choose(5_000, 200), 1)
}

fn report(policies: usize, rounds: usize) -> Report {
    Report {
        against: "OpenTofu",
        rows: compare(Workload { policies }, rounds),
        notes: vec![format!(
            "There are 2 AppRoles for every 5 policies, a KV mount for every 10, and one access test. Runs: {rounds}, of which the \
             median is shown. Each first apply has a new one-server cluster. OpenTofu 1.11.5 runs with version 5.9.0 \
             of the Vault provider, whose CPU time and memory are included. Requests are counted in the server's \
             audit log; logins and token operations do not count as writes. Plain writes use {PLAIN_WRITERS} \
             connections."
        )],
    }
}

fn compare(workload: Workload, rounds: usize) -> Vec<Row> {
    let (mut ours, mut theirs, mut plain) = (Vec::new(), Vec::new(), Samples::default());
    for _ in 0..rounds {
        ours.push(vaultyard(workload));
        theirs.push(opentofu(workload));
        plain.push(plain_writes(workload));
    }
    let medians = |figure: fn(&Run) -> f64| {
        [&ours, &theirs].map(|runs| runs.iter().map(figure).collect::<Samples>().median())
    };
    let label = |what| format!("{} policies: {what}", workload.policies);
    let row = |what, [ours, theirs]: [f64; 2], unit: fn(f64) -> String, divisor: Option<f64>| {
        let row = Row::new(label(what), unit(ours), unit(theirs)).ratio(ours / theirs);
        match divisor {
            Some(divisor) => row.goal(&format!("<= 1/{divisor}"), ours * divisor <= theirs),
            None => row,
        }
    };
    let (count, mebibytes) = (|it| format!("{it:.0}"), |it| format!("{it:.0} MiB"));
    let (writes, wall, plain) =
        (medians(|it| it.plan.writes), medians(|it| it.apply.wall), plain.median());
    vec![
        Row::new(label("empty plan, writes"), count(writes[0]), count(writes[1]))
            .goal("0", writes[0] == 0.0),
        row("empty plan, requests", medians(|it| it.plan.requests), count, Some(2.0)),
        row("empty plan, CPU time", medians(|it| it.plan.cpu), seconds, Some(10.0)),
        row("empty plan, peak memory", medians(|it| it.plan.memory), mebibytes, Some(5.0)),
        row("empty plan, wall time", medians(|it| it.plan.wall), seconds, None),
        row("first apply, requests", medians(|it| it.apply.requests), count, None),
        row("first apply, CPU time", medians(|it| it.apply.cpu), seconds, None),
        row("first apply, wall time", wall, seconds, None),
        Row::new(
            label("first apply, wall time"),
            seconds(wall[0]),
            format!("plain writes: {}", seconds(plain)),
        )
        .ratio(wall[0] / plain)
        .goal("<= 1.5", wall[0] <= 1.5 * plain),
    ]
}

fn vaultyard(workload: Workload) -> Run {
    let cluster = Cluster::single_server();
    let home = cluster.home();
    let file = home.write("settings.yaml", &workload.settings());
    let measure = |words: [&str; 2]| {
        let mut command = Command::new(binary());
        command.env_clear().env("HOME", home.folder()).env("VAULTYARD_STATE", home.state());
        Usage::measure(command.arg("settings").args(words).arg("-f").arg(&file), home)
    };
    Run { apply: measure(["apply", "--yes"]), plan: measure(["plan", "--detailed-exitcode"]) }
}

fn opentofu(workload: Workload) -> Run {
    let prefix = std::env::var_os("VAULTYARD_BENCH_OPENTOFU").map(PathBuf::from);
    let prefix = prefix.expect("OpenTofu is missing: run `make bench BENCH=settings`");
    let cluster = Cluster::single_server();
    let (home, access) = (cluster.home(), cluster.access());
    let authority = home.shell("eval \"$(vaultyard env)\"; printf %s \"$BAO_CACERT\"").done();
    home.write("main.tf.json", &workload.opentofu());
    // With only a mirror, OpenTofu contacts no registry.
    let mirror = format!(
        "provider_installation {{\n filesystem_mirror {{\n path = {:?}\n }}\n}}\n",
        prefix.join("plugins")
    );
    let configuration = home.write("tofurc", &mirror);
    let tofu = |words: &[&str]| {
        let mut command = Command::new(prefix.join("bin/tofu"));
        command.env_clear().env("HOME", home.folder()).env("CHECKPOINT_DISABLE", "1");
        command.env("TF_CLI_CONFIG_FILE", &configuration).env("VAULT_CACERT", &authority);
        command
            .env("VAULT_ADDR", format!("https://{}", access.address()))
            .env("VAULT_TOKEN", access.token());
        command.current_dir(home.folder()).args(words).args(["-input=false", "-no-color"]);
        command
    };
    let _ = Said::from_command(&mut tofu(&["init"])).done();
    Run {
        apply: Usage::measure(&mut tofu(&["apply", "-auto-approve"]), home),
        plan: Usage::measure(&mut tofu(&["plan", "-detailed-exitcode"]), home),
    }
}

/// Returns the seconds that the bare requests take.
fn plain_writes(workload: Workload) -> f64 {
    let cluster = Cluster::single_server();
    send_all(&cluster.access(), &Method::POST, &workload.requests())
}

/// Sends the requests of each phase on several connections, and returns the seconds that they take.
fn send_all(access: &Access, method: &Method, phases: &[Vec<(String, Value)>]) -> f64 {
    let began = Instant::now();
    for phase in phases {
        let writer = |first| {
            let requests: Vec<(String, Value)> =
                phase.iter().skip(first).step_by(PLAIN_WRITERS).cloned().collect();
            let (mut client, method) = (Client::new(access), method.clone());
            runtime().spawn(async move {
                for (path, body) in requests {
                    let answer = client.send(method.clone(), &path, &body).await.unwrap();
                    assert!(answer.status < 300, "{path}: {answer:?}");
                }
            })
        };
        let writers: Vec<_> = (0..PLAIN_WRITERS).map(writer).collect();
        writers.into_iter().for_each(|writer| runtime().block_on(writer).unwrap());
    }
    began.elapsed().as_secs_f64()
}
