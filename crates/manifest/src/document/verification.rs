//! Types of the `Verification` document.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use vaultyard_model::cluster::{EnginePath, Label, NameServer, Network};
use vaultyard_model::{ClusterName, DnsName};

use super::pipeline::Metadata;
use crate::API_VERSION;
use crate::format::{Period, RequestPath};
use crate::kind::VERIFICATION;
use crate::scalar::FormattedString;

/// Client-side checks that a cluster must pass after a release. A `Pipeline` refers to this file in
/// `spec.verification`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Verification {
    /// The version of this document's format.
    #[schemars(extend("enum" = [API_VERSION], "x-vaultyard-stand-in" = API_VERSION))]
    pub(crate) api_version: String,
    /// The kind of object that this document declares.
    #[schemars(extend("enum" = [VERIFICATION], "x-vaultyard-stand-in" = VERIFICATION))]
    pub(crate) kind: String,
    /// The name, labels and annotations.
    #[schemars(extend("x-vaultyard-stand-in" = {"name": "vault"}))]
    pub(crate) metadata: Metadata,
    /// The checks.
    #[schemars(extend("x-vaultyard-stand-in" = {"checks": []}))]
    pub(crate) spec: VerificationSpec,
}

/// The checks.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct VerificationSpec {
    /// The checks in the order in which they run, at most 200.
    #[schemars(extend("x-vaultyard-stand-in" = []))]
    pub(crate) checks: Vec<Check>,
}

/// A check, with at most one of `keyValue`, `transit`, `request`, `servedCertificate`, `dns`, `metric` and `command`.
/// With none of them, only the login is checked.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Check {
    /// A unique, descriptive name for the check.
    #[schemars(extend("x-vaultyard-stand-in" = "a check"))]
    pub(crate) name: FormattedString<Label>,
    /// How the check logs in. Secrets are read from files that only their owner may read. In a file name,
    /// `{environment}` is replaced by the name of the environment; in a rehearsal, by that of the rehearsed one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "requests are unauthenticated"))]
    pub(crate) login: Option<Login>,
    /// Writes, reads back and deletes a secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) key_value: Option<KeyValue>,
    /// Encrypts and decrypts a test value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) transit: Option<TransitKey>,
    /// Sends a request and checks the response. The expected response can be an error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) request: Option<Request>,
    /// Checks the certificate served to clients.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) served_certificate: Option<ServedCertificate>,
    /// Checks that a host name resolves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) dns: Option<Resolves>,
    /// Checks that a metric of the leader is within bounds. The login must be allowed to read `sys/metrics`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) metric: Option<Metric>,
    /// Runs a program, which must exit with status 0. The first entry is the program, and the others are its
    /// arguments. It runs without a shell, in the pipeline's directory, with `BAO_ADDR`, `BAO_CACERT`, `BAO_TOKEN`,
    /// their `VAULT_*` equivalents and `VAULTYARD_ENVIRONMENT`. `{environment}` is replaced as in `login`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) command: Option<Vec<String>>,
    /// The environments in which the check runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("uniqueItems" = true, "x-vaultyard-default" = "all"))]
    pub(crate) environments: Vec<FormattedString<ClusterName>>,
    /// Whether the check also runs in the rehearsals of its environments. It always runs in a rehearsal that
    /// `environments` lists. A `dns` check that lists only other environments never runs in a rehearsal.
    #[serde(default = "yes")]
    pub(crate) in_rehearsal: bool,
    /// How long each attempt may take, login included.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend(
        "x-vaultyard-default" = "10s, or 60s for a command",
        "x-vaultyard-least" = "1ms",
        "x-vaultyard-most" = "10m"
    ))]
    pub(crate) within: Option<FormattedString<Period>>,
    /// The number of additional attempts after a failure, one second apart.
    #[serde(default)]
    #[schemars(range(min = 0, max = 10))]
    pub(crate) retries: u8,
}

fn yes() -> bool {
    true
}

/// How a check logs in.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct Login {
    /// A file with a token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) token_file: Option<FormattedString<PathBuf>>,
    /// The auth method `userpass`, or `ldap`, `radius` or `okta` if `mount` is set accordingly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) userpass: Option<Userpass>,
    /// The auth method `approle`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) approle: Option<AppRole>,
    /// The auth method `cert`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cert: Option<Cert>,
    /// The auth methods `kubernetes` and `jwt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) jwt: Option<Jwt>,
}

/// The auth methods `kubernetes` and `jwt`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Jwt {
    /// The mount path of the auth method.
    #[schemars(extend("x-vaultyard-stand-in" = "kubernetes"))]
    pub(crate) mount: FormattedString<EnginePath>,
    /// The role to log in as.
    #[schemars(extend("x-vaultyard-stand-in" = "smoke"))]
    pub(crate) role: FormattedString<EnginePath>,
    /// A file with the token.
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/smoke.jwt"))]
    pub(crate) token_file: FormattedString<PathBuf>,
}

/// The auth method `userpass`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Userpass {
    /// The mount path of the auth method.
    #[serde(default = "userpass")]
    pub(crate) mount: FormattedString<EnginePath>,
    /// The user.
    #[schemars(extend("x-vaultyard-stand-in" = "smoke"))]
    pub(crate) user: FormattedString<EnginePath>,
    /// A file with the user's password.
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/smoke.password"))]
    pub(crate) password_file: FormattedString<PathBuf>,
}

