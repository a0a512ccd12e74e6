//! Verifies that the Service, Ingress or Gateway serves the public certificate.

use std::sync::{Mutex, PoisonError};

use serde_json::json;
use vaultyard_certificates::Certificate;
use vaultyard_model::{Cluster, DnsName};
use vaultyard_render::kubernetes::optional::front::ignores_secret_changes;
use vaultyard_runtime::reconcilers::public_certificate::is_shown;
use vaultyard_target_kubernetes::kind::INGRESS;
use vaultyard_target_kubernetes::{Api, Reference};

use super::addresses::{HostRecords, https_address};
use crate::certificates::MANAGER;
use crate::leader_election::Context;

/// The number of consecutive correct responses after which all proxies are assumed to be updated.
pub(super) const IN_A_ROW: u32 = 10;
/// The label with the certificate's serial number. The cluster controller would remove an annotation.
const SERIAL_LABEL: &str = "vaultyard.dev/certificate";

/// The Service, Ingress or Gateway that clients connect to.
pub(super) struct LoadBalancer {
    api: Api,
    addresses: HostRecords,
    host: DnsName,
    additional_hosts: Vec<DnsName>,
    /// The Ingress, if its controller must be prompted to read the Secret again.
    prompted: Option<Reference>,
    /// The serial number of the certificate that is known to be served everywhere.
    served: Mutex<String>,
}

impl LoadBalancer {
    pub(super) fn new(context: &Context, cluster: &Cluster, addresses: HostRecords) -> Self {
        let Context { api, names, .. } = context;
        let ingress = || Reference::within(INGRESS, names.namespace(), names.front());
        Self {
            api: api.clone(),
            addresses,
            host: cluster.dns.host.clone(),
            additional_hosts: cluster.dns.additional_hosts.clone(),
            prompted: ignores_secret_changes(cluster).then(ingress),
            served: Mutex::default(),
        }
    }

    /// Checks that clients get this certificate. Each proxy or front end is updated separately.
    pub(super) async fn serves(
        &self,
        chain: &str,
        certificate: &Certificate,
    ) -> Result<(), String> {
        let serial = &certificate.serial;
        let is_known = *self.served.lock().unwrap_or_else(PoisonError::into_inner) == *serial;
        if !is_known {
            self.prompt(serial).await;
        }
        let address = https_address(&self.addresses).await?;
        for _ in 0..if is_known { 1 } else { IN_A_ROW } {
            // Until the next order, the certificate may lack a host name that was just added.
            let additional = self.additional_hosts.iter().filter(|it| certificate.covers(it));
            for host in [&self.host].into_iter().chain(additional).collect::<Vec<_>>() {
                is_shown(address, host, chain, certificate).await?;
            }
        }
        self.served.lock().unwrap_or_else(PoisonError::into_inner).clone_from(serial);
        Ok(())
    }

    /// Updates the Ingress once per certificate, so that its controller rereads the Secret sooner.
    async fn prompt(&self, serial: &str) {
        let Some(ingress) = &self.prompted else { return };
        let serial: String = serial.chars().filter(char::is_ascii_hexdigit).take(63).collect();
        let patch = json!({"metadata": {"labels": {SERIAL_LABEL: serial}}});
        if let Err(error) = self.api.merge(ingress, "", MANAGER, &patch).await {
            tracing::warn!("{error}");
        }
    }
}
