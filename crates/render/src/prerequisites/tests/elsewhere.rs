//! The modules for AWS and Azure.

use vaultyard_model::cluster::{
    AwsKey, AwsRegion, AzureAccount, AzureContainer, AzureDns, AzurePart, Bucket, DnsProvider,
    Encryption, Front, FrontTls, ObjectName, Prefix, ResourceGroup, Route53, RouteKind, Store,
    Visibility, Web, ZoneId,
};
use vaultyard_model::pipeline::Pipeline;
use vaultyard_model::{Cluster, Namespace};

use super::cases::{self, keys_at_google};
use crate::prerequisites::{Environment, Prerequisites, collect, gcloud, terraform};
use crate::sample;

fn s3(prefix: &str) -> Store {
    let (bucket, prefix) = (Bucket::new("example-vault").unwrap(), Prefix::new(prefix).unwrap());
    Store::S3 {
        bucket,
        prefix,
        region: AwsRegion::new("eu-west-1").unwrap(),
        endpoint: None,
        credentials_file: None,
        ca_bundle: None,
    }
}

fn at_aws(key: &str) -> Cluster {
    let (mut cluster, region) = (sample::cluster(3), AwsRegion::new("eu-west-1").unwrap());
    let key = AwsKey::new(key).unwrap();
    cluster.keys.encryption = Encryption::AwsKms { key, region: region.clone(), endpoint: None };
    (cluster.keys.store, cluster.snapshots.store) = (s3("keys"), s3("snapshots"));
    let (hosted_zone_id, visibility) = (ZoneId::new("Z1"), Visibility::Public);
    cluster.dns.provider =
        DnsProvider::Route53(Route53 { hosted_zone_id, visibility, region, endpoint: None });
    let (way, tls) = (
        RouteKind::Ingress { class: ObjectName::new("alb").unwrap() },
        FrontTls::AwsCertificateManager,
    );
    cluster.ingress.front = Some(Front { way, tls, annotations: Default::default(), google: None });
    cluster
}

fn blob(container: &str) -> Store {
    Store::AzureBlob {
        account: AzureAccount::new("example").unwrap(),
        container: AzureContainer::new(container).unwrap(),
        prefix: Prefix::new("vault").unwrap(),
        endpoint: None,
    }
}

fn at_azure() -> Cluster {
    let (mut cluster, part) = (sample::cluster(3), |text| AzurePart::new(text).unwrap());
    let vault = Web::new("https://example.vault.azure.net").unwrap();
    cluster.keys.encryption = Encryption::AzureKeyVault { vault, key: part("unseal") };
    (cluster.keys.store, cluster.snapshots.store) = (blob("keys"), blob("snapshots"));
    cluster.dns.provider = DnsProvider::AzureDns(AzureDns {
        subscription_id: part("01234567-89ab-cdef-0123-456789abcdef"),
        resource_group: ResourceGroup::new("dns").unwrap(),
        zone: Some(cluster.dns.zone.clone()),
        visibility: Visibility::Public,
        endpoint: None,
    });
    cluster
}

/// Returns the prerequisites of a pipeline with this cluster and its rehearsal.
fn rehearsed(cluster: Cluster, releases: Store) -> Prerequisites {
    let mut copy = sample::cluster(3);
    copy.namespace = Namespace::new("vault-rehearsal").unwrap();
    copy.keys.encryption = cluster.keys.encryption.clone();
    let pipeline = Pipeline { store: Some(releases), ..cases::declared_pipeline() };
    collect(&[Environment { cluster, rehearsals: vec![copy] }], Some(&pipeline), false)
}

#[test]
fn the_modules_match_the_golden_files() {
    let mut existing = at_aws("1234abcd-12ab-44cd-96ef-1234567890ab");
    let role = (
        "eks.amazonaws.com/role-arn".to_owned(),
        "arn:aws:iam::012345678901:role/path/vault".to_owned(),
    );
    existing.servers.account_annotations = [role].into();
    for (name, all) in [
        ("aws", rehearsed(at_aws("alias/vault"), s3("releases"))),
        ("aws-existing", cases::document(existing, false)),
        ("azure", rehearsed(at_azure(), blob("releases"))),
    ] {
        sample::golden(&format!("prerequisites/{name}.tf"), &terraform(&all));
    }
}

#[test]
fn no_one_may_delete_the_keys_in_s3() {
    let text = terraform(&rehearsed(at_aws("alias/vault"), s3("releases")));
    let deleting = text.split("statement {").filter(|it| it.contains("s3:DeleteObject"));
    let objects = deleting.filter_map(|it| it.split_once(".arn}/")?.1.split('"').next());
    assert_eq!(Vec::from_iter(objects), ["keys/probe-*", "snapshots/*"]);
}

/// A user's module for Google Cloud must not start to require another provider and its credentials.
#[test]
fn the_other_clouds_and_custom_endpoints_are_left_to_the_user() {
    let note = "# By hand: Access to s3://example-vault/snapshots in eu-west-1 for the ServiceAccount vault/vault.\n";
    let mut elsewhere = sample::cluster(3);
    elsewhere.snapshots.store = s3("snapshots");
    assert!(gcloud(&cases::document(elsewhere.clone(), false)).contains(note));
    let both = terraform(&cases::document(keys_at_google(elsewhere.clone()), false));
    assert!(both.contains(note) && !both.contains("aws_"), "{both}");
    if let Store::S3 { endpoint, .. } = &mut elsewhere.snapshots.store {
        *endpoint = Web::new("https://minio.example.com");
    }
    let custom = terraform(&cases::document(elsewhere, false));
    assert!(custom.contains(note) && !custom.contains("aws_"), "{custom}");
}

#[test]
fn a_role_annotation_stays_text() {
    let mut cluster = at_aws("alias/vault");
    cluster.servers.account_annotations =
        [("eks.amazonaws.com/role-arn".to_owned(), "role/${timestamp()}".to_owned())].into();
    assert!(!terraform(&cases::document(cluster, false)).contains("timestamp"));
}
