//! A second, independent cluster with one node, which a test starts next to the first.

use std::process::Command;

use serde_json::{Value, json};

use crate::cluster::layout::Layout;
use crate::cluster::programs::Programs;
use crate::cluster::{components, lifecycle, machine, ownership};
use crate::shell::{self, remove, write};

/// Starts an empty second cluster in place of any earlier one, and prints the path of a kubeconfig for both clusters.
pub(super) fn up(first: &Layout) -> Result<(), String> {
    machine::require_root()?;
    let _held = ownership::lock()?;
    let programs = lifecycle::programs_of_running(first)?;
    let second = first.second();
    clear(first)?;
    remove(&second.logs())?;
    components::make(&second, &programs, |_| {}).map_err(|reason| {
        format!("cannot start the second cluster (logs: {}): {reason}", second.logs().display())
    })?;
    let path = second.kubernetes("both.conf");
    write(&path, kubeconfig([first, &second], &programs)?.to_string())?;
    println!("{}", path.display());
    Ok(())
}

/// Removes the second cluster, even a partial one.
pub(super) fn down(first: &Layout) -> Result<(), String> {
    machine::require_root()?;
    let _held = ownership::lock()?;
    clear(first)
}

fn clear(first: &Layout) -> Result<(), String> {
    ownership::check(first)?;
    let second = first.second();
    components::remove(&second)?;
    remove(&second.state)
}

/// Reads the admin kubeconfigs and merges them, with one context per cluster. The first is the current one.
fn kubeconfig(layouts: [&Layout; 2], programs: &Programs) -> Result<Value, String> {
    let (mut clusters, mut users, mut contexts) = (Vec::new(), Vec::new(), Vec::new());
    for layout in layouts {
        let mut view = Command::new(programs.path("kubectl"));
        view.args(["config", "view", "--raw", "--minify", "--output=json", "--kubeconfig"]);
        let admin = shell::output(view.arg(layout.kubernetes("admin.conf")))?;
        let admin: Value = serde_json::from_slice(&admin)
            .map_err(|error| format!("kubectl config view: {error}"))?;
        let name = layout.cluster.name;
        clusters.push(json!({"name": name, "cluster": admin["clusters"][0]["cluster"]}));
        users.push(json!({"name": name, "user": admin["users"][0]["user"]}));
        contexts.push(json!({"name": name, "context": {"cluster": name, "user": name}}));
    }
    Ok(json!({
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": clusters,
        "users": users,
        "contexts": contexts,
        "current-context": layouts[0].cluster.name,
    }))
}
