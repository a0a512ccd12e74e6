//! `vaultyard up` on one machine: manages a whole cluster from one process.
//!
//! [`document`] reads the desired state, [`prepare`] sets up files and certificates, [`assemble`] builds the ports and
//! starts the loops, and [`run`] waits until the cluster is ready.

pub mod address;
pub mod assemble;
pub mod certificates;
pub mod change;
pub mod control;
pub mod document;
pub mod error;
mod expiry;
pub mod handover;
pub mod holds;
pub mod import;
mod isolation;
pub mod keys;
pub mod login;
mod members;
pub mod names;
pub mod ownership;
pub mod plugins;
pub mod prepare;
pub mod program;
pub mod public_certificate;
pub mod recovery;
pub mod removed;
mod renewal;
pub mod repair;
pub mod restart;
pub mod restore_test;
pub mod rollout;
pub mod rotation;
pub mod run;
pub mod seal;
mod server_repair;
pub mod settings;
pub mod snapshots;
pub mod state;
pub mod throw_away;
