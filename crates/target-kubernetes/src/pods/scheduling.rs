//! Parses the scheduler's explanation of why a pod is unschedulable.

use std::fmt;

use serde_json::Value;

use super::text;

/// A reason why nodes cannot run a pod, and the number of nodes that it applies to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoRoom {
    /// The nodes have too little of a resource left.
    Short {
        /// The number of nodes.
        nodes: u32,
        /// The resource name, such as `cpu` or `memory`.
        resource: String,
    },
    /// The nodes, or their zones, already run another server of the cluster.
    Taken {
        /// The number of nodes.
        nodes: u32,
    },
    /// The nodes are outside the pod's allowed zones.
    OtherZone {
        /// The number of nodes.
        nodes: u32,
    },
    /// The nodes have no free volume for the pod's claim.
    NoVolume {
        /// The number of nodes.
        nodes: u32,
    },
    /// The nodes cannot reach the pod's existing volume.
    VolumeElsewhere {
        /// The number of nodes.
        nodes: u32,
    },
    /// The nodes accept no new pods.
    Closed {
        /// The number of nodes.
        nodes: u32,
        /// The taint, or `cordoned`.
        why: String,
    },
    /// The pod's claim cannot get a volume on any node.
    Claim {
        /// The message about the claim.
        message: String,
    },
    /// Any other reason, as the scheduler reported it.
    Other(String),
}

impl fmt::Display for NoRoom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (nodes, says) = match self {
            Self::Short { nodes, resource } => (nodes, format!("with insufficient {resource}")),
            Self::Taken { nodes } => (nodes, "in a zone that has another server".to_owned()),
            Self::OtherZone { nodes } => (nodes, "outside its allowed zones".to_owned()),
            Self::NoVolume { nodes } => (nodes, "without space for its volume".to_owned()),
            Self::VolumeElsewhere { nodes } => (nodes, "without access to its volume".to_owned()),
            Self::Closed { nodes, why } => (nodes, format!("not accepting pods ({why})")),
            Self::Claim { message } => return write!(f, "its claim has no volume: {message}"),
            Self::Other(words) => return f.write_str(words),
        };
        write!(f, "{nodes} node(s) {says}")
    }
}

/// Parses the reasons in `0/3 nodes are available: 1 Insufficient cpu, 2 node(s) ... . preemption: ...`. A provisioning
/// failure in `events` takes precedence.
pub(super) fn reasons(message: &str, events: &[Value]) -> Vec<NoRoom> {
    let claim = events.iter().rfind(|event| event["reason"] == "ProvisioningFailed");
    if let Some(claim) = claim {
        return vec![NoRoom::Claim { message: text(&claim["message"]) }];
    }
    let Some((_, reasons)) = message.split_once("nodes are available: ") else {
        return vec![NoRoom::Other(message.to_owned())];
    };
    // The rest is about preemption and device claims.
    let reasons = reasons.split_once(". ").map_or(reasons, |(reasons, _)| reasons);
    reasons.trim_end_matches('.').split(", ").map(reason).collect()
}

fn reason(words: &str) -> NoRoom {
    let other = || NoRoom::Other(words.to_owned());
    if words.contains("PersistentVolumeClaim") || words.contains("persistentvolumeclaim") {
        return NoRoom::Claim { message: words.to_owned() };
    }
    let Some((nodes, why)) = words.split_once(' ') else { return other() };
    let Ok(nodes) = nodes.parse() else { return other() };
    let has = |part: &str| why.contains(part);
    if let Some(resource) = why.strip_prefix("Insufficient ") {
        NoRoom::Short { nodes, resource: resource.to_owned() }
    } else if has("anti-affinity") || has("topology spread constraints") {
        NoRoom::Taken { nodes }
    } else if has("volume node affinity conflict") {
        NoRoom::VolumeElsewhere { nodes }
    } else if has("available persistent volumes to bind") || has("not have enough free storage") {
        NoRoom::NoVolume { nodes }
    } else if has("node affinity/selector") {
        NoRoom::OtherZone { nodes }
    } else if let Some((_, taint)) = why.split_once("untolerated taint ") {
        let taint = taint.trim_matches(['{', '}', '(', ')', ' ']).trim_end_matches(": ");
        NoRoom::Closed { nodes, why: taint.to_owned() }
    } else if has("were unschedulable") {
        NoRoom::Closed { nodes, why: "cordoned".to_owned() }
    } else {
        other()
    }
}
