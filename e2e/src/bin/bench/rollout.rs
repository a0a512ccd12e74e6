//! Measures the effect of a configuration rollout on clients that send 200 requests per second, half of them writes.

use std::time::{Duration, Instant};

use http::Method;
use rustix::process::Signal;
use serde_json::json;
use tokio::time::timeout;
use vaultyard_e2e::{Client, Cluster, Home, Said, journal};

use crate::bare::{self, Bare, COUNT};
use crate::front::{self, Setup};
use crate::open_loop::{self, HALVES, Running, Sent};
use crate::outcome::{Outcome, failed, figures, gaps};
use crate::process::Owned;
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};
use crate::{Effort, runtime};

/// The order in which servers are replaced without Vaultyard.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Order {
    /// By ordinal, like a StatefulSet.
    Ordinals,
    /// The leader last, as upgrade guides recommend.
    LeaderLast,
}

/// The values that alternate between configurations.
const LONGEST_LEASES: [&str; 2] = ["1000h", "2000h"];
/// How long the load runs before and after the rollout.
const AROUND: Duration = Duration::from_secs(3);
/// The timeout for a server to become a standby again. A deadlocked server never does.
const TIMEOUT: Duration = Duration::from_secs(40);
/// Time for HAProxy to find the leader. It treats a server as healthy until three checks fail.
const SETTLED: Duration = Duration::from_secs(5);

pub(crate) fn run(effort: Effort) -> Report {
    let rounds = effort.choose(5, 1);
    let ours = with_vaultyard(rounds);
    let ordinals = behind_haproxy(Order::Ordinals, rounds);
    let leader_last = behind_haproxy(Order::LeaderLast, rounds);
    let floor = unavoidable(rounds);
    let times: Samples = ours.iter().map(|it| it.election).collect();
    let ratio = times.median() / floor.median();
    let nothing_failed = ours.iter().all(|it| failed(&it.sent).count() == 0);
    let lost = |outcomes: &[Outcome]| outcomes.iter().filter_map(|it| it.lost).sum::<usize>();
    let dead = |outcomes: &[Outcome]| outcomes.iter().filter(|it| it.lost.is_none()).count();
    let note = |name: &str, outcomes: &[Outcome]| {
        let all: usize = outcomes.iter().map(|it| it.sent.len()).sum();
        let failures: usize = outcomes.iter().map(|it| failed(&it.sent).count()).sum();
        format!(
            "{name}: {failures} of {all} requests failed; {} acknowledged writes lost; the leader was deadlocked \
             after {} of {} runs.",
            lost(outcomes),
            dead(outcomes),
            outcomes.len()
        )
    };
    Report {
        against: "other",
        rows: vec![
            Row::new(
                "three servers replaced; against ordinal order behind tuned HAProxy",
                figures(&ours),
                figures(&ordinals),
            )
            .goal("0 failed, gap <= 0.3 s", nothing_failed && gaps(&ours).max() <= 0.3),
            Row::new(
                "three servers replaced; against leader last behind tuned HAProxy",
                figures(&ours),
                figures(&leader_last),
            ),
            Row::new(
                "duration of `vaultyard apply`; against the baseline",
                median_and_max(&times),
                median_and_max(&floor),
            )
            .ratio(ratio)
            .goal("<= 1.3 x", ratio <= 1.3),
        ],
        notes: vec![
            format!(
                "The first two rows show the failed requests and the gap, which is the longest time without a \
                 successful read or without a successful write. Figures are medians and maxima of {rounds} runs. \
                 Without Vaultyard, each server is stopped with SIGTERM, restarted and unsealed immediately, and the \
                 next follows as soon as it returns 429. The baseline does this without clients or a proxy, replaces \
                 the leader last, and waits until each server has applied what the leader had committed."
            ),
            note("Vaultyard", &ours),
            note("Ordinal order behind HAProxy", &ordinals),
            note("Leader last behind HAProxy", &leader_last),
        ],
    }
}

