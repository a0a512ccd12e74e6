//! A cluster with default settings, and its observed state when healthy.

#![allow(clippy::unwrap_used, reason = "test fixtures with valid constants")]

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_model::cluster::{
    Audit, Certificates, Checksum, Dns, DnsPolicy, DnsProvider, Encryption, ImageReference, Images,
    Ingress, Issuer, Keys, Kubernetes, Monitoring, Ownership, Plugin, PluginKind, PluginName,
    PluginPin, PluginSource, PrivateCa, Proxy, Replicas, Resources, Servers, SettingsSpec,
    Snapshots, Store,
};
use vaultyard_model::mount::{Mount, Purpose};
use vaultyard_model::observed::{
    Health, LeaderSeen, Observed, Peer, Probe, ProcessSeen, ServerSeen, State,
};
use vaultyard_model::{Cluster, ClusterName, DnsName, Namespace, Software, Value, Version};

/// Returns the observed state of a healthy [`cluster`] of this size. The first server is the leader.
///
/// # Panics
/// Does not panic: the sample values are valid.
pub fn observed(replicas: u8) -> Observed {
    let at = Timestamp::from_second(1_800_000_000).unwrap();
    let declared = cluster(1);
    let server = |ordinal: u8| {
        let state = if ordinal == 0 { State::Active } else { State::Standby };
        let seen = ServerSeen {
            process: ProcessSeen::Running { pid: 100 + u32::from(ordinal), since: at },
            health: Ok(Health { state, version: Some(declared.servers.version.clone()) }),
            raft: Some(LeaderSeen {
                is_self: ordinal == 0,
                leader_address: "https://127.0.0.11:8200".to_owned(),
                committed: 1_000,
                applied: 1_000,
            }),
            reached: true,
            last_end: None,
            free_bytes: Some(1 << 30),
            usage: None,
        };
        (declared.name.server(ordinal), seen)
    };
    let peer =
        |ordinal| Peer { server: declared.name.server(ordinal), voter: true, leader: ordinal == 0 };
    Observed {
        at,
        uptime: Duration::ZERO,
        servers: (0..replicas).map(server).collect(),
        peers: Some((0..replicas).map(peer).collect()),
        probe: Probe::Read(Duration::from_millis(1)),
        elections_won: [].into(),
    }
}

/// Returns a default cluster of this size.
///
/// # Panics
/// Panics if the number of replicas is invalid.
pub fn cluster(replicas: u64) -> Cluster {
    let lifetime = Duration::from_secs(720 * 3600);
    Cluster {
        name: ClusterName::new("vault").unwrap(),
        namespace: Namespace::new("vault").unwrap(),
        servers: Servers {
            software: Software::OpenBao,
            version: Version::new("2.7.2").unwrap(),
            binary: None,
            replicas: Replicas::new(replicas).unwrap(),
            zones: Vec::new(),
            bucket: None,
            volume_bytes: 10 << 30,
            performance_multiplier: 1,
            storage_class: None,
            configuration: Value::empty_map(),
            environment: BTreeMap::new(),
            plugins: Vec::new(),
            account_annotations: BTreeMap::new(),
            resources: Resources::default(),
        },
        audit: Audit::default(),
        settings: SettingsSpec::default(),
        images: Images::default(),
        seal: None,
        former_seal: None,
        keys: Keys {
            shares: 5,
            threshold: 3,
            encryption: Encryption::Local,
            former_encryption: None,
            store: Store::Directory { path: None },
            files_secret: None,
        },
        snapshots: Snapshots {
            interval: None,
            retain: 7,
            restore_test: None,
            store: Store::Directory { path: None },
        },
        certificates: Certificates {
            given: None,
            ca_bundle: None,
            backup: false,
            servers: PrivateCa { lifetime },
            public: Issuer::PrivateCa(PrivateCa { lifetime }),
        },
        dns: Dns {
            zone: DnsName::new("vault.test").unwrap(),
            host: DnsName::new("vault.vault.test").unwrap(),
            additional_hosts: Vec::new(),
            provider: DnsProvider::Embedded,
            account_annotations: [].into(),
            policy: DnsPolicy::UpsertOnly,
            sources: Vec::new(),
            ownership: Ownership::default(),
        },
        ingress: Ingress {
            service: Default::default(),
            proxy: Proxy {
                max_in_flight: 40,
                hold: Duration::from_secs(30),
                max_held: 1000,
                max_held_bytes: 64 << 20,
                trusted_proxies: Vec::new(),
                proxy_protocol: false,
                open: Vec::new(),
            },
            front: None,
            exposure: None,
        },
        monitoring: Monitoring::default(),
        kubernetes: Kubernetes::default(),
    }
}

/// Returns a plugin from an image. Each version has a different checksum.
pub fn plugin(kind: PluginKind, name: &str, major: u8) -> Plugin {
    let image =
        ImageReference::new(&format!("registry.example.com:5000/{name}")).expect("an image");
    Plugin {
        kind,
        name: PluginName::new(name).expect("a name"),
        version: Version::new(&format!("{major}.0.0")).expect("a version"),
        pin: PluginPin::Binary(
            Checksum::new(&format!("{major:02x}").repeat(32)).expect("a checksum"),
        ),
        source: PluginSource::Image { name: image, file: None, plain_http: false },
        arguments: Vec::new(),
        environment: Vec::new(),
    }
}

/// Returns a mount of a built-in plugin in the root namespace.
pub fn mount(path: &str, purpose: Purpose, kind: &str) -> Mount {
    let [namespace, version, running_checksum, uuid] = Default::default();
    let [path, kind, running_version] = [path, kind, "v2.6.2+builtin.bao"].map(str::to_owned);
    Mount { namespace, path, purpose, kind, version, running_version, running_checksum, uuid }
}
