//! Generates, stores and uses a cluster's unseal keys.
//!
//! - [`initialise`]: the per-server state machine that initialises the first server and unseals all servers.
//! - [`access`]: replaces the initial root token with auth methods and policies.
//! - [`envelope`]: the encrypted format of the keys.
//! - [`encryption`], [`store`] and [`volume`]: backends for the key-encryption key, the keys and the initialisation
//!   records.
//! - [`probe`]: tests that a store and an encryption backend work.
//! - [`loss`]: detects that only a snapshot can restore the data.
//! - [`rekey`]: replaces the key shares.
//! - [`generate_root`], [`verify`], [`export`], [`take_over`], [`parsed_shares`]: operator commands.
//!
//! [`initialise`] is tested against invariant 1 of ARCHITECTURE.md: a key is never lost.

pub mod access;
pub mod ca_backup;
pub mod copy;
pub mod encryption;
pub mod envelope;
pub mod export;
pub mod fault;
pub mod generate_root;
pub mod initialise;
pub mod last_unsealed;
pub mod loss;
pub mod owner;
pub mod parsed_shares;
pub mod probe;
pub mod record;
pub mod rekey;
pub mod store;
pub mod stored;
pub mod take_over;
pub mod text;
pub mod verify;
pub mod volume;
