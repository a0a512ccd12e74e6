//! The test cluster, for the duration of one suite.

use std::path::Path;
use std::process::Command;

use crate::{cluster, parts, shell};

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
    let result = up.and_then(|()| cluster::load_images(true)).and_then(|_| work());
    if was_up { result } else { result.and(cluster::run(&["down"])) }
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
