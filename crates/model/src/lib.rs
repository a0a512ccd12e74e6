//! Vaultyard's domain model: the declared cluster, its observed state, and the ports to external systems.
//!
//! This crate has no client, no clock, no runtime and no files: everything here is a value or a
//! trait. Values are validated on construction, so their users need not check them again.

pub mod access;
pub mod address;
pub mod azure;
pub mod bytes;
mod chain;
pub mod cluster;
pub mod duration;
pub mod layout;
pub mod mount;
pub mod name;
pub mod observed;
pub mod pipeline;
pub mod port;
pub mod secret;
pub mod software;
pub mod status;
pub mod storage;
pub mod usage;
pub mod value;
pub mod verification;
pub mod version;

pub use address::Address;
pub use chain::chain;
pub use cluster::Cluster;
pub use layout::Layout;
pub use name::{ClusterName, DnsName, Namespace, ServerName, Zone};
pub use secret::Secret;
pub use software::Software;
pub use value::Value;
pub use version::{Minor, Version};
