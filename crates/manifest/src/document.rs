//! The document types: the single source of every field's name, type, default, bounds and description (its doc
//! comment, which `explain` and the schemas show).
//!
//! Schema extensions that the shape understands:
//!
//! | extension | meaning |
//! |---|---|
//! | `x-vaultyard-support` | `local`, `kubernetes`: rejected on the other target |
//! | `x-vaultyard-format` | the format of a string |
//! | `x-vaultyard-least`, `-most` | bounds of a duration or quantity |
//! | `x-vaultyard-default` | a description of a default that depends on other fields |
//! | `x-vaultyard-why` | the reason for the bounds |
//! | `x-vaultyard-stand-in` | the placeholder for a required field that is missing or invalid |
//! | `x-vaultyard-one-of` | exactly one of the fields must be set |
//! | `x-vaultyard-rules` | cross-field rules for the API server: pairs of a CEL expression and a message |

pub(crate) mod audit;
mod certificates;
mod dns;
mod egress;
pub(crate) mod extra_volumes;
pub(crate) mod extras;
pub(crate) mod images;
mod ingress;
pub(crate) mod keys;
mod kubernetes;
mod monitoring;
mod pipeline;
pub(crate) mod plugins;
pub(crate) mod seal;
mod servers;
pub(crate) mod service;
mod settings;
mod snapshots;
pub(crate) mod verification;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::{ClusterName, Namespace};

pub(crate) use certificates::{
    Acme, Certificates, Challenge, Existing, Issuer, KeyType, PrivateCa,
};
pub(crate) use dns::{Dns, DnsPolicy, Ownership, Provider, Source, SourceKind, Visibility};
pub(crate) use egress::{Egress, IpBlock, Peer, PeerPort, Protocol, Selector};
pub(crate) use images::Images;
pub(crate) use ingress::{FrontTls, Gce, Ingress, Proxy, SharedGateway};
pub(crate) use keys::Keys;
pub(crate) use kubernetes::{Effect, Kubernetes, Operator, Placement, Platform, Toleration};
pub(crate) use monitoring::Monitoring;
pub(crate) use pipeline::{
    Approvals, Day, Environment, Freeze, KubernetesPlace, Notifications, Pipeline, Promotion,
    Window,
};
pub(crate) use seal::Seal;
pub(crate) use servers::{Resources, Servers, Software};
pub(crate) use service::{Service, ServiceType, TrafficPolicy};
pub(crate) use settings::SecretSource;
pub(crate) use snapshots::{SnapshotStore, Snapshots};

use crate::format::File;
use crate::scalar::FormattedString;
use crate::{API_VERSION, KIND};

/// An OpenBao or HashiCorp Vault cluster that Vaultyard creates and keeps running. Only
/// `metadata.name` is required; every default is safe.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct VaultCluster {
    /// The version of this document's format.
    #[schemars(extend("enum" = [API_VERSION], "x-vaultyard-stand-in" = API_VERSION))]
    pub(crate) api_version: String,
    /// The kind of object that this document declares.
    #[schemars(extend("enum" = [KIND], "x-vaultyard-stand-in" = KIND))]
    pub(crate) kind: String,
    /// Standard Kubernetes metadata. Vaultyard uses the name and the namespace.
    #[schemars(extend("x-vaultyard-stand-in" = {"name": "vault"}))]
    pub(crate) metadata: Metadata,
    /// The desired state of the cluster.
    #[serde(default)]
    pub(crate) spec: Spec,
}

/// Standard Kubernetes metadata.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Metadata {
    /// The name of the cluster. Servers, certificates and objects are named after it, so it
    /// cannot be changed later.
    #[schemars(extend("x-vaultyard-stand-in" = "vault"))]
    pub(crate) name: FormattedString<ClusterName>,
    /// The Kubernetes namespace of the servers and proxies. The controllers run in a second namespace with the suffix
    /// `-operations`. Default: the cluster's name. Ignored on one machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) namespace: Option<FormattedString<Namespace>>,
    /// Labels for your own use. Vaultyard ignores them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) labels: BTreeMap<String, String>,
    /// Annotations for your own use. Vaultyard ignores them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) annotations: BTreeMap<String, String>,
}

/// The desired state of the cluster.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Spec {
    /// The servers: software, version, replicas, zones and storage.
    pub(crate) servers: Servers,
    /// Auto-unseal: the seal that unseals the servers when they start. `spec.keys` then applies to the recovery keys,
    /// which generate root tokens but cannot unseal servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none: Vaultyard unseals the servers"))]
    pub(crate) seal: Option<Seal>,
    /// The seal that is being removed: move `seal` here to go back to unseal keys. The servers
    /// migrate one after another, and the recovery keys become the unseal keys. Run `vaultyard
    /// keys rewrap`, then remove this field. To change seals, remove the old one first, then
    /// add the new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) former_seal: Option<Seal>,
    /// How the unseal keys are split, encrypted and stored.
    pub(crate) keys: Keys,
    /// Scheduled snapshots, and where snapshots are stored.
    pub(crate) snapshots: Snapshots,
    /// The audit log. Every server writes it to a file on its volume, and Vaultyard forwards the entries to the other
    /// devices, so a slow or absent collector delays no request. Changes restart nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "only the file"))]
    pub(crate) audit: Option<audit::Audit>,
    /// The certificate issuers.
    pub(crate) certificates: Certificates,
    /// DNS names of the cluster.
    pub(crate) dns: Dns,
    /// How clients reach the cluster: Vaultyard's proxy and, on Kubernetes, an Ingress or
    /// Gateway in front of it. On one machine only `proxy` is used.
    pub(crate) ingress: Ingress,
    /// Monitoring on Kubernetes. Nothing is created by default. On one machine only `runbookUrl` applies;
    /// `vaultyard render --monitoring` prints the files for Prometheus and Grafana.
    pub(crate) monitoring: Monitoring,
    /// Settings for all objects and pods on Kubernetes, named as in a pod. Ignored on one
    /// machine.
    pub(crate) kubernetes: Kubernetes,
    /// Files or directories with `VaultSettings` documents (policies, auth methods, secrets engines), relative to this
    /// file. `up`, `plan` and `apply` include them.
    pub(crate) settings: Vec<FormattedString<File>>,
    /// A file with a JSON merge patch for the settings, relative to this file. An environment's overlay usually sets
    /// it, and the path is then still relative to the base file.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) settings_overlay: Option<FormattedString<File>>,
    /// The only secrets that settings can refer to, by the name used in `$(secret NAME)`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) settings_secrets: BTreeMap<String, SecretSource>,
    /// Where images come from, and which checks they must pass.
    pub(crate) images: Images,
}
