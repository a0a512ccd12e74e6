//! The interface to a server's HTTP API.

use std::time::Duration;

use async_trait::async_trait;
use futures_util::{FutureExt, StreamExt, stream};
use serde_json::Value;
use vaultyard_model::port::server::CallError;

use crate::Address;

/// The retry delays. Their sum exceeds the duration of a leader election.
const BACKOFF_MILLISECONDS: [u64; 12] =
    [100, 200, 400, 800, 1_000, 2_000, 2_000, 4_000, 4_000, 8_000, 8_000, 16_000];

/// The maximum number of concurrent requests.
const CONCURRENCY: usize = 8;

/// A request's operation. It does not implement `Debug`, because a body may contain secrets.
#[derive(Clone, Copy)]
pub enum Operation<'a> {
    /// Reads a path.
    Read,
    /// Lists the keys below a path.
    List,
    /// Reads the OpenAPI description of a path or a mount.
    Help,
    /// Writes a JSON body.
    Write(&'a Value),
    /// Deletes a path.
    Delete,
}

/// A logged-in client of the cluster's leader.
#[async_trait]
pub trait Api: Send + Sync {
    /// Sends one request to a path below `/v1/`, and returns the body; `null` if it is empty.
    ///
    /// # Errors
    /// [`CallError::Refused`] for any status but 2xx.
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError>;
}

impl dyn Api + '_ {
    /// Returns the `data` at an address, or `None` if there is nothing.
    pub(crate) async fn read(&self, address: &Address) -> Result<Option<Value>, CallError> {
        self.data(Operation::Read, address).await
    }

    /// Returns the keys below an address.
    pub(crate) async fn list(&self, address: &Address) -> Result<Vec<String>, CallError> {
        let data = self.data(Operation::List, address).await?.unwrap_or_default();
        let keys = data["keys"].as_array().into_iter().flatten();
        Ok(keys.filter_map(Value::as_str).map(str::to_owned).collect())
    }

    /// Sends an idempotent write, and returns the whole response.
    pub(crate) async fn write(&self, address: &Address, body: &Value) -> Result<Value, CallError> {
        self.retry(Operation::Write(body), address, true).await
    }

    /// Sends a write that must not be executed twice.
    pub(crate) async fn write_once(
        &self,
        address: &Address,
        body: &Value,
    ) -> Result<Value, CallError> {
        self.retry(Operation::Write(body), address, false).await
    }

    /// Returns the `data` of the response, or `None` if there is nothing at the address.
    pub(crate) async fn data(
        &self,
        operation: Operation<'_>,
        address: &Address,
    ) -> Result<Option<Value>, CallError> {
        match self.retry(operation, address, true).await {
            Ok(Value::Object(mut body)) => Ok(body.remove("data").filter(|data| !data.is_null())),
            Ok(_) | Err(CallError::Refused { status: 404, .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Sends a request, retrying while it is rate limited or the cluster has no leader.
    pub(crate) async fn retry(
        &self,
        operation: Operation<'_>,
        address: &Address,
        is_idempotent: bool,
    ) -> Result<Value, CallError> {
        let (path, mut delays) = (address.to_string(), BACKOFF_MILLISECONDS.into_iter());
        loop {
            let result = self.send(operation, &path).await;
            let repeat = result.as_ref().is_err_and(|error| {
                is_transient(error) && (is_idempotent || was_not_executed(error))
            });
            match delays.next().filter(|_| repeat) {
                Some(delay) => tokio::time::sleep(Duration::from_millis(delay)).await,
                None => return result,
            }
        }
    }
}

/// Returns whether the error is caused by the cluster's state rather than by the request.
pub(crate) fn is_transient(error: &CallError) -> bool {
    // A new KV version 2 engine is "upgrading" for a moment.
    const CAUSES: [&str; 7] = [
        "context canceled",
        "leadership",
        "not the leader",
        "active cluster node",
        "is sealed",
        "Upgrading from",
        "primary to upgrade",
    ];
    match error {
        CallError::Unreachable(_) | CallError::NoAnswer(_) => true,
        CallError::Refused { status: 307 | 412 | 429 | 502..=504, .. } => true,
        CallError::Refused { errors, .. } => {
            errors.iter().any(|error| CAUSES.iter().any(|cause| error.contains(cause)))
        }
        CallError::Malformed(_) => false,
    }
}

/// Returns whether the request certainly had no effect.
pub(crate) fn was_not_executed(error: &CallError) -> bool {
    match error {
        CallError::Unreachable(_) => true,
        CallError::Refused { status: 307 | 412 | 429 | 503, .. } => true,
        CallError::Refused { .. } => !is_transient(error),
        CallError::NoAnswer(_) | CallError::Malformed(_) => false,
    }
}

/// Returns whether a mount was rejected because its path is already in use.
pub(crate) fn is_path_in_use(error: &CallError) -> bool {
    matches!(error, CallError::Refused { errors, .. } if errors.iter().any(|it| it.contains("already in use")))
}

/// Runs independent requests, a few at a time, and returns their results in order.
pub(crate) async fn concurrently<F: Future>(requests: Vec<F>) -> Vec<F::Output> {
    // With `buffered`, one slow request would keep the later ones from starting.
    let numbered = requests.into_iter().enumerate().map(|(at, it)| it.map(move |it| (at, it)));
    let mut results: Vec<_> =
        stream::iter(Vec::from_iter(numbered)).buffer_unordered(CONCURRENCY).collect().await;
    results.sort_unstable_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}
