//! Moves CAs between the three slots in their store: next, current and former.
//!
//! A move takes several writes, so a marker is written first. The next process that opens the store
//! finds it and completes the move.

use super::ca::first_of;
use super::{AuthorityError, CLIENTS, ROOT, SERVERS};
use crate::store::{Access, PemStore, certificate_name, key_name};

/// The name prefix of the incoming CAs.
pub(super) const NEXT: &str = "next-";
/// The name prefix of the outgoing CAs.
pub(super) const FORMER: &str = "former-";
const ALL: [&str; 3] = [ROOT, SERVERS, CLIENTS];

/// A move that promotes one slot's CAs to current, and saves the current CAs in the other slot.
pub(super) struct Move {
    marker: &'static str,
    from: &'static str,
    to: &'static str,
}

/// The move that promotes the next CAs.
pub(super) const FORWARD: Move = Move { marker: "taking-over", from: NEXT, to: FORMER };
/// The move that restores the former CAs.
pub(super) const BACK: Move = Move { marker: "reverting", from: FORMER, to: NEXT };

impl Move {
    /// Returns whether all keys that the move requires exist.
    pub(super) fn is_possible(&self, store: &dyn PemStore) -> Result<bool, AuthorityError> {
        for name in ALL {
            if store.read(&key_name(&format!("{}{name}", self.from)))?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    pub(super) fn run(&self, store: &mut dyn PemStore) -> Result<(), AuthorityError> {
        store.write(
            self.marker,
            b"the certificate authority is being replaced\n",
            Access::Public,
        )?;
        complete_move(store)
    }

    fn complete(&self, store: &mut dyn PemStore) -> Result<(), AuthorityError> {
        for name in ALL {
            let (from, to) = (format!("{}{name}", self.from), format!("{}{name}", self.to));
            // If the copy exists, an interrupted move may have replaced the original already.
            if store.read(&certificate_name(&to))?.is_none() {
                copy(store, name, &to)?;
            }
            copy(store, &from, name)?;
            store.remove(&certificate_name(&from))?;
            store.remove(&key_name(&from))?;
        }
        Ok(store.remove(self.marker)?)
    }
}

/// Completes a move that was interrupted.
pub(super) fn complete_move(store: &mut dyn PemStore) -> Result<(), AuthorityError> {
    for step in [FORWARD, BACK] {
        if store.read(step.marker)?.is_some() {
            step.complete(store)?;
        }
    }
    Ok(())
}

/// Deletes the CAs with this prefix. The certificate of the CA `last` is deleted last, because it marks the rotation as
/// unfinished.
pub(super) fn remove(
    store: &mut dyn PemStore,
    prefix: &str,
    last: &str,
) -> Result<(), AuthorityError> {
    let others = ALL.into_iter().filter(|name| *name != last).map(certificate_name);
    for name in ALL.map(key_name).into_iter().chain(others).chain([certificate_name(last)]) {
        store.remove(&format!("{prefix}{name}"))?;
    }
    Ok(())
}

fn copy(store: &mut dyn PemStore, from: &str, to: &str) -> Result<(), AuthorityError> {
    if let (Some(key), Some(pem)) =
        (store.read(&key_name(from))?, store.read(&certificate_name(from))?)
    {
        let pem = String::from_utf8_lossy(&pem);
        // `root.crt` also holds the other trusted root, whereas `servers.crt` holds issuers that must stay.
        let pem = if from.ends_with(ROOT) { first_of(&pem) } else { &pem };
        store.write_pair((&key_name(to), &key), (&certificate_name(to), pem.as_bytes()))?;
    }
    Ok(())
}
