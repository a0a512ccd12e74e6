//! Client-side checks that a cluster must pass after a release.

use std::path::PathBuf;
use std::time::Duration;

use crate::cluster::{EnginePath, NameServer, Network};
use crate::{ClusterName, DnsName};

/// The checks, in the order in which they run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verification {
    /// Names are unique.
    pub checks: Vec<Check>,
}

/// A single check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// The user-defined name.
    pub name: String,
    /// How it logs in; `None` for unauthenticated requests.
    pub login: Option<CheckLogin>,
    /// The operation to test.
    pub probe: Probe,
    /// The timeout for the whole check.
    pub within: Duration,
    /// The environments in which it runs; empty means all.
    pub environments: Vec<ClusterName>,
}

/// How a check logs in. Secrets are read from files that only their owner may read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckLogin {
    /// With a token in a file.
    Token {
        /// The file.
        file: PathBuf,
    },
    /// The auth method `userpass`.
    Userpass {
        /// Where it is mounted.
        mount: EnginePath,
        /// The user.
        user: String,
        /// The file with the password.
        password_file: PathBuf,
    },
    /// The auth method `approle`.
    AppRole {
        /// Where it is mounted.
        mount: EnginePath,
        /// The file with the role's identifier.
        role_id_file: PathBuf,
        /// The file with its secret.
        secret_id_file: PathBuf,
    },
    /// The auth methods `kubernetes` and `jwt`.
    Jwt {
        /// Where it is mounted.
        mount: EnginePath,
        /// The role.
        role: String,
        /// The file with the token.
        token_file: PathBuf,
    },
    /// The auth method `cert`.
    Certificate {
        /// Where it is mounted.
        mount: EnginePath,
        /// The role, if one is named.
        role: Option<String>,
        /// The file with the certificate.
        certificate_file: PathBuf,
        /// The file with its key.
        key_file: PathBuf,
    },
}

/// The operation that a check tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Probe {
    /// The login alone.
    Login,
    /// A secret is written, read back and deleted.
    KeyValue {
        /// Where the engine (version 2) is mounted.
        mount: EnginePath,
        /// The secret.
        path: String,
    },
    /// A text is encrypted and decrypted.
    Transit {
        /// Where the engine is mounted.
        mount: EnginePath,
        /// The key.
        key: String,
    },
    /// A request and its expected response, which can be an error.
    Request(ExpectedAnswer),
    /// The served certificate is valid for the cluster's host name and does not expire soon.
    ServedCertificate {
        /// The minimum remaining validity.
        valid_for: Duration,
    },
    /// A host name resolves.
    Dns(ExpectedName),
    /// A metric of the leader is within bounds.
    Metric(ExpectedMetric),
}

/// See [`Probe::Dns`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedName {
    /// The name.
    pub name: DnsName,
    /// The authoritative server to query; `None` for the system resolver.
    pub server: Option<NameServer>,
    /// The network that must contain all resolved addresses.
    pub network: Option<Network>,
}

/// See [`Probe::Metric`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedMetric {
    /// The Prometheus metric name. All its series are summed.
    pub name: String,
    /// The lowest value that passes.
    pub least: Option<u32>,
    /// The highest value that passes.
    pub most: Option<u32>,
}

/// See [`Probe::Request`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedAnswer {
    /// GET, LIST, POST, PUT or DELETE.
    pub method: String,
    /// The path after `/v1/`.
    pub path: String,
    /// The body, as JSON.
    pub body: Option<String>,
    /// The status code.
    pub status: u16,
    /// Text that one of the response's errors must contain.
    pub error: Option<String>,
}
