//! Container image storage: names, digests, registries and OCI layouts, and byte-for-byte copying between them.

pub mod client;
pub mod copy;
pub mod digest;
pub mod layout;
pub mod logins;
pub mod manifest;
pub mod name;
pub mod store;

pub use digest::Digest;
pub use name::ImageName;
