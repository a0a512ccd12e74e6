//! The checks before a snapshot replaces a cluster's data, on both targets.

use vaultyard_api::{Phase, Status};
use vaultyard_model::Version;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::Result;

/// Returns the oldest version that a server runs. Fails if it cannot read a snapshot that was taken with `version`.
pub(crate) fn oldest_reader(status: &Status, version: &str) -> Result<Option<Version>> {
    let running = status.servers.iter().filter_map(|it| Version::new(it.version.as_ref()?).ok());
    match (running.min(), Version::new(version)) {
        (Some(oldest), Ok(taken)) if oldest.minor() < taken.minor() => {
            let message = format!(
                "cannot restore the snapshot: it was taken with {taken}, and {oldest} cannot read its data"
            );
            Err(Failure::text(Kind::Refused, message).hint(format!(
                "nothing was changed; choose another from `vaultyard snapshot list`, or first run `vaultyard upgrade --to {taken}`"
            )))
        }
        (oldest, _) => Ok(oldest),
    }
}

/// Treats available servers as ready during a paused rollout, which a restore must not wait for.
pub(crate) fn ignoring_paused_rollout(status: Option<Status>) -> Option<Status> {
    let mut status = status?;
    if status.pause().is_some()
        && status.phase == Phase::Upgrading
        && status.servers.iter().all(|it| it.available == Some(true))
    {
        status.phase = Phase::Ready;
    }
    Some(status)
}

/// Converts the error of the restore test.
pub(crate) fn test_failed(failure: Failure) -> Failure {
    if failure.kind() == Kind::Interrupted {
        return failure;
    }
    Failure::text(failure.kind(), format!("cannot restore the snapshot into a temporary server: {failure}")).hint(
        "nothing was changed; choose another snapshot, or pass --without-test if only the temporary server is at fault",
    )
}

/// Returns the error for `unseal --restore` on a cluster that clients can reach.
pub(crate) fn not_sealed() -> Failure {
    Failure::text(
        Kind::Refused,
        "cannot restore before clients are let in: the cluster is not sealed",
    )
    .hint("nothing was changed; run `vaultyard snapshot restore NAME`")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_snapshot_of_a_later_minor_version_than_any_server_is_refused() {
        let servers = ["2.7.2", "2.6.2"]
            .map(|it| json!({"name": "", "address": "", "role": "none", "why": [], "version": it}));
        let status = json!({"name": "", "target": "", "phase": "Ready", "reason": "", "address": "",
            "servers": servers, "controllers": [], "conditions": []});
        let status = serde_json::from_value(status).unwrap();
        assert_eq!(oldest_reader(&status, "2.7.0").unwrap_err().kind(), Kind::Refused);
        assert_eq!(oldest_reader(&status, "2.6.3").unwrap(), Version::new("2.6.2").ok());
    }
}