fn userpass() -> FormattedString<EnginePath> {
    FormattedString::new("userpass")
}

/// The auth method `approle`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct AppRole {
    /// The mount path of the auth method.
    #[serde(default = "approle")]
    pub(crate) mount: FormattedString<EnginePath>,
    /// A file with the role ID.
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/role-id"))]
    pub(crate) role_id_file: FormattedString<PathBuf>,
    /// A file with a secret ID.
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/secret-id"))]
    pub(crate) secret_id_file: FormattedString<PathBuf>,
}

fn approle() -> FormattedString<EnginePath> {
    FormattedString::new("approle")
}

/// The auth method `cert`.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Cert {
    /// The mount path of the auth method.
    #[serde(default = "cert")]
    pub(crate) mount: FormattedString<EnginePath>,
    /// The role to log in as.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "any role that matches the certificate"))]
    pub(crate) role: Option<FormattedString<EnginePath>>,
    /// A file with the certificate (PEM).
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/smoke.crt"))]
    pub(crate) certificate_file: FormattedString<PathBuf>,
    /// A file with the key of the certificate (PEM).
    #[schemars(extend("x-vaultyard-stand-in" = "/etc/vault/smoke.key"))]
    pub(crate) key_file: FormattedString<PathBuf>,
}

fn cert() -> FormattedString<EnginePath> {
    FormattedString::new("cert")
}

/// A secret that is written, read back and deleted.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct KeyValue {
    /// The mount path of the KV engine.
    #[serde(default = "secret")]
    pub(crate) mount: FormattedString<EnginePath>,
    /// The path of the secret. Choose one that is not otherwise used.
    #[schemars(extend("x-vaultyard-stand-in" = "smoke"))]
    pub(crate) path: FormattedString<EnginePath>,
    /// The version of the KV engine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 2), extend("x-vaultyard-default" = "detected, or 2 if detection fails"))]
    pub(crate) version: Option<u8>,
}

fn secret() -> FormattedString<EnginePath> {
    FormattedString::new("secret")
}

/// The transit key that encrypts and decrypts a test value.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct TransitKey {
    /// The mount path of the transit engine.
    #[serde(default = "transit")]
    pub(crate) mount: FormattedString<EnginePath>,
    /// The name of the key, which must exist.
    #[schemars(extend("x-vaultyard-stand-in" = "smoke"))]
    pub(crate) key: FormattedString<EnginePath>,
}

fn transit() -> FormattedString<EnginePath> {
    FormattedString::new("transit")
}

/// A request and its expected response.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Request {
    /// The method.
    #[serde(default)]
    pub(crate) method: Method,
    /// The path after `/v1/`.
    #[schemars(extend("x-vaultyard-stand-in" = "sys/health"))]
    pub(crate) path: FormattedString<RequestPath>,
    /// The request body, as a map.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-free" = true, "x-vaultyard-default" = "none"))]
    pub(crate) body: Option<Map<String, Value>>,
    /// The expected response.
    #[serde(default)]
    pub(crate) expect: Expect,
}

/// The method of a request.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum Method {
    /// Read.
    #[default]
    Get,
    /// List names.
    List,
    /// Create or change.
    Post,
    /// Create or change.
    Put,
    /// Delete.
    Delete,
}

/// The expected response.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Expect {
    /// The status code.
    #[schemars(range(min = 200, max = 599))]
    pub(crate) status: u16,
    /// Text that one of the response's errors must contain.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "errors are not checked"))]
    pub(crate) error: Option<FormattedString<Label>>,
}

impl Default for Expect {
    fn default() -> Self {
        Self { status: 200, error: None }
    }
}

/// The certificate served to clients. It must be valid for the cluster's host name.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ServedCertificate {
    /// The minimum remaining validity.
    #[schemars(extend(
        "x-vaultyard-stand-in" = "0s",
        "x-vaultyard-least" = "0s",
        "x-vaultyard-most" = "365d"
    ))]
    pub(crate) valid_for: FormattedString<Period>,
}

/// A host name that must resolve.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Resolves {
    /// The host name.
    #[schemars(extend("x-vaultyard-stand-in" = "vault.example.com"))]
    pub(crate) name: FormattedString<DnsName>,
    /// An authoritative server to query.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "the system resolver"))]
    pub(crate) server: Option<FormattedString<NameServer>>,
    /// The network that must contain all resolved addresses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "any"))]
    pub(crate) network: Option<FormattedString<Network>>,
}

/// A metric of the leader.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Metric {
    /// The Prometheus metric name, such as `vault_expire_num_leases`. All its series are summed.
    #[schemars(extend("x-vaultyard-stand-in" = "vault_core_active"))]
    pub(crate) name: FormattedString<Label>,
    /// The lowest value that passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 4_000_000_000_u32), extend("x-vaultyard-default" = "any"))]
    pub(crate) minimum: Option<u32>,
    /// The highest value that passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 4_000_000_000_u32), extend("x-vaultyard-default" = "any"))]
    pub(crate) maximum: Option<u32>,
}
