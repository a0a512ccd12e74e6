//! Reads a server's audit file, and forwards it to the devices of `spec.audit`.
//!
//! The servers have a single audit device: their file. Their own network devices write within each request, so a slow
//! collector delays every client. They are also part of the replicated data, so snapshots would carry them to other
//! clusters, and a server that disagrees about them cannot become the leader. Forwarding the file has none of these
//! effects, and the file is the buffer during an outage.

mod deliveries;
mod entry;
mod forwarder;
mod log;
mod sink;

pub use deliveries::{AuditReporter, Deliveries};
pub use entry::AuditEntry;
pub use forwarder::Forwarder;
pub use log::{AuditLog, LogPage, LogPosition};
pub use sink::HeaderSecrets;
