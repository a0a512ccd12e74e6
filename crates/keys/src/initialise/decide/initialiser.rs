//! Decides for the one server that may initialise the cluster. Each combination of volume, store and peer state has
//! exactly one next step.

use jiff::SignedDuration;
use vaultyard_model::port::server::KeyKind;

use super::{Decided, Decision, Look, hold, store, unreadable, unseal, volume};
use crate::initialise::LEAST_FREE_BYTES;
use crate::initialise::reason::{Stuck, Waiting};
use crate::initialise::seen::{LostAnswers, Own, PeerSeen, Trouble, UnsealFacts, VolumeSeen};
use crate::initialise::step::{Step, Wipe};
use crate::record::Generation;

/// The number of lost responses in one process after which attempts back off. A crash loses one or two; more indicate a
/// persistent cause.
const LOST_BEFORE_WAITING: u32 = 4;
const FIRST_WAIT: SignedDuration = SignedDuration::from_secs(1);
const LONGEST_WAIT: SignedDuration = SignedDuration::from_mins(5);

enum Keys<'a> {
    Missing,
    Known(&'a Generation),
    Unreadable(&'a Trouble),
}

pub(super) fn decide(seen: &UnsealFacts) -> Decided {
    let VolumeSeen { intent, answer, released } = volume(seen)?;
    match (released, intent, keys(seen)?) {
        (_, _, Keys::Unreadable(trouble)) => Err(unreadable(trouble)),

        (Some(released), _, Keys::Known(keys)) => {
            same(released, keys)?;
            unseal::decide(seen, keys)
        }
        (Some(released), _, Keys::Missing) => Err(hold(Stuck::StoreLost(released.clone()))),

        // The keys were stored, but the process died before it wrote the release.
        (None, Some(intent), Keys::Known(keys)) => {
            same(intent, keys)?;
            let is_verified = seen.memory.verified_generation.as_ref() == Some(keys);
            let keys = keys.clone();
            Ok(Decision::Do(if is_verified { Step::Release(keys) } else { Step::VerifyKeys(keys) }))
        }
        (None, Some(intent), Keys::Missing) => match answer {
            None => without_answer(seen, intent),
            Some(Err(trouble)) if trouble.passes => Err(hold(trouble)),
            Some(Err(trouble)) => Err(hold(Stuck::AnswerUnreadable(trouble.text.clone()))),
            // The response was loaded into memory when it was observed, and only verification clears it.
            Some(Ok(answer)) => Ok(Decision::Do(Step::VerifyKeys(answer.clone()))),
        },

        // The volume was lost, but the keys exist. A server without an intent is never wiped, so the release can wait
        // until the keys have unsealed it. Writing it earlier would bind the server to whichever store is configured.
        (None, None, Keys::Known(keys)) => {
            if seen.own == Own::Unsealed && seen.memory.verified_generation.as_ref() == Some(keys) {
                return Ok(Decision::Do(Step::Release(keys.clone())));
            }
            unseal::decide(seen, keys)
        }
        (None, None, Keys::Missing) => match answer {
            Some(Err(trouble)) => Err(hold(Stuck::AnswerUnreadable(trouble.text.clone()))),
            Some(Ok(answer)) => Ok(Decision::Do(Step::VerifyKeys(answer.clone()))),
            None => fresh(seen),
        },
    }
}

fn keys(seen: &UnsealFacts) -> Result<Keys<'_>, Decision> {
    if let Some(keys) = &seen.memory.keys {
        return Ok(Keys::Known(keys));
    }
    Ok(match &store(seen)?.keys {
        None => Keys::Missing,
        Some(Ok(keys)) => Keys::Known(keys),
        Some(Err(trouble)) => Keys::Unreadable(trouble),
    })
}

fn same(volume: &Generation, store: &Generation) -> Result<(), Decision> {
    if volume == store {
        return Ok(());
    }
    let (volume, store) = (volume.clone(), store.clone());
    Err(hold(Stuck::OtherGeneration { volume, store }))
}

/// Starts an initialisation when there is no record of one.
fn fresh(seen: &UnsealFacts) -> Decided {
    may_initialise(seen)?;
    let memory = &seen.memory;
    Ok(Decision::Do(match &memory.recorded {
        _ if !memory.encryption_probed => Step::ProbeEncryption,
        _ if !memory.store_probed => Step::ProbeStore,
        None => {
            waited_long_enough(seen)?;
            Step::RecordIntentInStore { attempt: store(seen)?.attempts + 1 }
        }
        Some(recorded) => Step::RecordIntentOnVolume(recorded.clone()),
    }))
}

