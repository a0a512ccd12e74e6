//! Fakes of the ports, contract tests for fake and real implementations, and deterministic time and randomness.
//! For tests only.

pub mod contract;
pub mod fake_cluster;
pub mod fake_encryption;
pub mod fake_host;
pub mod fake_launcher;
pub mod fake_rollout;
pub mod fake_server;
pub mod fake_snapshots;
pub mod fake_store;
pub mod fake_volume;
pub mod fake_zone;
pub mod fixed;
pub mod generated;
mod lock;
pub mod matrix;
pub mod openbao;
pub mod parts;
pub mod sample;
