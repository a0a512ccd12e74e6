//! What more than one command does with a cluster on Kubernetes, from outside. They come to it by [`find_cluster`].

pub(crate) mod find_cluster;
pub(crate) mod images;
pub(crate) mod importing;
pub(crate) mod in_unsealer;
pub(crate) mod operations;
pub(crate) mod removed;
