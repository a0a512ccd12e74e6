//! Enforces the table of [`vaultyard_plan::operation`] on both targets.

use std::time::Duration;

use async_trait::async_trait;
use tokio::time::{Instant, sleep, timeout};
use vaultyard_api::Status;
use vaultyard_api::keys::KeyProblem;
use vaultyard_model::status::ConditionType;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::operation::{Approval, Hazard, Operation, Response};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::shell::printable;

use crate::holds::refuse_sealed;
use crate::{Caller, Result};

/// How long a warning may delay an emergency.
const WARNING_TIMEOUT: Duration = Duration::from_secs(2);

/// How long a hazard must last to refuse an operation. The status lags, and some operations are short.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a delivery waits for the lock, because nobody is there to run it again.
const DELIVERY_TIMEOUT: Duration = Duration::from_mins(30);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The lock of an exclusive operation. It is also released soon after it is dropped, or its process dies.
#[async_trait(?Send)]
pub trait OperationLock {
    /// Keeps the lock, and returns only if another command has taken it.
    async fn hold(&self) -> Failure {
        std::future::pending().await
    }

    /// Releases the lock at once.
    async fn release(&self) {}
}

/// The lock of an operation that needs none.
impl OperationLock for () {}

/// A cluster whose operations have preconditions. A target supplies the facts, which are observed only if needed.
#[async_trait(?Send)]
pub trait Guarded {
    /// Fails if the cluster is protected, and this operation is not approved.
    async fn check_approval(&self, operation: Operation) -> Result<()>;

    /// Returns the requested seal and pause; neither if there is no cluster.
    async fn holds(&self) -> Result<Holds>;

    /// Has the running cluster check its stored keys now.
    async fn key_problem(&self) -> Option<KeyProblem>;

    /// Returns the hazards in the status; none if there is no status.
    async fn hazards(&self) -> Vec<(Hazard, String)>;

    /// Takes the lock, or returns the command that holds it.
    async fn try_lock(
        &self,
        operation: Operation,
    ) -> Result<Result<Box<dyn OperationLock>, String>>;

    /// Fails unless the operation may start, apart from its lock. A caller may check this before it prompts.
    async fn admit(&self, operation: Operation) -> Result<()> {
        self.permit(operation).await?;
        let is_refused = |hazard| operation.response(hazard) == Response::Refuse;
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        while Hazard::IN_STATUS.into_iter().any(is_refused)
            && let Some((hazard, reason)) =
                self.hazards().await.into_iter().find(|it| is_refused(it.0))
        {
            if Instant::now() >= deadline {
                return Err(refusal(operation, &reason).hint(match hazard {
                    Hazard::Rollout => "nothing was changed; try again when the rollout is complete, or after `vaultyard pause`",
                    _ => "nothing was changed",
                }));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Checks the preconditions that every step of an operation needs: the approval, the seal and the keys.
    async fn permit(&self, operation: Operation) -> Result<()> {
        if operation.preconditions().approval == Approval::Required {
            self.check_approval(operation).await?;
        }
        if operation.response(Hazard::Sealed) == Response::Refuse {
            refuse_sealed(&self.holds().await?)?;
        }
        if operation.response(Hazard::UnusableKeys) == Response::Refuse
            && let Some(problem) = self.key_problem().await
        {
            return Err(Failure::text(Kind::Refused, problem).hint(
                "stop no server; restore the keys, check them with `vaultyard keys verify`, and run the command again",
            ));
        }
        Ok(())
    }

    /// Returns what a permitted operation could lose.
    async fn warnings(&self, operation: Operation) -> Vec<String> {
        let (warns, mut warnings) =
            (|hazard| operation.response(hazard) == Response::Warn, Vec::new());
        if warns(Hazard::UnusableKeys) {
            warnings.extend(match timeout(WARNING_TIMEOUT, self.key_problem()).await {
                Err(_) => Some("cannot check in time whether the stored keys still work".to_owned()),
                Ok(problem) => problem.map(|it| format!(
                    "{it}. Unless the servers use auto-unseal, the data is unreadable after this until the keys are \
                     restored, and lost if they are not"
                )),
            });
        }
        if Hazard::IN_STATUS.into_iter().any(warns) {
            let hazards = timeout(WARNING_TIMEOUT, self.hazards()).await.unwrap_or_default();
            warnings.extend(hazards.into_iter().filter(|it| warns(it.0)).map(|it| it.1));
        }
        warnings
    }
}

/// Runs `work` if its preconditions hold, under the lock if the operation is exclusive.
pub(crate) async fn perform<T>(
    cluster: &dyn Guarded,
    operation: Operation,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    let lock = lock(cluster, operation, Caller::User).await?;
    let admitted = Box::pin(async {
        cluster.admit(operation).await?;
        work.await
    });
    let result = tokio::select! {
        result = admitted => result,
        failure = lock.hold() => return Err(failure),
    };
    lock.release().await;
    result
}

/// Takes the lock if the operation is exclusive.
pub(crate) async fn lock(
    cluster: &dyn Guarded,
    operation: Operation,
    caller: Caller,
) -> Result<Box<dyn OperationLock>> {
    if !operation.is_exclusive() {
        return Ok(Box::new(()));
    }
    let deadline =
        Instant::now() + if caller == Caller::Delivery { DELIVERY_TIMEOUT } else { SETTLE_TIMEOUT };
    loop {
        match cluster.try_lock(operation).await? {
            Ok(lock) => return Ok(lock),
            Err(holder) if Instant::now() >= deadline => {
                return Err(refusal(operation, &format!("another operation is in progress: {}", printable(&holder)))
                    .hint("nothing was changed; wait for that command, or interrupt it and run it again later"));
            }
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}

fn refusal(operation: Operation, reason: &str) -> Failure {
    Failure::text(
        Kind::Refused,
        format!("cannot run `{}`: {reason}", operation.preconditions().command),
    )
}

/// Returns the result of the last periodic check, for a cluster that cannot be asked for a new one.
pub(crate) fn reported_key_problem(status: &Status) -> Option<KeyProblem> {
    status.condition(ConditionType::KeysKept).filter(|it| it.status == "False")?;
    Some(KeyProblem { reason: "the condition KeysKept is false".to_owned(), is_transient: false })
}
