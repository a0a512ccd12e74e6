//! Cross-field validation: rules that reject combinations of individually valid fields.

mod audit;
mod certificates;
mod delivery;
mod environment;
mod extras;
mod hosts;
mod ingress;
mod keys;
mod kubernetes;
mod monitoring;
mod plugins;
mod resources;
mod seal;
mod service;
mod snapshots;
mod storage;

use vaultyard_model::cluster::Replicas;
use vaultyard_model::cluster::reloaded;
use vaultyard_model::{ClusterName, DnsName};

use crate::Target;
use crate::document::{Dns, Servers, Software, VaultCluster};
use crate::finding::Problem;
use crate::node::{Entry, Node, Scalar, field};
use crate::owned;
use crate::report::Report;

pub use delivery::DeliveryRule;
pub(crate) use delivery::{pipeline, verification};

/// A violated cross-field rule.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Rule {
    /// The threshold exceeds the number of shares.
    #[error("threshold ({threshold}) must not exceed shares ({shares})")]
    ThresholdAboveShares {
        /// `spec.keys.threshold`
        threshold: u8,
        /// `spec.keys.shares`
        shares: u8,
    },
    /// Any one of several shares would unseal a server.
    #[error("threshold cannot be 1 with {shares} shares: each share would be the whole key")]
    ThresholdOfOne {
        /// `spec.keys.shares`
        shares: u8,
    },
    /// Permission to delete snapshots would also cover the keys.
    #[error("permission to delete snapshots in {snapshots} would also cover the keys in {keys}")]
    SnapshotsAmongKeys {
        /// The prefix of the snapshots.
        snapshots: String,
        /// The prefix of the keys.
        keys: String,
    },
    /// An audit device cannot work as declared.
    #[error("{why}")]
    InvalidAuditDevice {
        /// The violated requirement.
        why: &'static str,
    },
    /// The audit files would leave too little space for the data.
    #[error("the audit files ({files}) must not exceed half of the volume ({volume})")]
    AuditFillsVolume {
        /// The size of all audit files.
        files: String,
        /// The size of the volume.
        volume: String,
    },
    /// No recipient is declared, so the shares could not be decrypted.
    #[error("age requires at least one recipient")]
    NoRecipients,
    /// Data keys would be sent unencrypted.
    #[error("the transit address must use https: data keys are sent to it")]
    TransitInTheClear,
    /// The seal is not built into the server binary.
    #[error("OpenBao {version} requires a plugin for the {seal} seal, but none is declared")]
    SealInPlugin {
        /// The seal type.
        seal: &'static str,
        /// `spec.servers.version`
        version: String,
    },
    /// The declared servers do not support the feature.
    #[error("requires OpenBao {since} or later")]
    NeedsOpenBao {
        /// The first version that supports it.
        since: &'static str,
    },
    /// A plugin entry is invalid.
    #[error("a plugin {why}")]
    NoPlugin {
        /// The violated requirement.
        why: &'static str,
    },
    /// The setting conflicts with the plugin settings that Vaultyard manages.
    #[error("is set by Vaultyard when spec.servers.plugins is used")]
    SetForPlugins,
    /// The file cannot be stored in a Secret.
    #[error("the file name {name:?} is not a valid Secret key")]
    NotAnEntry {
        /// The file name.
        name: String,
    },
    /// Two files would have the same key in the Secret.
    #[error("two files in the same Secret are named {name:?}")]
    SameEntry {
        /// The file name.
        name: String,
    },
    /// Vault needs an explicit version, because the default is an OpenBao version.
    #[error("Vault has no default version")]
    NoVersionOfVault,
    /// Both `seal` and `formerSeal` are set.
    #[error("seal and formerSeal are mutually exclusive")]
    TwoSeals,
    /// OpenBao does not support bucket storage.
    #[error("OpenBao does not support bucket storage")]
    NoBucketOfOpenBao,
    /// Snapshots are configured with bucket storage, but require Raft.
    #[error("snapshots are not supported with bucket storage")]
    NoSnapshotsOfBucket,
    /// Emptying or restoring the data bucket would also affect the keys.
    #[error("the bucket {bucket} is reserved for the servers' data")]
    AmongData {
        /// `spec.servers.storage.googleStorage.bucket`
        bucket: String,
    },
    /// The variable name is invalid.
    #[error("{name:?} is not a valid environment variable name")]
    NotAVariable {
        /// The variable name.
        name: String,
    },
    /// The variable would override a server setting or leak secrets.
    #[error("{name} is reserved and cannot be set")]
    OwnedVariable {
        /// The variable name.
        name: String,
    },
    /// The variable takes precedence over the seal's configuration.
    #[error("{name} would override {field}")]
    OverrulesSeal {
        /// The variable name.
        name: String,
        /// The equivalent field.
        field: String,
    },
    /// The API server would reject the Service.
    #[error("{name} requires the type {types}")]
    ServiceType {
        /// The field of `spec.ingress.service`.
        name: &'static str,
        /// The types that support it.
        types: &'static str,
    },
    /// The API server would reject the Service.
    #[error("the class of the load balancer is not a valid name")]
    InvalidLoadBalancerClass,
    /// The target annotation of the Service cannot become DNS records.
    #[error("the target must be one host name, or IP addresses separated by commas")]
    InvalidTarget,
    /// The proxies would take the load balancer's header for the start of a TLS handshake.
    #[error("the load balancer sends the PROXY protocol, which the proxies do not expect")]
    UnexpectedProxyProtocol,
    /// Only the nodes with a proxy accept connections, and the proxies move between nodes.
    #[error("cannot determine the addresses of a NodePort with externalTrafficPolicy: Local")]
    UnknownNodes,
    /// An extra container, volume or mount is invalid.
    #[error("{why}")]
    InvalidExtra {
        /// The violated requirement.
        why: &'static str,
    },
    /// A zone would have no server.
    #[error("the number of zones ({zones}) must not exceed replicas ({replicas})")]
    MoreZonesThanServers {
        /// The number of `spec.servers.zones`.
        zones: usize,
        /// `spec.servers.replicas`
        replicas: u8,
    },
    /// The API server would reject the pods.
    #[error("the request ({request}) must not exceed the limit ({limit})")]
    RequestAboveLimit {
        /// The resource request.
        request: String,
        /// The resource limit.
        limit: String,
    },
    /// The client-facing host name would not resolve.
    #[error("{host} is not in the zone {zone}")]
    HostOutsideZone {
        /// `spec.dns.host`
        host: String,
        /// `spec.dns.zone`
        zone: String,
    },
    /// The client-facing host name collides with a name that Vaultyard assigns.
    #[error("{host} is reserved for {owner}")]
    HostTaken {
        /// `spec.dns.host`
        host: String,
        /// The server or role that uses the name.
        owner: String,
    },
    /// Certificates and DNS records are created only for DNS names.
    #[error("{0} is an IP address, not a host name")]
    HostIsAddress(String),
    /// An additional host name repeats an earlier one.
    #[error("{0} is already a host name of the cluster")]
    HostRepeated(String),
    /// A route of the Gateway API could not list all host names.
    #[error("{0} additional host names are too many")]
    TooManyHosts(usize),
    /// The names in the zone would be longer than DNS allows.
    #[error(
        "the zone is too long: the cluster's DNS names would exceed the limit of 253 characters"
    )]
    ZoneTooLong,
    /// Both an ownership prefix and a suffix are set. external-dns accepts only one.
    #[error("prefix and suffix are mutually exclusive")]
    TwoAffixes,
    /// The `dns-01` challenge has no DNS provider to create its record.
    #[error("dns-01 requires an external DNS provider")]
    NobodyWritesProofs,
    /// The embedded DNS server serves only the cluster's own records.
    #[error("publishing records for other applications requires an external DNS provider")]
    SourcesForNobody,
    /// The listener would conflict with those of the servers.
    #[error("cannot listen on all addresses at port {port}, which local clusters use on loopback")]
    LoopbackPort {
        /// The port of `listenAddress`.
        port: u16,
    },
    /// There is no address to publish.
    #[error("listening on all addresses requires advertiseAddress")]
    NothingToAdvertise,
    /// Other machines could not connect to the published address.
    #[error("advertiseAddress requires listenAddress")]
    AdvertisedButClosed,
    /// The ACME server could not reach a proxy on port 80.
    #[error("http-01 requires an Ingress or a Gateway that routes port 80 to the proxies")]
    NothingAtPort80,
    /// A Gateway's address is in its status, which the cluster's Roles cannot read in other namespaces.
    #[error("cannot determine the address of a Gateway that Vaultyard does not manage")]
    UnknownAddress,
    /// Clients would be served a different certificate.
    #[error("the certificate would never be served: spec.ingress.tls specifies another one")]
    SeenByNobody,
    /// No peer would be trusted to send the PROXY header.
    #[error("proxyProtocol requires trustedProxies: otherwise every connection is refused")]
    NobodyTrusted,
    /// An Ingress and a Gateway would serve the same host name.
    #[error("className and gatewayApi are mutually exclusive")]
    TwoFronts,
    /// The field configures an Ingress or Gateway, but none is declared.
    #[error("{field} requires an Ingress or a Gateway, but none is declared")]
    NothingInFront {
        /// The field name.
        field: &'static str,
    },
    /// The field applies only to Google Cloud load balancers.
    #[error("{field} requires a Google Cloud load balancer, which {class} is not")]
    NotOfGoogle {
        /// The field name.
        field: &'static str,
        /// The class that was given.
        class: String,
    },
    /// The Google Cloud load balancer does not support the field.
    #[error("{field} cannot be used with {class}")]
    NotAtGoogle {
        /// The field name.
        field: &'static str,
        /// The class that was given.
        class: String,
    },
    /// The field configures a Gateway that Vaultyard does not manage.
    #[error("{field} cannot be set for a Gateway that Vaultyard does not manage")]
    OfTheGateway {
        /// The field name.
        field: &'static str,
    },
    /// TLS passthrough is set for an Ingress, which always terminates TLS.
    #[error("an Ingress does not support TLS passthrough")]
    PassthroughOfIngress,
    /// There would be no certificate at all.
    #[error("at least one certificate is required")]
    NoCertificates,
    /// A label or annotation key is invalid.
    #[error("{name:?} is not a valid annotation or label key")]
    NotAKey {
        /// The invalid key.
        name: String,
    },
    /// A label value is invalid.
    #[error("{value:?} is not a valid label value")]
    NotALabel {
        /// The invalid value.
        value: String,
    },
    /// A toleration is invalid.
    #[error("a toleration {why}")]
    NoToleration {
        /// The violated requirement.
        why: &'static str,
    },
    /// An egress rule is invalid.
    #[error("an egress {why}")]
    NoWayOut {
        /// The violated requirement, starting with `peer` or `port`.
        why: &'static str,
    },
    /// Two collectors would scrape the same metrics.
    #[error("podMonitoring and podMonitor are mutually exclusive")]
    TwoCollectors,
    /// A Prometheus that is configured with files is declared next to another collector.
    #[error("prometheus cannot be combined with podMonitoring or podMonitor")]
    PrometheusAndCollector,
    /// A certificate could expire before pods receive its replacement.
    #[error("the lifetime must be at least 10m on Kubernetes: pods receive renewals with a delay")]
    OverBeforeItIsRenewed,
    /// A reloadable setting is invalid. A running server would ignore it, then fail at its next start.
    #[error("the servers cannot start with {name} set to {value}")]
    NoLevel {
        /// The setting.
        name: &'static str,
        /// The invalid value.
        value: String,
    },
    /// The alert rules would never be evaluated.
    #[error("alerts require a metrics collector")]
    AlertsForNobody,
}

