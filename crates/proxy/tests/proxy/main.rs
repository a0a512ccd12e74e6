//! Tests of the proxy in front of fake servers, over TLS on loopback.

// Test helpers may panic, but clippy treats only `#[test]` functions as test code.
#![allow(clippy::unwrap_used)]

mod certificates;
mod clients;
mod faithful;
mod forwarding;
mod held;
mod leaders;
mod made_up;
mod play;
mod requests;
mod server;
mod tls;
mod versions;
mod wire;
