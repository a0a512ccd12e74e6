//! Types for Vaultyard's machine-readable JSON, shared by all producers and consumers. Changes must be additive.

mod condition;
mod control;
mod dns;
mod hazards;
pub mod holds;
mod images;
pub mod keys;
mod listings;
pub mod object;
pub mod operation;
mod phase;
pub mod plan;
mod plugins;
pub mod report;
mod snapshots;
mod status;
mod storage;
pub mod trust;

pub use condition::{Condition, SuggestedRemedy};
pub use control::{
    AUTHORITY, Answered, CHANGE, ChangedServers, PROGRAM, Program, Published, RENEWAL, REPAIR,
    Record, Refusal, Repair, WAITS, WITHOUT_SNAPSHOT, Waits,
};
pub use dns::{DnsPlan, DnsRecord, OwnershipRecord, WithheldRecord};
pub use images::{ListedAdvisories, MirroredImage};
pub use listings::{ListedBinary, ListedCertificate};
pub use phase::{Phase, Role};
pub use plugins::ListedPlugin;
pub use snapshots::{Listed, Restored, VerifiedSnapshot};
pub use status::{Certificate, Controller, LastEnd, Server, Status};
pub use storage::Storage;
