//! Describes what `init` wrote, and the commands that deliver it. The functions are pure.

use std::path::Path;

use vaultyard_runtime::shell::quoted;

use super::cloud::{Google, Services};
use super::files::{self, PASSWORD};
use super::values::Values;
use crate::arguments::Platform;
use crate::shell::quoted_path;

/// Returns the message that `init` ends with. `directory` is the path as the user gave it.
pub(super) fn describe(values: &Values, directory: &Path, has_git_user: bool) -> String {
    let mut steps = Vec::new();
    if directory != Path::new(".") {
        steps.push(format!("cd {}", quoted_path(directory)));
    }
    steps.extend(values.cloud.iter().flat_map(|cloud| prepare(&cloud.services, values)));
    steps.extend(super::backup::steps(values));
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
        Platform::Kubernetes | Platform::Openshift => {
            "`deliver` uses the current kubeconfig context."
        }
        Platform::Gke => "The Cloud DNS zone must exist, and its domain must be delegated to it.",
        Platform::Eks => {
            "Set CLUSTER to the name of the EKS cluster. It needs the Pod Identity agent, the AWS Load Balancer Controller \
             and a StorageClass."
        }
        Platform::Aks => {
            "Set CLUSTER to the name of the AKS cluster. It needs the OIDC issuer, workload identity and application routing \
             with the Gateway API."
        }
    };
    format!(
        "Wrote to {}:\n  {}\n\nGit ignores {PASSWORD}. Every machine that delivers needs it at the same absolute path.\n\n\
         Next steps:\n  {}\n\n{closing}",
        values.root,
        files::paths(values.platform).collect::<Vec<_>>().join("\n  "),
        steps.join("\n  "),
    )
}

/// Returns the commands that create the cloud resources, and select the Kubernetes cluster.
fn prepare(services: &Services, values: &Values) -> Vec<String> {
    let render =
        "vaultyard render --prerequisites terraform -f pipeline.yaml > prerequisites.tf".to_owned();
    let apply = "tofu init && tofu apply -var cluster_name=\"$CLUSTER\"";
    match services {
        Services::Google(google) => prepare_google(google, values),
        Services::Aws { region, .. } => vec![
            render,
            format!("export AWS_REGION={region}"),
            apply.to_owned(),
            "aws eks update-kubeconfig --name \"$CLUSTER\"".to_owned(),
            "export AWS_PROFILE=\"${AWS_PROFILE:-default}\"".to_owned(),
        ],
        Services::Azure { subscription, resource_group, .. } => {
            let group = quoted(resource_group);
            vec![
                render,
                format!("export ARM_SUBSCRIPTION_ID={subscription}"),
                // Even an owner of the subscription has no access to blobs without a role.
                "ME=$(az ad signed-in-user show --query id --output tsv)".to_owned(),
                format!("{apply} -var resource_group={group} -var \"deliverers=[\\\"$ME\\\"]\""),
                "# Replace each CLIENT_ID in acceptance.yaml and production.yaml with its value from the output.".to_owned(),
                format!("az aks get-credentials --resource-group {group} --name \"$CLUSTER\""),
            ]
        }
        Services::OpenShift => Vec::new(),
    }
}

/// Returns the commands for GKE, which also create the cluster and fill the registry.
fn prepare_google(google: &Google, values: &Values) -> Vec<String> {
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
