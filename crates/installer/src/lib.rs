//! The client side of `up` on Kubernetes: runs preflight checks, and applies RBAC rules, controllers and the
//! `VaultCluster`. The controllers do the rest.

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
