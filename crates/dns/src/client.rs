//! Clients for querying external DNS servers and updating their zones.

pub mod challenges;
pub mod cloudflare;
pub mod delegation;
pub mod encrypted;
pub mod exchange;
pub mod http;
pub mod key_file;
pub mod name_servers;
pub mod powerdns;
pub mod rfc2136;
pub mod tsig;
pub(crate) mod wire;
