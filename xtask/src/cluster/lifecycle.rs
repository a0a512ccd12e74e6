//! Starts and removes the cluster, from whatever state an earlier run left.

use std::time::Instant;

use crate::cluster::layout::{FABRIC, Layout, NODES, namespace_file, namespaces};
use crate::cluster::process::{names, running, start};
use crate::cluster::programs::{Origin, Programs};
use crate::cluster::{
    components, machine, network, node, ownership, places, programs, services, volumes,
};
use crate::shell::{remove, write};

/// Prints one progress line per step.
struct Steps {
    began: Instant,
}

impl Steps {
    fn begin() -> Self {
        Self { began: Instant::now() }
    }

    fn done(&self, what: &str) {
        println!("[{:5.1} s] {what}", self.began.elapsed().as_secs_f64());
    }
}

/// Starts the cluster. If it is already up, only reconnects its nodes and recycles released volumes.
pub(super) fn up(layout: &Layout, origin: Origin) -> Result<(), String> {
    machine::require_root()?;
    let _held = ownership::lock()?;
    machine::check(layout)?;
    let programs = programs::ready(origin)?;
    match judge(&look(layout), &programs) {
        There::Whole => {
            println!("the cluster is already up");
            return freshen(layout, &programs).map_err(|reason| unfinished(layout, &reason));
        }
        There::Nothing => {}
        There::Remains(why) => {
            println!("cleaning up {why}");
            clear(layout)?;
        }
    }
    make(layout, &programs).map_err(|reason| unfinished(layout, &reason))
}

fn unfinished(layout: &Layout, reason: &str) -> String {
    format!(
        "{reason}\nThe cluster did not start. Its processes are left running for inspection (logs: {}); \
         `cargo xtask cluster down` removes them.",
        layout.logs().display()
    )
}

/// Removes the cluster, even a partial one.
pub(super) fn down(layout: &Layout) -> Result<(), String> {
    machine::require_root()?;
    let held = ownership::lock()?;
    let steps = Steps::begin();
    clear(layout)?;
    held.dissolve()?;
    steps.done("the cluster is down");
    Ok(())
}

/// The state left by an earlier run.
struct Found {
    /// Whether any files or namespaces exist.
    anything: bool,
    /// The cluster's binaries, if `up` completed.
    programs: Option<Programs>,
    /// Namespaces that are gone.
    missing: Vec<String>,
    /// Components that were started and are not running.
    ended: Vec<String>,
}

fn look(layout: &Layout) -> Found {
    let present = network::present();
    let noted = std::fs::read_to_string(layout.finished()).ok();
    let mut ended = names(layout);
    ended.retain(|name| running(layout, name).is_none());
    Found {
        anything: !present.is_empty() || !layout.remains().is_empty() || ownership::is_claimed(),
        programs: noted.as_deref().and_then(Programs::noted),
        missing: namespaces().into_iter().filter(|name| !present.contains(name)).collect(),
        ended,
    }
}

/// The assessment of that state.
#[derive(Debug, PartialEq)]
enum There {
    Nothing,
    Whole,
    /// Must be cleaned up, for this reason.
    Remains(String),
}

fn judge(found: &Found, programs: &Programs) -> There {
    let remains = |why: String| There::Remains(format!("a cluster {why}"));
    match found {
        Found { anything: false, .. } => There::Nothing,
        Found { programs: None, .. } => remains("that was not finished".to_owned()),
        Found { programs: Some(theirs), .. } if theirs != programs => {
            remains("built from other binaries".to_owned())
        }
        Found { missing, .. } if !missing.is_empty() => {
            remains(format!("without its network ({})", missing.join(" ")))
        }
        Found { ended, .. } if !ended.is_empty() => {
            remains(format!("with stopped components: {}", ended.join(" ")))
        }
        Found { .. } => There::Whole,
    }
}

/// Undoes what tests have done to a cluster that is up.
fn freshen(layout: &Layout, programs: &Programs) -> Result<(), String> {
    for node in &NODES {
        if !network::is_joined(node)? {
            println!("reconnecting {}", node.name);
            network::set_cable(node, "up")?;
        }
    }
    node::await_all(layout, programs)?;
    renew_volumes(layout, programs)
}

fn make(layout: &Layout, programs: &Programs) -> Result<(), String> {
    let steps = Steps::begin();
    ownership::check(layout)?;
    ownership::claim(layout)?;
    remove(&layout.logs())?;
    places::make()?;
    network::make_fabric()?;
    services::configure_registry(layout)?;
    start(layout, &services::registry(layout))?;
    services::push_pause(layout)?;
    steps.done("registry");
    components::make(layout, programs, |step| steps.done(step))?;
    steps.done("DNS: the cluster is up");
    write(&layout.finished(), programs.note())
}

/// Kills all processes and removes everything except the logs. No data is retained, so there is no graceful shutdown.
fn clear(layout: &Layout) -> Result<(), String> {
    ownership::check(layout)?;
    remove(&layout.finished())?;
    if ownership::is_claimed() {
        components::remove(&layout.second())?;
        components::remove(layout)?;
        network::remove_namespace(FABRIC)?;
        places::remove()?;
    }
    layout.remains().iter().try_for_each(|path| remove(path))?;
    ownership::forget()
}

/// Recycles released volumes.
pub(super) fn renew_volumes(layout: &Layout, programs: &Programs) -> Result<(), String> {
    let renewed = volumes::renew(layout, programs)?;
    if !renewed.is_empty() {
        println!("recycled volumes: {}", renewed.join(" "));
    }
    Ok(())
}

/// Returns the binaries that the running cluster was started with, which may differ from a fresh build.
pub(super) fn programs_of_running(layout: &Layout) -> Result<Programs, String> {
    machine::require_root()?;
    let noted = std::fs::read_to_string(layout.finished()).ok();
    let noted = noted.filter(|_| namespace_file(FABRIC).exists());
    let Some(programs) = noted.as_deref().and_then(Programs::noted) else {
        return Err("the test cluster is not up: run `cargo xtask cluster up`".to_owned());
    };
    if programs.folder.is_dir() {
        return Ok(programs);
    }
    let folder = programs.folder.display();
    Err(format!(
        "{folder}: the cluster's binaries are missing; run `cargo xtask cluster up` to build them"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn programs(checksum: &str) -> Programs {
        Programs { folder: "/f".into(), checksum: checksum.to_owned(), version: "v1".to_owned() }
    }

    fn whole() -> Found {
        Found { anything: true, programs: Some(programs("1")), missing: vec![], ended: vec![] }
    }

    #[track_caller]
    fn check(found: Found, expected: &str) {
        let expected = There::Remains(format!("a cluster {expected}"));
        assert_eq!(judge(&found, &programs("1")), expected);
    }

    #[test]
    fn only_a_cluster_that_lacks_nothing_is_whole() {
        assert_eq!(judge(&whole(), &programs("1")), There::Whole);
        check(Found { programs: None, ..whole() }, "that was not finished");
        check(Found { programs: Some(programs("2")), ..whole() }, "built from other binaries");
        let missing = vec![NODES[1].namespace()];
        check(Found { missing, ..whole() }, "without its network (vaultyard-node-b)");
        let ended = vec!["etcd".to_owned(), "kubelet:node-a".to_owned()];
        check(Found { ended, ..whole() }, "with stopped components: etcd kubelet:node-a");
    }

    #[test]
    fn where_nothing_was_found_nothing_is_cleared() {
        let missing = namespaces();
        let found = Found { anything: false, programs: None, missing, ended: vec![] };
        assert_eq!(judge(&found, &programs("1")), There::Nothing);
    }
}
