//! Generates the files from the templates, in which `%name%` stands for a value. The functions are pure.

use std::collections::BTreeMap;

use vaultyard_delivery::canonical::Digest;
use vaultyard_model::Secret;

use super::cloud::Cloud;
use super::values::Values;
use crate::arguments::{PIPELINE, Platform};

/// The file with the password of the checks' user.
pub(super) const PASSWORD: &str = ".secrets/checks-password";

/// A file to create.
pub(super) struct File {
    /// The path, relative to the repository.
    pub(super) path: &'static str,
    pub(super) content: Secret,
}

/// Returns the path and the template of each file.
fn templates(platform: Platform) -> [(&'static str, &'static str); 9] {
    macro_rules! template {
        ($name:literal) => {
            include_str!(concat!("templates/", $name))
        };
    }
    macro_rules! documents {
        ($directory:literal) => {
            [
                include_str!(concat!("templates/", $directory, "/vaultyard.yaml")),
                include_str!(concat!("templates/", $directory, "/acceptance.yaml")),
                include_str!(concat!("templates/", $directory, "/production.yaml")),
            ]
        };
    }
    let [base, acceptance, production] = match platform {
        Platform::Local => documents!("."),
        Platform::Kubernetes => [
            template!("vaultyard.yaml"),
            template!("acceptance.yaml"),
            template!("kubernetes/production.yaml"),
        ],
        Platform::Gke => documents!("gke"),
        Platform::Eks => documents!("eks"),
        Platform::Aks => documents!("aks"),
        Platform::Openshift => documents!("openshift"),
    };
    let [pipeline, workflow] = match platform {
        Platform::Local => [template!("local/pipeline.yaml"), template!("local/workflow.yaml")],
        Platform::Kubernetes | Platform::Openshift => {
            [template!("kubernetes/pipeline.yaml"), template!("kubernetes/workflow.yaml")]
        }
        Platform::Gke => [template!("cloud/pipeline.yaml"), template!("gke/workflow.yaml")],
        Platform::Eks | Platform::Aks => {
            [template!("cloud/pipeline.yaml"), template!("kubernetes/workflow.yaml")]
        }
    };
    [
        ("vaultyard.yaml", base),
        ("acceptance.yaml", acceptance),
        ("production.yaml", production),
        (PIPELINE, pipeline),
        ("checks.yaml", template!("checks.yaml")),
        ("settings.yaml", template!("settings.yaml")),
        ("approvers", template!("approvers")),
        (".github/workflows/deliver.yaml", workflow),
        // The repository may already have a .gitignore of its own.
        (".secrets/.gitignore", "*\n"),
    ]
}

/// Returns the paths of all files that `init` writes.
pub(super) fn paths(platform: Platform) -> impl Iterator<Item = &'static str> {
    templates(platform).into_iter().map(|(path, _)| path).chain([PASSWORD])
}

/// Returns all files except the password.
pub(super) fn generate(values: &Values) -> Vec<File> {
    let substitutions = substitutions(values);
    let file = |(path, template): (_, &str)| {
        // A single pass, so that a `%` in a value stays text.
        let parts = template.split('%').enumerate().map(|(at, part)| {
            substitutions.get(part).filter(|_| at % 2 == 1).map_or(part, String::as_str)
        });
        File { path, content: format!("{}\n", parts.collect::<String>().trim_end()).into() }
    };
    templates(values.platform).map(file).into()
}

fn substitutions(values: &Values) -> BTreeMap<&'static str, String> {
    let comment_unless = |condition: bool| if condition { "" } else { "# " }.to_owned();
    let [image, server_image] = match &values.images {
        Some(images) => images.each_ref().map(|it| quoted(it)),
        None => ["REPOSITORY@sha256:DIGEST"; 2].map(str::to_owned),
    };
    // The pipeline's name selects its state directory, which two repositories on a machine must not share.
    let suffix =
        Digest::compute(values.root.as_bytes()).short().chars().take(4).collect::<String>();
    let mut all = BTreeMap::from([
        ("name", format!("vault-{suffix}")),
        ("version", values.version.to_string()),
        ("password_file", quoted(&format!("{}/{PASSWORD}", values.root))),
        ("approvers", values.approvers.join("\n")),
        ("unless_approvals", comment_unless(values.requires_approval)),
        ("unless_images", comment_unless(values.images.is_some())),
        ("image", image),
        ("server_image", server_image),
    ]);
    all.extend(super::backup::substitutions(values));
    all.extend(values.cloud.iter().flat_map(Cloud::substitutions));
    all
}

/// Quotes text for YAML, of which JSON is a subset.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
