//! Tests against the API server of the real cluster in `VAULTYARD_TEST_KUBECONFIG`.

#![allow(clippy::unwrap_used)] // Helpers of tests are not recognised as tests.

mod accounts;
mod apply;
mod connect;
mod cut;
mod lease;
mod place;
mod pods;
mod port_forward;
mod rendered;
mod rights;
mod secrets;
mod watch;
