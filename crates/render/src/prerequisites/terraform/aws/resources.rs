//! The buckets, keys and certificates at AWS.

use std::collections::BTreeSet;

use vaultyard_model::DnsName;
use vaultyard_model::cluster::{AwsKey, AwsRegion, Bucket, Store, ZoneId};

use crate::prerequisites::input::Input;
use crate::prerequisites::list::Prerequisites;
use crate::prerequisites::need::{Access, Contents};
use crate::prerequisites::resource::{NONCURRENT_DAYS, ROTATION_DAYS, label};
use crate::prerequisites::terraform::block::{Block, quoted};
use crate::prerequisites::terraform::module::Module;

/// Adds a versioned bucket, and returns its ARN. New buckets are encrypted and block public access by default.
pub(super) fn bucket(
    module: &mut Module,
    all: &Prerequisites,
    name: &Bucket,
    region: &AwsRegion,
) -> String {
    let label = label(&[name.as_str()]);
    let start = |kind| Block::resource(kind, &label).text("region", region);
    let part = |kind| start(kind).set("bucket", format!("aws_s3_bucket.{label}.id"));
    module.add(start("aws_s3_bucket").text("bucket", name).nest([Block::protection()]));
    let versioning = Block::new("versioning_configuration").text("status", "Enabled");
    module.add(part("aws_s3_bucket_versioning").nest([versioning]));
    let deletable = all.needs.iter().filter_map(|need| match &need.access {
        Access::Objects(Store::S3 { bucket, prefix, .. }, contents) if bucket == name => {
            match contents {
                Contents::Keys => Some(format!("{prefix}/probe-")),
                Contents::Snapshots => Some(format!("{prefix}/")),
                Contents::KeysToCopy | Contents::Releases => None,
            }
        }
        _ => None,
    });
    let deletable = BTreeSet::from_iter(deletable);
    if !deletable.is_empty() {
        module.add(
            part("aws_s3_bucket_lifecycle_configuration")
                .nest(deletable.iter().map(|it| expiry(it))),
        );
    }
    format!("aws_s3_bucket.{label}.arn")
}

/// Adds a bucket policy for the roles of people. Only AWS may attach a policy to a role of IAM Identity Center.
pub(super) fn bucket_policy(
    module: &mut Module,
    name: &Bucket,
    region: &AwsRegion,
    grants: Vec<(Input, Vec<Block>)>,
) {
    let (label, mut documents) = (label(&[name.as_str()]), Vec::new());
    for (number, (input, statements)) in grants.into_iter().enumerate() {
        let (roles, label) = (module.input(input), format!("{label}_{number}"));
        module.add(
            Block::data("aws_iam_role", input.name)
                .set("for_each", &roles)
                .set("name", "each.value"),
        );
        let principal = || {
            Block::new("principals")
                .text("type", "AWS")
                .set("identifiers", format!("[data.aws_iam_role.{}[each.key].arn]", input.name))
        };
        let statements = statements.into_iter().map(|it| it.nest([principal()]));
        module.add(
            Block::data("aws_iam_policy_document", &label).set("for_each", &roles).nest(statements),
        );
        documents.push((
            format!("length({roles})"),
            format!("values(data.aws_iam_policy_document.{label})[*].json"),
        ));
    }
    let (counts, documents): (Vec<_>, Vec<_>) = documents.into_iter().unzip();
    module.add(
        Block::data("aws_iam_policy_document", &label)
            .set("source_policy_documents", format!("concat({})", documents.join(", "))),
    );
    module.add(
        Block::resource("aws_s3_bucket_policy", &label)
            .set("count", format!("min(1, {})", counts.join(" + ")))
            .text("region", region)
            .set("bucket", format!("aws_s3_bucket.{label}.id"))
            .set("policy", format!("data.aws_iam_policy_document.{label}.json")),
    );
}

/// Returns a rule that removes what deleted objects and interrupted uploads leave behind.
fn expiry(prefix: &str) -> Block {
    Block::new("rule").text("id", prefix).text("status", "Enabled").nest([
        Block::new("filter").text("prefix", prefix),
        Block::new("noncurrent_version_expiration").set("noncurrent_days", NONCURRENT_DAYS),
        Block::new("expiration").set("expired_object_delete_marker", true),
        Block::new("abort_incomplete_multipart_upload").set("days_after_initiation", 1),
    ])
}

/// Returns the ARN of a key. A key that is named by an alias is created; an ID or an ARN names an existing one.
pub(super) fn key(module: &mut Module, key: &AwsKey, region: &AwsRegion) -> String {
    let label = label(&[region.as_str(), key.as_str()]);
    if key.as_str().starts_with("arn:") && key.as_str().contains(":key/") {
        // It may be in another account, which need not allow reading its description.
        return quoted(key);
    }
    if !key.as_str().starts_with("alias/") {
        module.add(Block::data("aws_kms_key", &label).text("region", region).text("key_id", key));
        return format!("data.aws_kms_key.{label}.arn");
    }
    module.add(
        Block::resource("aws_kms_key", &label)
            .text("region", region)
            .set("enable_key_rotation", true)
            .set("rotation_period_in_days", ROTATION_DAYS)
            .nest([Block::protection()]),
    );
    module.add(
        Block::resource("aws_kms_alias", &label)
            .text("region", region)
            .text("name", key)
            .set("target_key_id", format!("aws_kms_key.{label}.key_id")),
    );
    format!("aws_kms_key.{label}.arn")
}

/// Adds a certificate, and the record with which ACM validates and renews it.
pub(super) fn certificate(module: &mut Module, host: &DnsName, zone: &ZoneId) {
    let label = label(&[host.as_str()]);
    let certificate = format!("aws_acm_certificate.{label}");
    let record =
        |field| format!("one({certificate}.domain_validation_options).resource_record_{field}");
    module.add(
        Block::resource("aws_acm_certificate", &label)
            .text("domain_name", host)
            .text("validation_method", "DNS"),
    );
    module.add(
        Block::resource("aws_route53_record", &label)
            .text("zone_id", zone)
            .set("name", record("name"))
            .text("type", "CNAME")
            .set("ttl", 300)
            .set("records", format!("[{}]", record("value"))),
    );
    module.add(
        Block::resource("aws_acm_certificate_validation", &label)
            .set("certificate_arn", format!("{certificate}.arn"))
            .set("validation_record_fqdns", format!("[aws_route53_record.{label}.fqdn]")),
    );
}
