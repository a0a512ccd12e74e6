//! The metrics of unsealers, proxies and controllers.

use jiff::Timestamp;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use vaultyard_api::Listed;
use vaultyard_model::observed::{ServerSeen, State};

/// Registers a server's state as 0/1 gauges. A server that does not respond counts as sealed.
pub fn server(registry: &mut Registry, seen: Option<&ServerSeen>) {
    let state = seen.and_then(ServerSeen::state);
    let sealed = !state.is_some_and(State::is_unsealed);
    let leads = state == Some(State::Active);
    for (name, help, holds) in [
        ("server_sealed", "Whether the server is sealed or does not respond", sealed),
        ("server_leader", "Whether the server is the leader", leads),
    ] {
        let gauge = Gauge::<i64>::default();
        gauge.set(i64::from(holds));
        registry.register(name, help, gauge);
    }
}

/// Registers the free space on the server's volume, if known.
pub fn room(registry: &mut Registry, free_bytes: Option<u64>) {
    let Some(free) = free_bytes else { return };
    let gauge = Gauge::<i64>::default();
    gauge.set(i64::try_from(free).unwrap_or(i64::MAX));
    registry.register("server_volume_free_bytes", "Free space on the server's volume", gauge);
}

/// Registers when the newest snapshot, and the newest restore-tested one, on the volume or in the bucket was taken.
/// A gauge is omitted if there is no such snapshot. Future timestamps come from a wrong clock and are ignored.
pub fn snapshots(registry: &mut Registry, all: &[Listed], now: Timestamp) {
    let taken = |it: &Listed| it.taken_at().filter(|at| *at <= now);
    let whole = || all.iter().filter(|it| it.fault.is_none());
    let newest = whole().filter_map(taken).max();
    let proven = whole().filter(|it| it.proven.is_some()).filter_map(taken).max();
    for (name, help, newest) in [
        (
            "snapshot_taken_timestamp_seconds",
            "When the newest snapshot was taken, in seconds since 1970",
            newest,
        ),
        (
            "snapshot_proven_timestamp_seconds",
            "When the newest snapshot that passed a restore test was taken, in seconds since 1970",
            proven,
        ),
    ] {
        let Some(newest) = newest else { continue };
        let gauge = Gauge::<i64>::default();
        gauge.set(newest.as_second());
        registry.register(name, help, gauge);
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Led {
    lease: String,
}

/// Registers whether this controller pod is the leader, and how often it has corrected drift.
pub fn controller(registry: &mut Registry, lease: &str, leads: bool, corrected: &Counter) {
    let turn = Family::<Led, Gauge>::default();
    turn.get_or_create(&Led { lease: lease.to_owned() }).set(i64::from(leads));
    registry.register("controller_leads", "Whether this pod holds the Lease and is active", turn);
    registry.register(
        "drift_corrected",
        "How often this pod has restored an object that was changed or deleted externally",
        corrected.clone(),
    );
}

#[cfg(test)]
mod tests {
    use prometheus_client::encoding::text::encode;
    use vaultyard_model::observed::{Health, ProcessSeen};

    use super::*;

    fn text(state: Option<State>) -> String {
        let seen = state.map(|state| ServerSeen {
            process: ProcessSeen::NotStarted,
            health: Ok(Health { state, version: None }),
            raft: None,
            reached: true,
            last_end: None,
            free_bytes: None,
            usage: None,
        });
        let mut registry = Registry::with_prefix("vaultyard");
        server(&mut registry, seen.as_ref());
        let mut text = String::new();
        encode(&mut text, &registry).unwrap();
        text
    }

    fn kept(taken: &str, proven: bool, fault: Option<&str>) -> Listed {
        Listed {
            name: "20261130T000000Z".to_owned(),
            bytes: 1,
            fault: fault.map(str::to_owned),
            taken: Some(taken.to_owned()),
            server: None,
            version: None,
            scheduled: true,
            proven: proven.then(|| "2026-11-30T09:00:00Z".to_owned()),
            bucket: None,
        }
    }

    #[test]
    fn gauges_report_when_the_newest_and_the_newest_verified_snapshots_were_taken() {
        let text = |all: &[Listed]| {
            let mut registry = Registry::with_prefix("vaultyard");
            snapshots(&mut registry, all, Timestamp::from_second(1000).unwrap());
            let mut text = String::new();
            encode(&mut text, &registry).unwrap();
            text
        };
        let all = [
            kept("1970-01-01T00:02:00Z", true, None),
            kept("1970-01-01T00:03:00Z", false, None),
            kept("1970-01-01T00:01:00Z", true, None),
            kept("1970-01-01T00:04:00Z", true, Some("it is cut off")),
            kept("1971-01-01T00:00:00Z", true, None),
        ];
        let encoded = text(&all);
        for line in [
            "vaultyard_snapshot_taken_timestamp_seconds 180",
            "vaultyard_snapshot_proven_timestamp_seconds 120",
        ] {
            assert!(encoded.contains(line), "{encoded}");
        }
        assert!(!text(&all[1..2]).contains("proven_timestamp"));
        assert!(!text(&[]).contains("snapshot"));
    }

    #[test]
    fn the_metrics_that_alerts_query_exist() {
        let leader = text(Some(State::Active));
        for line in ["vaultyard_server_sealed 0", "vaultyard_server_leader 1"] {
            assert!(leader.contains(line), "{leader}");
        }
        let mut registry = Registry::with_prefix("vaultyard");
        let corrected = Counter::default();
        corrected.inc();
        controller(&mut registry, "vault-cluster-controller", true, &corrected);
        room(&mut registry, Some(7));
        let mut encoded = String::new();
        encode(&mut encoded, &registry).unwrap();
        for line in [
            "vaultyard_controller_leads{lease=\"vault-cluster-controller\"} 1",
            "vaultyard_drift_corrected_total 1",
            "vaultyard_server_volume_free_bytes 7",
        ] {
            assert!(encoded.contains(line), "{encoded}");
        }
        assert!(text(Some(State::Sealed)).contains("vaultyard_server_sealed 1"));
        assert!(text(None).contains("vaultyard_server_sealed 1"));
    }
}
