//! Measures the effect of a version change on Kubernetes on clients that send 200 mixed requests per second.

use vaultyard_e2e::kubernetes::{Kube, PATIENT, server_image};

use super::wait_until_gone;
use crate::Effort;
use crate::report::Report;
use crate::versions::{Change, OF_VAULT, WAYS, Way, run, under_load};

const THREE: &str = "3 servers on Kubernetes";

pub(crate) fn three_servers(effort: Effort) -> Report {
    run(effort, &WAYS, THREE, |way| run_of(way, 3))
}

pub(crate) fn five_servers(effort: Effort) -> Report {
    run(effort, &WAYS, "5 servers on Kubernetes", |way| run_of(way, 5))
}

pub(crate) fn vault_servers(effort: Effort) -> Report {
    run(effort, &OF_VAULT, THREE, |way| run_of(way, 3))
}

/// Runs the version changes on a new cluster.
fn run_of(way: &Way, servers: u8) -> Vec<Change> {
    let software = way.software;
    // All nodes share the CPU with the clients.
    let spec = |version: &str| {
        let more = format!("{{software: {software}, version: {version}, replicas: {servers}, ");
        PATIENT.replacen('{', &more, 1)
    };
    let server = |version: &str| server_image(software.as_str(), version);
    let cluster = Kube::declared(&spec(way.from));
    let up = cluster.up(&["--server-image", &server(way.from)]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let changes = under_load(&cluster.access(), way, |version| {
        cluster.declare(&spec(version));
        cluster.apply(&["--yes", "--server-image", &server(version)])
    });
    let (name, operations) = (cluster.name().to_owned(), cluster.operations());
    let _ = cluster.vaultyard(&["destroy", "--yes", &name, "--volumes", "--keys"]);
    drop(cluster);
    wait_until_gone(&[&name, &operations]);
    changes
}