/// Checks every rule whose fields are individually valid.
pub(crate) fn check(document: &VaultCluster, root: &Node, target: Target, report: &mut Report<'_>) {
    let mut rules = Rules { root, report };
    rules.keys(&document.spec.keys);
    rules.snapshots(document);
    rules.audit(&document.spec, target);
    rules.plugins(&document.spec.servers);
    rules.seal(&document.spec);
    if target == Target::Kubernetes {
        rules.key_files(&document.spec);
        rules.lifetimes(&document.spec.certificates);
        rules.public_names(&document.spec);
    }
    rules.annotations_at("spec.servers.serviceAccount.annotations");
    rules.annotations_at("spec.dns.serviceAccountAnnotations");
    rules.resources(&document.spec.servers.resources);
    rules.environment(&document.spec);
    rules.extras(document);
    rules.storage(document);
    rules.version(&document.spec.servers);
    rules.zones(&document.spec.servers);
    rules.names(document);
    rules.additional_hosts(document);
    rules.proofs(&document.spec);
    rules.configuration();
    rules.ingress(&document.spec.ingress);
    rules.monitoring(&document.spec.monitoring);
    rules.kubernetes(&document.spec.kubernetes);
}

/// Returns the client-facing host name: `spec.dns.host`, or else the cluster name within the zone. Returns `None` if
/// the name would be too long.
pub(crate) fn host(dns: &Dns, name: &ClusterName, zone: &DnsName) -> Option<DnsName> {
    match &dns.host {
        Some(host) => host.value().ok(),
        None => zone.child(name.as_str()).ok(),
    }
}

