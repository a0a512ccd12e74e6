//! The problems that preflight checks can find, each with its cause and remedy.

use std::fmt;

use vaultyard_plan::change::Violation;
use vaultyard_render::kubernetes::pod::ZONE;
use vaultyard_runtime::shell::quoted;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::apply::ApplyError;

use super::service::ServiceConflict;

/// A problem found by the preflight checks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finding {
    /// We lack permissions that `up` needs.
    Rights(Vec<Act>),
    /// An object with the same name has another owner.
    Foreign {
        /// The conflicting object's kind and name.
        object: String,
        /// A description of its current owner.
        whose: String,
    },
    /// Another manager owns fields of one of our objects.
    Held(ApplyError),
    /// The document has a change that cannot be applied to the existing cluster.
    Unfollowed(Violation),
    /// An object with the same name is being deleted.
    Ending {
        /// The terminating object's kind and name.
        object: String,
    },
    /// The API server does not know a kind that the document requires.
    NoSuchKind {
        /// The object that cannot be created.
        object: String,
        /// The kind, with its version.
        version: String,
    },
    /// The CRD was installed by another version of Vaultyard.
    OtherVersions {
        /// The installed versions.
        theirs: Vec<String>,
        /// The version that this Vaultyard supports.
        ours: String,
    },
    /// No node can run the servers.
    NoNode,
    /// Some nodes have no zone, and the document does not list zones.
    NoZone {
        /// The nodes' names.
        nodes: Vec<String>,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
    /// A zone in the document has no node.
    EmptyZone {
        /// The zone without a node.
        zone: String,
        /// The existing zones.
        known: Vec<String>,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
    /// There are too few zones to give each server its own.
    FewZones {
        /// The required number of zones.
        wanted: usize,
        /// The existing zones.
        known: Vec<String>,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
    /// The servers need nodes that an autoscaler has yet to create.
    AwaitsNodes {
        /// The zones that have nodes.
        known: Vec<String>,
    },
    /// A zone in the document has no node, and is not in the cluster's region.
    OtherRegion {
        /// The zone outside the region.
        zone: String,
        /// A zone in the cluster's region.
        example: String,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
    /// Files needed to decrypt the keys do not exist yet, so pods will wait for them.
    NoKeyFiles {
        /// The Secret's namespace.
        namespace: String,
        /// The Secret's name.
        secret: String,
        /// The missing files.
        missing: Vec<Missing>,
    },
    /// An extra container or volume needs this object, which does not exist.
    AbsentExtra(Reference),
    /// The API server would reject the proxies' Service.
    Service(ServiceConflict),
    /// The node port is outside the default range. No API reports the actual range.
    UnusualNodePort(u16),
    /// The proxies expect the PROXY protocol, which the controller of this Ingress class does not send.
    NoProxyProtocol(String),
    /// A drain may evict the only server, causing an outage.
    NoBudget,
    /// The client ID of an Azure identity is not a GUID.
    InvalidClientId(String),
    /// The document specifies no StorageClass, and there is no default.
    NoClass {
        /// The existing classes.
        classes: Vec<String>,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
    /// The volumes need to be expanded, but their StorageClass does not allow it.
    FixedSize {
        /// The name of the StorageClass.
        class: String,
    },
    /// The document specifies a StorageClass that does not exist.
    UnknownClass {
        /// The name of the missing StorageClass.
        class: String,
        /// The existing classes.
        classes: Vec<String>,
        /// Whether the servers are already scheduled.
        since: Placement,
    },
}

/// A file that is not in its Secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Missing {
    /// Its key in the Secret.
    pub entry: String,
    /// Its path in the document.
    pub path: String,
}

/// Whether the servers are already scheduled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Placement {
    /// They still have to be scheduled.
    Open,
    /// They are scheduled, so a problem matters only when one has to move.
    Done,
}

impl Finding {
    /// Returns whether this is an unsupported version change.
    pub fn is_refused_upgrade(&self) -> bool {
        matches!(self, Self::Unfollowed(fault) if fault.is_refused_upgrade())
    }

    /// Returns whether this prevents `up` from succeeding.
    pub fn bars(&self) -> bool {
        match self {
            Self::NoZone { since, .. }
            | Self::EmptyZone { since, .. }
            | Self::FewZones { since, .. }
            | Self::OtherRegion { since, .. }
            | Self::NoClass { since, .. }
            | Self::UnknownClass { since, .. } => *since == Placement::Open,
            Self::AwaitsNodes { .. }
            | Self::NoKeyFiles { .. }
            | Self::AbsentExtra(_)
            | Self::UnusualNodePort(_)
            | Self::NoProxyProtocol(_)
            | Self::NoBudget
            | Self::InvalidClientId(_) => false,
            _ => true,
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Rights(_) => f.write_str(
                "the kubeconfig's account lacks permissions; ask a Kubernetes administrator to grant \
                 them, or to apply the output of `vaultyard render --definition` and `vaultyard render \
                 --prerequisites kubernetes`, after which the role `admin` in the cluster's two namespaces is enough",
            ),
            Self::Foreign { object, whose } => {
                let (object, whose) = (object.clone(), whose.clone());
                ApplyError::Foreign { object, whose }.fmt(f)
            }
            Self::Held(error) => error.fmt(f),
            Self::Unfollowed(fault) => {
                write!(f, "{fault}; revert the change, or create another cluster")
            }
            Self::Ending { object } => {
                write!(f, "{object} is being deleted; wait for the deletion to finish, then try again")
            }
            Self::NoSuchKind { object, version } => write!(
                f,
                "cannot create {object}: the API server does not know the kind \
                 {version}; install its CRD, or remove it from the document"
            ),
            Self::OtherVersions { theirs, ours } => write!(
                f,
                "the CustomResourceDefinition of VaultCluster has the versions {}, but this \
                 Vaultyard supports only {ours}; use the Vaultyard that installed it, or a later one",
                theirs.join(", ")
            ),
            Self::NoNode => f.write_str(
                "no node can run the server pods; add a node, remove its taints, or tolerate them in \
                 spec.kubernetes.servers.tolerations",
            ),
            Self::NoZone { nodes, .. } => write!(
                f,
                "{} no label {ZONE}, so the servers cannot be spread across zones; add this label \
                 to every schedulable node, or list the zones in spec.servers.zones",
                several(nodes, "the node", "has", "the nodes", "have")
            ),
            Self::EmptyZone { zone, known, .. } => write!(
                f,
                "spec.servers.zones lists the zone {zone}, but no schedulable node is in it \
                 ({ZONE}); {}",
                known_zones(known)
            ),
            Self::FewZones { wanted, known, .. } => write!(
                f,
                "{wanted} servers need a zone each; {}: add nodes in other zones, or list the \
                 existing zones in spec.servers.zones so that the servers share them",
                known_zones(known)
            ),
            Self::AwaitsNodes { known } => write!(
                f,
                "the servers need nodes that an autoscaler has yet to create ({}); if a pod stays \
                 Pending, note that three servers need three zones, and check spec.servers.zones and the autoscaler's zones and limits",
                known_zones(known)
            ),
            Self::OtherRegion { zone, example, .. } => write!(
                f,
                "spec.servers.zones lists the zone {zone}, which has no node and is not in the same \
                 region as {example}; correct its name"
            ),
            Self::NoKeyFiles { namespace, secret, missing } => {
                let entries: Vec<_> = missing.iter().map(|file| file.entry.as_str()).collect();
                let from = |file: &Missing| {
                    format!(" --from-file={}", quoted(&format!("{}={}", file.entry, file.path)))
                };
                write!(
                    f,
                    "no server can start until the Secret {secret} in the namespace {namespace} has {}; \
                     create it once the namespace exists: kubectl -n {namespace} create secret \
                     generic {secret}{}",
                    entries.join(" and "),
                    missing.iter().map(from).collect::<String>()
                )
            }
            Self::AbsentExtra(object) => write!(
                f,
                "the servers' pods cannot start without {object}; create it, or correct its name in spec.servers"
            ),
            Self::Service(conflict) => conflict.fmt(f),
            Self::UnusualNodePort(port) => write!(
                f,
                "the node port {port} is outside the default range of 30000 to 32767, so the API server rejects the \
                 Service unless it has another range; change spec.ingress.service.nodePort"
            ),
            Self::NoProxyProtocol(class) => write!(
                f,
                "the Ingress class {class} does not send the PROXY protocol, so the proxies close its connections \
                 from trustedProxies; remove spec.ingress.proxy.proxyProtocol"
            ),
            Self::InvalidClientId(id) => write!(
                f,
                "pods cannot log in to Azure with the client ID {id:?}; replace it with the identity's GUID, which \
                 `tofu output client_ids` prints"
            ),
            Self::NoBudget => f.write_str(
                "a single server has no PodDisruptionBudget, because it would block node drains \
                 forever; a drain causes an outage until the server runs on another node, which \
                 three servers would avoid",
            ),
            Self::NoClass { classes, .. } => write!(
                f,
                "there is no default StorageClass, so the servers cannot get volumes; set a \
                 default: kubectl annotate storageclass {} \
                 storageclass.kubernetes.io/is-default-class=true{}",
                classes.first().map_or("NAME", String::as_str),
                match classes.len() {
                    0 => " (there is none yet)".to_owned(),
                    1 => String::new(),
                    _ => format!(" (there are {})", classes.join(", ")),
                }
            ),
            Self::FixedSize { class } => write!(
                f,
                "cannot expand volumes of the StorageClass {class}; set allowVolumeExpansion if its driver \
                 supports it, or revert spec.servers.storage.raft.size"
            ),
            Self::UnknownClass { class, classes, .. } => write!(
                f,
                "the document specifies the StorageClass {class} in \
                 spec.servers.storage.raft.storageClassName, but {}, so the servers cannot get \
                 volumes; create it, or specify an existing one",
                known_classes(classes)
            ),
        }
    }
}

fn several(names: &[String], one: &str, has: &str, many: &str, have: &str) -> String {
    match names {
        [name] => format!("{one} {name} {has}"),
        names => format!("{many} {} {have}", names.join(", ")),
    }
}

fn known_classes(known: &[String]) -> String {
    match known {
        [] => "there is no StorageClass at all".to_owned(),
        [one] => format!("there is only {one}"),
        known => format!("there are only {}", known.join(", ")),
    }
}

fn known_zones(known: &[String]) -> String {
    match known {
        [] => "no node is in a zone".to_owned(),
        [one] => format!("the nodes are in the zone {one}"),
        known => format!("the nodes are in the zones {}", known.join(", ")),
    }
}
