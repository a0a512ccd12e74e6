//! A three-node Kubernetes test cluster on one machine. It runs the real components in their own cgroups and network,
//! mount and UTS namespaces.

mod cgroups;
mod components;
mod control_plane;
mod faults;
mod images;
mod layout;
mod lifecycle;
mod machine;
mod network;
mod node;
mod ownership;
mod places;
mod policies;
mod process;
mod programs;
mod second;
mod services;
mod volumes;

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use crate::parts;

pub(crate) use images::References;
use layout::{FABRIC, Layout, NODES, Node, within};
pub(crate) use policies::policy_enforcer;
use programs::{Origin, Programs};

const HELP: &str = "\
cargo xtask cluster COMMAND

  up [--from-source]          start the test cluster; if it is up, reconnect its nodes and recycle its volumes;
                              --from-source builds the newest Kubernetes instead of fetching a package
  down                        remove the cluster, even a partial one, and the second cluster
  status                      show the components and nodes; fails unless all are healthy
  exec -- COMMAND             run COMMAND in the cluster's network, with kubectl and KUBECONFIG set;
                              VAULTYARD_IMAGE and VAULTYARD_SERVER_IMAGE default to the loaded
                              images, if any
  images [--fault-injection]  build and load the Vaultyard and server images; prints the lines
                              vaultyard REFERENCE and server REFERENCE, by digest
  load ARCHIVE NAME:TAG       push an OCI archive to the registry; prints the reference by digest
  volumes                     wipe released volumes and make them available again
  node-exec NODE -- COMMAND   run COMMAND on a node
  stop PART | start PART      stop or start a component, such as apiserver or kubelet:node-a
  cut NODE | join NODE        disconnect a node from the network, or reconnect it
  dns-ttl SECONDS             set the TTL of cluster DNS (5 in a new cluster)
  policies on | off           enable or disable NetworkPolicy enforcement (off in a new cluster)
  second up | down            start or remove a second, independent cluster with one node; up replaces
                              an earlier one and prints the path of a kubeconfig with the contexts
                              first (current) and second, for use under exec
";

/// Runs a `cluster` subcommand.
pub(crate) fn run(words: &[&str]) -> Result<(), String> {
    let layout = Layout::for_this_checkout();
    let running = || lifecycle::programs_of_running(&layout);
    match words {
        ["up"] => lifecycle::up(&layout, Origin::Prebuilt),
        ["up", "--from-source"] => lifecycle::up(&layout, Origin::Source),
        ["down"] => lifecycle::down(&layout),
        ["status"] => status(&layout),
        ["exec", "--", program, words @ ..] => exec(&layout, &running()?, program, words),
        ["images"] => load_images(false).map(|made| print_references(&made)),
        ["images", "--fault-injection"] => load_images(true).map(|made| print_references(&made)),
        ["load", archive, name] => {
            running()?;
            println!("{}", services::push(Path::new(archive), name)?);
            Ok(())
        }
        ["volumes"] => {
            let programs = running()?;
            let _held = ownership::lock()?;
            lifecycle::renew_volumes(&layout, &programs)
        }
        ["node-exec", node, "--", words @ ..] => {
            running()?;
            let mut command = process::within_node(&layout, Node::named(node)?)?;
            become_it(command.args(words))
        }
        ["stop", part] => faults::stop(&layout, &running()?, part),
        ["start", part] => faults::start(&layout, &running()?, part),
        ["dns-ttl", seconds] => {
            services::configure_dns(&layout, seconds)?;
            faults::stop(&layout, &running()?, "coredns")?;
            faults::start(&layout, &running()?, "coredns")
        }
        ["cut", node] => running().and_then(|_| faults::cut(node)),
        ["join", node] => running().and_then(|_| faults::join(node)),
        ["policies", "on"] => running().and_then(|_| policies::enforce(&layout)),
        ["policies", "off"] => running().and_then(|_| policies::ignore(&layout)),
        ["second", "up"] => second::up(&layout),
        ["second", "down"] => second::down(&layout),
        _ => Err(HELP.to_owned()),
    }
}

/// Fails early if this machine cannot run the cluster.
pub(crate) fn require() -> Result<(), String> {
    machine::require(&Layout::for_this_checkout())
}

/// Returns whether the cluster is up.
pub(crate) fn is_up() -> bool {
    lifecycle::programs_of_running(&Layout::for_this_checkout()).is_ok()
}

/// Builds the images and pushes them to the registry.
pub(crate) fn load_images(with_faults: bool) -> Result<References, String> {
    let layout = Layout::for_this_checkout();
    let _ = lifecycle::programs_of_running(&layout)?;
    // Concurrent runs would write to the same files.
    let _held = ownership::lock()?;
    images::load(&layout, with_faults)
}

fn print_references(made: &References) {
    println!("vaultyard {}\nserver {}", made.vaultyard, made.server);
}

/// Replaces this process with a command in the fabric namespace.
fn exec(layout: &Layout, programs: &Programs, program: &str, words: &[&str]) -> Result<(), String> {
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = within(FABRIC, program);
    command.args(words);
    // Tests read the second variable, so that they never use a developer's own cluster.
    for name in ["KUBECONFIG", "VAULTYARD_TEST_KUBECONFIG"] {
        command.env(name, layout.kubernetes("admin.conf"));
    }
    command.env("KUBECACHEDIR", layout.kubectl_cache());
    let mut path = format!("{}:{path}", programs.folder.display());
    if let Some(loaded) = images::loaded(layout) {
        // Tests that run the server image also need the matching CLI.
        let program = parts::openbao()?;
        path = format!("{path}:{}", program.parent().unwrap_or(&program).display());
        // Images set by the caller take precedence over the last loaded ones.
        let images =
            [("VAULTYARD_IMAGE", loaded.vaultyard), ("VAULTYARD_SERVER_IMAGE", loaded.server)];
        for (name, image) in images {
            if std::env::var_os(name).is_none() {
                command.env(name, image);
            }
        }
    }
    command.env("PATH", path);
    become_it(&mut command)
}

/// Replaces this process with `command`.
fn become_it(command: &mut Command) -> Result<(), String> {
    let error = command.exec();
    Err(format!("cannot start {}: {error}", command.get_program().display()))
}

/// Prints the state of the components and nodes.
fn status(layout: &Layout) -> Result<(), String> {
    let programs = lifecycle::programs_of_running(layout)?;
    let mut ended = Vec::new();
    for name in process::names(layout) {
        match process::running(layout, &name) {
            Some(process) => println!("{name:<24} running (pid {})", process.id()),
            None => {
                println!("{name:<24} not running");
                ended.push(name);
            }
        }
    }
    let ready = node::ready(layout, &programs);
    if ready.is_err() {
        println!("cannot get node status: the API server is not responding");
    }
    let ready = ready.unwrap_or_default();
    for node in &NODES {
        let is_ready = ready.iter().any(|name| name == node.name);
        let state = if is_ready { "Ready" } else { "not Ready" };
        let is_joined = network::is_joined(node)?;
        let cable = if is_joined { "" } else { ", cut off" };
        println!("{:<24} {state}{cable} (zone {}, {})", node.name, node.zone, node.address());
        if !is_ready || !is_joined {
            ended.push(node.name.to_owned());
        }
    }
    if ended.is_empty() {
        Ok(())
    } else {
        Err(format!("the cluster is unhealthy: {}", ended.join(" ")))
    }
}
