//! The policies and roles that Vaultyard creates in a new cluster.

use aws_lc_rs::digest::{SHA256, digest};
use vaultyard_model::access::{Identity, SERVICE_ACCOUNT_MOUNT, ServiceIdentity};
use vaultyard_vault::{CertificateRole, ServiceAccountRole};

use super::ServiceAccounts;

/// Vaultyard's policy: read the raft configuration, remove peers, read and write its own mount, and look for root
/// tokens. It cannot read users' secrets.
const VAULTYARD: &str = r#"
path "sys/storage/raft/configuration"   { capabilities = ["read"] }
path "sys/storage/raft/remove-peer"     { capabilities = ["update"] }
path "sys/ha-status"                    { capabilities = ["read"] }
path "vaultyard/data/*"                 { capabilities = ["create", "read", "update"] }
path "auth/token/accessors"             { capabilities = ["list", "sudo"] }
path "auth/token/accessors/"            { capabilities = ["list", "sudo"] }
path "auth/token/lookup-accessor"       { capabilities = ["create", "update"] }
path "auth/token/lookup-self"           { capabilities = ["read"] }
path "auth/token/revoke-self"           { capabilities = ["update"] }
"#;

/// The administrator's policy: full access. Tokens last an hour and require a revocable certificate.
const ADMINISTRATOR: &str = r#"
path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }
"#;

/// The policy of the account that logs in only to test the auth method.
const TOKEN_REVIEWER: &str = r#"
path "auth/token/revoke-self" { capabilities = ["update"] }
"#;

/// The policy of [`ServiceIdentity::TokenReviewer`].
const TOKEN_REVIEWER_NAME: &str = "vaultyard-token-reviewer";

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;

/// Returns the policy of an identity, as HCL.
pub fn policy(identity: Identity) -> &'static str {
    match identity {
        Identity::Vaultyard => VAULTYARD,
        Identity::Administrator => ADMINISTRATOR,
    }
}

/// Returns the certificate role of an identity, bound to the client CAs and the identity's common name.
pub fn role(identity: Identity, client_authorities: &str) -> CertificateRole {
    let name = identity.as_str().to_owned();
    let (ttl, max_ttl, default_policy) = match identity {
        Identity::Vaultyard => (10 * MINUTE, HOUR, false),
        Identity::Administrator => (HOUR, HOUR, true),
    };
    CertificateRole {
        authorities: client_authorities.to_owned(),
        common_name: name.clone(),
        policies: vec![name.clone()],
        name,
        ttl,
        max_ttl,
        default_policy,
    }
}

/// Returns the name and text of each policy that only service accounts use. The administrator's account shares the
/// policy of the administrator's certificate.
pub fn service_policies(accounts: &ServiceAccounts) -> Vec<(&'static str, &'static str)> {
    let policy = |identity: &ServiceIdentity| match identity {
        ServiceIdentity::Administrator => None,
        ServiceIdentity::TokenReviewer => Some((TOKEN_REVIEWER_NAME, TOKEN_REVIEWER)),
    };
    accounts.names.keys().filter_map(policy).collect()
}

/// Returns the Kubernetes auth roles. Each is bound to one service account, one namespace and this cluster's audience.
pub fn service_roles(accounts: &ServiceAccounts) -> Vec<ServiceAccountRole> {
    let role = |(identity, account): (&ServiceIdentity, &String)| {
        let (policy, ttl, default_policy) = match identity {
            ServiceIdentity::Administrator => (Identity::Administrator.as_str(), HOUR, true),
            ServiceIdentity::TokenReviewer => (TOKEN_REVIEWER_NAME, MINUTE, false),
        };
        ServiceAccountRole {
            name: identity.as_str().to_owned(),
            account: account.clone(),
            namespace: accounts.namespace.clone(),
            audience: accounts.audience.clone(),
            policies: vec![policy.to_owned()],
            ttl,
            max_ttl: ttl,
            default_policy,
        }
    };
    accounts.names.iter().map(role).collect()
}

/// Returns a fingerprint of the service account setup, used to detect that an existing cluster needs an update.
pub fn service_fingerprint(accounts: &ServiceAccounts) -> String {
    let all = (SERVICE_ACCOUNT_MOUNT, service_policies(accounts), service_roles(accounts));
    fingerprint(&format!("{all:?}"))
}

/// Returns the SHA-256 digest of `text` in hexadecimal.
pub fn fingerprint(text: &str) -> String {
    let digest = digest(&SHA256, text.as_bytes());
    digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn accounts() -> ServiceAccounts {
        let name = |it: ServiceIdentity| (it, format!("vault-{}", it.as_str()));
        ServiceAccounts {
            names: BTreeMap::from(ServiceIdentity::ALL.map(name)),
            namespace: "vault-operations".to_owned(),
            audience: "https://vault.vault.svc".to_owned(),
        }
    }

    #[test]
    fn every_service_account_role_is_bound_and_its_tokens_expire() {
        let roles = service_roles(&accounts());
        assert_eq!(roles.len(), ServiceIdentity::ALL.len());
        for role in roles {
            for bound in [&role.account, &role.namespace, &role.audience] {
                assert!(!bound.is_empty() && !bound.contains('*'), "{role:?}");
            }
            assert!((1..=HOUR).contains(&role.max_ttl) && role.ttl <= role.max_ttl, "{role:?}");
        }
    }

    #[test]
    fn the_token_reviewer_has_no_other_permissions() {
        let roles = service_roles(&accounts());
        let reviewer = roles.iter().find(|role| role.name == "token-reviewer").unwrap();
        assert_eq!(reviewer.policies, [TOKEN_REVIEWER_NAME]);
        assert!(!reviewer.default_policy);
        assert_eq!(TOKEN_REVIEWER.matches("path ").count(), 1);
    }

    #[test]
    fn the_fingerprint_changes_with_the_configuration() {
        let before = service_fingerprint(&accounts());
        assert_eq!(before, service_fingerprint(&accounts()));
        let other = ServiceAccounts { audience: "other".to_owned(), ..accounts() };
        assert_ne!(before, service_fingerprint(&other));
        let mut fewer = accounts();
        fewer.names.remove(&ServiceIdentity::TokenReviewer);
        assert_ne!(before, service_fingerprint(&fewer));
    }
}
