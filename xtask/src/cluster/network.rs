//! One network namespace per node, joined by a bridge in the fabric and isolated from the host's network.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::cluster::layout::{
    Cluster, FABRIC, FABRIC_ADDRESS, Node, namespace_file, namespaces, within,
};
use crate::shell;

/// Creates the fabric and its bridge.
pub(super) fn make_fabric() -> Result<(), String> {
    add_namespace(FABRIC)?;
    let lines = format!(
        "link set lo up\nlink add bridge type bridge\nlink set bridge up\n\
         addr add {FABRIC_ADDRESS}/24 dev bridge\n"
    );
    batch(FABRIC, &lines)
}

/// Creates the namespaces, veth pairs and routes of a cluster's nodes.
pub(super) fn make(cluster: &Cluster) -> Result<(), String> {
    cluster.nodes.iter().try_for_each(|node| add_namespace(&node.namespace()))?;
    batch(FABRIC, &fabric(cluster))?;
    cluster.nodes.iter().try_for_each(|node| batch(&node.namespace(), &routes(node, cluster.nodes)))
}

/// Creates a namespace that forwards packets.
fn add_namespace(namespace: &str) -> Result<(), String> {
    shell::output(Command::new("ip").args(["netns", "add", namespace]))?;
    let mut forward = within(namespace, "sh");
    shell::output(forward.args(["-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"])).map(drop)
}

/// Returns the `ip` commands for a cluster's address, veth pairs and routes in the fabric. The address and the routes
/// may be left from an earlier start. The API server calls webhooks by Service address, which the first node's
/// kube-proxy handles.
fn fabric(cluster: &Cluster) -> String {
    let mut lines = format!("addr replace {}/24 dev bridge\n", cluster.address);
    for node in cluster.nodes {
        let (namespace, port) = (node.namespace(), node.port());
        lines += &format!(
            "link add {port} address {} type veth peer name eth0 netns {namespace}\n\
             link set {port} master bridge up\n\
             route replace {} via {}\n",
            node.port_mac(),
            node.pods,
            node.address()
        );
    }
    lines + &format!("route replace {} via {}\n", cluster.services(), cluster.nodes[0].address())
}

/// Returns the `ip` commands for a node's address and its routes to other nodes' pods.
fn routes(node: &Node, nodes: &[Node]) -> String {
    let mut lines = format!(
        "link set lo up\naddr add {}/24 dev eth0\nlink set eth0 up\n\
         route add default via {FABRIC_ADDRESS}\n",
        node.address()
    );
    for other in nodes.iter().filter(|other| *other != node) {
        lines += &format!("route add {} via {}\n", other.pods, other.address());
    }
    lines
}

/// Runs a batch of `ip` commands in a namespace.
fn batch(namespace: &str, lines: &str) -> Result<(), String> {
    let mut ip = Command::new("ip");
    ip.args(["-n", namespace, "-batch", "-"]).stdin(Stdio::piped()).stderr(Stdio::piped());
    let mut child = ip.spawn().map_err(|error| format!("cannot start ip (iproute2): {error}"))?;
    if let Some(mut input) = child.stdin.take() {
        input.write_all(lines.as_bytes()).map_err(|error| format!("ip -batch: {error}"))?;
    }
    let done = child.wait_with_output().map_err(|error| format!("ip -batch: {error}"))?;
    if done.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&done.stderr);
    Err(format!(
        "cannot set up the network of {namespace}: the kernel needs network namespaces, veth and \
         bridge\n{said}in:\n{lines}"
    ))
}

/// Sets a node's link up or down.
pub(super) fn set_cable(node: &Node, state: &str) -> Result<(), String> {
    let mut set = Command::new("ip");
    shell::output(set.args(["-n", FABRIC, "link", "set", &node.port(), state])).map(drop)
}

/// Returns whether a node's link is up.
pub(super) fn is_joined(node: &Node) -> Result<bool, String> {
    let mut show = Command::new("ip");
    let said = shell::output(show.args(["-n", FABRIC, "-json", "link", "show", &node.port()]))?;
    let links: Value =
        serde_json::from_slice(&said).map_err(|error| format!("ip link show: {error}"))?;
    Ok(is_up(&links))
}

/// Returns whether the link is administratively up, regardless of its peer.
fn is_up(links: &Value) -> bool {
    links[0]["flags"].as_array().into_iter().flatten().any(|flag| flag == "UP")
}

/// Lists the cluster's namespaces that exist.
pub(super) fn present() -> Vec<String> {
    namespaces().into_iter().filter(|namespace| namespace_file(namespace).exists()).collect()
}

/// Removes a node's link and namespace.
pub(super) fn remove(node: &Node) -> Result<(), String> {
    // The kernel removes the links of a deleted namespace too late for an immediate restart. The link may not exist.
    let _ = shell::output(Command::new("ip").args(["-n", FABRIC, "link", "delete", &node.port()]));
    remove_namespace(&node.namespace())
}

/// Removes a namespace if it exists, and with it links, routes and rules.
pub(super) fn remove_namespace(namespace: &str) -> Result<(), String> {
    // A partly created namespace is a plain file. `ip` fails to unmount it, but still removes it.
    let deleted = shell::output(Command::new("ip").args(["netns", "delete", namespace]));
    if namespace_file(namespace).exists() { deleted.map(drop) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::cluster::layout::NODES;

    #[test]
    fn a_cable_is_in_unless_somebody_has_pulled_it() {
        let link = |flags: &[&str]| json!([{"ifname": "port1", "flags": flags}]);
        assert!(is_up(&link(&["BROADCAST", "UP", "LOWER_UP"])));
        assert!(is_up(&link(&["NO-CARRIER", "BROADCAST", "UP"])));
        assert!(!is_up(&link(&["BROADCAST", "MULTICAST"])));
        assert!(!is_up(&json!([])));
    }

    #[test]
    fn a_node_knows_the_way_to_the_pods_of_the_others_and_none_to_its_own() {
        let lines = routes(&NODES[1], &NODES);
        assert!(lines.contains("route add 10.244.1.0/24 via 10.99.0.11\n"), "{lines}");
        assert!(lines.contains("route add 10.244.3.0/24 via 10.99.0.13\n"), "{lines}");
        assert!(!lines.contains("10.244.2.0/24"), "{lines}");
    }
}
