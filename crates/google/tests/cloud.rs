//! Tests the backends against fake-gcs-server, and against fakes of the documented Cloud KMS and Cloud DNS APIs.

#![allow(clippy::unwrap_used)] // Tests may panic on unexpected results.

#[path = "cloud/bucket.rs"]
mod bucket;
#[path = "cloud/emulator.rs"]
mod emulator;
#[path = "cloud/key.rs"]
mod key;
#[path = "cloud/names.rs"]
mod names;
#[path = "cloud/quotas.rs"]
mod quotas;
#[path = "cloud/takeover.rs"]
mod takeover;
