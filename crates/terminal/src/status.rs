//! The status of a cluster as a table.

use std::time::Duration;

use jiff::Timestamp;
use vaultyard_api::{Condition, Listed, Role, Server, Status};
use vaultyard_model::bytes::Rounded;
use vaultyard_model::duration::Short;
use vaultyard_model::status::ConditionType;

use super::{or_dash, table};

pub(crate) use vaultyard_admin::changes::state;

/// Formats the output of `vaultyard status`.
pub fn show(status: &Status, now: Timestamp) -> String {
    let mut text = format!(
        "{} ({}): {}\n{}\n\nAddress  {}\n",
        status.name, status.target, status.phase, status.reason, status.address
    );
    // `ProductionReady` already mentions the keys.
    let whole =
        status.conditions.iter().any(|condition| condition.kind == ConditionType::ProductionReady);
    let said = |condition: &&Condition| {
        !(whole && condition.kind == ConditionType::KeyBesideData)
            && condition.message != status.reason
    };
    for condition in status.conditions.iter().filter(said).filter(|it| it.needs_attention()) {
        text.push_str(&format!("Note     {}\n", condition.message));
    }
    let plugins = status
        .conditions
        .iter()
        .filter(|it| it.kind == ConditionType::PluginsRunning && !it.needs_attention());
    for plugin in plugins.flat_map(|it| it.message.split("; ")) {
        text.push_str(&format!("Plugin   {plugin}\n"));
    }
    if let Some(kept) = &status.snapshots {
        text.push_str(&format!("Snapshot {}\n", snapshots(kept, now)));
    }
    text.push_str(&storage(&status.servers));
    text.push('\n');
    text.push_str(&servers(&status.servers, now));
    let troubled: Vec<_> =
        status.controllers.iter().filter(|controller| !controller.ready).collect();
    if !troubled.is_empty() {
        text.push('\n');
    }
    for controller in troubled {
        let error = controller.last_error.as_deref().unwrap_or("has not started yet");
        text.push_str(&format!("{}: {error}\n", controller.name));
    }
    text
}

/// Returns the lines about the largest server's storage and the leader's counts, as far as they are known.
fn storage(servers: &[Server]) -> String {
    let mut text = String::new();
    let sized =
        servers.iter().filter_map(|it| Some((it.storage?.size_bytes?, it.storage?, &it.name)));
    if let Some((size, storage, name)) = sized.max_by_key(|(size, ..)| *size) {
        let unused = storage.reclaimable_bytes.map(|it| format!(", {} reclaimable", Rounded(it)));
        let largest = if servers.len() > 1 { format!(" (largest: {name})") } else { String::new() };
        text += &format!("Storage  {}{}{largest}\n", Rounded(size), unused.unwrap_or_default());
    }
    let leader = servers.iter().find(|it| it.role == Role::Leader).and_then(|it| it.storage);
    if let Some((leases, tokens)) = leader.and_then(|it| Some((it.leases?, it.tokens))) {
        let tokens = tokens.map_or("not counted yet".to_owned(), |count| count.to_string());
        text += &format!("Leases   {leases}\nTokens   {tokens}\n");
    }
    text
}

/// Describes the age of the newest snapshot, and of the newest that passed a restore test.
fn snapshots(all: &[Listed], now: Timestamp) -> String {
    let Some(newest) = all.iter().filter_map(Listed::taken_at).max() else {
        return "none".to_owned();
    };
    let proven = all.iter().filter(|it| it.proven.is_some()).filter_map(Listed::taken_at).max();
    let newest = format!("{} old", age(newest, now));
    match proven {
        None => format!("{newest}; none is restore-tested"),
        Some(proven) => {
            format!("{newest}; the newest restore-tested one is {} old", age(proven, now))
        }
    }
}

/// Formats the time since `at`, in whole seconds.
pub fn age(at: Timestamp, now: Timestamp) -> String {
    let passed = Duration::try_from(now.duration_since(at)).unwrap_or_default();
    match passed.as_secs() {
        seconds @ 0..=9 => format!("{seconds}s"),
        _ => Short(passed).to_string(),
    }
}

