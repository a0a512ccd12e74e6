//! The `seal` stanza, which configures auto-unseal.

use std::path::Path;

use serde_json::{Map, Value as Json, json};
use vaultyard_model::cluster::{
    AwsSeal, AzureSeal, GoogleSeal, KmipSeal, Pkcs11Seal, Seal, StaticSeal, TransitSeal,
};

/// Renders the stanza of this seal, with string values as the server expects. A seal that is being migrated away from
/// is disabled (OpenBao, "Seal migration").
pub(super) fn stanza(seal: &Seal, given_up: bool) -> Json {
    let entries = match seal {
        Seal::Transit(transit) => transit_entries(transit),
        Seal::Gcpckms(google) => google_entries(google),
        Seal::Awskms(aws) => aws_entries(aws),
        Seal::Azurekeyvault(azure) => azure_entries(azure),
        Seal::Pkcs11(module) => pkcs11_entries(module),
        Seal::Kmip(kmip) => kmip_entries(kmip),
        Seal::Static(keys) => static_entries(keys),
    };
    let disabled = given_up.then(|| ("disabled", Some("true".to_owned())));
    let present =
        entries.into_iter().chain(disabled).filter_map(|(name, value)| Some((name, value?)));
    let stanza: Map<String, Json> =
        present.map(|(name, value)| (name.to_owned(), json!(value))).collect();
    json!([{ seal.kind(): stanza }])
}

type Entries = Vec<(&'static str, Option<String>)>;

/// Refers to a secret by a `file://` path, which the server reads. This keeps the secret out of the configuration and
/// the environment.
fn in_file(path: &Path) -> String {
    format!("file://{}", path.display())
}

fn transit_entries(transit: &TransitSeal) -> Entries {
    let TransitSeal { address, mount_path, key_name, token_file, .. } = transit;
    let ca = transit.tls_ca_cert.as_ref();
    vec![
        ("address", Some(address.to_string())),
        ("mount_path", Some(format!("{mount_path}/"))),
        ("key_name", Some(key_name.to_string())),
        ("namespace", transit.namespace.as_ref().map(|namespace| format!("{namespace}/"))),
        ("token", Some(in_file(token_file))),
        ("disable_renewal", Some(transit.disable_renewal.to_string())),
        ("tls_ca_cert", ca.map(|path| path.display().to_string())),
    ]
}

fn google_entries(google: &GoogleSeal) -> Entries {
    let GoogleSeal { project, region, key_ring, crypto_key, credentials } = google;
    vec![
        ("project", Some(project.to_string())),
        ("region", Some(region.to_string())),
        ("key_ring", Some(key_ring.to_string())),
        ("crypto_key", Some(crypto_key.to_string())),
        ("credentials", credentials.as_ref().map(|path| path.display().to_string())),
    ]
}

fn aws_entries(aws: &AwsSeal) -> Entries {
    let AwsSeal { region, kms_key_id, endpoint } = aws;
    vec![
        ("region", Some(region.to_string())),
        ("kms_key_id", Some(kms_key_id.to_string())),
        ("endpoint", endpoint.as_ref().map(ToString::to_string)),
    ]
}

fn azure_entries(azure: &AzureSeal) -> Entries {
    let AzureSeal { tenant_id, vault_name, key_name } = azure;
    vec![
        ("tenant_id", Some(tenant_id.to_string())),
        ("vault_name", Some(vault_name.to_string())),
        ("key_name", Some(key_name.to_string())),
    ]
}

fn pkcs11_entries(module: &Pkcs11Seal) -> Entries {
    vec![
        ("lib", Some(module.library.display().to_string())),
        ("token_label", Some(module.token_label.to_string())),
        ("key_label", Some(module.key_label.to_string())),
        ("pin", Some(in_file(&module.pin_file))),
        ("mechanism", module.mechanism.as_ref().map(ToString::to_string)),
    ]
}

fn kmip_entries(kmip: &KmipSeal) -> Entries {
    vec![
        ("endpoint", Some(kmip.endpoint.0.to_string())),
        ("kms_key_id", Some(kmip.kms_key_id.to_string())),
        ("client_cert", Some(kmip.client_cert.display().to_string())),
        ("client_key", Some(kmip.client_key.display().to_string())),
        ("ca_cert", kmip.ca_cert.as_ref().map(|path| path.display().to_string())),
        ("server_name", kmip.server_name.as_ref().map(ToString::to_string)),
        ("encrypt_alg", kmip.encrypt_alg.as_ref().map(ToString::to_string)),
    ]
}

fn static_entries(StaticSeal { current, previous }: &StaticSeal) -> Entries {
    vec![
        ("current_key_id", Some(current.id.to_string())),
        ("current_key", Some(in_file(&current.file))),
        ("previous_key_id", previous.as_ref().map(|key| key.id.to_string())),
        ("previous_key", previous.as_ref().map(|key| in_file(&key.file))),
    ]
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::matrix::{sealed_by_aws, sealed_by_azure, sealed_by_google};

    use super::*;

    #[test]
    fn a_cloud_key_is_named_as_the_server_expects() {
        let stanza =
            |cluster: vaultyard_model::Cluster| super::stanza(&cluster.seal.unwrap(), false);
        let aws = json!({"region": "eu-central-1", "kms_key_id": "alias/seal", "endpoint": "https://kms.example:4566"});
        assert_eq!(stanza(sealed_by_aws()), json!([{"awskms": aws}]));
        let google = json!({"project": "p", "region": "europe-west4", "key_ring": "r", "crypto_key": "seal"});
        assert_eq!(stanza(sealed_by_google()), json!([{"gcpckms": google}]));
        let tenant = "46646709-b63e-4747-be42-516edeaf1e14";
        let azure = json!({"tenant_id": tenant, "vault_name": "v", "key_name": "seal"});
        assert_eq!(stanza(sealed_by_azure()), json!([{"azurekeyvault": azure}]));
    }
}
