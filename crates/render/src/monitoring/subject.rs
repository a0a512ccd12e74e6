//! Selects the series of one cluster, so that both targets share their PromQL expressions.

use vaultyard_model::{Cluster, ClusterName};

use crate::kubernetes::names::{MOST_SERVERS, Names};

/// The target label that identifies a local cluster. The servers' own metrics already use `cluster`.
pub(super) const LOCAL_LABEL: &str = "vaultyard_cluster";

/// A monitored cluster.
pub struct Subject<'a> {
    pub(super) cluster: &'a Cluster,
    /// Its name, after its namespace or environment if it has one.
    pub(super) title: String,
    /// The names of its objects; `None` on one machine.
    pub(super) names: Option<Names>,
    /// The label with a server's name.
    pub(super) server_label: &'static str,
    /// The label matchers for the series of the servers, of the proxies, of both, of the conditions, and of the
    /// public certificate.
    servers: String,
    proxies: String,
    application: String,
    status: String,
    public: String,
}

impl<'a> Subject<'a> {
    /// Describes a cluster whose series have the labels `namespace` and `pod`.
    pub fn on_kubernetes(cluster: &'a Cluster) -> Self {
        let names = Names::for_cluster(cluster);
        let pods = |pattern: &str| format!(r#"namespace="{}",pod=~"{pattern}""#, names.namespace());
        let (servers, proxies) = (server_pattern(cluster), format!("{}-.+", names.proxy()));
        Self {
            cluster,
            title: format!("{}/{}", names.namespace(), names.cluster()),
            server_label: "pod",
            servers: pods(&servers),
            proxies: pods(&proxies),
            application: pods(&format!("{servers}|{proxies}")),
            status: controller_matchers(&names, &names.cluster_controller()),
            public: controller_matchers(&names, &names.certificates_controller()),
            names: Some(names),
        }
    }

    /// Describes a local cluster, which may be an environment of a pipeline.
    pub fn on_one_machine(cluster: &'a Cluster, environment: Option<&ClusterName>) -> Self {
        let name = &cluster.name;
        let title = environment.map_or_else(|| name.to_string(), |it| format!("{it}/{name}"));
        let all = format!(r#"{LOCAL_LABEL}="{title}""#);
        Self {
            cluster,
            title,
            names: None,
            server_label: "instance",
            servers: all.clone(),
            proxies: all.clone(),
            application: all.clone(),
            status: all.clone(),
            public: format!(r#"certificate="public",{all}"#),
        }
    }

    /// Selects a metric of every server.
    pub(super) fn server(&self, metric: &str) -> String {
        select(metric, &self.servers)
    }

    /// Selects a metric of the leader. A former leader exports its last values until they expire.
    pub(super) fn leader(&self, metric: &str) -> String {
        let (metric, leads) = (self.server(metric), self.server("vaultyard_server_leader"));
        format!("({metric} and on ({}) {leads} == 1)", self.server_label)
    }

    /// Selects a metric of every proxy.
    pub(super) fn proxy(&self, metric: &str) -> String {
        select(metric, &self.proxies)
    }

    /// Selects a metric of the servers and the proxies.
    pub(super) fn application(&self, metric: &str) -> String {
        select(metric, &self.application)
    }

    /// Selects a metric of the process that reports the status.
    pub(super) fn status(&self, metric: &str) -> String {
        select(metric, &self.status)
    }

    /// Selects a metric of the public certificate. On Kubernetes, this includes the other certificates that only the
    /// certificates controller can read.
    pub(super) fn public_certificate(&self, metric: &str) -> String {
        select(metric, &self.public)
    }

    /// Selects the expiry times of all certificates.
    pub(super) fn expiries(&self) -> String {
        let metric = "vaultyard_certificate_expiry_timestamp_seconds";
        format!("{} or {}", self.application(metric), self.public_certificate(metric))
    }

    /// Selects the conditions that have these label matchers.
    pub(super) fn condition(&self, matchers: &str) -> String {
        self.status(&format!("vaultyard_condition{{{matchers}}}"))
    }

    /// Returns the mean of a server's summary over five minutes, in the summary's unit. Its quantiles cover only the
    /// last ten seconds.
    pub(super) fn mean(&self, summary: &str) -> String {
        let rate = |part| format!("sum(rate({}[5m]))", self.server(&format!("{summary}_{part}")));
        format!("{} / {}", rate("sum"), rate("count"))
    }
}

/// Returns a regular expression for the names of the servers.
pub(super) fn server_pattern(cluster: &Cluster) -> String {
    format!("{}-[0-{}]", cluster.name, MOST_SERVERS - 1)
}

/// Returns the label matchers for the controller with this Deployment name.
pub(super) fn controller_matchers(names: &Names, controller: &str) -> String {
    format!(r#"namespace="{}",pod=~"{controller}-.+""#, names.operations())
}

/// Adds label matchers to a metric, which may have its own.
fn select(metric: &str, matchers: &str) -> String {
    match metric.strip_suffix('}') {
        Some(open) => format!("{open},{matchers}}}"),
        None => format!("{metric}{{{matchers}}}"),
    }
}
