//! Code shared by both targets: documents, key stores, client certificates, reconcilers, internal HTTP and metrics.
//!
//! Nothing here depends on Kubernetes, the command line or a terminal.

pub mod acme;
pub mod audit;
pub mod background;
pub mod document;
pub mod edit;
pub mod error;
pub mod expiry;
pub mod failure;
pub mod faults;
pub mod files;
pub mod http1;
pub mod http_challenges;
pub mod identities;
pub mod images;
pub mod isolation;
pub mod key_store;
pub mod logging;
pub mod metrics;
pub mod milestones;
pub mod names;
pub mod ownership;
pub mod plugins;
pub mod progress;
pub mod proxy;
pub mod reconcilers;
pub mod redact;
pub mod rehearsal;
pub mod repair;
pub mod restore_test;
pub mod rollback;
pub mod secret_restore;
pub mod services;
pub mod settings;
pub mod shell;
pub mod snapshots;
pub mod stops;
pub mod system;
pub mod temporary;
pub mod waits;
