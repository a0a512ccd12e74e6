//! The names of a cluster's objects. They are built only here, so that Roles, selectors, controllers and unsealers
//! cannot disagree.

use std::collections::BTreeMap;

use vaultyard_model::{Cluster, ClusterName, Namespace};

use super::labels::Component;

/// The name of the custom resource definition, the same for all clusters.
pub const DEFINITION: &str = "vaultclusters.vaultyard.dev";

/// The maximum number of initialisation attempts, and of rekeys. Roles list the Secret of each, because `create` can be
/// restricted only to names that are known in advance.
pub const ATTEMPTS: u16 = 32;

/// How many of the cluster controller's latest events are kept.
const EVENTS: u16 = 16;

/// The number of server names that Roles list, regardless of the document. Only the user may change Roles, so they must
/// not depend on the number of servers.
pub const MOST_SERVERS: u8 = 9;

/// The environment variable that passes the document's common labels to a controller.
pub const COMMON_LABELS: &str = "VAULTYARD_COMMON_LABELS";

/// The names of one cluster's objects, and the common labels for all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Names {
    cluster: String,
    namespace: String,
    operations: String,
    common_labels: BTreeMap<String, String>,
}

impl Names {
    /// Returns the object names for this cluster.
    pub fn for_cluster(cluster: &Cluster) -> Self {
        let common_labels = cluster.kubernetes.labels.clone();
        Self { common_labels, ..Self::new(&cluster.name, &cluster.namespace) }
    }

    /// Sets the common labels from the value of [`COMMON_LABELS`].
    #[must_use]
    pub fn labelled(self, encoded: &str) -> Self {
        let labels = encoded.split(',').filter_map(|label| label.split_once('='));
        let labels = labels.map(|(name, value)| (name.to_owned(), value.to_owned()));
        Self { common_labels: labels.collect(), ..self }
    }

    /// Returns the value for [`COMMON_LABELS`]. Label names and values cannot contain commas or equals signs.
    pub(super) fn common_labels_value(&self) -> Option<String> {
        let labels = self.common_labels.iter().map(|(name, value)| format!("{name}={value}"));
        let labels: Vec<_> = labels.collect();
        (!labels.is_empty()).then(|| labels.join(","))
    }

    /// The labels that the document sets on every object.
    pub(super) fn common_labels(&self) -> &BTreeMap<String, String> {
        &self.common_labels
    }

    /// Creates the object names for a cluster name and namespace.
    pub fn new(cluster: &ClusterName, namespace: &Namespace) -> Self {
        Self {
            cluster: cluster.as_str().to_owned(),
            namespace: namespace.as_str().to_owned(),
            operations: namespace.operations(),
            common_labels: BTreeMap::new(),
        }
    }

    fn with(&self, ending: &str) -> String {
        format!("{}-{ending}", self.cluster)
    }

    /// The cluster name. The `VaultCluster`, the StatefulSet, the proxy Service, and the servers' ServiceAccount and
    /// PodDisruptionBudget all use it.
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The namespace of the servers and proxies.
    pub fn namespace(&self) -> &str {
        &self.namespace
    }

    /// The namespace of the controllers.
    pub fn operations(&self) -> &str {
        &self.operations
    }

    /// The cluster-scoped objects: the admission policy and its binding, and the ClusterRole for token reviews.
    pub fn cluster_wide(&self) -> String {
        format!("vaultyard-{}-{}", self.namespace, self.cluster)
    }

    /// The admission policy that protects the irreplaceable Secrets, and its binding.
    pub fn deletion_policy(&self) -> String {
        format!("{}-keep-keys", self.cluster_wide())
    }

    /// Returns the StatefulSet name, which is also the ServiceAccount and PodDisruptionBudget name and the pod name
    /// prefix.
    pub fn stateful_set(&self) -> &str {
        &self.cluster
    }

    /// The headless Service that gives every server a DNS name.
    pub fn servers(&self) -> String {
        self.with("servers")
    }

    /// The Service that clients use.
    pub fn service(&self) -> &str {
        &self.cluster
    }

    /// The proxy's Deployment, ServiceAccount, PodDisruptionBudget and NetworkPolicy.
    pub fn proxy(&self) -> String {
        self.with("proxy")
    }

    /// The ConfigMap that holds the document.
    pub fn document(&self) -> String {
        self.with("document")
    }

    /// The default-deny NetworkPolicy in each namespace.
    pub fn deny(&self) -> String {
        self.with("deny")
    }

