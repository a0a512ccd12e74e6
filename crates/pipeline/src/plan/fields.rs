//! Presents everything in a release that affects an environment as one document, so that two can be compared.

use serde_json::{Map, Value, json};
use vaultyard_delivery::release::{Policy, Release};
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::Failure;
use vaultyard_settings::{AccessTest, Expectation};

use crate::Folder;
use crate::signers::SIGNERS;

pub(super) type Fields = Map<String, Value>;

/// Returns the rules that take effect when a release is accepted.
pub(super) fn rules(release: Option<&Release>, policy: Option<&Policy>) -> Fields {
    let mut fields = Fields::new();
    if let Some(Policy { required, approvers, .. }) = policy {
        let approvers = Vec::from_iter(approvers.lines());
        fields
            .insert("approvals".to_owned(), json!({"required": required, "approvers": approvers}));
    }
    if let Some(definition) = release.and_then(|it| it.definition.as_ref()) {
        let mut pipeline = by_name(&definition["spec"], "environments");
        // The images are shown wherever they were specified.
        pipeline.remove("images");
        fields.insert("pipeline".to_owned(), pipeline.into());
        fields.extend(definition.get(SIGNERS).map(|it| (SIGNERS.to_owned(), it.clone())));
    }
    fields
}

impl Folder {
    /// Adds what takes effect when a release is applied.
    pub(super) fn fields(
        &self,
        release: Option<&Release>,
        environment: &ClusterName,
        mut fields: Fields,
    ) -> Result<Value, Failure> {
        let settings = self.settings_of(release, environment)?;
        let tests = Vec::from_iter(settings.tests.iter().map(describe));
        fields.insert("settings".to_owned(), json!({"access": tests, "drift": settings.drift, "undeclaredAccess": settings.undeclared_access}));
        let Some((release, content)) =
            release.and_then(|it| Some((it, it.environments.get(environment.as_str())?)))
        else {
            return Ok(fields.into());
        };
        for part in ["metadata", "spec"] {
            fields.extend(content.document.get(part).map(|it| (part.to_owned(), it.clone())));
        }
        if let Some(checks) = &release.verification {
            let parsed =
                serde_saphyr::from_str::<Value>(checks).map(|it| by_name(&it["spec"], "checks"));
            fields.insert(
                "verification".to_owned(),
                parsed.map_or_else(|_| json!(checks), Value::from),
            );
        }
        fields.extend(
            release.images_of(environment.as_str()).map(|it| ("images".to_owned(), json!(it))),
        );
        for (file, digest) in content.files.iter().chain(&release.scripts) {
            fields.insert(
                format!("file {file}"),
                self.script(file, digest).map_or(json!(digest), Value::from),
            );
        }
        Ok(fields.into())
    }
}

/// Converts a list of named entries to a map, because a list is compared as a single value.
fn by_name(spec: &Value, list: &str) -> Fields {
    let named = |it: &Value| (it["name"].as_str().unwrap_or_default().to_owned(), it.clone());
    let mut fields = spec.as_object().cloned().unwrap_or_default();
    fields
        .insert(list.to_owned(), spec[list].as_array().into_iter().flatten().map(named).collect());
    fields
}

fn describe(AccessTest { namespace, capability, pattern, expect, .. }: &AccessTest) -> String {
    let subject = match expect {
        Expectation::May(principal) => format!("{principal} may"),
        Expectation::MayNot(principal) => format!("{principal} may not"),
        Expectation::Only(all) if all.is_empty() => "nobody may".to_owned(),
        Expectation::Only(all) => format!("only {} may", Vec::from_iter(all.clone()).join(", ")),
    };
    let place = if namespace.is_empty() { String::new() } else { format!(" in {namespace}") };
    format!("{subject} {capability} {pattern}{place}")
}
