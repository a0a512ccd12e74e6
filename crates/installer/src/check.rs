//! Preflight checks for `up`, which run before anything is written. [`Facts`](facts::Facts) are collected with I/O, and
//! [`findings`] derives the problems from them.

pub mod facts;
pub mod finding;
pub mod findings;
pub mod observe;
mod rights;

use vaultyard_model::Cluster;
use vaultyard_render::kubernetes::Object;

/// The desired state.
pub struct Wanted<'a> {
    /// The cluster.
    pub cluster: &'a Cluster,
    /// The objects that `up` writes.
    pub installation: &'a [Object],
    /// The objects that the cluster controller writes.
    pub workload: &'a [Object],
    /// Whether to adopt objects that have another owner.
    pub adopt: bool,
}
