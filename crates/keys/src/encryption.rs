//! Key encryption backends that need no cloud provider, and a wrapper for migrating between backends.

pub mod age;
mod file;
pub mod former;
pub mod local;
pub mod pkcs11;
pub mod transit;

pub use file::{FileError, read_private};
