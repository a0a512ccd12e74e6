//! Two standbys lose their data. Measures from the start of the recovery to the first successful write.

use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use http::Method;
use rustix::process::Signal;
use serde_json::json;
use vaultyard_e2e::journal::{self, Journal, Pace};
use vaultyard_e2e::{Access, Client, Cluster, SERVERS};

use crate::bare::{self, Bare, COUNT};
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};
use crate::{Effort, runtime};

const WRITES: usize = 300;

pub(crate) fn run(effort: Effort) -> Report {
    let rounds = effort.choose(5, 1);
    let (mut ours, mut by_hand, mut lost) = (Samples::default(), Samples::default(), [0; 2]);
    for _ in 0..rounds {
        for (side, (samples, (time, missing))) in
            [(&mut ours, with_vaultyard()), (&mut by_hand, scripted())].into_iter().enumerate()
        {
            samples.push(time.as_secs_f64());
            lost[side] += missing;
        }
    }
    let ratio = ours.median() / by_hand.median();
    Report {
        against: "scripted by hand",
        rows: vec![
            Row::new(
                "lost quorum to the first successful write",
                median_and_max(&ours),
                median_and_max(&by_hand),
            )
            .ratio(ratio)
            .goal("median <= 1.5 x", ratio <= 1.5),
            Row::new("acknowledged writes lost", lost[0].to_string(), lost[1].to_string())
                .goal("0", lost[0] == 0),
        ],
        notes: vec![format!(
            "{rounds} runs each, alternating. Two standbys lose their data after {WRITES} writes, and the clock starts \
             once the leader has stepped down. The script stops the survivor, copies its data, writes `peers.json`, and \
             starts and unseals it, polling every 2 ms. Vaultyard's write goes through its proxy."
        )],
    }
}

fn with_vaultyard() -> (Duration, usize) {
    let mut cluster = Cluster::new();
    let (access, leader) = (cluster.access(), cluster.leader());
    let journal = write(&access);
    let standbys: Vec<_> = SERVERS.into_iter().filter(|name| *name != leader).collect();
    for standby in &standbys {
        cluster.signal(standby, Signal::STOP);
        fs::remove_dir_all(cluster.data_of(standby)).unwrap();
    }
    // Empty servers that return before the leader has stepped down would simply rejoin.
    cluster.wait_for("without a leader", |_, status| status.leader().is_none());
    cluster.kill(&standbys);
    cluster.wait_for("without quorum", |_, status| status.holds("Quorum") == Some(false));
    let began = Instant::now();
    let time = std::thread::scope(|scope| {
        let writer = scope.spawn(|| first_write(&access, began));
        let _ = cluster.home().run(&["recover", "--yes", "vault"]).done();
        writer.join().unwrap()
    });
    (time, cluster.faults_of(&journal).len())
}

fn scripted() -> (Duration, usize) {
    let mut bare = Bare::up();
    let survivor = runtime().block_on(bare.leader());
    let access = bare.access(bare.server_address(survivor));
    let journal = write(&access);
    for other in (0..COUNT).filter(|other| *other != survivor) {
        bare.signal(other, Signal::KILL);
        bare.ended(other);
    }
    runtime().block_on(bare::until(&mut bare.client(survivor), "sys/health", |answer| {
        answer.status == 429
    }));
    let began = Instant::now();
    bare.signal(survivor, Signal::KILL);
    bare.ended(survivor);
    let folder = bare.folder(survivor);
    assert!(
        Command::new("cp")
            .args(["-a", "data", "copy"])
            .current_dir(&folder)
            .status()
            .unwrap()
            .success()
    );
    let address = format!("{}:8201", bare.server_address(survivor));
    let peers =
        json!([{"id": format!("vault-{survivor}"), "address": address, "non_voter": false}]);
    fs::write(folder.join("data/raft/peers.json"), peers.to_string()).unwrap();
    bare.start(survivor);
    runtime().block_on(bare.unseal_again(survivor));
    let time = first_write(&access, began);
    (time, journal.verdict(&journal::read_back(&access, &journal)).len())
}

fn write(access: &Access) -> Journal {
    let writing = journal::start(access, Pace { writers: 4, every: Duration::from_millis(10) });
    writing.wait_for(WRITES);
    writing.stop()
}

/// Returns the time from `began` until a write succeeds.
fn first_write(access: &Access, began: Instant) -> Duration {
    runtime().block_on(async {
        let (mut client, content) = (Client::new(access), json!({"data": {"name": "world"}}));
        while !client
            .send(Method::POST, "secret/data/first", &content)
            .await
            .is_ok_and(|it| it.status == 200)
        {
            tokio::time::sleep(bare::PAUSE).await;
        }
        began.elapsed()
    })
}
