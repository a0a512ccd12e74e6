//! Tests of the CA, leaves and handshakes, with real files and connections.

// `allow-unwrap-in-tests` does not apply to helper functions in integration tests.
#![allow(clippy::unwrap_used)]

mod authority;
mod given;
mod handshake;
mod leaf;
mod leaves;
mod openssl;
mod rotation;
mod scene;
mod store;
mod supplied;
