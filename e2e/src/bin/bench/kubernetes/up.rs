//! Measures the time from a cold start to three `Ready` servers, on nodes that have the images.

use std::time::Instant;

use vaultyard_e2e::kubernetes::Kube;

use super::plain::Plain;
use super::wait_until_gone;
use crate::Effort;
use crate::report::{Report, Row};
use crate::samples::{Samples, median_and_max};

/// A third of the Bank-Vaults operator's time, measured in a separate setup.
const THIRD_OF_PEER: f64 = 41.4 / 3.0;

#[derive(Default)]
struct Floor {
    running: Samples,
    unsealed: Samples,
    ready: Samples,
}

pub(crate) fn run(effort: Effort) -> Report {
    let rounds = effort.choose(7, 1);
    let (mut ours, mut floor) = (Samples::default(), Floor::default());
    for round in 0..rounds {
        if round % 2 == 0 {
            vaultyard(&mut ours);
            plain(&mut floor, round);
        } else {
            plain(&mut floor, round);
            vaultyard(&mut ours);
        }
    }
    let (own, least) = (ours.median(), floor.ready.median());
    let what = "`up` until all three servers are `Ready`";
    Report {
        against: "baseline",
        rows: vec![
            Row::new(what, median_and_max(&ours), median_and_max(&floor.ready))
                .ratio(own / least)
                .goal("<= 1.3 x", own <= 1.3 * least),
            Row::new(
                format!("{what}; against the Bank-Vaults operator (not side by side)"),
                median_and_max(&ours),
                "41.4 s".to_owned(),
            )
            .ratio(own / (3.0 * THIRD_OF_PEER))
            .goal("<= 13.8 s", own <= THIRD_OF_PEER),
        ],
        notes: vec![format!(
            "{rounds} runs each in alternating order, in new namespaces, on nodes that already have the images. \
             Vaultyard is timed from the start of `vaultyard up` until it exits. The baseline is plain manifests for \
             the same servers (a StatefulSet with volumes and a headless Service), timed from `kubectl apply` until \
             all three are ready voters. Its certificates are issued in advance, its keys stay in memory, and it \
             initialises, joins and unseals the servers in tight loops. Baseline steps: all running after {}; all \
             unsealed after {}. The Bank-Vaults operator was measured in a separate setup.",
            median_and_max(&floor.running),
            median_and_max(&floor.unsealed),
        )],
    }
}

fn vaultyard(samples: &mut Samples) {
    let cluster = Kube::declared("");
    let began = Instant::now();
    let said = cluster.up(&[]);
    let took = began.elapsed();
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    println!("Vaultyard: ready after {took:.1?}");
    samples.push(took.as_secs_f64());
    let (name, operations) = (cluster.name().to_owned(), cluster.operations());
    // An orderly destroy is faster than deleting the namespaces.
    let _ = cluster.vaultyard(&["destroy", "--yes", &name, "--volumes", "--keys"]);
    drop(cluster);
    wait_until_gone(&[&name, &operations]);
}

fn plain(floor: &mut Floor, round: u32) {
    let took = Plain::prepare(round).bring_up();
    println!("baseline: {took:.1?}");
    floor.running.push(took.running.as_secs_f64());
    floor.unsealed.push(took.unsealed.as_secs_f64());
    floor.ready.push(took.ready.as_secs_f64());
}
