//! Certificates: the cluster's private CA, issuing and renewing leaves, and verifying by handshake what is served.
//!
//! | module | what it does | I/O |
//! |---|---|---|
//! | [`wanted`] | specifies the desired leaves | none |
//! | [`inspect`] | parses certificates | none |
//! | [`supplied`] | reads and checks the certificates and keys that users supply | none |
//! | [`request`] | creates a certificate signing request for the cluster's CA | none |
//! | [`renew`] | decides whether and why to reissue a leaf | none |
//! | [`expiry`] | decides when an expiring certificate needs an operator | none |
//! | [`store`] | stores keys and certificates in a directory or in memory | files |
//! | [`acme`] | obtains leaves from a publicly trusted CA | network |
//! | [`authority`] | root, server CA and client CA; issues leaves | through [`store`] |
//! | [`leaf`] | maintains one leaf in a directory | files |
//! | [`leaves`] | maintains several leaves in memory | none |
//! | [`tls`] | rustls configuration and replaceable certificates | files |
//! | [`handshake`] | fetches the certificate that a server serves | network |
//!
//! Only [`authority`] and [`acme`] depend on the issuer. Both return [`authority::Issued`], so storage and verification
//! are shared.
//!
//! Functions that touch files block; an asynchronous caller runs them on a blocking thread.

pub mod acme;
pub mod authority;
pub mod expiry;
pub mod handshake;
pub mod inspect;
pub mod leaf;
pub mod leaves;
pub mod renew;
pub mod request;
mod sign;
pub mod store;
pub mod supplied;
pub mod tls;
mod trial;
pub mod wanted;

pub use authority::Authority;
pub use inspect::Certificate;
pub use leaf::{Ensured, Leaf};
pub use store::{Entries, FileError, Folder, PemStore};
pub use wanted::{Usage, Wanted};
