//! Maintains several leaves in entries that are read and written as a whole. No I/O, except for key generation.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use vaultyard_model::port::clock::Random;

use crate::authority::Authority;
use crate::inspect::Certificate;
use crate::leaf::{self, Ensured, LeafError};
use crate::renew;
use crate::store::{Access, Entries, PemStore, certificate_name, key_name};
use crate::wanted::Wanted;

/// The complete desired content of the entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Content {
    /// The leaves by name, each stored as `NAME.crt` and `NAME.key`.
    pub leaves: BTreeMap<String, Wanted>,
    /// The CA certificates (PEM) that the holder of the leaves trusts, by entry name, such as `ca.crt`. These names
    /// must not collide with a leaf's entries.
    pub authorities: BTreeMap<String, String>,
}

/// The updated entries.
pub struct UpToDate {
    /// The entries. Save them if [`Entries::changed`] returns true.
    pub entries: Entries,
    /// Each leaf by name, and whether it was just issued.
    pub leaves: BTreeMap<String, (Certificate, Ensured)>,
    /// When the first leaf is due for renewal, or `None` if there are no leaves.
    pub next: Option<Timestamp>,
}

/// Returns the entries that `content` specifies. Up-to-date leaves stay byte for byte the same, the others are
/// reissued, and all other entries are dropped.
///
/// # Errors
/// Returns [`LeafError`] if the CA cannot issue a leaf.
pub fn reconcile_leaves(
    present: &Entries,
    content: &Content,
    authority: &Authority,
    random: &dyn Random,
    now: Timestamp,
) -> Result<UpToDate, LeafError> {
    let names = content.leaves.keys().flat_map(|name| [certificate_name(name), key_name(name)]);
    let names: BTreeSet<String> = names.chain(content.authorities.keys().cloned()).collect();
    let mut entries = present.copy_of(|name| names.contains(name));
    let mut leaves = BTreeMap::new();
    let mut next: Option<Timestamp> = None;
    for (name, wanted) in &content.leaves {
        let kept = leaf::keep(&mut entries, name, wanted, authority, random, now)?;
        let at = renew::next(&kept.0, authority.not_after(wanted.usage));
        next = Some(next.map_or(at, |earlier| earlier.min(at)));
        leaves.insert(name.clone(), kept);
    }
    for (name, pem) in &content.authorities {
        entries.write(name, pem.as_bytes(), Access::Public)?;
    }
    Ok(UpToDate { entries, leaves, next })
}
