//! The harness of the end-to-end tests: it runs the built `vaultyard` on real OpenBao servers, as a
//! person would, and knows nothing of its inside.
//!
//! - [`Home`] is where one cluster lives: a folder and a block of loopback addresses of its own.
//! - [`Cluster`] is a `vaultyard up` in that home, brought to `Ready`.
//! - [`journal`] writes through the proxy and notes what was acknowledged; [`verdict`] compares the
//!   notes with what is in the store.
//!
//! A test fails by a panic that says what was waited for and what Vaultyard said.
#![allow(
    clippy::unwrap_used,
    reason = "this package is tests as a whole; a panic is how a test fails"
)]

mod addresses;
mod approvers;
mod authority;
mod by_hand;
mod cluster;
mod contents;
mod disk;
mod google;
mod home;
mod https;
pub mod images;
pub mod journal;
pub mod kubernetes;
mod outside;
mod plain;
pub mod plugins;
mod processes;
mod released;
mod status;
pub mod verdict;
mod wait;

pub use approvers::write_approvers;
pub use authority::{Authority, power_dns};
pub use by_hand::ByHand;
pub use cluster::{Cluster, SERVERS};
pub use contents::contents;
pub use disk::Disk;
pub use google::Google;
pub use home::{Faults, Home, Said, Up, binary, openbao, package};
pub use https::{Access, Answer, Client, NoAnswer, Tls};
pub use outside::Outside;
pub use processes::Processes;
pub use status::{Certificate, Condition, Controller, Server, Status};
pub use wait::{wait, wait_until_logged};
