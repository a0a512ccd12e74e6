//! Describes what `init` wrote, and the commands that deliver it. The functions are pure.

use std::path::Path;

use super::files::{self, PASSWORD};
use super::values::{Google, Values};
use crate::arguments::Platform;
use crate::shell::quoted_path;

/// Returns the message that `init` ends with. `directory` is the path as the user gave it.
pub(super) fn describe(values: &Values, directory: &Path, has_git_user: bool) -> String {
    let mut steps = Vec::new();
    if directory != Path::new(".") {
        steps.push(format!("cd {}", quoted_path(directory)));
    }
    steps.extend(values.google.iter().flat_map(|google| prepare(google, values)));
    // A release that needs an approval must have an author.
    let needs_author = values.requires_approval && !has_git_user;
    steps.push(format!(
        "vaultyard deliver{}",
        if needs_author { " --author \"$(id -un)\"" } else { "" }
    ));
    // Production does not exist until the first release is approved.
    let environment = if values.requires_approval { "acceptance" } else { "production" };
    steps.push(format!("eval \"$(vaultyard env --environment {environment})\""));
    steps.push(format!("vaultyard login --environment {environment}"));
    let closing = match values.platform {
        Platform::Local => "`vaultyard down --all` stops the clusters.",
        Platform::Kubernetes => "`deliver` uses the current kubeconfig context.",
        Platform::Gke => "The Cloud DNS zone must exist, and its domain must be delegated to it.",
    };
    format!(
        "Wrote to {}:\n  {}\n\nGit ignores {PASSWORD}. Every machine that delivers needs it at the same absolute path.\n\n\
         Next steps:\n  {}\n\n{closing}",
        values.root,
        files::paths(values.platform).collect::<Vec<_>>().join("\n  "),
        steps.join("\n  "),
    )
}

/// Returns the commands that create the cloud resources and fill the registry.
fn prepare(google: &Google, values: &Values) -> Vec<String> {
    let Google { project, region, .. } = google;
    let mut steps = vec![
        "vaultyard render --prerequisites terraform --cluster -f pipeline.yaml > prerequisites.tf"
            .to_owned(),
        format!("tofu init && tofu apply -var project={project} -var region={region}"),
        format!(
            "gcloud container clusters get-credentials vault --project {project} --region {region}"
        ),
    ];
    if values.images.is_none() {
        let (mirror, own, server) = (google.mirror(), env!("CARGO_PKG_VERSION"), &values.version);
        let export = |variable, source, target| {
            format!(
                "export {variable}=$(vaultyard images mirror {source} {mirror}/{target} | head -n 1)"
            )
        };
        steps.extend([
            format!("# Copy vaultyard-{own}-image.tar from the release to this directory first."),
            export(
                "VAULTYARD_IMAGE",
                format!("oci:vaultyard-{own}-image.tar"),
                format!("vaultyard:{own}"),
            ),
            export(
                "VAULTYARD_SERVER_IMAGE",
                format!("ghcr.io/openbao/openbao:{server}"),
                format!("openbao:{server}"),
            ),
        ]);
    }
    steps.push("vaultyard images advisories update".to_owned());
    steps
}
