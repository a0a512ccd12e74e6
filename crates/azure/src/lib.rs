//! Azure backends: Blob Storage as a key and snapshot store, Key Vault for key encryption, and Azure DNS.
//!
//! The small [`service`] module sends the few documented REST calls that they need, with a token from an [`Account`].

mod account;
mod blob;
mod dns;
mod key_vault;
mod scope;
mod service;
mod text;

pub use account::{Account, NoAccount};
pub use blob::AzureBlob;
pub use dns::AzureDns;
pub use key_vault::AzureKeyVault;
pub use scope::Scope;
pub use vaultyard_http::NoClient;
