//! Saved plans, which are later applied unchanged: `vaultyard plan --out FILE`, then `vaultyard apply FILE`.

use std::path::Path;

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use vaultyard_delivery::canonical::{Digest, text};
use vaultyard_durable as durable;
use vaultyard_manifest::Target;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::document::{Document, parse};
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed, refused};
use vaultyard_runtime::system::{SystemClock, read_text};
use vaultyard_settings::Settings;

use crate::images::ImageOptions;
use crate::{ApplyRequest, Plan};

const FORMAT: u8 = 1;
/// How long a saved plan is valid: the default maximum lifetime of an approval.
const LASTS: SignedDuration = SignedDuration::from_hours(7 * 24);
/// The maximum file size. A document is at most 1 MiB, and a plan contains each object at most twice.
const LARGEST: u64 = 16 << 20;

/// A saved plan.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SavedPlan {
    format: u8,
    /// `local` or `kubernetes`.
    target: String,
    /// The expiry time. It applies even to an unchanged cluster, because advisories for versions and images change.
    expires: Timestamp,
    /// The text of the document to apply.
    document: String,
    /// Vaultyard's own image, if specified.
    image: Option<String>,
    /// The servers' image, if specified.
    server_image: Option<String>,
    /// The settings that the document lists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<Settings>,
    /// The observed state and the planned changes. The plan is applied only if they are still the same.
    changes: Value,
}

/// The file format: a plan and its digest.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct PlanFile {
    plan: SavedPlan,
    /// The digest of the plan's canonical text, by which a reviewer can identify the plan that they approved.
    digest: Digest,
}

/// An error that makes a saved plan unusable.
#[derive(Debug, thiserror::Error)]
enum SavedPlanError {
    /// The file was not written by `plan --out`, or was modified.
    #[error("{0} is not a plan written by `plan --out`, or it was modified")]
    NoPlan(String),
    /// The plan is for another target.
    #[error("the plan was created for --target {0}")]
    OtherTarget(String),
    /// The plan has expired.
    #[error("the plan expired at {0:.0}")]
    Expired(Timestamp),
    /// The cluster has changed.
    #[error("the cluster has changed since the plan was created: {0}")]
    Moved(String),
}

impl SavedPlan {
    /// Creates a plan for applying this document.
    pub fn new(target: Target, request: &ApplyRequest, plan: &Plan) -> Self {
        Self {
            format: FORMAT,
            target: target.as_str().to_owned(),
            expires: SystemClock.now() + LASTS,
            document: request.document.text.clone(),
            image: request.images.image.clone(),
            server_image: request.images.server_image.clone(),
            settings: None,
            changes: plan.fingerprint.clone(),
        }
    }

    /// Writes the plan with mode 0600, and returns its digest.
    pub fn write(&self, file: &Path) -> Result<Digest, Failure> {
        let digest = self.digest()?;
        let text = text(&serde_json::json!({"plan": self, "digest": digest})).map_err(failed)?;
        durable::replace(file, text.as_bytes(), 0o600).map_err(cannot("write", file))?;
        Ok(digest)
    }

    fn digest(&self) -> Result<Digest, Failure> {
        Ok(Digest::compute(text(self).map_err(failed)?.as_bytes()))
    }

    /// Reads and validates a plan, and copies its images to `images`.
    pub fn read(file: &Path, target: Target, images: &mut ImageOptions) -> Result<Self, Failure> {
        let none = || refused(SavedPlanError::NoPlan(file.display().to_string()));
        let size = std::fs::metadata(file).map_err(cannot("read", file))?.len();
        let written = if size > LARGEST { return Err(none()) } else { read_text(file)? };
        let PlanFile { plan, digest } = serde_json::from_str(&written).map_err(|_| none())?;
        if plan.format != FORMAT || plan.digest()? != digest {
            return Err(none());
        }
        if plan.target != target.as_str() {
            return Err(refused(SavedPlanError::OtherTarget(plan.target)));
        }
        if plan.expires < SystemClock.now() {
            return Err(refused(SavedPlanError::Expired(plan.expires)).hint("create a new plan"));
        }
        images.image = plan.image.clone().or(images.image.take());
        images.server_image = plan.server_image.clone().or(images.server_image.take());
        Ok(plan)
    }

    /// Parses the plan's document.
    pub fn document(&self, target: Target) -> Result<Document, Failure> {
        parse("the plan's document", self.document.clone(), target)
    }

    /// Refuses the plan if the changes computed now are different.
    pub fn still_holds(&self, now: &Plan) -> Result<(), Failure> {
        let Some(what) = first_difference(&self.changes, &now.fingerprint) else { return Ok(()) };
        let moved = Failure::new(Kind::Refused, SavedPlanError::Moved(what));
        Err(moved.hint("create a new plan, and have it approved"))
    }
}

/// Describes the first difference between two values.
fn first_difference(before: &Value, now: &Value) -> Option<String> {
    match (before, now) {
        (Value::Object(one), Value::Object(other)) => {
            let names = one.keys().chain(other.keys().filter(|name| !one.contains_key(*name)));
            names.into_iter().find_map(|name| {
                let field =
                    |of: &serde_json::Map<String, Value>| of.get(name).cloned().unwrap_or_default();
                first_difference(&field(one), &field(other)).map(|rest| format!("{name} {rest}"))
            })
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            one.iter().zip(other).find_map(|(one, other)| first_difference(one, other))
        }
        (Value::Array(one), Value::Array(other)) => {
            Some(format!("has {} entries and had {}", other.len(), one.len()))
        }
        (one, other) if one == other => None,
        (one, other) => Some(format!("is {other} and was {one}")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_first_difference_is_named_with_its_place() {
        let (before, now) =
            (json!({"a": [1], "b": {"c": "x"}}), json!({"a": [1], "b": {"c": "y"}}));
        assert_eq!(first_difference(&before, &now), Some(r#"b c is "y" and was "x""#.to_owned()));
        assert_eq!(first_difference(&before, &before), None);
        let longer = json!({"a": [1, 2], "b": {"c": "x"}});
        assert_eq!(
            first_difference(&before, &longer),
            Some("a has 2 entries and had 1".to_owned())
        );
    }
}
