//! The work that a plan does for one item.

use std::collections::BTreeSet;

use crate::class::Class;
use crate::{Address, Fields, Item};

/// The work for one item.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    /// The declared item, or its last applied form if it is no longer declared.
    pub(crate) item: Item,
    pub(crate) class: Class,
    pub(crate) operation: StepKind,
    /// The fields that the document sets to another value, or no longer sets.
    pub(crate) changed: BTreeSet<String>,
    /// The fields that were changed outside Vaultyard.
    pub(crate) drifted: BTreeSet<String>,
    /// Whether the item was managed by Vaultyard and was deleted externally.
    pub(crate) is_lost: bool,
    /// The item that a creation copies, because it was moved.
    pub(crate) source: Option<Address>,
    /// The reason why the item is no longer managed after this update.
    pub(crate) ending: Option<Ending>,
    /// The values from before an earlier adoption, if a rollback manages the item again.
    pub(crate) original: Option<Fields>,
    pub(crate) payload: Payload,
}

impl Step {
    /// Returns whether the step changes the item, and not only its receipt.
    pub(crate) fn writes(&self) -> bool {
        !matches!(self.operation, StepKind::Record | StepKind::Forget)
    }

    /// Returns whether the step creates an item that has no receipt to fall back on.
    pub(crate) fn is_first_write(&self) -> bool {
        self.operation == StepKind::Create && !self.is_lost
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StepKind {
    Create,
    Update,
    Delete,
    /// Only writes a receipt, for an item that is as declared.
    Record,
    /// Only deletes the receipt.
    Forget,
}

/// What happens to an undeclared item instead of its deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// It cannot be deleted, so its declared fields get their defaults.
    Reset,
    /// Its declared fields get the values that they had before it was adopted.
    Restore,
}

/// How a write differs from the declaration. It contains no secrets. `data.KEY` is a key of a KV version 2 secret.
#[derive(Debug, Clone, Default)]
pub(crate) struct Payload {
    /// The values of the undeclared fields that are reset or restored.
    pub(crate) resets: Fields,
    /// The fields that are sent with their present values, because the write would otherwise lose them.
    pub(crate) carried: BTreeSet<String>,
    /// The declared secrets that are not sent, because their values have not changed.
    pub(crate) withheld: BTreeSet<String>,
    /// The unchanged secrets that must be sent again, because the server neither keeps nor returns them.
    pub(crate) resent: BTreeSet<String>,
    /// The undeclared fields that the write loses.
    pub(crate) lost: BTreeSet<String>,
    /// Whether the server can neither read nor delete the path, which is then probably an action.
    pub(crate) is_write_only: bool,
}