struct Rules<'r, 's> {
    root: &'r Node,
    report: &'r mut Report<'s>,
}

impl Rules<'_, '_> {
    /// Adds a finding at the first `involved` field that is set, unless one of them is itself invalid.
    fn broken(&mut self, rule: impl Into<Problem>, involved: &[&str], hint: &str) {
        if involved.iter().any(|path| self.report.is_faulty(path)) {
            return;
        }
        let written = involved.iter().find(|path| self.root.at_path(path).is_some());
        let Some(path) = written.or(involved.first()) else {
            return;
        };
        let finding = self.report.add(self.root.place(path), path, rule.into());
        finding.hint = Some(hint.to_owned());
    }

    fn version(&mut self, servers: &Servers) {
        let version = "spec.servers.version";
        if matches!(servers.software, Software::Vault) && self.root.at_path(version).is_none() {
            let hint = "add spec.servers.version, for example 1.21.1";
            self.broken(Rule::NoVersionOfVault, &["spec.servers.software", version], hint);
        }
    }

    fn zones(&mut self, servers: &Servers) {
        let (zones, replicas) = (servers.zones.len(), servers.replicas);
        if zones > usize::from(replicas) {
            let involved = ["spec.servers.zones", "spec.servers.replicas"];
            let hint = "list fewer zones, or add replicas";
            self.broken(Rule::MoreZonesThanServers { zones, replicas }, &involved, hint);
        }
    }

