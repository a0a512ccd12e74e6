//! The module for AWS: buckets, keys and certificates, and an IAM role for each ServiceAccount.

mod resources;

use std::collections::BTreeMap;

use vaultyard_model::cluster::{
    AwsSeal, DnsProvider, Encryption, Route53, Seal, Store, Visibility, Web,
};

use super::block::{Block, quoted};
use super::module::Module;
use crate::prerequisites::input::EKS_CLUSTER;
use crate::prerequisites::list::Prerequisites;
use crate::prerequisites::need::{Access, Account, Contents, Principal};

/// The annotation with which a ServiceAccount assumes a role through the cluster's OIDC provider (IRSA).
const ROLE: &str = "eks.amazonaws.com/role-arn";

pub(super) fn module(all: &Prerequisites) -> Option<String> {
    let (mut module, mut policies, mut buckets) =
        (Module::default(), BTreeMap::new(), BTreeMap::new());
    for need in &all.needs {
        match provide(&mut module, all, &need.access) {
            None => module.by_hand.push(need.by_hand()),
            Some(statements) if statements.is_empty() => {}
            Some(statements) => match (&need.principal, &need.access) {
                (Principal::Account(account), _) => policies
                    .entry(need.principal.label())
                    .or_insert((account, Vec::new()))
                    .1
                    .extend(statements),
                (Principal::Each(input), Access::Objects(Store::S3 { bucket, region, .. }, _)) => {
                    buckets
                        .entry(bucket)
                        .or_insert((region, Vec::new()))
                        .1
                        .push((*input, statements));
                }
                _ => module.by_hand.push(need.by_hand()),
            },
        }
    }
    for (bucket, (region, grants)) in buckets {
        resources::bucket_policy(&mut module, bucket, region, grants);
    }
    for (label, (account, statements)) in policies {
        module.add(Block::data("aws_iam_policy_document", &label).nest(statements));
        let policy = Block::resource("aws_iam_role_policy", &label);
        let policy = policy.set("role", role(&mut module, &label, account));
        let document = format!("data.aws_iam_policy_document.{label}.json");
        module.add(policy.text("name_prefix", "vaultyard-").set("policy", document));
    }
    module.text(all, "AWS", ("aws", "6.0"), None)
}

/// Adds the resources for this access and returns the statements that allow it, or `None` if it is not at AWS.
fn provide(module: &mut Module, all: &Prerequisites, access: &Access) -> Option<Vec<Block>> {
    Some(match access {
        Access::Objects(
            Store::S3 { bucket, prefix, region, endpoint, credentials_file: None, .. },
            contents,
        ) if is_at_aws(endpoint) => {
            let arn = resources::bucket(module, all, bucket, region);
            let objects = |start: &str| quoted(format!("${{{arn}}}/{prefix}/{start}*"));
            let mut statements = vec![allow(&["s3:ListBucket"], &arn)];
            statements.extend(match contents {
                Contents::Keys => vec![
                    allow(&["s3:GetObject", "s3:PutObject"], &objects("")),
                    allow(&["s3:DeleteObject"], &objects("probe-")),
                ],
                Contents::KeysToCopy => vec![allow(&["s3:GetObject"], &objects(""))],
                Contents::Snapshots => {
                    let actions = [
                        "s3:GetObject",
                        "s3:PutObject",
                        "s3:DeleteObject",
                        "s3:AbortMultipartUpload",
                    ];
                    vec![allow(&actions, &objects(""))]
                }
                Contents::Releases => vec![allow(&["s3:GetObject", "s3:PutObject"], &objects(""))],
            });
            statements
        }
        Access::Encryption(Encryption::AwsKms { key, region, endpoint }) if is_at_aws(endpoint) => {
            vec![allow(&["kms:Encrypt", "kms:Decrypt"], &resources::key(module, key, region))]
        }
        // OpenBao, website/content/docs/configuration/seal/awskms.mdx
        Access::Seal(Seal::Awskms(AwsSeal { kms_key_id, region, endpoint }))
            if is_at_aws(endpoint) =>
        {
            let actions = ["kms:Encrypt", "kms:Decrypt", "kms:DescribeKey"];
            vec![allow(&actions, &resources::key(module, kms_key_id, region))]
        }
        Access::Records(DnsProvider::Route53(Route53 {
            hosted_zone_id, endpoint: None, ..
        })) => {
            module.add(Block::data("aws_partition", "current"));
            let id = hosted_zone_id.as_ref().map_or("*", |id| id.as_str());
            let zone = quoted(format!(
                "arn:${{data.aws_partition.current.partition}}:route53:::hostedzone/{id}"
            ));
            let actions = [
                "route53:GetHostedZone",
                "route53:ListResourceRecordSets",
                "route53:ChangeResourceRecordSets",
            ];
            let search =
                hosted_zone_id.is_none().then(|| allow(&["route53:ListHostedZones"], "\"*\""));
            [allow(&actions, &zone)].into_iter().chain(search).collect()
        }
        Access::Certificate(host, DnsProvider::Route53(zone))
            if zone.visibility == Visibility::Public && zone.endpoint.is_none() =>
        {
            resources::certificate(module, host, zone.hosted_zone_id.as_ref()?);
            Vec::new()
        }
        _ => return None,
    })
}

fn allow(actions: &[&str], resource: &str) -> Block {
    Block::new("statement").texts("actions", actions).set("resources", format!("[{resource}]"))
}

/// Returns the name of the account's role: the one in its annotation, or else a new one for EKS Pod Identity.
fn role(module: &mut Module, label: &str, account: &Account) -> String {
    let Account { namespace, name, annotations, .. } = account;
    let is_name =
        |role: &&str| role.chars().all(|it| it.is_ascii_alphanumeric() || "+=,.@_-".contains(it));
    if let Some(role) = annotations.get(ROLE).and_then(|arn| arn.rsplit('/').next()).filter(is_name)
    {
        module.by_hand.push(format!(
            "The IAM role {role}, which must trust the ServiceAccount {namespace}/{name}."
        ));
        return quoted(role);
    }
    module.by_hand.push("An EKS cluster with the add-on eks-pod-identity-agent.".to_owned());
    let pods = Block::new("principals")
        .text("type", "Service")
        .texts("identifiers", ["pods.eks.amazonaws.com"]);
    let trust =
        Block::new("statement").texts("actions", ["sts:AssumeRole", "sts:TagSession"]).nest([pods]);
    module.add(Block::data("aws_iam_policy_document", "pod_identity").nest([trust]));
    module.add(
        Block::resource("aws_iam_role", label)
            .text("name_prefix", "vaultyard-")
            .text("description", format!("The ServiceAccount {namespace}/{name}"))
            .set("assume_role_policy", "data.aws_iam_policy_document.pod_identity.json"),
    );
    let cluster = module.input(EKS_CLUSTER);
    module.add(
        Block::resource("aws_eks_pod_identity_association", label)
            .set("cluster_name", cluster)
            .text("namespace", namespace)
            .text("service_account", name)
            .set("role_arn", format!("aws_iam_role.{label}.arn")),
    );
    format!("aws_iam_role.{label}.name")
}

/// Returns whether an endpoint is the default or another of AWS, such as a FIPS or PrivateLink endpoint.
fn is_at_aws(endpoint: &Option<Web>) -> bool {
    endpoint.iter().all(|it| it.to_string().contains(".amazonaws.com"))
}
