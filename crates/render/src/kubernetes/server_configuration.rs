//! The configuration file of a server in a pod. It has the format of [`mod@crate::server_configuration`], with
//! different paths and addresses.

use std::net::SocketAddr;
use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use vaultyard_model::cluster::Seal;
use vaultyard_model::layout::{API_PORT, CLUSTER_PORT};
use vaultyard_model::{Cluster, ServerName, Value};

use super::names::Names;
use super::{pod, server_pod};
use crate::server_configuration::{
    Endpoints, Owner, Paths, ProxyListener, configuration, restarting,
};

/// The file that `prepare` writes and the server reads.
pub const FILE: &str = "/vaultyard/run/server.json";

/// The name of the file, next to the unix socket, to which the server copies its log. Only kubelet sees the server's
/// output, and the unsealer needs the reason when every request fails.
pub const LOG_FILE: &str = "server.log";
/// The log is in memory, so it is rotated at this size.
const LOG_BYTES: i64 = 512 << 10;

/// The name of the forwarding CA's file, both in the servers' Secret and next to [`FILE`].
pub const FORWARDING_CA: &str = "forwarding-ca.crt";
/// The header in which proxies forward a client's certificate (RFC 9440). Only the listener for proxies reads it, so
/// its name need not be secret.
pub const CERTIFICATE_HEADER: &str = "Client-Cert";

/// Where `prepare` puts plugins: on the volume, so that a server starts without their registry.
pub const PLUGINS_FOLDER: &str = "/vaultyard/data/declared-plugins";

/// The owner of the socket, unless the platform assigns another user.
pub(super) const DEFAULT_OWNER: Owner = Owner { user: pod::USER, group: pod::USER };

/// Returns a server's paths, which are the same in all pods.
pub fn paths() -> Paths {
    let run = |file: &str| format!("{}/{file}", server_pod::RUN_FOLDER);
    Paths {
        data: format!("{}/data", server_pod::DATA_FOLDER),
        tls_certificate: run("tls.crt"),
        tls_key: run("tls.key"),
        certificate_authority: run("ca.pem"),
        admin_socket: run("admin.sock"),
        plugins: None,
        plugin_checksums: [].into(),
    }
}

/// Renders the configuration of this pod's server. It has no `retry_join`: pods start slowly, and a server that joins
/// automatically just as the unsealer joins it fails at the second attempt and hangs.
///
/// Only the listener for proxies trusts forwarded client information.
pub fn server_configuration(
    cluster: &Cluster,
    server: &ServerName,
    paths: &Paths,
    owner: Owner,
) -> String {
    let names = Names::for_cluster(cluster);
    let own = server.ordinal();
    let url = |ordinal, port| format!("https://{}:{port}", names.server_host(ordinal));
    let endpoints = Endpoints {
        node: server.to_string(),
        api: url(own, API_PORT),
        cluster: url(own, CLUSTER_PORT),
        // This is dual-stack, and IPv4 on a node without IPv6. With 0.0.0.0, the servers would use only IPv4.
        listen_api: format!("[::]:{API_PORT}"),
        listen_cluster: format!("[::]:{CLUSTER_PORT}"),
        others: Vec::new(),
        believed: Vec::new(),
        proxies: Some(ProxyListener {
            listen: format!("[::]:{}", pod::FORWARDING),
            listen_cluster: format!("127.0.0.1:{}", pod::FORWARDING + 1),
            authority: format!("{}/{FORWARDING_CA}", server_pod::RUN_FOLDER),
            header: CERTIFICATE_HEADER,
        }),
        certificates: None,
    };
    written(&with_log_file(cluster, paths), &endpoints, paths, owner)
}

/// Adds the settings for [`LOG_FILE`]. A document cannot set `log_file`.
fn with_log_file(cluster: &Cluster, paths: &Paths) -> Cluster {
    let mut cluster = cluster.clone();
    if let Value::Map(settings) = &mut cluster.servers.configuration {
        let file = Path::new(&paths.admin_socket).with_file_name(LOG_FILE);
        settings.extend([
            ("log_file".to_owned(), Value::Text(file.display().to_string())),
            ("log_rotate_bytes".to_owned(), Value::Integer(LOG_BYTES)),
            ("log_rotate_max_files".to_owned(), Value::Integer(1)),
        ]);
    }
    cluster
}

/// Renders the configuration, with the seal's files at their mount path.
fn written(cluster: &Cluster, endpoints: &Endpoints, paths: &Paths, owner: Owner) -> String {
    let folder = Path::new(server_pod::SEAL_FILES_FOLDER);
    let moved = |seal: &Option<Seal>| seal.as_ref().map(|seal| seal.with_files_in(folder));
    let (seal, former_seal) = (moved(&cluster.seal), moved(&cluster.former_seal));
    let cluster = Cluster { seal, former_seal, ..cluster.clone() };
    let declared = (!cluster.servers.plugins.is_empty()).then(|| PLUGINS_FOLDER.to_owned());
    let paths = Paths { plugins: paths.plugins.clone().or(declared), ..paths.clone() };
    configuration(&cluster, endpoints, &paths, owner)
}

