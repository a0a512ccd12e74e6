//! The components of a cluster on Kubernetes. Each runs as `vaultyard controller NAME`.
//!
//! Each module is named after its command: [`prepare`], [`unsealer`] and [`prover`] run in every server pod, [`proxy`]
//! in the proxy pods, and [`certificates`], [`cluster`] and [`images`] in the operations namespace.

pub mod autopilot;
pub mod blocking_error;
pub mod certificates;
pub mod cluster;
pub mod configuring;
pub mod declared;
pub mod delivery;
pub mod draining;
pub mod error;
pub mod gauges;
pub mod holding;
pub mod holds;
pub mod images;
pub mod instance;
pub mod key_commands;
pub mod key_store;
pub mod leader_access;
pub mod leader_election;
pub mod leaving;
pub mod membership;
pub mod mounted;
pub mod named;
pub mod operating;
pub mod operation;
pub mod own_logins;
pub mod peer_api;
mod plugins;
pub mod pod;
pub mod prepare;
pub mod probes;
pub mod protection;
pub mod prover;
pub mod proxy;
mod public;
pub mod reads;
pub mod ready;
pub mod receiving;
pub mod restore_tests;
pub mod reviewer;
pub mod rollback;
pub mod rollout;
mod sealing;
pub mod server_metrics;
mod settings;
pub mod sites;
pub mod snapshots;
pub mod throw_away;
pub mod trust;
pub mod trusted;
pub mod unseal_log_sync;
pub mod unsealer;
pub mod unsealer_api;
pub mod version_change;
pub mod volumes;
