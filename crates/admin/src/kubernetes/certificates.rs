//! The certificates of a cluster on Kubernetes, from its Secrets. The controllers report whether each is served.

use async_trait::async_trait;
use jiff::Timestamp;
use vaultyard_api::object::annotation::RENEWAL;
use vaultyard_api::{ListedCertificate, Status};
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::failed;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::SECRET;

use super::{Kubernetes, restore_ca};
use crate::Result;
use crate::certificates::renewal::require_acme;
use crate::certificates::{CaRestorePlan, CertificateAdmin, Goal, PUBLIC, listed, read, rotation};
use crate::guard::perform;
use crate::kubernetes::connect::ClusterHandle;

/// The result for a server whose last handshake returned a different certificate.
const ANOTHER: Result<bool, String> = Ok(false);

#[async_trait(?Send)]
impl CertificateAdmin for Kubernetes {
    async fn list_certificates(&self) -> Result<Vec<ListedCertificate>> {
        rows(self.cluster().await?).await
    }

    async fn request_renewal(&self, now: Timestamp) -> Result<()> {
        let cluster = self.cluster().await?;
        require_acme(&cluster.accepted().await?)?;
        cluster.annotate(RENEWAL, Some(&now.to_string())).await
    }

    async fn plan_ca_restore(&self, new: bool) -> Result<CaRestorePlan> {
        restore_ca::plan(self.cluster().await?, new).await
    }

    async fn restore_ca(&self, plan: &CaRestorePlan, progress: &Progress) -> Result<()> {
        perform(self, Operation::RestoreCa, restore_ca::run(self, plan, progress)).await
    }

    async fn rotate_ca(&self, goal: Goal, progress: &Progress) -> Result<Option<String>> {
        perform(self, Operation::RotateCa, rotation::run(self.cluster().await?, goal, progress))
            .await
    }
}

/// Lists all certificates of a cluster.
pub(super) async fn rows(cluster: &ClusterHandle) -> Result<Vec<ListedCertificate>> {
    let (names, status) = (&cluster.names, cluster.written_status().await?);
    let now = SystemClock.now();
    let mut rows: Vec<ListedCertificate> = Vec::new();
    for (namespace, secret) in [
        (names.operations(), names.authority()),
        (names.namespace(), names.server_certificates()),
        (names.namespace(), names.proxy_certificate()),
        (names.namespace(), names.identities()),
        (names.namespace(), names.public_certificate()),
    ] {
        let object = Reference::within(SECRET, namespace, &secret);
        let all = cluster.api.certificates(&object).await.map_err(failed)?.unwrap_or_default();
        for (entry, pem) in all {
            let leaf = entry.trim_end_matches(".crt");
            let holder = match leaf {
                // Skip the trusted CAs that are stored with a leaf certificate.
                "ca" | "clients" | "forwarding-ca" if secret != names.authority() => continue,
                _ if secret == names.authority() => format!("{} CA", leaf.replace('-', " ")),
                "tls" if secret == names.public_certificate() => PUBLIC.to_owned(),
                "tls" => "proxy".to_owned(),
                "client" => "proxy to unsealer".to_owned(),
                "forwarding" => "proxy to server".to_owned(),
                other => other.to_owned(),
            };
            let certificate = read(&pem)?;
            let served = served(&status, &holder, &certificate.serial);
            rows.push(listed(holder, certificate, served, now));
        }
    }
    Ok(rows)
}

/// Returns the result of the last handshake, from the status.
fn served(status: &Status, holder: &str, serial: &str) -> Option<Result<bool, String>> {
    if holder == PUBLIC {
        let condition =
            status.conditions.iter().find(|it| it.kind == ConditionType::PublicCertificate)?;
        let holds = condition.status == "True";
        return Some(if holds { Ok(true) } else { Err(condition.message.clone()) });
    }
    let server = status.servers.iter().find(|server| server.name == holder)?;
    let shown = server.certificate.as_ref();
    Some(shown.map_or(ANOTHER, |shown| Ok(shown.serial == serial)))
}
