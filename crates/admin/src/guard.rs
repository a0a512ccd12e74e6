//! Enforces the table of [`vaultyard_plan::operation`] on both targets.

use std::time::Duration;

use async_trait::async_trait;
use vaultyard_api::Status;
use vaultyard_api::keys::KeyProblem;
use vaultyard_plan::holds::Holds;
use vaultyard_plan::operation::{Approval, Operation, Response};
use vaultyard_runtime::failure::{Failure, Kind};

use crate::Result;
use crate::holds::refuse_sealed;

/// How long a warning may delay an emergency.
const WARNING_TIMEOUT: Duration = Duration::from_secs(2);

/// A cluster whose operations have preconditions. A target supplies the facts, which are observed only if needed.
#[async_trait(?Send)]
pub trait Guarded {
    /// Fails if the cluster is protected, and this operation is not approved.
    async fn check_approval(&self, operation: Operation) -> Result<()>;

    /// Returns the requested seal and pause; neither if there is no cluster.
    async fn holds(&self) -> Result<Holds>;

    /// Has the running cluster check its stored keys now.
    async fn key_problem(&self) -> Option<KeyProblem>;

    /// Fails unless the preconditions hold. Every operation calls this; a caller may also do so before it prompts.
    async fn permit(&self, operation: Operation) -> Result<()> {
        let row = operation.preconditions();
        if row.approval == Approval::Required {
            self.check_approval(operation).await?;
        }
        if row.if_sealed == Response::Refuse {
            refuse_sealed(&self.holds().await?)?;
        }
        if row.without_keys == Response::Refuse
            && let Some(problem) = self.key_problem().await
        {
            return Err(Failure::text(Kind::Refused, problem).hint(
                "stop no server; restore the keys, check them with `vaultyard keys verify`, and run the command again",
            ));
        }
        Ok(())
    }

    /// Returns what a permitted operation could lose.
    async fn warning(&self, operation: Operation) -> Option<String> {
        if operation.preconditions().without_keys != Response::Warn {
            return None;
        }
        let Ok(problem) = tokio::time::timeout(WARNING_TIMEOUT, self.key_problem()).await else {
            return Some(
                "Warning: cannot check in time whether the stored keys still work.".to_owned(),
            );
        };
        Some(format!(
            "Warning: {}. Unless the servers use auto-unseal, the data is unreadable after this until the keys are \
             restored, and lost if they are not.",
            problem?
        ))
    }
}

/// Returns the result of the last periodic check, for a cluster that cannot be asked for a new one.
pub(crate) fn reported_key_problem(status: &Status) -> Option<KeyProblem> {
    status.condition("KeysKept").filter(|it| it.status == "False")?;
    Some(KeyProblem { reason: "the condition KeysKept is false".to_owned(), is_transient: false })
}