/// Backs off after repeated initialisation failures in this process.
fn waited_long_enough(seen: &UnsealFacts) -> Result<(), Decision> {
    let Some(LostAnswers { times, at, why }) = &seen.memory.lost else {
        return Ok(());
    };
    let wait = wait_after(*times);
    if !seen.is_recent(*at, wait) {
        return Ok(());
    }
    let again = at.saturating_add(wait).unwrap_or(*at);
    Err(hold(Waiting::LostAnswers { times: *times, why: why.clone(), again }))
}

fn wait_after(times: u32) -> SignedDuration {
    let Some(doublings) = times.checked_sub(LOST_BEFORE_WAITING) else {
        return SignedDuration::ZERO;
    };
    FIRST_WAIT.saturating_mul(1 << doublings.min(16)).min(LONGEST_WAIT)
}

/// Decides when the volume has an intent but there are no keys. Unless the request is known not to have been sent, its
/// response is lost. The server then holds no data and is wiped.
fn without_answer(seen: &UnsealFacts, intent: &Generation) -> Decided {
    let memory = &seen.memory;
    if memory.may_request.as_ref() == Some(intent) {
        may_initialise(seen)?;
        return Ok(Decision::Do(Step::Request(intent.clone())));
    }
    if let Some(bucket) = &seen.bucket {
        nothing_lies_in(bucket, seen)?;
    }
    if memory.wiped.as_ref() == Some(intent) {
        return Ok(Decision::Do(Step::DiscardIntent(intent.clone())));
    }
    // An auto-unseal server unseals itself, and its only token was in the response.
    if seen.own == Own::Unsealed && seen.kind == KeyKind::Unseal {
        return Err(hold(Stuck::UnsealedByOther));
    }
    // The intent is written to the store first. A store without it is a different store, or has lost objects, possibly
    // including the keys.
    if !store(seen)?.intents.contains(intent) {
        return Err(hold(Stuck::IntentLost(intent.clone())));
    }
    nobody_else_is_initialised(seen)?;
    Ok(Decision::Do(Step::Wipe(Wipe::LostAnswer(intent.clone()))))
}

/// Checks that the bucket is uninitialised. A wipe kills the process that received the request but deletes nothing from
/// a bucket, so if the request succeeded, an operator must empty the bucket.
fn nothing_lies_in(bucket: &str, seen: &UnsealFacts) -> Result<(), Decision> {
    match &seen.own {
        Own::Uninitialised => Ok(()),
        Own::Unsealed if seen.kind == KeyKind::Unseal => Err(hold(Stuck::UnsealedByOther)),
        Own::Sealed { .. } | Own::Unsealed | Own::Removed => {
            Err(hold(Stuck::AnswerLost(bucket.to_owned())))
        }
        Own::Absent(why) => Err(hold(why)),
        Own::Hangs(why) => Err(hold(Waiting::Server(why.clone()))),
    }
}

fn may_initialise(seen: &UnsealFacts) -> Result<(), Decision> {
    match &seen.own {
        Own::Uninitialised => {}
        Own::Sealed { .. } | Own::Unsealed | Own::Removed => return Err(hold(Stuck::NotOurs)),
        Own::Absent(why) => return Err(hold(why)),
        Own::Hangs(why) => return Err(hold(Waiting::Server(why.clone()))),
    }
    nobody_else_is_initialised(seen)?;
    match &seen.free {
        None => Err(Decision::Look(Look::Free)),
        Some(Err(why)) => Err(hold(Waiting::Trouble(why.clone()))),
        Some(Ok(free)) if *free < LEAST_FREE_BYTES => {
            Err(hold(Waiting::Room { free: *free, least: LEAST_FREE_BYTES }))
        }
        Some(Ok(_)) => Ok(()),
    }
}

/// Checks that every other server reports being uninitialised. A server that does not respond could be in any state.
fn nobody_else_is_initialised(seen: &UnsealFacts) -> Result<(), Decision> {
    let peers = seen.peers.as_ref().ok_or(Decision::Look(Look::Peers))?;
    let those = |state: &PeerSeen| {
        let which = peers.iter().filter(|(_, seen)| *seen == state);
        which.map(|(name, _)| name.clone()).collect::<Vec<_>>()
    };
    let initialised = those(&PeerSeen::Initialised);
    if !initialised.is_empty() {
        return Err(hold(Stuck::PeerInitialised(initialised)));
    }
    let silent = those(&PeerSeen::Silent);
    if silent.is_empty() { Ok(()) } else { Err(hold(Waiting::Peers(silent))) }
}
