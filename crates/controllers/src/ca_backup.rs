//! Backs up the CA's Secret from the leader's unsealer, which alone has the key store and the key encryption.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use vaultyard_keys::ca_backup::{self, CaLabel};
use vaultyard_model::Secret;
use vaultyard_model::port::reconciler::{ReconcileOutcome, Reconciler, Waiting};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::system::{self, SystemRandom};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::kind::SECRET;
use vaultyard_target_kubernetes::secret_map::SecretMap;
use zeroize::Zeroizing;

use crate::leader_access::LeaderAccess;
use crate::pod::ServerPod;
use crate::{instance, key_store};

const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// The interval between checks. A rotation restarts the unsealers, and so is backed up sooner.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_mins(30);

/// The entries of the CA's Secret.
pub type CaEntries = BTreeMap<String, Zeroizing<Vec<u8>>>;

#[derive(Serialize, Deserialize)]
struct Base64(#[serde(with = "vaultyard_keys::text::base64_bytes")] Vec<u8>);

/// Parses the content of a backup.
pub fn decode(content: &Secret) -> Option<CaEntries> {
    let entries: BTreeMap<String, Base64> = serde_json::from_slice(content.expose()).ok()?;
    Some(entries.into_iter().map(|(name, value)| (name, value.0.into())).collect())
}

/// Returns the CA's Secret.
pub fn secret(api: &Api, names: &Names) -> SecretMap {
    let object = Reference::within(SECRET, names.operations(), &names.authority());
    SecretMap::new(
        api.clone(),
        object,
        labels(names, None),
        "Opaque",
        crate::certificates::MANAGER,
        Arc::new(SystemRandom),
    )
}

/// Returns the instance ID and the content to back up, unless the CA is lost.
async fn current(api: &Api, names: &Names) -> Result<Option<(String, Secret)>, Failure> {
    let mut entries =
        secret(api, names).read().await.map_err(failed)?.map(|it| it.data).unwrap_or_default();
    let Some(id) = entries.remove(instance::ENTRY).filter(|_| entries.contains_key("root.key"))
    else {
        return Ok(None);
    };
    let entries =
        BTreeMap::from_iter(entries.iter().map(|(name, value)| (name, Base64(value.to_vec()))));
    Ok(Some((
        String::from_utf8_lossy(&id).into_owned(),
        Secret::new(serde_json::to_vec(&entries).map_err(failed)?),
    )))
}

/// Runs `vaultyard controller ca-backup`. Prints nothing if there is no backup.
pub async fn print() -> Result<(), Failure> {
    let (pod, api) = (ServerPod::this()?, Api::in_cluster().map_err(failed)?);
    let (store, encryption) = key_store::open(&api, &pod.cluster).await?;
    let instance = if pod.cluster.certificates.backup {
        current(&api, &pod.names).await?.map(|it| it.0)
    } else {
        None
    };
    let content =
        ca_backup::read(&*store, &*encryption, instance.as_deref()).await.map_err(failed)?;
    system::print(content.as_ref().and_then(Secret::expose_text).unwrap_or_default())
}

pub(crate) struct CaBackupReconciler {
    pub(crate) api: Api,
    pub(crate) leader: Arc<LeaderAccess>,
    /// The pod as it started, with the encryption that `leader` uses.
    pub(crate) pod: Arc<ServerPod>,
    pub(crate) verified: Option<Timestamp>,
}

#[async_trait]
impl Reconciler for CaBackupReconciler {
    async fn reconcile(&mut self, now: Timestamp) -> ReconcileOutcome {
        let problem =
            if self.verified.is_some_and(|at| now.duration_since(at).abs() < CHECK_INTERVAL) {
                None
            } else if self.leader.leads()
                && crate::pod::document().is_ok_and(|it| it.cluster.certificates.backup)
            {
                let result = self.back_up().await;
                self.verified = result.is_ok().then_some(now);
                result.err().map(|failure| format!("cannot back up the CA: {failure}"))
            } else {
                Some("the backup of the CA has not been checked yet".to_owned())
            };
        ReconcileOutcome {
            did: None,
            waiting: problem.map(|reason| Waiting { reason, stuck: false }),
            next: POLL_INTERVAL,
        }
    }
}

impl CaBackupReconciler {
    async fn back_up(&self) -> Result<(), Failure> {
        let lost = || {
            Failure::text(
                Kind::Failed,
                "its Secret is missing; run `vaultyard certificates restore-ca`",
            )
        };
        let (instance, content) = current(&self.api, &self.pod.names).await?.ok_or_else(lost)?;
        let label =
            CaLabel::new(instance, &content, &format!("{:?}", self.pod.cluster.keys.encryption));
        let LeaderAccess { store, encryption, .. } = &*self.leader;
        ca_backup::ensure(&**store, &**encryption, (&label, &content), &SystemRandom)
            .await
            .map_err(failed)
    }
}
