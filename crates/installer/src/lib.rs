//! What a person's `up` does on Kubernetes: it finds out whether it could begin, and writes rights, controllers and the
//! `VaultCluster`. The controllers do all else.

pub mod check;
mod declare_again;
mod exact_spec;
pub mod forward;
pub mod install;
pub mod plan;
pub mod plugins;
pub mod ports;
mod prerequisites;
pub mod protection;
pub mod rehearsal;
pub mod retire;
pub mod waiting;
pub mod waits;
