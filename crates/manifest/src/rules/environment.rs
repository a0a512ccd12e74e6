//! Validation rules for `spec.servers.environment`.

use super::{Rule, Rules};
use crate::cluster;
use crate::document::Spec;
use crate::node::{Node, field};

const PATH: &str = "spec.servers.environment";

/// Prefixes of variables that override the server configuration (see "Environment variables" and "Google Cloud Storage
/// backend" in the servers' documentation).
const SETTINGS: [&str; 3] = ["VAULT_", "BAO_", "GOOGLE_STORAGE_"];
/// `TMPDIR` is set on Kubernetes, where the root file system is read-only. `GODEBUG` can make the Go runtime log all
/// traffic, including tokens.
const OTHERS: [&str; 2] = ["TMPDIR", "GODEBUG"];

/// Variables that override a seal's configuration, each with the equivalent document field (see `SetConfig` of each
/// wrapper in github.com/openbao/go-kms-wrapping and github.com/hashicorp/go-kms-wrapping). `VAULT_` and `BAO_` names
/// are rejected anyway, and credentials that have no document field are allowed. The AWS region variables apply only
/// to a seal without a region, which never occurs; they are rejected so that users do not rely on them.
const OF_SEALS: [(&str, &str, &str); 15] = [
    ("transit", "TRANSIT_WRAPPER_MOUNT_PATH", "mountPath"),
    ("transit", "TRANSIT_WRAPPER_KEY_NAME", "keyName"),
    ("transit", "TRANSIT_WRAPPER_DISABLE_RENEWAL", "disableRenewal"),
    ("gcpckms", "GOOGLE_CREDENTIALS", "credentials"),
    ("gcpckms", "GOOGLE_PROJECT", "project"),
    ("gcpckms", "GOOGLE_REGION", "region"),
    ("gcpckms", "GCPCKMS_WRAPPER_KEY_RING", "keyRing"),
    ("gcpckms", "GCPCKMS_WRAPPER_CRYPTO_KEY", "cryptoKey"),
    ("awskms", "AWSKMS_WRAPPER_KEY_ID", "kmsKeyId"),
    ("awskms", "AWS_KMS_ENDPOINT", "endpoint"),
    ("awskms", "AWS_REGION", "region"),
    ("awskms", "AWS_DEFAULT_REGION", "region"),
    ("azurekeyvault", "AZURE_TENANT_ID", "tenantId"),
    ("azurekeyvault", "AZUREKEYVAULT_WRAPPER_VAULT_NAME", "vaultName"),
    ("azurekeyvault", "AZUREKEYVAULT_WRAPPER_KEY_NAME", "keyName"),
];

/// Returns the seal field that the variable would override.
fn overruled(seal: &str, name: &str) -> Option<&'static str> {
    let found = OF_SEALS.iter().find(|(of, variable, _)| (*of, *variable) == (seal, name));
    found.map(|(_, _, field)| *field)
}

impl Rules<'_, '_> {
    pub(super) fn environment(&mut self, spec: &Spec) {
        // Servers still use the former seal during migration. Parse errors have already been reported.
        let seals = [("spec.seal", &spec.seal), ("spec.formerSeal", &spec.former_seal)];
        let seals =
            seals.map(|(path, seal)| Some((path, cluster::seal(seal.as_ref()?).ok()??.kind())));
        let entries = self.root.at_path(PATH).and_then(Node::entries).unwrap_or_default();
        for entry in entries {
            let name = entry.key.clone();
            let is_owned =
                SETTINGS.iter().any(|it| name.starts_with(it)) || OTHERS.contains(&name.as_str());
            let overruled = seals.iter().flatten().find_map(|(path, seal)| {
                Some(format!("{path}.{seal}.{}", overruled(seal, &name)?))
            });
            let (rule, hint) = if let Some(field) = overruled {
                (Rule::OverrulesSeal { name, field }, "remove it and set that field")
            } else if is_owned {
                let hint = "remove it: settings belong in spec.servers.configuration, spec.seal and spec.servers.storage";
                (Rule::OwnedVariable { name }, hint)
            } else if is_variable(&name) {
                continue;
            } else {
                (
                    Rule::NotAVariable { name },
                    "use letters, digits and _, and do not start with a digit",
                )
            };
            let finding = self.report.add(entry.at, &field(PATH, &entry.key), rule.into());
            finding.hint = Some(hint.to_owned());
        }
    }
}

/// Returns whether this is a POSIX variable name ("8.1 Environment Variable Definition"), allowing lowercase.
pub(super) fn is_variable(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || c == '_';
    name.chars().all(allowed) && name.starts_with(|c: char| !c.is_ascii_digit())
}
