//! Optional NetworkPolicy enforcement. The bridge plugin has none, so a daemon on each node provides it.

use std::path::PathBuf;
use std::time::Duration;

use crate::cluster::layout::{Layout, NODES, Node, within};
use crate::cluster::ownership;
use crate::cluster::process::{self, Daemon, Place, until_succeeds};
use crate::go_build::Build;
use crate::shell::remove;

const PROGRAM: &str = "network-policies";
const TIMEOUT: Duration = Duration::from_secs(30);

fn name(node: &Node) -> String {
    format!("{PROGRAM}:{}", node.name)
}

/// Returns the enforcer binary, building it unless it is cached.
pub(crate) fn policy_enforcer() -> Result<PathBuf, String> {
    let build = Build {
        name: PROGRAM.to_owned(),
        what: "kube-network-policies (once; a minute)".to_owned(),
        sources: PROGRAM,
        files: ["go.mod", "go.sum", "main.go"].map(str::to_owned).to_vec(),
        packages: &["."],
        flags: Vec::new(),
        linked_with: "-s -w".to_owned(),
    };
    Ok(build.ready()?.folder.join(PROGRAM))
}

/// Starts enforcing policies on new connections.
pub(super) fn enforce(layout: &Layout) -> Result<(), String> {
    let command = vec![
        policy_enforcer()?.display().to_string(),
        format!("--kubeconfig={}", layout.kubernetes("super-admin.conf").display()),
    ];
    let _held = ownership::lock()?;
    for node in NODES.iter().filter(|node| process::running(layout, &name(node)).is_none()) {
        let daemon =
            Daemon { name: name(node), place: Place::Within(node), command: command.clone() };
        process::start(layout, &daemon)?;
        // The kernel lists a queue once a process is bound to it.
        until_succeeds(TIMEOUT, &daemon.name, || {
            let mut look = within(&node.namespace(), "grep");
            look.args([".", "/proc/net/netfilter/nfnetlink_queue"]);
            look
        })
        .map_err(|reason| format!("{reason}\nits log: {}", layout.log(&daemon.name).display()))?;
    }
    Ok(())
}

/// Stops enforcing policies.
pub(super) fn ignore(layout: &Layout) -> Result<(), String> {
    let _held = ownership::lock()?;
    for name in NODES.iter().map(name) {
        if let Some(process) = process::running(layout, &name) {
            process.end(TIMEOUT)?;
        }
        remove(&layout.pid(&name))?;
    }
    Ok(())
}
