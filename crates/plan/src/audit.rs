//! Describes changes to `spec.audit`, and decides whether the devices are healthy.

use std::time::Duration;

use vaultyard_model::ServerName;
use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{Audit, AuditDevice, AuditKind};
use vaultyard_model::port::reconciler::Waiting;

/// How long a device may take to catch up before it is reported as too slow.
const CATCH_UP: Duration = Duration::from_secs(60);
/// How long a loss of entries is reported.
const LOSS_REPORTED: Duration = Duration::from_secs(3600);

/// The delivery of one server's entries to one device.
#[derive(Debug, Clone)]
pub struct DeviceHealth {
    /// The declared device.
    pub device: AuditDevice,
    /// The error of the last attempt, if it failed.
    pub error: Option<String>,
    /// The time since the device last had all entries.
    pub behind_for: Duration,
    /// The time since entries were last deleted before their delivery.
    pub since_loss: Option<Duration>,
}

/// Returns the problems of a server's devices. `stuck` marks a loss of entries.
pub fn problem(server: &ServerName, devices: &[DeviceHealth]) -> Option<Waiting> {
    let has_lost = |it: &DeviceHealth| it.since_loss.is_some_and(|since| since < LOSS_REPORTED);
    let problems = devices.iter().filter_map(|health| {
        let why = match &health.error {
            Some(error) => error,
            None if health.behind_for > CATCH_UP => "it accepts entries too slowly to catch up",
            None if has_lost(health) => "it has missed entries",
            None => return None,
        };
        Some(format!("spec.audit.{} ({}): {why}", health.device.kind().as_str(), health.device))
    });
    let problems = problems.reduce(|one, other| format!("{one}; {other}"))?;
    let stuck = devices.iter().any(has_lost);
    let effect = match stuck {
        true => {
            "undelivered entries were deleted in the last hour; if rotation deleted them, raise spec.audit.file.retain"
        }
        false => "requests are served, and entries wait on the volume until rotation deletes them",
    };
    let reason = format!("cannot deliver the audit log of {server} to {problems}; {effect}");
    Some(Waiting { reason, stuck })
}

/// Returns why a server with this [`problem`] must not be removed. A loss of entries has already been reported.
pub fn removal_hold(problem: Waiting) -> Option<String> {
    (!problem.stuck).then(|| {
        format!(
            "{}; repair the device, or remove it from spec.audit to discard them",
            problem.reason
        )
    })
}

/// Returns the plan's lines for the differences.
pub(crate) fn changes(old: &Audit, new: &Audit) -> Vec<String> {
    let file =
        |audit: &Audit| format!("{}, {} rotated", Binary(audit.file.max_bytes), audit.file.retain);
    let file =
        (old.file != new.file).then(|| format!("~ spec.audit.file: {} → {}", file(old), file(new)));
    let devices = AuditKind::ALL.into_iter().filter_map(|kind| {
        let (sign, device) = match (old.device(kind), new.device(kind)) {
            (None, Some(new)) => ('+', new),
            (Some(old), None) => ('-', old),
            (Some(old), Some(new)) if old != new => ('~', new),
            _ => return None,
        };
        Some(format!("{sign} spec.audit.{}: {device}", kind.as_str()))
    });
    file.into_iter().chain(devices).collect()
}

#[cfg(test)]
mod tests {
    use vaultyard_model::cluster::{AuditFile, AuditSocket, SocketUrl};
    use vaultyard_testkit::sample;

    use super::*;
    use crate::change::beyond_servers;
    use crate::proposal::Proposal;
    use crate::versions::UpgradePath;

    fn socket(address: &str) -> AuditDevice {
        AuditDevice::Socket(AuditSocket {
            address: SocketUrl::new(address).unwrap(),
            ca_bundle: None,
        })
    }

    #[test]
    fn failures_slowness_and_recent_losses_are_reported() {
        let report = |error: Option<&str>, behind_for, since_loss: Option<u64>| {
            let health = DeviceHealth {
                device: socket("tcp://logs:1"),
                error: error.map(str::to_owned),
                behind_for: Duration::from_secs(behind_for),
                since_loss: since_loss.map(Duration::from_secs),
            };
            problem(&sample::cluster(1).name.server(0), &[health]).map(|it| (it.reason, it.stuck))
        };
        assert_eq!(report(None, 60, Some(3600)), None);
        for (reported, text, lost) in [
            (
                report(Some("refused"), 0, None),
                "vault-0 to spec.audit.socket (tcp://logs:1): refused",
                false,
            ),
            (report(None, 61, None), "too slowly", false),
            (report(None, 0, Some(3599)), "were deleted in the last hour", true),
            (
                report(Some("refused"), 0, Some(0)),
                "refused; undelivered entries were deleted",
                true,
            ),
        ] {
            let (reason, stuck) = reported.unwrap();
            assert!(reason.contains(text) && stuck == lost, "{reason}");
        }
    }

    #[test]
    fn devices_change_on_a_running_cluster_without_replacing_a_server() {
        let (mut old, mut new) = (sample::cluster(3), sample::cluster(3));
        old.audit.devices = vec![AuditDevice::Stdout, socket("tcp://a:1")];
        new.audit.devices = vec![socket("tcp://b:1")];
        new.audit.file = AuditFile { max_bytes: 1 << 30, retain: 2 };
        let proposal = Proposal::between(&old, &new, UpgradePath::BothWays);
        assert!(!beyond_servers(&old, &new) && !proposal.replaces() && !proposal.is_empty());
        let plan = "~ spec.audit.file: 64Mi, 3 rotated → 1Gi, 2 rotated\n- spec.audit.stdout: standard output\n\
                    ~ spec.audit.socket: tcp://b:1\nPlan: the audit devices change without a restart.";
        assert_eq!(proposal.to_string(), plan);
    }
}
