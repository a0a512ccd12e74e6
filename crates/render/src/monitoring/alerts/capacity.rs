//! Alerts on volumes, leases and snapshots.

use super::{Alert, CRITICAL, Subject, WARNING, server_name};

/// The free space below which a volume counts as full: four times that at which a server is unhealthy.
const FULL: u64 = 256 << 20;
/// The horizon of predictions, in seconds.
const DAY: u32 = 24 * 3600;
/// The number of leases at which the condition `WithinCapacity` becomes false.
const MANY_LEASES: u32 = 200_000;
/// The number of intervals without a snapshot before the alert fires, which allows for one failure and a retry.
const INTERVALS: u64 = 2;

pub(super) fn alerts(subject: &Subject<'_>) -> Vec<Alert> {
    let (title, server) = (&subject.title, server_name(subject));
    let free = subject.server("vaultyard_server_volume_free_bytes");
    let share = format!("{free} / {}", subject.server("vaultyard_server_volume_size_bytes"));
    let (leases, leads) =
        (subject.server("vault_expire_num_leases"), subject.server("vaultyard_server_leader"));
    let mut all = vec![
        Alert {
            name: "VaultyardVolumeFillingUp",
            expression: format!(
                "{share} < 0.15 or ({share} < 0.4 and predict_linear({free}[6h], {DAY}) < 0)"
            ),
            lasting: "15m",
            severity: WARNING,
            summary: format!(
                "The volume of {server} is filling up: {{{{ $value | humanizePercentage }}}} is free"
            ),
            description: "Less than 15% is free, or the volume will be full within a day. Enlarge it.",
        },
        Alert {
            name: "VaultyardVolumeFull",
            expression: format!("{free} < {FULL}"),
            lasting: "1m",
            severity: CRITICAL,
            summary: format!(
                "The volume of {server} has only {{{{ $value | humanize1024 }}}}B free"
            ),
            description: "A server with a full volume can neither store data nor audit requests. Enlarge it now.",
        },
        Alert {
            name: "VaultyardLeasesGrowing",
            // A new leader's count rises from zero while it loads the leases.
            expression: format!(
                "predict_linear({leases}[1h], {DAY}) > {MANY_LEASES} and deriv({leases}[1h]) > 0 and {leases} > {} \
                 and on ({}) min_over_time({leads}[1h]) == 1",
                MANY_LEASES / 20,
                subject.server_label
            ),
            lasting: "30m",
            severity: WARNING,
            summary: format!("{title} will have more than {MANY_LEASES} leases within a day"),
            description: "A client probably logs in or requests credentials in a loop. Find it in the audit log.",
        },
    ];
    all.extend(subject.cluster.snapshots.interval.map(|interval| Alert {
        name: "VaultyardSnapshotOld",
        // Treat a missing snapshot metric as zero, but fire only if at least one server is being scraped.
        expression: format!(
            "time() - (max({}) or vector(0)) > {} and on() count({}) > 0",
            subject.server("vaultyard_snapshot_taken_timestamp_seconds"),
            interval.as_secs() * INTERVALS,
            subject.server("vaultyard_server_sealed"),
        ),
        lasting: "10m",
        severity: WARNING,
        summary: format!("{title} has no recent snapshot"),
        description: "No snapshot was taken for twice `spec.snapshots.interval`. Run `vaultyard status` for the cause.",
    }));
    all
}