fn servers(servers: &[Server], now: Timestamp) -> String {
    let headings = [
        "SERVER",
        "ZONE",
        "ADDRESS",
        "VERSION",
        "STATE",
        "ROLE",
        "VOTER",
        "APPLIED",
        "CERTIFICATE",
    ];
    let row = |server: &Server| {
        vec![
            server.name.clone(),
            or_dash(server.zone.as_ref()),
            server.address.clone(),
            or_dash(server.version.as_ref()),
            state(server).to_owned(),
            server.role.to_string(),
            server.voter.map_or("-", |voter| if voter { "yes" } else { "no" }).to_owned(),
            or_dash(server.applied_index),
            server
                .certificate
                .as_ref()
                .map_or_else(|| "-".to_owned(), |it| left(&it.not_after, now)),
        ]
    };
    table(&headings, servers.iter().map(row).collect())
}

/// Formats the time until `moment`, or "expired".
pub fn left(moment: &str, now: Timestamp) -> String {
    let Ok(moment) = moment.parse::<Timestamp>() else { return moment.to_owned() };
    match Duration::try_from(moment.duration_since(now)) {
        Ok(left) => Short(left).to_string(),
        Err(_) => "expired".to_owned(),
    }
}

/// Formats the reasons why one server, or every server, is unhealthy.
pub fn why(status: &Status, only: Option<&str>) -> String {
    let mut text = String::new();
    for server in status.servers.iter().filter(|it| only.is_none_or(|only| only == it.name)) {
        if server.why.is_empty() {
            text.push_str(&format!("{}: healthy ({})\n", server.name, server.role));
        }
        for reason in &server.why {
            text.push_str(&format!("{}: {reason}\n", server.name));
        }
        if let Some(end) = &server.last_end {
            text.push_str(&format!(
                "{}: its process last exited at {} ({})\n",
                server.name, end.at, end.reason
            ));
        }
    }
    if let Some(pause) = status.pause() {
        text.push_str(&format!("{}: {}\n", status.name, pause.message));
    }
    if only.is_none() {
        text.push_str(&format!("{}: {}: {}\n", status.name, status.phase, status.reason));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kept(taken: &str, proven: bool) -> Listed {
        Listed {
            name: String::new(),
            bytes: 1,
            fault: None,
            taken: Some(taken.to_owned()),
            server: None,
            version: None,
            scheduled: false,
            proven: proven.then(|| taken.to_owned()),
            bucket: None,
        }
    }

    #[test]
    fn the_largest_storage_and_the_leaders_counts_are_shown() {
        let server = |name: &str, role: &str, storage: serde_json::Value| {
            let server = serde_json::json!({"name": name, "address": "", "role": role, "why": [], "storage": storage});
            serde_json::from_value::<Server>(server).unwrap()
        };
        let servers = [
            server(
                "vault-0",
                "standby",
                serde_json::json!({"sizeBytes": 3 << 29, "reclaimableBytes": 512}),
            ),
            server("vault-1", "leader", serde_json::json!({"sizeBytes": 1 << 20, "leases": 12})),
            server("vault-2", "none", serde_json::Value::Null),
        ];
        let lines = "Storage  1.5 GiB, 0.5 KiB reclaimable (largest: vault-0)\nLeases   12\nTokens   not counted yet\n";
        assert_eq!(storage(&servers), lines);
        assert_eq!(storage(&servers[2..]), "");
    }

    #[test]
    fn the_newest_snapshot_and_the_newest_verified_one_are_shown() {
        let now = "2026-11-30T12:00:00Z".parse().unwrap();
        let (old, new) = ("2026-11-30T10:00:00Z", "2026-11-30T11:48:00Z");
        assert_eq!(snapshots(&[], now), "none");
        let unproven = snapshots(&[kept(new, false), kept(old, false)], now);
        assert_eq!(unproven, "12m0s old; none is restore-tested");
        let proven = snapshots(&[kept(old, true), kept(new, false)], now);
        assert_eq!(proven, "12m0s old; the newest restore-tested one is 2h0m old");
    }
}
