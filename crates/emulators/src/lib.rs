//! External services for tests: cloud emulators and fakes, DNS servers, an ACME server and a registry.

#![allow(clippy::unwrap_used, reason = "test support code may panic")]

pub mod azure_dns;
pub mod azure_identity;
pub mod azure_key_vault;
pub mod azurite;
pub mod bind;
pub mod cert_manager;
mod certificate;
pub mod cloudflare;
pub mod external_dns;
pub mod google;
pub mod google_container_analysis;
pub mod google_dns;
pub mod google_iam;
pub mod google_kms;
pub mod moto;
pub mod pebble;
pub mod port;
pub mod power_dns;
mod process;
pub mod registry;
pub mod relay;
pub mod seaweedfs;
pub mod service;
