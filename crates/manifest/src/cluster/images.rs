//! Converts `spec.images` to the model.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use vaultyard_model::cluster::{self, AllowedVulnerability, ImagePolicy, ImageWatch};

use super::{optional, values};
use crate::document::images::{
    Allowed, BuiltInAdvisories, Images, IncompleteScan, Policy, Severity, Watch,
};
use crate::scalar::Misread;

pub(super) fn images(images: &Images) -> Result<cluster::Images, Misread> {
    let policy = images.policy.as_ref().map(policy).transpose()?;
    let watch = images.watch.as_ref().map(watch).transpose()?;
    Ok(cluster::Images { mirror: optional(&images.mirror)?, policy, watch })
}

fn watch(watch: &Watch) -> Result<ImageWatch, Misread> {
    Ok(ImageWatch {
        interval: watch.interval.value()?,
        advisories: optional(&watch.advisories)?,
        plain_http: watch.plain_http,
    })
}

fn policy(policy: &Policy) -> Result<ImagePolicy, Misread> {
    let default = ImagePolicy::default();
    let fixable = severity(policy.maximum_fixable_severity);
    Ok(ImagePolicy {
        fixable,
        unfixable: severity(policy.maximum_unfixable_severity),
        grace: policy.grace_period.value()?,
        allowed: policy.allowed.iter().map(allowed).collect::<Result<_, _>>()?,
        oldest_advisories: policy.maximum_advisory_age.value()?,
        oldest_image: optional(&policy.maximum_image_age)?,
        signers: values(&policy.signature_keys)?,
        statements: values(&policy.vex)?,
        incomplete_scan: match policy.incomplete_scan {
            None => default.incomplete_scan,
            Some(IncompleteScan::Warn) => cluster::IncompleteScan::Warn,
            Some(IncompleteScan::Refuse) => cluster::IncompleteScan::Refuse,
        },
        scan_timeout: optional(&policy.scan_timeout)?.unwrap_or(default.scan_timeout),
        built_in_advisories: match policy.built_in_advisories {
            // A limit this strict would reject most of these vulnerabilities once they are rated.
            None if fixable < default.fixable => cluster::BuiltInAdvisories::Enforce,
            None => default.built_in_advisories,
            Some(BuiltInAdvisories::Warn) => cluster::BuiltInAdvisories::Warn,
            Some(BuiltInAdvisories::Enforce) => cluster::BuiltInAdvisories::Enforce,
        },
    })
}

fn allowed(allowed: &Allowed) -> Result<AllowedVulnerability, Misread> {
    let day = allowed.expires.value()?;
    // The expiry date is inclusive.
    let end = day.tomorrow().and_then(|next| TimeZone::UTC.to_timestamp(next.at(0, 0, 0, 0)));
    Ok(AllowedVulnerability {
        id: allowed.id.value()?.to_string(),
        owner: allowed.owner.value()?.to_string(),
        reason: allowed.reason.value()?.to_string(),
        expires: end.unwrap_or(Timestamp::MAX),
    })
}

fn severity(severity: Severity) -> cluster::Severity {
    match severity {
        Severity::Negligible => cluster::Severity::Negligible,
        Severity::Low => cluster::Severity::Low,
        Severity::Medium => cluster::Severity::Medium,
        Severity::High => cluster::Severity::High,
        Severity::Critical => cluster::Severity::Critical,
    }
}
