//! Adds the prerequisites of one cluster to the list.

use vaultyard_model::Cluster;

use crate::kubernetes::Names;
use crate::kubernetes::controllers::Controller;
use crate::prerequisites::grant::{Grant, Member, Target, Workload};
use crate::prerequisites::list::Prerequisites;
use crate::prerequisites::resource::{Project, Resource};

/// The list, and the cluster whose prerequisites are being added.
pub(super) struct Collector<'a> {
    pub(super) all: &'a mut Prerequisites,
    pub(super) cluster: &'a Cluster,
    names: Names,
    /// Whether entries are labelled by their purpose, which is unique only within one document. These labels are in
    /// users' Terraform state, so changing one would destroy its resource.
    labels_by_purpose: bool,
}

impl<'a> Collector<'a> {
    pub(super) fn new(
        all: &'a mut Prerequisites,
        cluster: &'a Cluster,
        labels_by_purpose: bool,
    ) -> Self {
        Self { all, cluster, names: Names::for_cluster(cluster), labels_by_purpose }
    }

    pub(super) fn create(&mut self, purpose: &str, resource: Resource) {
        self.all.create(self.labels_by_purpose.then_some(purpose), resource);
    }

    pub(super) fn grant(&mut self, purpose: &str, grant: Grant) {
        self.all.grant(self.labels_by_purpose.then_some(purpose), grant);
    }

    /// Notes that the servers need access to something that the user must provide.
    pub(super) fn servers_need(&mut self, what: &str) {
        let (namespace, name) = (self.names.namespace(), self.names.stateful_set());
        self.all
            .by_hand
            .insert(format!("Access to {what} for the ServiceAccount {namespace}/{name}."));
    }

    /// Returns the servers' identity. If they impersonate a Google service account, also allows that.
    pub(super) fn servers(&mut self) -> Member {
        let (namespace, name) = (self.names.namespace(), self.names.stateful_set());
        let workload = Workload { namespace: namespace.to_owned(), name: name.to_owned() };
        let annotations = &self.cluster.servers.account_annotations;
        let address = annotations.get("iam.gke.io/gcp-service-account");
        let Some(address) = address.filter(|address| is_account(address)) else {
            return Member::Workload(workload);
        };
        self.all.by_hand.insert(format!("The Google service account {address}."));
        self.all.enable(Project::Gke, "iamcredentials");
        let (member, target) =
            (Member::Impersonator(workload), Target::ServiceAccount(address.clone()));
        self.grant("servers", Grant::new(&member, "iam.workloadIdentityUser", &target));
        Member::ServiceAccount(address.clone())
    }

    /// Returns a controller's identity.
    pub(super) fn controller(&self, controller: &Controller) -> Member {
        let namespace = self.names.operations().to_owned();
        Member::Workload(Workload { namespace, name: controller.objects(&self.names) })
    }
}

/// Returns whether this is a valid account address, and therefore safe to put in a script.
fn is_account(address: &str) -> bool {
    let part = |text: &str| {
        let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c);
        !text.is_empty() && !text.starts_with('-') && text.chars().all(allowed)
    };
    address.split_once('@').is_some_and(|(name, domain)| part(name) && part(domain))
}
