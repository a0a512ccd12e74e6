//! The end-to-end test harness. It runs the built `vaultyard` with real OpenBao servers, as a user would, and does not
//! depend on its internals.
//!
//! - [`Home`] is one cluster's private directory and block of loopback addresses.
//! - [`Cluster`] is a `vaultyard up` in that home that has become `Ready`.
//! - [`journal`] writes through the proxy and records acknowledgements; [`verdict`] compares them with the store.
//!
//! A test fails with a panic that shows what it waited for and what Vaultyard printed.
#![allow(
    clippy::unwrap_used,
    reason = "this package is tests as a whole; a panic is how a test fails"
)]

mod addresses;
mod approvers;
mod authority;
mod browser;
pub mod bundle;
mod by_hand;
mod cluster;
mod collector;
mod console;
mod contents;
mod dice;
mod disk;
mod google;
mod home;
mod https;
pub mod images;
pub mod journal;
pub mod kubernetes;
mod lifecycle;
mod outside;
mod plain;
pub mod plugins;
pub mod postgres;
mod processes;
pub mod prometheus;
mod released;
pub mod sequences;
mod status;
mod team;
pub mod verdict;
mod wait;

pub use approvers::write_approvers;
pub use authority::{Authority, block_on, power_dns};
pub use browser::Browser;
pub use by_hand::ByHand;
pub use cluster::{Cluster, SERVERS};
pub use collector::Collector;
pub use console::Console;
pub use contents::contents;
pub use dice::Dice;
pub use disk::Disk;
pub use google::Google;
pub use home::{Faults, Home, Said, Up, binary, openbao, package, vault_version};
pub use https::{Access, Answer, Client, NoAnswer, Tls};
pub use lifecycle::Lifecycle;
pub use outside::Outside;
pub use processes::Processes;
pub use status::{Certificate, Condition, Controller, Server, Status};
pub use team::Team;
pub use wait::{wait, wait_until_logged};
