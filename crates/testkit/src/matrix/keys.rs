//! Sample clusters with external key stores, key encryption or auto-unseal.

use vaultyard_model::cluster::{
    AgeRecipient, AwsKey, AwsRegion, AwsSeal, AzureAccount, AzureContainer, AzurePart, AzureSeal,
    Bucket, Encryption, EnginePath, GoogleKey, GooglePart, GoogleSeal, Label, Prefix, Seal, Store,
    Transit, TransitLogin, TransitSeal, Web,
};
use vaultyard_model::{Cluster, Version};

use crate::sample;

/// Keys encrypted by another cluster's transit engine, with credentials from a Secret.
pub fn transit() -> Cluster {
    let mut cluster = sample::cluster(3);
    cluster.keys.encryption = Encryption::Transit(Transit {
        address: Web::new("https://vault.example:8200").unwrap(),
        mount: EnginePath::new("transit").unwrap(),
        key: EnginePath::new("unseal").unwrap(),
        ca_file: Some("/etc/other/ca.pem".into()),
        login: TransitLogin::TokenFile("/run/other/token".into()),
    });
    cluster
}

/// Returns a cluster that uses Google Cloud for its keys.
pub(super) fn google() -> Cluster {
    let key = GoogleKey::new("projects/p/locations/l/keyRings/r/cryptoKeys/k").unwrap();
    let (bucket, prefix) = (Bucket::new("vault-keys").unwrap(), Prefix::new("vault").unwrap());
    in_a_cloud(
        Encryption::GoogleKms { key },
        Store::GoogleStorage { bucket, prefix },
        ("iam.gke.io/gcp-service-account", "vault@p.iam.gserviceaccount.com"),
    )
}

/// Returns a cluster that uses AWS for its keys.
pub(super) fn aws() -> Cluster {
    let region = || AwsRegion::new("eu-central-1").unwrap();
    let (bucket, prefix) = (Bucket::new("vault-keys").unwrap(), Prefix::new("vault").unwrap());
    let key = AwsKey::new("alias/vault").unwrap();
    let endpoint = Web::new("https://minio.example:9000");
    in_a_cloud(
        Encryption::AwsKms { key, region: region(), endpoint: None },
        Store::S3 {
            bucket,
            prefix,
            region: region(),
            endpoint,
            credentials_file: None,
            ca_bundle: None,
        },
        ("eks.amazonaws.com/role-arn", "arn:aws:iam::123456789012:role/vault"),
    )
}

/// Returns a cluster that uses Azure for its keys.
pub(super) fn azure() -> Cluster {
    let vault = Web::new("https://example.vault.azure.net").unwrap();
    let store = Store::AzureBlob {
        account: AzureAccount::new("example").unwrap(),
        container: AzureContainer::new("vault-keys").unwrap(),
        prefix: Prefix::new("vault").unwrap(),
        endpoint: Web::new("https://blob.example:10000"),
    };
    in_a_cloud(
        Encryption::AzureKeyVault { vault, key: AzurePart::new("unseal").unwrap() },
        store,
        ("azure.workload.identity/client-id", "00001111-aaaa-2222-bbbb-3333cccc4444"),
    )
}

/// Keys encrypted with age for operators and for the unsealers, whose identity is in a Secret.
pub(super) fn age() -> Cluster {
    let recipients = [
        "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg",
        "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p",
    ];
    let mut cluster = sample::cluster(3);
    cluster.keys.encryption = Encryption::Age {
        recipients: recipients.map(|key| AgeRecipient::new(key).unwrap()).to_vec(),
        identity_file: "/run/vaultyard/identity".into(),
    };
    cluster
}

/// Keys encrypted by an HSM, with a library in the image and a PIN from a Secret.
pub(super) fn pkcs11() -> Cluster {
    let label = |text: &str| Label::new(text).unwrap();
    let mut cluster = sample::cluster(3);
    cluster.keys.encryption = Encryption::Pkcs11 {
        module: "/usr/lib/softhsm/libsofthsm2.so".into(),
        token: label("vault"),
        key: label("unseal"),
        pin_file: "/run/vaultyard/pin".into(),
    };
    cluster
}

/// A cluster whose ServiceAccount is bound to a cloud identity by an annotation.
fn in_a_cloud(encryption: Encryption, store: Store, annotation: (&str, &str)) -> Cluster {
    let mut cluster = sample::cluster(3);
    cluster.keys.encryption = encryption;
    cluster.keys.store = store;
    let (name, value) = annotation;
    cluster.servers.account_annotations = [(name.to_owned(), value.to_owned())].into();
    cluster
}

/// Servers auto-unsealed by another cluster's transit engine.
pub fn sealed_by_transit(replicas: u64) -> Cluster {
    let mut cluster = sample::cluster(replicas);
    cluster.seal = Some(Seal::Transit(TransitSeal {
        address: Web::new("https://vault.example:8200").unwrap(),
        mount_path: EnginePath::new("transit").unwrap(),
        key_name: EnginePath::new("unseal").unwrap(),
        namespace: EnginePath::new("ns1"),
        token_file: "/run/other/token".into(),
        disable_renewal: false,
        tls_ca_cert: Some("/etc/other/ca.pem".into()),
    }));
    cluster
}

/// Servers auto-unsealed by Google Cloud KMS, in the last version that needs no plugin for it.
pub fn sealed_by_google() -> Cluster {
    let part = |name: &str| GooglePart::new(name).unwrap();
    let mut cluster = sample::cluster(3);
    cluster.servers.version = Version::new("2.6.2").unwrap();
    cluster.seal = Some(Seal::Gcpckms(GoogleSeal {
        project: part("p"),
        region: part("europe-west4"),
        key_ring: part("r"),
        crypto_key: part("seal"),
        credentials: None,
    }));
    cluster
}

/// Servers auto-unsealed by Azure Key Vault, in the last version that needs no plugin for it.
pub fn sealed_by_azure() -> Cluster {
    let part = |name: &str| AzurePart::new(name).unwrap();
    let mut cluster = sample::cluster(3);
    cluster.servers.version = Version::new("2.6.2").unwrap();
    cluster.seal = Some(Seal::Azurekeyvault(AzureSeal {
        tenant_id: part("46646709-b63e-4747-be42-516edeaf1e14"),
        vault_name: part("v"),
        key_name: part("seal"),
    }));
    cluster
}

/// Servers auto-unsealed by AWS KMS, in the last version that needs no plugin for it.
pub fn sealed_by_aws() -> Cluster {
    let mut cluster = sample::cluster(3);
    cluster.servers.version = Version::new("2.6.2").unwrap();
    cluster.seal = Some(Seal::Awskms(AwsSeal {
        region: AwsRegion::new("eu-central-1").unwrap(),
        kms_key_id: AwsKey::new("alias/seal").unwrap(),
        endpoint: Web::new("https://kms.example:4566"),
    }));
    cluster
}
