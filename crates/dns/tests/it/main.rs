//! Tests of the server over real sockets.

// `allow-unwrap-in-tests` does not apply to helper functions in integration tests.
#![allow(clippy::unwrap_used)]

mod client;
mod cloudflare;
mod providers;
mod server;
mod take_over;
