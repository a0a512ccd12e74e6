//! The fingerprints of the CAs that a proxy or an unsealer uses. A CA rotation checks them before each step.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The endpoint that reports them.
pub const TRUST: &str = "/trust";

/// The CAs that a component trusts, and those that issued its certificates.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Trust {
    /// The trusted roots, and the client CAs if the component requests client certificates.
    pub believes: BTreeSet<String>,
    /// The issuers of the certificates that it presents.
    pub shows: BTreeSet<String>,
}
