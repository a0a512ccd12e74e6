//! Starts and removes the control plane, DNS server and nodes of either cluster.

use std::time::Duration;

use crate::cluster::layout::{Layout, fill, namespace_file};
use crate::cluster::process::{Process, names, running, start, until};
use crate::cluster::programs::Programs;
use crate::cluster::{cgroups, control_plane, network, node, services, volumes};
use crate::shell::write;

/// Starts all components and waits until they work, calling `done` after each step. Requires the fabric and the registry.
pub(super) fn make(
    layout: &Layout,
    programs: &Programs,
    done: impl Fn(&str),
) -> Result<(), String> {
    let cluster = layout.cluster;
    network::make(cluster)?;
    done("network");

    start(layout, &control_plane::store(layout))?;
    control_plane::certify(layout, programs)?;
    start(layout, &control_plane::api_server(layout, programs))?;
    done("certificates");

    cluster.nodes.iter().try_for_each(|node| node::found(layout, node))?;
    done("a container runtime on each node");

    control_plane::await_api_server(layout, programs)?;
    done("API server");

    for decider in control_plane::deciders(layout, programs) {
        start(layout, &decider)?;
    }
    for node in cluster.nodes {
        start(layout, &node::kubelet(layout, programs, node))?;
        start(layout, &node::proxy(layout, programs, node))?;
    }
    services::configure_dns(layout, "5")?;
    start(layout, &services::dns(layout, programs))?;
    let values = [("address", cluster.address), ("dns", &cluster.dns_service())];
    let objects = fill(include_str!("templates/objects.yaml"), &values);
    write(&layout.kubernetes("objects.yaml"), objects)?;
    control_plane::apply(layout, programs, "objects.yaml")?;
    volumes::make(layout, programs)?;
    done("storage class and volumes");

    node::await_all(layout, programs)?;
    done("nodes Ready");
    services::await_dns(layout)
}

/// Kills all processes, and removes the cgroups and namespaces of the nodes. Files are left in place.
pub(super) fn remove(layout: &Layout) -> Result<(), String> {
    end_all(layout)?;
    layout.cluster.nodes.iter().try_for_each(cgroups::remove)?;
    layout.cluster.nodes.iter().try_for_each(network::remove)
}

fn end_all(layout: &Layout) -> Result<(), String> {
    let started: Vec<_> = names(layout).iter().filter_map(|name| running(layout, name)).collect();
    started.iter().for_each(|process| process.signal("KILL"));
    for node in layout.cluster.nodes {
        cgroups::end(node)?;
        end_outside_of_pods(&node.namespace())?;
        // A process that was starting when its parent was killed may have joined the cgroup since.
        cgroups::end(node)?;
    }
    let all = "the control plane to exit";
    until(Duration::from_secs(10), all, || Ok(!started.iter().any(|it| it.runs())))
}

/// Kills the processes in a node's network namespace: its own and those of host-network pods.
fn end_outside_of_pods(namespace: &str) -> Result<(), String> {
    let what = format!("all processes in {} to exit", namespace_file(namespace).display());
    until(Duration::from_secs(10), &what, || {
        let mut inside = Process::in_network_of(namespace);
        inside.retain(|process| process.runs() && process.id() != std::process::id());
        inside.iter().for_each(|process| process.signal("KILL"));
        Ok(inside.is_empty())
    })
}
