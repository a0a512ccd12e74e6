//! The Kubernetes adapters: an API server client, and access to the processes and files in a server's pod.
//!
//! This crate makes no decisions about a cluster. `vaultyard-render` builds the objects, and other crates decide when
//! to apply them.

pub mod access_review;
pub mod apply;
mod backoff;
pub mod client;
pub mod cluster;
pub mod collection;
pub mod error;
pub mod event;
mod events;
mod evict;
pub mod exec;
pub mod kind;
pub mod lease;
mod log;
mod object;
pub mod pod;
pub mod pods;
pub mod port_forward;
pub mod reference;
mod secret;
pub mod secret_map;
pub mod secret_store;
pub mod secret_text;
pub mod token_request;
pub mod watch;

pub use client::{Api, ConnectError};
pub use error::{ApiError, Reason, Refused};
pub use kind::Kind;
pub use reference::Reference;
pub use secret::Data as SecretData;
pub use secret_store::SecretStore;
