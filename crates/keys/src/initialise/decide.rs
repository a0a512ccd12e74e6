//! Decides the unsealer's next step. Pure: the same [`UnsealFacts`] always give the same [`Decision`].
//!
//! A decision can request further observations, so only the necessary ones are made. A server that only needs to be
//! unsealed again does not wait for the store or for other servers.

mod answer;
mod foreign;
mod initialiser;
mod unseal;

use vaultyard_model::port::server::KeyKind;

use super::reason::{Reason, Stuck, Waiting};
use super::seen::{Own, PeerSeen, StoreSeen, Trouble, UnsealFacts, VolumeSeen};
use super::step::Step;
use crate::record::Generation;

/// The next action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Observe this and decide again.
    Look(Look),
    /// Execute this step.
    Do(Step),
    /// The unsealer is blocked.
    Hold(Reason),
    /// There is nothing to do.
    Rest,
}

impl Decision {
    /// Withholds the steps that restart the server or lead to the removal of its data.
    pub(super) fn during_pause(self) -> Self {
        match self {
            Self::Do(Step::Restart(_) | Step::RemovePeer(_) | Step::Wipe(_)) => {
                hold(Waiting::Paused)
            }
            other => other,
        }
    }
}

/// A fact that has not been observed yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Look {
    /// The records on the server's own volume.
    Volume,
    /// The contents of the key store.
    Store,
    /// The states of the other servers.
    Peers,
    /// The leader's API address.
    Leader,
    /// The free space on the server's disk.
    Free,
    /// This server's raft membership.
    Membership,
}

fn hold(reason: impl Into<Reason>) -> Decision {
    Decision::Hold(reason.into())
}

/// Returns the next step for the server, or the reason to wait.
pub fn decide(seen: &UnsealFacts) -> Decision {
    let decided = match &seen.memory.answer {
        // Saving an init response that exists only in memory takes priority.
        Some(held) => answer::decide(held),
        None if seen.server.initialises() => initialiser::decide(seen),
        None => follower(seen),
    };
    decided.unwrap_or_else(|early| early)
}

/// A decision. `Err` holds an early one, so that `?` returns as soon as an observation or a wait is needed.
type Decided = Result<Decision, Decision>;

/// Decides for a server that never initialises. It needs keys only when it is sealed and knows the threshold. While it
/// is unsealed, they are prefetched so that a later unseal is not delayed.
fn follower(seen: &UnsealFacts) -> Decided {
    if let Some(keys) = &seen.memory.keys {
        return unseal::decide(seen, keys);
    }
    match &seen.own {
        Own::Absent(why) => Err(hold(why)),
        Own::Uninitialised if seen.kind == KeyKind::Recovery => match store(seen)?.keys {
            None => Err(without_keys(seen)),
            Some(_) => unseal::decide(seen, stored_keys(seen)?),
        },
        Own::Uninitialised if unseal::waits_too_long(seen) && store(seen)?.keys.is_some() => {
            unseal::decide(seen, stored_keys(seen)?)
        }
        Own::Uninitialised => unseal::join(seen),
        Own::Sealed { threshold: 0 } if seen.kind == KeyKind::Unseal => {
            Err(hold(Waiting::Challenge))
        }
        // It was initialised together with the first server, whose keys are about to be stored.
        Own::Sealed { .. } if seen.bucket.is_some() && store(seen)?.keys.is_none() => {
            Err(hold(Waiting::Keys))
        }
        Own::Sealed { .. } | Own::Hangs(_) | Own::Removed => {
            unseal::decide(seen, stored_keys(seen)?)
        }
        Own::Unsealed => stored_keys(seen).map(|_| Decision::Rest),
    }
}

/// Decides for an auto-unseal server while the store has no keys: it waits, unless other servers were initialised long
/// ago.
fn without_keys(seen: &UnsealFacts) -> Decision {
    if !unseal::waits_too_long(seen) {
        return hold(Waiting::Keys);
    }
    let Some(peers) = &seen.peers else { return Decision::Look(Look::Peers) };
    let initialised = peers.iter().filter(|(_, state)| **state == PeerSeen::Initialised);
    let initialised: Vec<_> = initialised.map(|(name, _)| name.clone()).collect();
    if initialised.is_empty() {
        return hold(Waiting::Keys);
    }
    hold(Stuck::PeerInitialised(initialised))
}

/// Returns the generation of the stored keys, which must exist.
fn stored_keys(seen: &UnsealFacts) -> Result<&Generation, Decision> {
    match &store(seen)?.keys {
        Some(Ok(keys)) => Ok(keys),
        Some(Err(trouble)) => Err(unreadable(trouble)),
        None => Err(hold(Stuck::KeysMissing)),
    }
}

fn unreadable(trouble: &Trouble) -> Decision {
    if trouble.passes { hold(trouble) } else { hold(Stuck::KeysUnreadable(trouble.text.clone())) }
}

fn volume(seen: &UnsealFacts) -> Result<&VolumeSeen, Decision> {
    match &seen.volume {
        Some(Ok(volume)) => Ok(volume),
        Some(Err(trouble)) => Err(hold(trouble)),
        None => Err(Decision::Look(Look::Volume)),
    }
}

fn store(seen: &UnsealFacts) -> Result<&StoreSeen, Decision> {
    match &seen.store {
        Some(Ok(store)) => Ok(store),
        Some(Err(trouble)) => Err(hold(trouble)),
        None => Err(Decision::Look(Look::Store)),
    }
}

#[cfg(test)]
mod tests;