/// Applies one configuration after another with `vaultyard apply`.
fn with_vaultyard(rounds: u32) -> Vec<Outcome> {
    let home = Home::new();
    let file = declared(&home, LONGEST_LEASES[0]);
    let cluster = Cluster::from_parts(home, &["-f", &file]);
    journal::provide(&cluster.access());
    runtime().block_on(write_hello(&mut Client::new(&cluster.access())));
    let round = |number: u32| {
        let file =
            declared(cluster.home(), LONGEST_LEASES[(number as usize + 1) % LONGEST_LEASES.len()]);
        let load = open_loop::start(&cluster.access(), &format!("vaultyard-{number}"), HALVES);
        let apply = || cluster.home().run(&["apply", "-f", &file, "--yes"]);
        let (sent, began, over) = applied(load, apply);
        let mut client = Client::new(&cluster.access());
        let lost = runtime().block_on(open_loop::lost(&mut client, &sent, TIMEOUT));
        Outcome { sent, event: began..=over, election: over - began, lost }
    };
    (0..rounds).map(round).collect()
}

/// Runs `vaultyard apply` under this load, which continues briefly afterwards. Returns the requests and the interval
/// of the apply.
pub(crate) fn applied(
    load: Running,
    apply: impl FnOnce() -> Said,
) -> (Vec<Sent>, Instant, Instant) {
    std::thread::sleep(AROUND);
    let began = Instant::now();
    let said = apply();
    let over = Instant::now();
    assert_eq!(said.code, Some(0), "{said:#?}");
    std::thread::sleep(AROUND);
    (load.stop(), began, over)
}

fn declared(home: &Home, longest: &str) -> String {
    let text = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{configuration: {{max_lease_ttl: {longest}}}}}}}\n"
    );
    home.write("cluster.yaml", &text).display().to_string()
}

pub(crate) async fn write_hello(client: &mut Client) {
    let content = json!({"data": {"name": "world"}});
    let written = client.send(Method::POST, "secret/data/hello", &content).await;
    assert!(bare::is_done(&written), "cannot write the secret that the clients read");
}

/// Servers behind HAProxy.
struct Scene {
    /// Stopped on drop.
    _haproxy: Owned,
    bare: Bare,
}

impl Scene {
    fn new() -> Self {
        let bare = Bare::up();
        let servers: Vec<_> = (0..COUNT).map(|ordinal| bare.server_address(ordinal)).collect();
        let haproxy = front::haproxy(&bare, bare.address(4), &servers, Setup::Tuned);
        std::thread::sleep(SETTLED);
        Self { _haproxy: haproxy, bare }
    }
}

fn behind_haproxy(order: Order, rounds: u32) -> Vec<Outcome> {
    let mut scene = Scene::new();
    let mut outcomes = Vec::new();
    for number in 0..rounds {
        let access = scene.bare.access(scene.bare.address(4));
        let load = open_loop::start(&access, &format!("{order:?}-{number}"), HALVES);
        std::thread::sleep(AROUND);
        let began = Instant::now();
        let whole = replace_all(&mut scene.bare, order, false);
        let over = Instant::now();
        std::thread::sleep(AROUND);
        let sent = load.stop();
        let mut client = scene.bare.client(0);
        let lost = runtime().block_on(open_loop::lost(&mut client, &sent, TIMEOUT));
        let lost = lost.filter(|_| whole);
        let dead = lost.is_none();
        outcomes.push(Outcome { sent, event: began..=over, election: over - began, lost });
        if dead {
            scene = Scene::new();
        }
    }
    outcomes
}

/// Replaces the servers without load, waiting for each to catch up.
fn unavoidable(rounds: u32) -> Samples {
    let mut bare = Bare::up();
    let mut times = Samples::default();
    while times.count() < rounds as usize {
        let began = Instant::now();
        if replace_all(&mut bare, Order::LeaderLast, true) {
            times.push(began.elapsed().as_secs_f64());
        } else {
            bare = Bare::up();
        }
    }
    times
}

/// Replaces every server and returns whether all recovered.
fn replace_all(bare: &mut Bare, order: Order, catch_up: bool) -> bool {
    let leader = runtime().block_on(bare.leader());
    let mut servers: Vec<u8> = (0..COUNT).rev().collect();
    if order == Order::LeaderLast {
        servers.sort_by_key(|server| *server == leader);
    }
    servers.into_iter().all(|server| {
        bare.signal(server, Signal::TERM);
        bare.ended(server);
        bare.start(server);
        runtime().block_on(async {
            let back = async {
                bare.unseal_again(server).await;
                if catch_up {
                    bare.catches_up(server).await;
                }
            };
            timeout(TIMEOUT, back).await.is_ok()
        })
    })
}
