//! Settings as code: policies, auth methods, secrets engines and tests of who can access what.
//!
//! ```text
//! files ──document──▶ Settings ──┐
//!                                ├──plan (pure)──▶ Plan ──execute──▶ writes and receipts
//! server ──observe──▶ Live ──────┘
//! ```
//!
//! The engine is generic: an item is a path and the fields written to it. The server normalises its input, so an
//! item is compared with its *receipt*, which records what was sent and what the server returned right afterwards.

pub mod access;
pub mod api;
mod class;
mod compare;
pub mod convert;
mod diagnostic;
pub mod document;
pub mod drift;
mod effects;
mod error;
mod execute;
pub mod export;
mod identity;
mod inventory;
mod lint;
mod lock;
mod marker;
mod model;
mod mounts;
mod moves;
mod observe;
mod plan;
mod receipt;
pub mod reference;
mod schema;
mod secrets;
mod summary;
#[cfg(test)]
mod tests;

pub use diagnostic::{Diagnostic, Diagnostics, Origin};
pub use effects::Effects;
pub use error::{Incomplete, SettingsError};
pub use execute::{Outcome, apply};
pub use inventory::{Inventory, inventory};
pub use model::{
    AccessTest, Address, DriftMode, Expectation, Fields, Item, Kind, Move, Settings,
    UndeclaredAccess,
};
pub use plan::{Options, Plan, check, plan, preview};
pub use secrets::Secrets;
pub use summary::{Action, Change, FieldChange, Summary};
