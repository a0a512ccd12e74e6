//! The metrics of one server: Vaultyard's gauges, followed by the server's own metrics.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderValue, Response, header};
use http_body_util::Full;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;
use tokio::time::timeout;
use vaultyard_model::ServerName;
use vaultyard_model::observed::{Observed, ServerSeen, State};
use vaultyard_model::storage::StorageUsage;
use vaultyard_vault::Client;

/// The format of the servers. Their counters lack the suffix `_total`, which OpenMetrics requires.
const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";
/// The timeout for a request to the server. It is half of Prometheus' default scrape timeout, so that the gauges of a
/// hung server are still scraped.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The state of one server at a scrape.
pub struct ServerSample<'a> {
    /// The server's name.
    pub name: &'a ServerName,
    /// The last observation of the cluster.
    pub observed: Option<&'a Observed>,
    /// The last measurement of its storage.
    pub usage: Option<StorageUsage>,
    /// The size of the file system that holds its data, in bytes.
    pub volume_bytes: Option<u64>,
}

/// Returns the size of the file system that holds `data`, in bytes.
pub fn volume_bytes(data: &Path) -> Option<u64> {
    let disk = rustix::fs::statvfs(data).ok()?;
    Some(disk.f_blocks.saturating_mul(disk.f_frsize))
}

impl ServerSample<'_> {
    fn seen(&self) -> Option<&ServerSeen> {
        self.observed?.servers.get(self.name)
    }

    fn is_leader(&self) -> bool {
        self.seen().and_then(ServerSeen::state) == Some(State::Active)
    }

    /// Registers the gauges whose values are known. A server that does not respond counts as sealed.
    pub(super) fn register(&self, registry: &mut Registry, generates_root: Option<bool>) {
        let (seen, usage) = (self.seen(), self.usage.unwrap_or_default());
        let sealed = !seen.and_then(ServerSeen::state).is_some_and(State::is_unsealed);
        let serves = self.is_leader() && self.observed.is_some_and(Observed::serves);
        let free = seen.and_then(|seen| seen.free_bytes);
        for (name, help, value) in [
            ("sealed", "Whether the server is sealed or does not respond", Some(sealed.into())),
            ("leader", "Whether the server is the leader", Some(self.is_leader().into())),
            (
                "serving",
                "Whether the server is the leader and a test read succeeds",
                Some(serves.into()),
            ),
            (
                "generating_root",
                "Whether the leader has a root token generation in progress",
                generates_root.map(u64::from),
            ),
            ("volume_free_bytes", "Free space on the server's volume", free),
            ("volume_size_bytes", "The size of the server's volume", self.volume_bytes),
            ("storage_bytes", "The disk space of the server's Raft databases", usage.size_bytes),
            (
                "storage_reclaimable_bytes",
                "The part of the Raft databases that holds no data",
                usage.reclaimable_bytes,
            ),
            ("tokens", "The cluster's service tokens, as counted by the leader", usage.tokens),
        ] {
            let Some(value) = value else { continue };
            let gauge = ConstGauge::new(i64::try_from(value).unwrap_or(i64::MAX));
            registry.register(format!("server_{name}"), help, gauge);
        }
        if let Some(version) = seen.and_then(ServerSeen::version) {
            let info = Family::<[(&str, String); 1], Gauge>::default();
            info.get_or_create(&[("version", version.to_string())]).set(1);
            registry.register("server_info", "The version that the server reports", info);
        }
    }

    /// Responds to a scrape with `registry`, these gauges, and the metrics of the server at `socket` if it responds.
    pub async fn respond(&self, mut registry: Registry, socket: &Path) -> Response<Full<Bytes>> {
        let client = Client::unix(socket.to_owned());
        let generates_root = async {
            // A standby would forward the request to the leader.
            self.is_leader().then_some(())?;
            timeout(TIMEOUT, client.is_generating_root()).await.ok()?.ok()
        };
        let (own, generates_root) =
            tokio::join!(timeout(TIMEOUT, client.metrics()), generates_root);
        self.register(&mut registry, generates_root);
        let own = own.ok().and_then(Result::ok).unwrap_or_default();
        let mut response = Response::new(Full::from(prometheus_text(&registry) + &own));
        let format = HeaderValue::from_static(PROMETHEUS_TEXT);
        response.headers_mut().insert(header::CONTENT_TYPE, format);
        response
    }
}

/// Encodes a registry in the Prometheus text format. Unlike OpenMetrics, that has no end marker, and describes a
/// counter under the name of its samples.
fn prometheus_text(registry: &Registry) -> String {
    let mut text = String::new();
    // Writing to a string cannot fail.
    encode(&mut text, registry).ok();
    let mut converted = text.replace("# EOF\n", "");
    let counters =
        text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.strip_suffix(" counter"));
    for name in counters {
        for kind in ["HELP", "TYPE"] {
            converted =
                converted.replace(&format!("# {kind} {name} "), &format!("# {kind} {name}_total "));
        }
    }
    converted
}

#[cfg(test)]
mod tests {
    use http_body_util::BodyExt;
    use prometheus_client::metrics::counter::Counter;
    use vaultyard_model::observed::Probe;
    use vaultyard_testkit::sample;

    use super::*;

    /// Scrapes a server whose socket does not exist.
    async fn scrape(observed: Option<&Observed>, ordinal: u8) -> String {
        let name = sample::cluster(3).name.server(ordinal);
        let sample = ServerSample { name: &name, observed, usage: None, volume_bytes: Some(7) };
        let folder = tempfile::tempdir().unwrap();
        let response = sample.respond(Registry::default(), &folder.path().join("socket")).await;
        String::from_utf8(response.into_body().collect().await.unwrap().to_bytes().into()).unwrap()
    }

    #[tokio::test]
    async fn the_gauges_are_served_without_the_server() {
        let healthy = sample::observed(3);
        let unread = Observed { probe: Probe::NotTried, ..healthy.clone() };
        for (observed, ordinal, [sealed, leader, serving]) in [
            (Some(&healthy), 0, [0, 1, 1]),
            (Some(&healthy), 1, [0, 0, 0]),
            (Some(&unread), 0, [0, 1, 0]),
            (None, 0, [1, 0, 0]),
        ] {
            let text = scrape(observed, ordinal).await;
            for (name, value) in [
                ("sealed", sealed),
                ("leader", leader),
                ("serving", serving),
                ("volume_size_bytes", 7),
            ] {
                assert!(text.contains(&format!("\nserver_{name} {value}\n")), "{name}: {text}");
            }
            assert!(!text.contains("generating_root"), "{text}");
        }
    }

    #[test]
    fn a_counter_is_described_under_the_name_of_its_samples() {
        let mut registry = Registry::default();
        registry.register("gaps", "Gaps", Counter::<u64>::default());
        let expected = "# HELP gaps_total Gaps.\n# TYPE gaps_total counter\ngaps_total 0\n";
        assert_eq!(prometheus_text(&registry), expected);
    }
}
