//! The containers and volumes that a document adds to the servers' pods.

use std::path::PathBuf;

use super::{Cpu, ImageReference, ObjectName};
use crate::ClusterName;

/// The additions to the servers' pods.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Extras {
    /// The containers that run next to the server.
    pub containers: Vec<ExtraContainer>,
    /// The volumes. Extra containers can mount no others.
    pub volumes: Vec<ExtraVolume>,
    /// The volumes' mounts in the server container.
    pub server_mounts: Vec<ExtraMount>,
}

/// A container next to the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExtraContainer {
    /// Its name.
    pub name: ObjectName,
    /// Its image, pinned by digest.
    pub image: ImageReference,
    /// The command; empty for the image's entrypoint.
    pub command: Vec<String>,
    /// The arguments.
    pub arguments: Vec<String>,
    /// The names and values of its environment variables.
    pub environment: Vec<(String, VariableValue)>,
    /// Its ports.
    pub ports: Vec<ExtraPort>,
    /// Its resource requests.
    pub requests: Amounts,
    /// Its resource limits.
    pub limits: Amounts,
    /// Its mounts.
    pub mounts: Vec<ExtraMount>,
    /// Its user and group ID. The pod's processes share a namespace, so only another user is kept out of the server's
    /// memory and files.
    pub user: u32,
}

/// The value of an environment variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VariableValue {
    /// This text.
    Text(String),
    /// A field of the pod, such as `metadata.name`.
    Field(String),
    /// An entry of a Secret in the servers' namespace.
    Secret(ObjectName, String),
}

/// A port of an [`ExtraContainer`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExtraPort {
    /// Its number.
    pub number: u16,
    /// Its name.
    pub name: Option<ObjectName>,
    /// Whether the protocol is UDP rather than TCP.
    pub is_udp: bool,
}

/// CPU and memory, as a request or as a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Amounts {
    /// The CPU time.
    pub cpu: Option<Cpu>,
    /// The memory, in bytes.
    pub memory: Option<u64>,
}

/// A volume in the servers' pods.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExtraVolume {
    /// Its name in the document.
    pub name: ObjectName,
    /// Its content.
    pub source: VolumeSource,
    /// The permissions of the files of a ConfigMap or Secret; `None` for the default.
    pub file_mode: Option<u16>,
}

/// The content of a volume.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VolumeSource {
    /// A ConfigMap in the servers' namespace.
    ConfigMap(ObjectName),
    /// A Secret in the servers' namespace.
    Secret(ObjectName),
    /// An empty directory, with an optional size limit in bytes.
    EmptyDirectory(Option<u64>),
}

/// A mount of an [`ExtraVolume`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExtraMount {
    /// The volume's name.
    pub volume: ObjectName,
    /// The path in the container.
    pub path: PathBuf,
    /// The file or directory of the volume to mount; `None` for all of it.
    pub sub_path: Option<String>,
    /// Whether the mount is read-only.
    pub is_read_only: bool,
}

/// Returns whether Vaultyard stores keys or certificates of this cluster in a Secret of this name.
pub fn is_reserved_secret(cluster: &ClusterName, secret: &str) -> bool {
    const NAMED: [&str; 6] = [
        "identities",
        "key-encryption",
        "key-files",
        "proxy-certificate",
        "public-certificate",
        "server-certificates",
    ];
    const NUMBERED: [&str; 4] = ["intent-", "keys-", "rekey-", "rekeyed-"];
    let ending = secret.strip_prefix(cluster.as_str()).and_then(|rest| rest.strip_prefix('-'));
    ending
        .is_some_and(|it| NAMED.contains(&it) || NUMBERED.iter().any(|start| it.starts_with(start)))
}
