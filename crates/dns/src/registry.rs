//! Tracks record ownership. Each managed record has a TXT record naming its owner, in the format of external-dns's TXT
//! registry (its `registry/txt` and `registry/mapper`), so that either tool can take over from the other. No I/O.

mod claim;
mod encryption;
mod gzip;
mod naming;

pub use claim::Claim;
pub use encryption::{EncryptError, TextKey, Unread};
pub use naming::{Naming, NamingError, Unnamed, Wrong};
