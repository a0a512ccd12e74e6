//! A typed client of the HTTP API that OpenBao and HashiCorp Vault share.
//!
//! [`Client`] connects to one server, over TLS or its Unix socket. It implements the port
//! [`Server`](vaultyard_model::port::server::Server) for unauthenticated calls, and [`Authorised`] provides the
//! authenticated ones. [`Session`] logs in with a client certificate and caches the token. [`verification`] tests a
//! cluster as a client would.
//!
//! Every error states whether the call may have taken effect: see
//! [`CallError`](vaultyard_model::port::server::CallError).

pub mod audit_log;
mod authorised;
mod call;
mod client;
mod connection;
mod generate_root;
mod json;
mod login;
pub mod metrics;
#[cfg(test)]
mod scripted;
mod server;
mod session;
pub mod verification;

pub use authorised::Authorised;
pub use authorised::certificate_role::CertificateRole;
pub use authorised::mount::Unseen;
pub use authorised::rotate::{NewShares, Rotation, RotationProgress};
pub use authorised::service_account::{ServiceAccountRole, TokenReview};
pub use authorised::token::TokenSeen;
pub use client::{Client, Endpoint};
pub use generate_root::{RootAttempt, RootProgress};
pub use json::{Exposed, Hidden};
pub use login::Login;
pub use session::Session;
