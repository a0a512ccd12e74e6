//! The inputs of the preflight checks, and how they are parsed from API objects.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_model::cluster::Placement;
use vaultyard_plan::change::Violation;
use vaultyard_render::kubernetes::pod::ZONE;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::apply::{ApplyError, Owner};

use super::service::ServiceConflict;

/// The annotation that marks the default StorageClass.
const DEFAULT_CLASS: &str = "storageclass.kubernetes.io/is-default-class";
/// The prefix of Kubernetes' own taints, which reflect transient node conditions.
const PASSING: &str = "node.kubernetes.io/";

/// The inputs of the preflight checks.
pub struct Facts {
    /// The permissions that `up` needs and lacks.
    pub missing: Vec<Act>,
    /// Every object that `up` or the cluster controller writes, in their order.
    pub existing: Vec<ExistingObject>,
    /// Conflicts with other field managers in objects that we own.
    pub held: Vec<ApplyError>,
    /// The versions in the CRD; empty if it is not installed, and `None` without permission to read it.
    pub versions: Option<Vec<String>>,
    /// The usable nodes; `None` without permission to list them.
    pub nodes: Option<Vec<Node>>,
    /// Whether the cluster creates nodes for pending pods.
    pub autoscales: bool,
    /// The StorageClasses; `None` without permission to list them.
    pub classes: Option<Vec<Class>>,
    /// The state of the Secret with the files for the key encryption.
    pub key_files: KeyFilesSeen,
    /// The ConfigMaps and Secrets of extra containers and volumes that do not exist.
    pub absent_extras: Vec<Reference>,
    /// The reasons why the API server would reject the proxies' Service.
    pub service_conflicts: Vec<ServiceConflict>,
    /// Whether the servers already exist, and so already have nodes and volumes.
    pub servers_exist: bool,
    /// The changes in the document that cannot be applied to the existing cluster.
    pub unfollowed: Vec<Violation>,
    /// Whether existing volumes need to be expanded.
    pub grown: bool,
}

/// The state of the Secret with the key files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyFilesSeen {
    /// The document specifies no files.
    NotNeeded,
    /// We lack permission to read it.
    Hidden,
    /// It does not exist.
    Absent,
    /// It has these entries.
    Entries(BTreeSet<String>),
}

/// A desired object, and the state of the existing object with its name.
pub struct ExistingObject {
    /// The desired object's kind, namespace and name.
    pub reference: Reference,
    /// The state of the existing object.
    pub ownership: ObjectOwnership,
}

/// The existence and ownership of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ObjectOwnership {
    /// It does not exist.
    Absent,
    /// We own it.
    Ours,
    /// It belongs to the given owner.
    Foreign(String),
    /// It is being deleted.
    Ending,
    /// The API server does not know this kind.
    NoSuchKind,
    /// We lack permission to read it.
    Hidden,
}

/// A node that can run the servers, now or once it has recovered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The node name.
    pub name: String,
    /// The node's zone label, if it has one.
    pub zone: Option<String>,
}

/// A StorageClass.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Class {
    /// The StorageClass name.
    pub name: String,
    /// Whether it is the default class.
    pub is_default: bool,
    /// Whether it allows volume expansion.
    pub grows: bool,
}

impl ObjectOwnership {
    /// Classifies an object from the API server. `owner` defines which objects are ours.
    pub fn from_object(object: Option<&Value>, owner: Owner<'_>) -> Self {
        let Some(object) = object else { return Self::Absent };
        if object["metadata"]["deletionTimestamp"].is_string() {
            return Self::Ending;
        }
        owner.foreign(object).map_or(Self::Ours, Self::Foreign)
    }
}