/// Renders the configuration of a temporary server, which is reachable only within the pod. If its data is for the
/// server `successor`, it advertises that server's node ID and addresses.
pub fn throw_away(
    cluster: &Cluster,
    successor: Option<&ServerName>,
    paths: &Paths,
    api: SocketAddr,
    raft: SocketAddr,
    owner: Owner,
) -> String {
    let names = Names::for_cluster(cluster);
    let url = |here: SocketAddr, port| match successor {
        Some(server) => format!("https://{}:{port}", names.server_host(server.ordinal())),
        None => format!("https://{here}"),
    };
    let endpoints = Endpoints {
        node: successor.map_or_else(|| "throw-away".to_owned(), ServerName::to_string),
        api: url(api, API_PORT),
        cluster: url(raft, CLUSTER_PORT),
        listen_api: api.to_string(),
        listen_cluster: raft.to_string(),
        others: Vec::new(),
        believed: Vec::new(),
        proxies: None,
        certificates: None,
    };
    written(cluster, &endpoints, paths, owner)
}

/// Returns a hexadecimal hash of the shared settings that require a restart.
pub fn configuration_hash(cluster: &Cluster) -> String {
    let shared = Endpoints {
        node: String::new(),
        api: String::new(),
        cluster: String::new(),
        listen_api: format!("0.0.0.0:{API_PORT}"),
        listen_cluster: format!("0.0.0.0:{CLUSTER_PORT}"),
        others: Vec::new(),
        believed: Vec::new(),
        // It changes only with the images, which replace the pods anyway.
        proxies: None,
        certificates: None,
    };
    let shared = written(cluster, &shared, &paths(), DEFAULT_OWNER);
    hash(&restarting(&shared).unwrap_or(shared))
}

/// Returns the SHA-256 of a text in hexadecimal.
pub(super) fn hash(text: &str) -> String {
    digest(&SHA256, text.as_bytes()).as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use vaultyard_model::Value;

    use super::*;
    use crate::sample;

    #[test]
    fn servers_in_pods_join_each_other_by_name() {
        let cluster = sample::cluster(3);
        let text = server_configuration(&cluster, &cluster.name.server(1), &paths(), DEFAULT_OWNER);
        sample::golden("kubernetes/server-2-of-3.json", &text);
    }

    #[test]
    fn only_the_listener_that_requires_a_proxys_certificate_trusts_forwarded_headers() {
        let cluster = sample::cluster(1);
        let text = server_configuration(&cluster, &cluster.name.server(0), &paths(), DEFAULT_OWNER);
        let all: serde_json::Value = serde_json::from_str(&text).unwrap();
        let listeners = all["listener"].as_array().unwrap().iter();
        let trusting: Vec<_> =
            listeners.filter(|it| it.to_string().contains("x_forwarded")).collect();
        let [only] = trusting[..] else { panic!("{trusting:?}") };
        assert_eq!(only["tcp"]["tls_require_and_verify_client_cert"], true);
        assert_eq!(only["tcp"]["tls_client_ca_file"], "/vaultyard/run/forwarding-ca.crt");
    }

    #[test]
    fn a_temporary_server_listens_within_the_pod_and_joins_no_cluster() {
        let [api, raft] = [1, 2].map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        let paths = Paths { data: "/elsewhere/data".to_owned(), ..paths() };
        let text = throw_away(&sample::cluster(3), None, &paths, api, raft, DEFAULT_OWNER);
        let all: serde_json::Value = serde_json::from_str(&text).unwrap();
        let tcp = &all["listener"][0]["tcp"];
        assert_eq!(
            (&tcp["address"], &tcp["cluster_address"]),
            (&"127.0.0.1:1".into(), &"127.0.0.1:2".into())
        );
        let raft = &all["storage"]["raft"];
        assert_eq!(
            (&raft["path"], raft["retry_join"].is_null()),
            (&"/elsewhere/data".into(), true)
        );
    }

    #[test]
    fn the_hash_changes_only_with_settings_that_require_a_restart() {
        let hash = configuration_hash(&sample::cluster(3));
        assert_eq!(hash.len(), 64);
        assert_eq!(hash, configuration_hash(&sample::cluster(5)));
        let with = |key: &str, value: &str| {
            let mut changed = sample::cluster(3);
            let entry = (key.to_owned(), Value::Text(value.to_owned()));
            changed.servers.configuration = Value::Map([entry].into_iter().collect());
            configuration_hash(&changed)
        };
        assert_eq!(hash, with("log_level", "debug"));
        assert_ne!(hash, with("max_lease_ttl", "24h"));
    }
}
