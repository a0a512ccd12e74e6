//! Code shared by the commands for a cluster on Kubernetes. They locate the cluster with [`find_cluster`].

pub(crate) mod find_cluster;
pub(crate) mod images;
pub(crate) mod importing;
pub(crate) mod in_unsealer;
pub(crate) mod operations;
pub(crate) mod removed;
