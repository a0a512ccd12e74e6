//! The Kubernetes auth method: its roles and its `TokenReview` configuration.

use serde::Serialize;
use vaultyard_model::Secret;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;
use crate::json::Exposed;

/// A role of the Kubernetes auth method.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceAccountRole {
    /// The role's name.
    pub name: String,
    /// The name of the service account.
    pub account: String,
    /// Its namespace.
    pub namespace: String,
    /// The audience that the service account token must have.
    pub audience: String,
    /// The token's policies.
    pub policies: Vec<String>,
    /// The token's TTL, in seconds.
    pub ttl: u64,
    /// The token's maximum TTL, in seconds.
    pub max_ttl: u64,
    /// Whether the token has the `default` policy too.
    pub default_policy: bool,
}

/// How the server validates service account tokens with Kubernetes (`TokenReview`).
pub struct TokenReview<'a> {
    /// The URL of the API server.
    pub host: &'a str,
    /// The CAs of the API server's certificate, as PEM.
    pub authorities: &'a str,
    /// The token of the reviewer's service account.
    pub reviewer: &'a Secret,
}

/// Sets every field of a role, because the server keeps the old value of an omitted field.
#[derive(Serialize)]
struct RoleBody<'a> {
    bound_service_account_names: [&'a str; 1],
    bound_service_account_namespaces: [&'a str; 1],
    bound_service_account_namespace_selector: &'a str,
    audience: &'a str,
    alias_name_source: &'a str,
    token_policies: &'a [String],
    token_ttl: u64,
    token_max_ttl: u64,
    token_period: u64,
    token_explicit_max_ttl: u64,
    token_num_uses: u64,
    token_bound_cidrs: [&'a str; 0],
    token_no_default_policy: bool,
    token_type: &'a str,
}

#[derive(Serialize)]
struct ConfigurationBody<'a> {
    kubernetes_host: &'a str,
    kubernetes_ca_cert: &'a str,
    token_reviewer_jwt: Exposed<'a>,
    /// Never use credentials from the server's pod: it has no token, and must not run the review with a client's token.
    disable_local_ca_jwt: bool,
}

impl Authorised<'_> {
    /// Creates or replaces a role of the auth method at `mount`.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn write_service_account_role(
        &self,
        mount: &str,
        role: &ServiceAccountRole,
    ) -> Result<(), CallError> {
        let body = RoleBody {
            bound_service_account_names: [&role.account],
            bound_service_account_namespaces: [&role.namespace],
            bound_service_account_namespace_selector: "",
            audience: &role.audience,
            // A service account that is recreated with the same name is a different identity.
            alias_name_source: "serviceaccount_uid",
            token_policies: &role.policies,
            token_ttl: role.ttl,
            token_max_ttl: role.max_ttl,
            token_period: 0,
            token_explicit_max_ttl: 0,
            token_num_uses: 0,
            token_bound_cidrs: [],
            token_no_default_policy: !role.default_policy,
            token_type: "default",
        };
        let path = format!("auth/{mount}/role/{}", role.name);
        self.ask(Call::put(path).json(&body)?).await.map(drop)
    }

    /// Replaces the configuration of the auth method at `mount`. The server does not test it.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the CAs are not PEM.
    pub async fn configure_token_review(
        &self,
        mount: &str,
        review: &TokenReview<'_>,
    ) -> Result<(), CallError> {
        let body = ConfigurationBody {
            kubernetes_host: review.host,
            kubernetes_ca_cert: review.authorities,
            token_reviewer_jwt: Exposed(review.reviewer),
            disable_local_ca_jwt: true,
        };
        self.ask(Call::put(format!("auth/{mount}/config")).json(&body)?).await.map(drop)
    }
}
