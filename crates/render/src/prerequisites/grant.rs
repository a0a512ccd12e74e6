//! IAM grants: one role for one member on one resource.

use vaultyard_model::cluster::{Bucket, GooglePart};

use super::input::Input;
use super::resource::{Key, Project, Repository, Resource, label};

/// A role binding that leaves the other bindings of its target in place.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Grant {
    pub(super) member: Member,
    /// The role's name without `roles/`.
    pub(super) role: &'static str,
    pub(super) target: Target,
    pub(super) condition: Option<Condition>,
}

/// The recipient of a role.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Member {
    /// A Kubernetes ServiceAccount, authenticated by Workload Identity.
    Workload(Workload),
    /// A Kubernetes ServiceAccount, in the format required to impersonate a Google service account.
    Impersonator(Workload),
    /// A Google service account, by its address.
    ServiceAccount(String),
    /// The service account of the new GKE cluster's nodes.
    Nodes,
    /// Every principal listed in an input variable.
    Each(Input),
}

/// A Kubernetes ServiceAccount.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Workload {
    pub(super) namespace: String,
    pub(super) name: String,
}

/// The resource that a role applies to.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Target {
    Bucket(Bucket),
    Key(Key),
    Repository(Repository),
    Zone { project: GooglePart, name: GooglePart },
    Project(Project),
    ServiceAccount(String),
}

/// An IAM condition.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Condition {
    pub(super) title: &'static str,
    pub(super) expression: String,
}

impl Condition {
    /// Limits a role to the objects whose names start with `prefix`.
    pub(super) fn objects(title: &'static str, bucket: &Bucket, prefix: &str) -> Self {
        let name = format!("projects/_/buckets/{bucket}/objects/{prefix}");
        Self { title, expression: format!("resource.name.startsWith(\"{name}\")") }
    }
}

impl Member {
    /// Returns whether it exists only once the project has a cluster with Workload Identity.
    pub(super) fn is_workload(&self) -> bool {
        matches!(self, Self::Workload(_) | Self::Impersonator(_))
    }
}

impl Grant {
    pub(super) fn new(member: &Member, role: &'static str, target: &Target) -> Self {
        Self { member: member.clone(), role, target: target.clone(), condition: None }
    }

    /// Returns a label that depends only on the grant, like [`Resource::label`].
    pub(super) fn label(&self) -> String {
        let member = match &self.member {
            Member::Workload(it) | Member::Impersonator(it) => label(&[&it.namespace, &it.name]),
            Member::ServiceAccount(address) => address.clone(),
            Member::Nodes => "nodes".to_owned(),
            Member::Each(input) => input.name.to_owned(),
        };
        let target = match &self.target {
            Target::Bucket(bucket) => bucket.to_string(),
            Target::Key(key) => Resource::Key(key.clone()).label(),
            Target::Repository(repository) => Resource::Repository(repository.clone()).label(),
            Target::Zone { name, .. } => name.to_string(),
            Target::Project(Project::Gke) => "project".to_owned(),
            Target::Project(Project::Named(name)) | Target::ServiceAccount(name) => name.clone(),
        };
        let role = self.role.split_once('.').map_or(self.role, |(_, role)| role);
        let title = self.condition.as_ref().map(|condition| condition.title);
        label(&[&*member, role, &target].into_iter().chain(title).collect::<Vec<_>>())
    }
}
