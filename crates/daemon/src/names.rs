//! Publishes the cluster's records to the embedded DNS server whenever they change.

use tokio::sync::watch;
use vaultyard_api as api;
use vaultyard_dns::{Facts, Handle, Records, Zone};
use vaultyard_model::observed::{Observed, State};
use vaultyard_model::{Cluster, Layout};

/// Returns the input for the DNS records, given this observation.
pub fn facts(cluster: &Cluster, layout: &Layout, seen: Option<&Observed>) -> Facts {
    let follows = |seen: &Observed| {
        let standby = |(name, of_it): (_, &vaultyard_model::observed::ServerSeen)| {
            (of_it.state() == Some(State::Standby)).then_some(name)
        };
        seen.servers.iter().filter_map(standby).cloned().collect()
    };
    Facts {
        zone: cluster.dns.zone.clone(),
        host: cluster.dns.host.clone(),
        additional_hosts: cluster.dns.additional_hosts.clone(),
        dns: layout.dns.ip(),
        proxy: layout.proxy,
        servers: layout.servers.iter().map(|place| (place.name.clone(), place.api)).collect(),
        leader: seen.and_then(Observed::leader).cloned(),
        standbys: seen.map(follows).unwrap_or_default(),
    }
}

/// Publishes the records for each observation, forever.
pub(crate) async fn publish(
    cluster: Cluster,
    layout: Layout,
    mut observed: watch::Receiver<Option<Observed>>,
    handle: Handle,
    list: watch::Sender<Vec<api::Record>>,
) {
    loop {
        let seen = observed.borrow_and_update().clone();
        // Until the first observation, keep what the previous loop published.
        let news = seen.is_some() || list.borrow().is_empty();
        // The names were validated when the server was bound, and a leader change adds none.
        if news && let Ok(records) = Records::new(&facts(&cluster, &layout, seen.as_ref())) {
            let changed = handle.publish(records);
            if changed || list.borrow().is_empty() {
                list.send_replace(listed(&handle.zone()));
            }
        }
        if observed.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

fn listed(zone: &Zone) -> Vec<api::Record> {
    let record = |(name, record): (&_, &vaultyard_dns::records::Record)| {
        let text = record.data.to_string();
        let (kind, value) = text.split_once(' ').unwrap_or((&text, ""));
        api::Record {
            name: ToString::to_string(name),
            ttl: record.ttl,
            kind: kind.to_owned(),
            value: value.to_owned(),
            published: None,
        }
    };
    zone.records().iter().map(record).collect()
}

/// Returns a zone's first serial number, which increases across restarts.
pub(crate) fn first_serial(now: jiff::Timestamp) -> u32 {
    // RFC 1982 arithmetic wraps; only the low bits matter.
    (now.as_second() & i64::from(u32::MAX)) as u32
}
