//! The lock that keeps applies on one cluster apart: a secret in Vaultyard's KV mount, written with check-and-set.
//!
//! Its holder rewrites it regularly. A waiter takes over a lock whose version has stood still, so no clocks are
//! compared, and a killed apply or a restored snapshot delays the next apply only briefly.

use std::time::Duration;

use async_trait::async_trait;
use serde_json::{Value, json};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};
use vaultyard_model::access::OWN_MOUNT;
use vaultyard_model::port::server::CallError;

use crate::api::{Api, Operation};
use crate::{Address, SettingsError};

const RENEW_INTERVAL: Duration = Duration::from_secs(3);
/// The time without a renewal after which the lock is free.
const LEASE: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const WAIT_TIMEOUT: Duration = Duration::from_secs(300);

/// A client that sends requests only while it holds the lock.
pub(crate) struct Locked<'a> {
    api: &'a dyn Api,
    holder: String,
    /// The version of the secret and when its write began, until the lock is lost.
    lease: Mutex<Option<(u64, Instant)>>,
}

fn address() -> Address {
    Address::new("", format!("{OWN_MOUNT}/data/settings-lock"))
}

impl<'a> Locked<'a> {
    /// Waits for the lock.
    pub(crate) async fn acquire(api: &'a dyn Api) -> Result<Self, SettingsError> {
        let lock = Self { api, holder: crate::receipt::random::<12>()?, lease: Mutex::default() };
        let (started, mut last) = (Instant::now(), (0, Instant::now()));
        while started.elapsed() < WAIT_TIMEOUT {
            let (version, holder) =
                lock.read().await.map_err(SettingsError::reading(&address()))?;
            if version != last.0 {
                last = (version, Instant::now());
            }
            if holder.is_empty() || last.1.elapsed() > LEASE {
                let lease = lock
                    .write(version, &lock.holder)
                    .await
                    .map_err(SettingsError::writing(&address()))?;
                if lease.is_some() {
                    return Ok(Self { lease: lease.into(), ..lock });
                }
            }
            sleep(POLL_INTERVAL).await;
        }
        Err(SettingsError::Locked)
    }

    /// Runs `work`, which must use this client, and then releases the lock.
    pub(crate) async fn hold<T>(
        &self,
        work: impl Future<Output = Result<T, SettingsError>>,
    ) -> Result<T, SettingsError> {
        let keep = async {
            while self.renew().await.map_err(SettingsError::writing(&address()))? {
                sleep(POLL_INTERVAL).await;
            }
            Err(SettingsError::Locked)
        };
        let result = tokio::select! {
            result = work => result,
            lost = keep => lost,
        };
        if let Some((version, _)) = *self.lease.lock().await {
            // Otherwise it expires.
            let _ = tokio::time::timeout(LEASE, self.write(version, "")).await;
        }
        result
    }

    /// Renews the lease if that is due, and returns whether the lock is still held.
    async fn renew(&self) -> Result<bool, CallError> {
        let mut lease = self.lease.lock().await;
        if let Some((version, _)) = lease.filter(|it| it.1.elapsed() >= RENEW_INTERVAL) {
            *lease = self.write(version, &self.holder).await?;
        }
        Ok(lease.is_some())
    }

    async fn read(&self) -> Result<(u64, String), CallError> {
        let secret = self.api.read(&address()).await?.unwrap_or_default();
        let holder = secret["data"]["holder"].as_str().unwrap_or_default();
        Ok((secret["metadata"]["version"].as_u64().unwrap_or_default(), holder.to_owned()))
    }

    /// Writes the next version, unless another process has.
    async fn write(&self, version: u64, holder: &str) -> Result<Option<(u64, Instant)>, CallError> {
        let (body, started) =
            (json!({"options": {"cas": version}, "data": {"holder": holder}}), Instant::now());
        match self.api.write(&address(), &body).await {
            Ok(_) => Ok(Some((version + 1, started))),
            // A request that was repeated may have been executed the first time.
            Err(CallError::Refused { status: 400, .. }) => {
                self.read().await.map(|(version, it)| (it == holder).then_some((version, started)))
            }
            Err(error) => Err(error),
        }
    }
}

#[async_trait]
impl Api for Locked<'_> {
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError> {
        // A process that was suspended finds out here, before it writes again.
        match self.renew().await {
            Ok(true) => self.api.send(operation, path).await,
            _ => Err(CallError::Unreachable("cannot renew the lock".to_owned())),
        }
    }
}
