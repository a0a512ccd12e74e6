//! Google Cloud backends: Cloud Storage as a key and snapshot store, Cloud KMS for key encryption, import of keys from
//! vault-init, Cloud DNS zones, and image vulnerabilities from Container Analysis.
//!
//! The small [`service`] module sends the documented REST calls over HTTPS. Google's library provides credentials: see
//! [`Account`].

mod account;
mod checksum;
mod container_analysis;
mod dns;
mod kms;
mod refusal;
mod service;
mod storage;
mod takeover;

pub use account::{Account, NoAccount};
pub use container_analysis::{ContainerAnalysis, OccurrenceKind};
pub use dns::GoogleDns;
pub use kms::GoogleKms;
pub use storage::GoogleStorage;
pub use takeover::{LeftKeys, Takeover, TakeoverError};
pub use vaultyard_http::NoClient;
