//! The ports: traits for external systems. Each has a fake in `vaultyard-testkit` and one
//! contract test that runs against both the fake and the real implementation.

pub mod challenge;
pub mod clock;
pub mod host;
pub mod key_storage;
pub mod launcher;
pub mod reconciler;
pub mod rollout;
pub mod server;
pub mod snapshots;
pub mod volume;
pub mod zone;
