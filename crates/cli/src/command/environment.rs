//! `vaultyard environment`: internal steps that `deliver` needs in addition to the public commands.

pub(super) mod kubernetes;
pub(super) mod local;

use std::fmt::Display;

use vaultyard_api::Status;
use vaultyard_runtime::failure::{Failure, Kind};

/// Printed if there was a cluster to copy.
const COPIED: &str = "copied";

fn no_copy(place: impl Display) -> Failure {
    let what = format!(
        "the cluster in {place} is not a rehearsal copy and was not changed; give the rehearsal another name"
    );
    Failure::text(Kind::BadInput, what)
}

/// Returns the leader, whose audit log has the requests.
fn leader(status: &Status) -> Option<&str> {
    status.servers.iter().find(|it| it.role == "leader").map(|it| it.name.as_str())
}

fn no_leader() -> Failure {
    Failure::text(
        Kind::Failed,
        "the cluster to be rehearsed has no leader; try again when `vaultyard status` reports Ready",
    )
}
