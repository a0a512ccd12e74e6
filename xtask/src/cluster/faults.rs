//! Fault injection for a running cluster: stopping components and disconnecting nodes.

use std::time::Duration;

use crate::cluster::layout::{Layout, NODES, Node};
use crate::cluster::process::{self, Daemon};
use crate::cluster::programs::Programs;
use crate::cluster::{control_plane, network, node, ownership, services};

/// The grace period for stopping a component. The API server would otherwise wait too long for open watches.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Stops a component. Does nothing if it is already stopped.
pub(super) fn stop(layout: &Layout, programs: &Programs, part: &str) -> Result<(), String> {
    let daemon = named(layout, programs, part)?;
    let _held = ownership::lock()?;
    match process::running(layout, &daemon.name) {
        Some(process) => process.end(TIMEOUT),
        None => Ok(()),
    }
}

/// Starts a stopped component. For the API server, also waits until it is ready.
pub(super) fn start(layout: &Layout, programs: &Programs, part: &str) -> Result<(), String> {
    let daemon = named(layout, programs, part)?;
    let _held = ownership::lock()?;
    if process::running(layout, &daemon.name).is_none() {
        process::start(layout, &daemon)?;
    }
    if part == "apiserver" { control_plane::await_api_server(layout, programs) } else { Ok(()) }
}

/// Disconnects a node from the network.
pub(super) fn cut(name: &str) -> Result<(), String> {
    network::set_cable(Node::named(name)?, "down")
}

/// Reconnects a node.
pub(super) fn join(name: &str) -> Result<(), String> {
    network::set_cable(Node::named(name)?, "up")
}

fn named(layout: &Layout, programs: &Programs, part: &str) -> Result<Daemon, String> {
    let mut parts = vec![
        control_plane::store(layout),
        control_plane::api_server(layout, programs),
        services::registry(layout),
        services::dns(layout, programs),
    ];
    parts.extend(control_plane::deciders(layout, programs));
    for node in &NODES {
        parts.push(node::runtime(layout, node));
        parts.push(node::kubelet(layout, programs, node));
        parts.push(node::proxy(layout, programs, node));
    }
    let names: Vec<_> = parts.iter().map(|part| part.name.clone()).collect();
    let found = parts.into_iter().find(|daemon| daemon.name == part);
    found.ok_or_else(|| format!("there is no part {part:?}: they are {}", names.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_is_found_by_its_name_and_an_unknown_one_is_refused_with_all_names() {
        let layout = Layout::first("/state".into());
        let (checksum, version) = (String::new(), String::new());
        let programs = Programs { folder: "/programs".into(), checksum, version };
        let kubelet = named(&layout, &programs, "kubelet:node-b").unwrap();
        assert_eq!(kubelet.command[0], "/programs/kubelet");

        let Err(refused) = named(&layout, &programs, "kubelet") else { panic!("found") };
        assert!(refused.starts_with("there is no part \"kubelet\": they are etcd apiserver"));
        assert!(refused.contains("kubelet:node-a") && !refused.contains("node:node-a "));
    }
}
