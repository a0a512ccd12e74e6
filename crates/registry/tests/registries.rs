//! Tests against real registries, with skopeo as the reference. Run by name: they need docker-registry and skopeo.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

#[path = "registries/copies.rs"]
mod copies;
#[path = "registries/faults.rs"]
mod faults;
#[path = "registries/files.rs"]
mod files;
#[path = "registries/hosted.rs"]
mod hosted;
#[path = "registries/logins.rs"]
mod logins;
#[path = "registries/proxy.rs"]
mod proxy;
#[path = "registries/sample.rs"]
mod sample;
