//! The lock on operations: an annotation of the `VaultCluster`, so that it needs no further permission. As with a Lease,
//! it expires when it is not seen to change, which does not depend on the holder's clock.

use std::time::Duration;

use async_trait::async_trait;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use vaultyard_api::object::annotation::LOCK;
use vaultyard_model::port::clock::Clock;
use vaultyard_plan::operation::Operation;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::kind::VAULT_CLUSTER;
use vaultyard_target_kubernetes::{ApiError, Reference};

use super::check::observe::seen;
use super::connect::ClusterHandle;
use super::install::MANAGER;
use crate::Result;
use crate::guard::OperationLock;

const RENEW_INTERVAL: Duration = Duration::from_secs(2);
const EXPIRY: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Holder {
    command: String,
    /// The start time, which identifies the holder.
    since: Timestamp,
    renewed: Timestamp,
}

impl Holder {
    fn read(object: &Value) -> Option<Self> {
        serde_json::from_str(object["metadata"]["annotations"][LOCK].as_str()?).ok()
    }
}

struct AnnotationLock {
    cluster: ClusterHandle,
    holder: Holder,
}

pub(super) async fn try_lock(
    cluster: &ClusterHandle,
    operation: Operation,
) -> Result<Result<Box<dyn OperationLock>, String>> {
    let read = async || seen(cluster.object().read().await).map(|it| Holder::read(&it??));
    let (previous, deadline) = (read().await?, Instant::now() + EXPIRY);
    while previous.is_some() && Instant::now() < deadline {
        sleep(POLL_INTERVAL).await;
        match read().await? {
            None => break,
            Some(it) if Some(&it) != previous.as_ref() => {
                return Ok(Err(format!("{} (since {:.0})", it.command, it.since)));
            }
            Some(_) => {}
        }
    }
    // The cluster controller performs an apply, and waits for the unsealers' operations itself.
    if operation == Operation::Apply && previous.is_none() {
        return Ok(Ok(Box::new(())));
    }
    let (command, since) = (operation.preconditions().command.to_owned(), SystemClock.now());
    let lock = AnnotationLock {
        cluster: cluster.clone(),
        holder: Holder { command, since, renewed: since },
    };
    let other = seen(lock.swap(|it| Some(it) == previous.as_ref(), Some(&lock.holder)).await)?;
    Ok(other.flatten().map_or(Ok(Box::new(lock)), |it| Err(it.command)))
}

impl AnnotationLock {
    /// Writes the annotation if it is absent or expected. Returns any other holder.
    async fn swap(
        &self,
        is_expected: impl Fn(&Holder) -> bool,
        new: Option<&Holder>,
    ) -> Result<Option<Holder>, ApiError> {
        let ClusterHandle { api, names } = &self.cluster;
        let reference = Reference::within(VAULT_CLUSTER, names.namespace(), names.cluster());
        loop {
            let object = api.get(&reference).await?.unwrap_or_default();
            if let Some(other) = Holder::read(&object).filter(|it| !is_expected(it)) {
                return Ok(Some(other));
            }
            let (version, text) =
                (&object["metadata"]["resourceVersion"], new.map(|it| json!(it).to_string()));
            let patch =
                json!({"metadata": {"resourceVersion": version, "annotations": {LOCK: text}}});
            match api.change(&reference, MANAGER, &patch).await {
                Err(error) if error.is_conflict() => {}
                result => return result.map(|_| None),
            }
        }
    }
}

#[async_trait(?Send)]
impl OperationLock for AnnotationLock {
    async fn hold(&self) -> Failure {
        loop {
            sleep(RENEW_INTERVAL).await;
            let renewed = Holder { renewed: SystemClock.now(), ..self.holder.clone() };
            if let Ok(Some(_)) = self.swap(|it| it.since == renewed.since, Some(&renewed)).await {
                return Failure::text(
                    Kind::Failed,
                    "cannot continue: the lock has expired, and another command has taken it",
                )
                .hint("it is safe to run the command again");
            }
        }
    }

    async fn release(&self) {
        self.swap(|it| it.since == self.holder.since, None).await.ok();
    }
}
