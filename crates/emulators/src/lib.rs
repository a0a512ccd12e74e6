//! Services of clouds as tests start them: fake-gcs-server, moto, and one of our own that speaks as
//! Cloud KMS is documented to. For tests only.

#![allow(clippy::unwrap_used, reason = "a test may end where it does not find what it expects")]

pub mod bind;
pub mod cert_manager;
mod certificate;
pub mod external_dns;
pub mod google;
pub mod google_container_analysis;
pub mod google_dns;
pub mod google_kms;
pub mod moto;
pub mod pebble;
pub mod port;
pub mod power_dns;
mod process;
pub mod registry;
pub mod service;