    /// The objects of a component in the operations namespace.
    pub(super) fn component_name(&self, component: Component) -> String {
        self.with(component.as_str())
    }

    /// The cluster controller's objects, in both namespaces.
    pub fn cluster_controller(&self) -> String {
        self.component_name(Component::ClusterController)
    }

    /// The certificates controller's objects, in both namespaces.
    pub fn certificates_controller(&self) -> String {
        self.component_name(Component::CertificatesController)
    }

    /// The Role of the unsealers.
    pub fn unsealer(&self) -> String {
        self.with("unsealer")
    }

    /// The ServiceAccount, in the operations namespace, that logs in as the administrator.
    pub fn administrator(&self) -> String {
        self.with("administrator")
    }

    /// The ServiceAccount, in the operations namespace, with which the servers review tokens. Also the Role that lets
    /// unsealers request its tokens.
    pub fn token_reviewer(&self) -> String {
        self.with("token-reviewer")
    }

    /// The ServiceAccount, in the operations namespace, with which the cluster controller reads nodes and volumes.
    pub fn node_reader(&self) -> String {
        self.with("node-reader")
    }

    /// The ClusterRole for reading the sources of DNS records.
    pub fn dns_sources(&self) -> String {
        format!("{}-dns-sources", self.cluster_wide())
    }

    /// The ClusterRole for reading nodes and volumes.
    pub fn nodes(&self) -> String {
        format!("{}-nodes", self.cluster_wide())
    }

    /// Returns the audience that service account tokens need for login: the URL of the cluster's Service.
    pub fn audience(&self) -> String {
        format!("https://{}", self.service_host())
    }

    /// The Secret with the servers' certificates.
    pub fn server_certificates(&self) -> String {
        self.with("server-certificates")
    }

    /// The Secret with the certificates that Vaultyard logs in with.
    pub fn identities(&self) -> String {
        self.with("identities")
    }

    /// The Secret with the certificate that clients see.
    pub fn proxy_certificate(&self) -> String {
        self.with("proxy-certificate")
    }

    /// The Secret with the publicly trusted certificate.
    pub fn public_certificate(&self) -> String {
        self.with("public-certificate")
    }

    /// The Secret with the ACME account, in the operations namespace.
    pub fn acme_account(&self) -> String {
        self.with("acme-account")
    }

    /// The Secret with the credential files for ACME servers and DNS providers, in the operations namespace.
    pub fn provider_files(&self) -> String {
        self.with("provider-files")
    }

    /// The ConfigMap in which the user provides files to the images controller.
    pub fn image_files(&self) -> String {
        format!("{}-image-files", self.cluster())
    }

    /// The name shared by the optional objects: the Ingress or Gateway, its route and policies, the monitors and the
    /// rules.
    pub fn front(&self) -> &str {
        &self.cluster
    }

    /// The route that redirects HTTP to HTTPS.
    pub fn redirect(&self) -> String {
        self.with("redirect")
    }

    /// The ConfigMap that publishes the proxies' CA certificate.
    pub fn trust(&self) -> String {
        self.with("ca")
    }

    /// The Secret that holds the same certificate for OpenShift's Routes.
    pub fn route_ca(&self) -> String {
        self.with("route-ca")
    }

    /// The ConfigMap with the dashboard.
    pub fn dashboard(&self) -> String {
        self.with("dashboard")
    }

    /// The events that the cluster controller writes in rotation.
    pub fn events(&self) -> Vec<String> {
        (0..EVENTS).map(|number| self.with(&format!("event-{number:02}"))).collect()
    }

    /// The Secret with the certificate authority, in the operations namespace.
    pub fn authority(&self) -> String {
        self.with("authority")
    }

    /// The Secret with the key-encryption key.
    pub fn key_encryption(&self) -> String {
        self.with("key-encryption")
    }

    /// The default Secret for the files that the document's encryption refers to.
    pub fn key_files(&self) -> String {
        self.with("key-files")
    }

    /// The probe Secret, which tests that the store saves, returns and refuses to overwrite objects.
    pub fn keys_probe(&self) -> String {
        self.with("keys-probe")
    }

    /// The Secret with the intent to initialise, for this attempt, from 1 to [`ATTEMPTS`].
    pub fn intent(&self, attempt: u16) -> String {
        self.with(&format!("intent-{attempt:04}"))
    }

    /// The Secret with the encrypted keys of this attempt, from 1 to [`ATTEMPTS`].
    pub fn keys(&self, attempt: u16) -> String {
        self.with(&format!("keys-{attempt:04}"))
    }

