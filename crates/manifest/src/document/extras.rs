//! Document types for the extra containers of `spec.servers`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vaultyard_model::cluster::{Cpu, ImageReference, ObjectName};

use super::extra_volumes::VolumeMount;
use super::settings::SecretKeyRef;
use crate::format::Memory;
use crate::scalar::FormattedString;

/// A container next to the server. It has a read-only root file system, no capabilities and no Kubernetes token.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ExtraContainer {
    /// The name of the container.
    #[schemars(extend("x-vaultyard-stand-in" = "sidecar"))]
    pub(crate) name: FormattedString<ObjectName>,
    /// The image, with its registry and digest. Vaultyard neither mirrors nor scans it.
    #[schemars(extend("x-vaultyard-stand-in" = "registry.example.com/sidecar"))]
    pub(crate) image: FormattedString<ImageReference>,
    /// The command.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "the image's entrypoint"))]
    pub(crate) command: Vec<String>,
    /// The arguments of the command.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "the image's"))]
    pub(crate) args: Vec<String>,
    /// Environment variables. For a secret, use `valueFrom`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) env: Vec<Variable>,
    /// The ports that it listens on. Other pods reach them only if your own NetworkPolicy allows it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) ports: Vec<ContainerPort>,
    /// CPU and memory.
    #[serde(default)]
    pub(crate) resources: ExtraResources,
    /// The mounts of `extraVolumes`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) volume_mounts: Vec<VolumeMount>,
    /// The identity of its processes.
    #[serde(default)]
    pub(crate) security_context: SecurityContext,
}

/// An environment variable.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Variable {
    /// The name of the variable.
    #[schemars(extend("x-vaultyard-stand-in" = "NAME"))]
    pub(crate) name: String,
    /// Its value.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(extend("x-vaultyard-default" = "empty"))]
    pub(crate) value: String,
    /// The source of its value, instead of `value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) value_from: Option<VariableSource>,
}

/// The source of an environment variable.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-vaultyard-one-of" = true))]
pub(crate) struct VariableSource {
    /// A field of the pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) field_ref: Option<FieldRef>,
    /// An entry of a Secret in the servers' namespace, other than those with the cluster's keys and certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) secret_key_ref: Option<SecretKeyRef>,
}

/// A field of the pod.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct FieldRef {
    /// Its path in the downward API, such as `metadata.name` or `status.hostIP`.
    #[schemars(extend("x-vaultyard-stand-in" = "metadata.name"))]
    pub(crate) field_path: String,
}

/// A port of a container.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct ContainerPort {
    /// The port number. Vaultyard uses 8200 to 8206.
    #[schemars(range(min = 1, max = 65_535), extend("x-vaultyard-stand-in" = 9000))]
    pub(crate) container_port: u16,
    /// The name of the port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-default" = "none"))]
    pub(crate) name: Option<FormattedString<ObjectName>>,
    /// The protocol.
    #[serde(default)]
    pub(crate) protocol: PortProtocol,
}

/// The protocol of a container's port.
#[derive(Debug, Default, PartialEq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum PortProtocol {
    /// TCP.
    #[default]
    Tcp,
    /// UDP.
    Udp,
}

/// CPU and memory of an extra container.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct ExtraResources {
    /// The resources reserved for the container.
    pub(crate) requests: Amounts,
    /// The maximum resources that it can use.
    pub(crate) limits: Amounts,
}

/// CPU and memory.
#[derive(Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct Amounts {
    /// CPU, in cores or in millicores with `m`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-least" = "1m", "x-vaultyard-most" = "1024", "x-vaultyard-default" = "none"))]
    pub(crate) cpu: Option<FormattedString<Cpu>>,
    /// Memory.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-vaultyard-least" = "4Mi", "x-vaultyard-most" = "16Ti", "x-vaultyard-default" = "none"))]
    pub(crate) memory: Option<FormattedString<Memory>>,
}

/// The identity of an extra container's processes.
#[derive(Debug, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct SecurityContext {
    /// The user and group ID. It must differ from the server's, whose memory it could otherwise read. On OpenShift,
    /// choose one from the namespace's range, other than the first.
    #[schemars(range(min = 1, max = 2_147_483_647))]
    pub(crate) run_as_user: u32,
}

impl Default for SecurityContext {
    fn default() -> Self {
        Self { run_as_user: 65533 }
    }
}

/// Returns the remedy for a field that Kubernetes has at `path` and the document does not.
pub(crate) fn unsupported(path: &str, field: &str) -> Option<&'static str> {
    path.starts_with("spec.servers.extra").then_some(match field {
        "allowPrivilegeEscalation"
        | "apiVersion"
        | "capabilities"
        | "imagePullPolicy"
        | "readOnlyRootFilesystem"
        | "runAsGroup"
        | "runAsNonRoot"
        | "seccompProfile"
        | "terminationMessagePolicy" => "remove it: Vaultyard sets it",
        "envFrom" | "configMapKeyRef" => {
            "list each variable in env, with a value or a secretKeyRef"
        }
        "type" => "declare the source as Kubernetes does, such as secret: {secretName: NAME}",
        _ => "remove it: extra containers and volumes have only some of the fields of Kubernetes",
    })
}