    fn names(&mut self, document: &VaultCluster) {
        let dns = &document.spec.dns;
        let involved = ["spec.dns.host", "spec.dns.zone", "metadata.name"];
        let (Ok(name), Ok(zone)) = (document.metadata.name.value(), dns.zone.value()) else {
            return;
        };
        let Some(host) = host(dns, &name, &zone) else {
            let hint = "use a shorter zone or cluster name";
            return self.broken(Rule::ZoneTooLong, &involved[1..], hint);
        };
        if !host.is_in(&zone) {
            let hint = format!("use a name that ends with .{zone}");
            let (host, zone) = (host.to_string(), zone.to_string());
            return self.broken(Rule::HostOutsideZone { host, zone }, &involved[..2], &hint);
        }
        match taken(&name, &zone) {
            Some(names) => {
                if let Some((_, owner)) = names.into_iter().find(|(taken, _)| *taken == host) {
                    let host = host.to_string();
                    let hint = "change metadata.name or spec.dns.host";
                    self.broken(Rule::HostTaken { host, owner }, &involved, hint);
                }
            }
            None => {
                let hint = "use a shorter zone or cluster name";
                self.broken(Rule::ZoneTooLong, &involved[1..], hint);
            }
        }
    }

    fn configuration(&mut self) {
        let path = "spec.servers.configuration";
        let entries = self.root.at_path(path).and_then(Node::entries).unwrap_or_default();
        for entry in entries {
            let path = field(path, &entry.key);
            let Some(setting) = owned::find(&entry.key) else {
                self.level(&path, entry);
                continue;
            };
            let finding = self.report.add(entry.at, &path, Problem::SetByVaultyard);
            finding.found = Some(entry.key.clone());
            finding.hint = Some(setting.instead.to_owned());
        }
    }

    /// Validates a reloadable setting. A running server would only log that it rejected the value, and would then fail
    /// at its next start.
    fn level(&mut self, path: &str, entry: &Entry) {
        let Some(rule) = reloaded(&entry.key) else { return };
        let is_one = |text: &str| rule.values.iter().any(|it| it.eq_ignore_ascii_case(text.trim()));
        if matches!(entry.value.scalar(), Some(Scalar::Text(text)) if is_one(text)) {
            return;
        }
        let value = entry.value.shown();
        let hint = format!("use one of {}", rule.values.join(", "));
        self.broken(Rule::NoLevel { name: rule.name, value }, &[path], &hint);
    }
}

/// Returns the names that Vaultyard assigns in the zone, with their owners, or `None` if one is too long. Covers the
/// maximum number of servers, so that the cluster can be scaled up.
fn taken(name: &ClusterName, zone: &DnsName) -> Option<Vec<(DnsName, String)>> {
    let roles = ["active", "standby"].map(|role| (role.to_owned(), format!("the {role} servers")));
    let most = Replicas::ALLOWED.into_iter().max().unwrap_or_default();
    let servers = (0..most).map(|ordinal| {
        let server = name.server(ordinal).to_string();
        (server.clone(), format!("the server {server}"))
    });
    let all = roles.into_iter().chain(servers);
    all.map(|(label, owner)| Some((zone.child(&label).ok()?, owner))).collect()
}
