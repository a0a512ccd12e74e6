//! DNS for a cluster: an embedded authoritative server, and management of records in external zones.
//!
//! | module | what it does | I/O |
//! |---|---|---|
//! | [`records`] | computes a cluster's records | none |
//! | [`zone`] | indexes these records under one serial number | none |
//! | [`answer`] | turns a request into its response, in wire format | none |
//! | [`server`] | serves UDP and TCP | network |
//! | [`plan`] | plans changes to an external zone | none |
//! | [`zone_file`] | parses zone files | none |
//! | [`registry`] | tracks record ownership | none |
//! | [`client`] | queries external servers and updates their zones | network |
//!
//! The wire format comes from hickory-proto, with a small custom server around it. hickory-server 0.26 does not limit
//! TCP connections, spawns a task for each datagram and logs every query. The custom server also makes answering a
//! pure function of bytes, which tests call directly.

pub mod answer;
pub mod client;
pub mod plan;
pub mod records;
pub mod registry;
pub mod server;
pub mod zone;
pub mod zone_file;

pub use records::{Facts, Records};
pub use server::{Handle, Server, Sockets};
pub use zone::Zone;
