//! The test cluster, for the duration of one suite.

use std::path::Path;
use std::process::Command;

use crate::{builds, cluster, parts, shell};

/// Returns the reason if this machine cannot run the test cluster or install its packages.
pub(super) fn unavailable() -> Option<String> {
    let without_apt =
        "the test cluster needs apt-get, to install its packages: use Debian or Ubuntu";
    cluster::require().err().or_else(|| (!parts::can_install()).then(|| without_apt.to_owned()))
}

/// Calls `work` while the cluster is up with the current images. A cluster that was started for this is removed.
pub(super) fn with_cluster(
    from_source: bool,
    work: impl FnOnce() -> Result<(), String>,
) -> Result<(), String> {
    let was_up = cluster::is_up();
    let up = cluster::run(if from_source { &["up", "--from-source"] } else { &["up"] });
    let ready = up.and_then(|()| cluster::load_images(true)).and_then(|_| install_crd());
    let result = ready.and_then(|()| work());
    if was_up { result } else { result.and(cluster::run(&["down"])) }
}

/// Installs the CRD as `up` does. All tests share it, so its existence and its owner must not depend on their order.
fn install_crd() -> Result<(), String> {
    let script = r#""$0" render --target kubernetes --definition |
        kubectl apply --server-side --force-conflicts --field-manager=vaultyard -f - &&
        kubectl wait --for=condition=Established crd/vaultclusters.vaultyard.dev"#;
    shell::output(command("sh".as_ref())?.args(["-c", script]).arg(builds::test_binary())).map(drop)
}

/// Returns a command that runs `program` in the cluster's network, with the images that were loaded.
pub(super) fn command(program: &Path) -> Result<Command, String> {
    let mut command = Command::new(shell::xtask()?);
    command
        .args(["cluster", "exec", "--"])
        .arg(program)
        .env("VAULTYARD_CLUSTER_TOOL", shell::xtask()?);
    command.env_remove("VAULTYARD_IMAGE").env_remove("VAULTYARD_SERVER_IMAGE");
    Ok(command)
}