    /// The Secret with the encrypted keys of this rekey, from 1 to [`ATTEMPTS`].
    pub fn rekey(&self, number: u16) -> String {
        self.with(&format!("rekey-{number:04}"))
    }

    /// The Secret that marks the keys of this rekey as committed, from 1 to [`ATTEMPTS`].
    pub fn rekeyed(&self, number: u16) -> String {
        self.with(&format!("rekeyed-{number:04}"))
    }

    /// Every Secret that unsealers may create.
    pub fn key_secrets(&self) -> Vec<String> {
        let mut all = vec![self.key_encryption(), self.keys_probe()];
        all.extend((1..=ATTEMPTS).map(|attempt| self.intent(attempt)));
        all.extend((1..=ATTEMPTS).map(|attempt| self.keys(attempt)));
        all.extend((1..=ATTEMPTS).map(|number| self.rekey(number)));
        all.extend((1..=ATTEMPTS).map(|number| self.rekeyed(number)));
        all.extend((1..=ATTEMPTS).map(|number| self.ca_backup(number)));
        all
    }

    /// The Secret with an encrypted backup of the private CA.
    pub fn ca_backup(&self, number: u16) -> String {
        self.with(&format!("keys-ca-{number:04}"))
    }

    /// The pod with this ordinal.
    pub fn server(&self, ordinal: u8) -> String {
        self.with(&ordinal.to_string())
    }

    /// Every pod that the StatefulSet can ever have.
    pub fn every_server(&self) -> Vec<String> {
        (0..MOST_SERVERS).map(|ordinal| self.server(ordinal)).collect()
    }

    /// The volume claims of [`Self::every_server`].
    pub fn every_claim(&self) -> Vec<String> {
        let claim = |server: String| format!("{}-{server}", super::server_pod::DATA);
        self.every_server().into_iter().map(claim).collect()
    }

    /// The in-cluster DNS name of the server with this ordinal. It omits the cluster domain, which resolvers add.
    pub fn server_host(&self, ordinal: u8) -> String {
        format!("{}.{}", self.server(ordinal), self.servers_host())
    }

    /// The DNS name that all servers have in common.
    pub fn servers_host(&self) -> String {
        format!("{}.{}.svc", self.servers(), self.namespace)
    }

    /// The DNS name of the proxy's Service within Kubernetes.
    pub fn service_host(&self) -> String {
        format!("{}.{}.svc", self.service(), self.namespace)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use vaultyard_model::DnsName;

    use super::*;
    use crate::sample;

    #[test]
    fn the_longest_names_fit_their_objects() {
        let mut cluster = sample::cluster(9);
        cluster.name = ClusterName::new(&"v".repeat(ClusterName::LONGEST)).unwrap();
        cluster.namespace = Namespace::new(&"n".repeat(Namespace::LONGEST)).unwrap();
        let names = Names::for_cluster(&cluster);
        assert!(DnsName::new(&names.server_host(8)).is_ok());
        assert!(DnsName::new(&names.service_host()).is_ok());
        // A StatefulSet's name plus its revision hash is a label value of at most 63 characters.
        assert!(names.stateful_set().len() <= 52);
        // Pod names append two hashes, 17 characters in total, to the Deployment's name. Longer names are truncated,
        // which makes them hard to tell apart.
        for deployment in [names.proxy(), names.cluster_controller()] {
            assert!(deployment.len() + 17 <= 76, "{deployment}");
        }
        assert!(names.certificates_controller().len() <= 253);
    }

    #[test]
    fn every_secret_has_its_own_name_that_no_extra_volume_may_use() {
        let names = Names::for_cluster(&sample::cluster(3));
        let mut all = names.key_secrets();
        all.extend([names.server_certificates(), names.identities(), names.proxy_certificate()]);
        all.extend([names.key_files(), names.public_certificate()]);
        assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), all.len());
        let is_reserved = |name: &str| {
            vaultyard_model::cluster::is_reserved_secret(&sample::cluster(3).name, name)
        };
        assert!(all.iter().all(|name| is_reserved(name)) && !is_reserved("vault-keytab"));
    }

    #[test]
    fn attempts_have_four_digits() {
        let names = Names::for_cluster(&sample::cluster(3));
        assert_eq!(names.intent(1), "vault-intent-0001");
        assert_eq!(names.keys(32), "vault-keys-0032");
        assert_eq!(names.server_host(2), "vault-2.vault-servers.vault.svc");
    }
}
