//! Implementations of [`KeyStore`](vaultyard_model::port::key_storage::KeyStore).

pub mod directory;
