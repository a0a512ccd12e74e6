//! Document types for `spec.audit`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::ClusterName;
use vaultyard_model::bytes::Binary;
use vaultyard_model::cluster::{AuditFile, CaBundle, HttpUrl, SocketUrl};

use super::SecretSource;
use crate::format::Bytes;
use crate::scalar::FormattedString;

/// The audit devices.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Audit {
    /// The size and retention of the file on each server's volume. Entries wait there while another device fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "64Mi, and 3 rotated files"))]
    pub(crate) file: Option<RotatedFile>,
    /// Print entries to the standard output of the container `unsealer`, or of `vaultyard up` in the foreground.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) stdout: Option<Stdout>,
    /// Send entries to a socket, one JSON object per line.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) socket: Option<Socket>,
    /// Send entries to a syslog server.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) syslog: Option<Syslog>,
    /// Post entries to an HTTP endpoint, in batches.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) http: Option<Http>,
}

/// The rotation of the audit file.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct RotatedFile {
    /// The size above which the file is rotated. It is checked every 30 seconds.
    #[schemars(extend("x-vaultyard-least" = "1Mi", "x-vaultyard-most" = "16Gi"))]
    pub(crate) max_size: FormattedString<Bytes>,
    /// How many rotated files are retained.
    #[schemars(range(min = 1, max = AuditFile::MOST_RETAINED))]
    pub(crate) retain: u32,
}

impl Default for RotatedFile {
    fn default() -> Self {
        let AuditFile { max_bytes, retain } = AuditFile::default();
        Self { max_size: FormattedString::new(&Binary(max_bytes).to_string()), retain }
    }
}

/// Standard output.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Stdout {}

/// The socket of a collector.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Socket {
    /// `tcp://HOST:PORT`, `tls://HOST:PORT`, `udp://HOST:PORT` or, on one machine, a stream socket at `unix:///PATH`.
    #[schemars(extend("x-vaultyard-stand-in" = "tls://logs.example.com:6514"))]
    pub(crate) address: FormattedString<SocketUrl>,
    /// The CA certificates (PEM) to trust for `tls://`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's CAs"))]
    pub(crate) ca_bundle: Option<FormattedString<CaBundle>>,
}

/// A syslog server.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Syslog {
    /// `tcp://HOST:PORT`, `tls://HOST:PORT`, `udp://HOST:PORT` or, on one machine, a datagram socket such as
    /// `unix:///dev/log`.
    #[schemars(extend("x-vaultyard-stand-in" = "tls://logs.example.com:6514"))]
    pub(crate) address: FormattedString<SocketUrl>,
    /// The CA certificates (PEM) to trust for `tls://`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's CAs"))]
    pub(crate) ca_bundle: Option<FormattedString<CaBundle>>,
    /// The facility of the messages. Their severity is `info`.
    #[serde(default)]
    pub(crate) facility: Facility,
    /// The application name in the messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the cluster's name"))]
    pub(crate) tag: Option<FormattedString<ClusterName>>,
}

// The discriminants are the numbers of RFC 5424, section 6.2.1.
/// A syslog facility.
#[derive(Debug, Clone, Copy, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Facility {
    User = 1,
    Daemon = 3,
    #[default]
    Auth = 4,
    Authpriv = 10,
    Local0 = 16,
    Local1,
    Local2,
    Local3,
    Local4,
    Local5,
    Local6,
    Local7,
}

/// The HTTP endpoint of a collector.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Http {
    /// The URL to which entries are posted. Redirects are not followed.
    #[schemars(extend("x-vaultyard-stand-in" = "https://logs.example.com/vault"))]
    pub(crate) url: FormattedString<HttpUrl>,
    /// The format of a request's body.
    #[serde(default)]
    pub(crate) format: BatchFormat,
    /// Additional headers, such as `Authorization`. Each value is read from a `file` on one machine, or from a
    /// `secretKeyRef` on Kubernetes. They require `https://`, except on loopback.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) headers: BTreeMap<String, SecretSource>,
    /// The CA certificates (PEM) to trust for `https://`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system's CAs"))]
    pub(crate) ca_bundle: Option<FormattedString<CaBundle>>,
}

/// The format of a request's body.
#[derive(Debug, Clone, Copy, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum BatchFormat {
    /// An array of entries, as `application/json`.
    #[default]
    Json,
    /// One entry per line, as `application/x-ndjson`.
    Ndjson,
}