impl Node {
    /// Parses a node. Returns `None` if its taints or labels exclude pods with this placement.
    pub fn read(object: &Value, placement: &Placement) -> Option<Self> {
        let taints = object["spec"]["taints"].as_array().into_iter().flatten();
        let keeps_out = |taint: &Value| {
            let [key, value, effect] =
                ["key", "value", "effect"].map(|field| taint[field].as_str().unwrap_or_default());
            effect != "PreferNoSchedule"
                && !key.starts_with(PASSING)
                && !placement.tolerates(key, value, effect)
        };
        let metadata = &object["metadata"];
        let mut selected = placement.node_selector.iter();
        if !selected.all(|(label, value)| metadata["labels"][label] == value.as_str()) {
            return None;
        }
        let zone = metadata["labels"][ZONE].as_str().filter(|zone| !zone.is_empty());
        (!taints.into_iter().any(keeps_out)).then(|| Self {
            name: metadata["name"].as_str().unwrap_or_default().to_owned(),
            zone: zone.map(str::to_owned),
        })
    }
}

impl Class {
    /// Parses a StorageClass.
    pub fn read(object: &Value) -> Self {
        let metadata = &object["metadata"];
        Self {
            name: metadata["name"].as_str().unwrap_or_default().to_owned(),
            is_default: metadata["annotations"][DEFAULT_CLASS] == "true",
            grows: object["allowVolumeExpansion"] == true,
        }
    }
}

/// Returns the versions that a CRD defines or still has stored objects in.
pub fn versions(definition: &Value) -> Vec<String> {
    let named = definition["spec"]["versions"].as_array().into_iter().flatten();
    let named = named.map(|version| &version["name"]);
    let stored = definition["status"]["storedVersions"].as_array().into_iter().flatten();
    let all = named.chain(stored).filter_map(Value::as_str).map(str::to_owned);
    all.collect::<BTreeSet<_>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_testkit::matrix::among_others;

    use super::*;

    #[test]
    fn nodes_that_are_kept_for_other_things_do_not_count_and_ill_ones_do() {
        let node = |taints: Value| {
            let labels = json!({ZONE: "a"});
            let node = json!({"metadata": {"name": "n", "labels": labels},
                "spec": {"taints": taints}});
            Node::read(&node, &Placement::default())
        };
        let expected = Node { name: "n".to_owned(), zone: Some("a".to_owned()) };
        assert_eq!(node(Value::Null).as_ref(), Some(&expected));
        let ill = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoExecute"}]);
        assert_eq!(node(ill).as_ref(), Some(&expected));
        let kept =
            json!([{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}]);
        assert_eq!(node(kept), None);
    }

    #[test]
    fn nodes_that_are_kept_for_the_servers_count_and_others_do_not() {
        let placement = among_others(3).kubernetes.servers;
        let read = |pool: &str, value: &str| {
            let taint = json!({"key": "dedicated", "value": value, "effect": "NoSchedule"});
            let node = json!({"metadata": {"name": "n", "labels": {"pool": pool}},
                "spec": {"taints": [taint]}});
            Node::read(&node, &placement).is_some()
        };
        assert!(read("vault", "vault"));
        assert!(!read("web", "vault") && !read("vault", "web"));
    }

    #[test]
    fn versions_are_those_that_are_named_or_stored() {
        let definition = json!({"spec": {"versions": [{"name": "v1"}, {"name": "v2"}]},
            "status": {"storedVersions": ["v0", "v1"]}});
        assert_eq!(versions(&definition), ["v0", "v1", "v2"]);
        assert!(versions(&Value::Null).is_empty());
    }

    #[test]
    fn what_ends_is_told_from_what_stands() {
        let ours = json!({"metadata": {"labels": {"app.kubernetes.io/managed-by": "vaultyard"}}});
        assert_eq!(
            ObjectOwnership::from_object(Some(&ours), Owner::Vaultyard),
            ObjectOwnership::Ours
        );
        let mut ending = ours;
        ending["metadata"]["deletionTimestamp"] = "2026-11-28T12:00:00Z".into();
        assert_eq!(
            ObjectOwnership::from_object(Some(&ending), Owner::Vaultyard),
            ObjectOwnership::Ending
        );
        assert_eq!(ObjectOwnership::from_object(None, Owner::Vaultyard), ObjectOwnership::Absent);
    }
}
