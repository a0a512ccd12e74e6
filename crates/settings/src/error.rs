//! The errors of planning and applying settings.

use std::fmt;

use vaultyard_model::port::server::CallError;

use crate::{Address, Diagnostics};

/// The maximum number of failed items printed. The rest are only counted.
const MAX_PRINTED: usize = 20;

/// An error planning or applying settings.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// The settings cannot be applied to this cluster. Nothing was written.
    #[error(transparent)]
    Invalid(#[from] Diagnostics),
    /// A request that the whole operation depends on has failed.
    #[error("cannot {action} {address}: the server {error}")]
    Request {
        /// The operation that failed: `read` or `write`.
        action: &'static str,
        /// The requested API path.
        address: Address,
        /// The server's response.
        error: CallError,
    },
    /// The receipts were edited, or written by a later version.
    #[error(
        "cannot read the receipts at {0}: unknown format; use the version of Vaultyard that last applied the settings"
    )]
    Receipts(Address),
    /// The settings were applied, but the server does not grant access as the tests require.
    #[error("the settings were applied, but the server contradicts the access tests: {0}")]
    Contradicted(Diagnostics),
    /// Another apply holds the lock, or has taken it over.
    #[error(
        "cannot apply the settings: another apply is in progress; try again when it has finished"
    )]
    Locked,
    /// The plan is out of date.
    #[error(
        "cannot apply the settings: {0} has changed since the plan was created; run the command again"
    )]
    Stale(String),
    /// Some items have failed. The others were applied.
    #[error(transparent)]
    Incomplete(Incomplete),
}

impl SettingsError {
    pub(crate) fn reading(address: &Address) -> impl FnOnce(CallError) -> Self {
        |error| Self::Request { action: "read", address: address.clone(), error }
    }

    pub(crate) fn writing(address: &Address) -> impl FnOnce(CallError) -> Self {
        |error| Self::Request { action: "write", address: address.clone(), error }
    }
}

/// The result of an apply in which some items have failed.
#[derive(Debug)]
pub struct Incomplete {
    /// The number of changes that were made.
    pub changed: usize,
    /// The failed items, each with its path and the reason.
    pub failures: Vec<String>,
}

impl fmt::Display for Incomplete {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (failed, changed) = (self.failures.len(), self.changed);
        write!(f, "cannot apply all settings: {failed} of {} changes failed", failed + changed)?;
        self.failures.iter().take(MAX_PRINTED).try_for_each(|it| write!(f, "\n  {it}"))?;
        match failed.saturating_sub(MAX_PRINTED) {
            0 => Ok(()),
            more => write!(f, "\n  and {more} more"),
        }
    }
}

impl std::error::Error for Incomplete {}
