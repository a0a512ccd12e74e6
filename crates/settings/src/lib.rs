//! Settings as code: policies, auth methods, secrets engines and tests of who can access what.
//!
//! ```text
//! files ──document──▶ Settings ──┐
//!                                ├──plan (pure)──▶ Plan ──execute──▶ writes and receipts
//! server ──observe──▶ Live ──────┘
//! ```
//!
//! The engine is generic: an item is a path and the fields written to it. The server respells what it stores, so an
//! item is compared with its *receipt*, which records what was sent and what the server returned right afterwards.

pub mod access;
pub mod api;
pub mod convert;
mod diagnostic;
pub mod document;
pub mod export;
mod lint;
mod model;
pub mod reference;

pub use diagnostic::{Diagnostic, Diagnostics, Origin};
pub use model::{AccessTest, Address, DriftMode, Expectation, Fields, Item, Kind, Settings};
