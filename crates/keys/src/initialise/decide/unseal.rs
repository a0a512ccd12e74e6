//! Decides for a server whose keys are known.

use jiff::SignedDuration;
use vaultyard_model::port::server::KeyKind;

use super::{Decided, Decision, Look, foreign, hold};
use crate::initialise::reason::{Stuck, Waiting};
use crate::initialise::seen::{Given, Own, PeerSeen, UnsealFacts, VolumeSeen};
use crate::initialise::step::{Step, Wipe};
use crate::initialise::{GIVEN_LASTS, JOIN_AGAIN, JOIN_LASTS, REFUSED_RETRY};
use crate::record::Generation;

/// The number of unanswered requests that indicates a hang. A server that was killed during unseal responds the next
/// time; one that hangs twice will hang again.
const UNANSWERED: u32 = 2;
/// How long a server that is being unsealed may show no progress.
const HANG_LASTS: SignedDuration = SignedDuration::from_secs(10);
/// How long a server may show no progress after a restart has not helped.
const RESTART_AGAIN: SignedDuration = SignedDuration::from_secs(60);

pub(super) fn decide(seen: &UnsealFacts, keys: &Generation) -> Decided {
    match &seen.own {
        Own::Unsealed => unsealed(seen, keys),
        Own::Absent(why) => Err(hold(why)),
        Own::Hangs(why) => hangs(seen, why),
        Own::Removed => foreign::removed(seen),
        Own::Uninitialised => joins(seen, keys),
        // Never submit recovery keys: they do not unseal the server, and it might accept them.
        Own::Sealed { .. } if seen.kind == KeyKind::Recovery => Err(hold(Waiting::Seal)),
        Own::Sealed { threshold: 0 } => Err(hold(Waiting::Challenge)),
        Own::Sealed { .. } => sealed(seen, keys),
    }
}

/// Decides for an unsealed server. Only the initialising server can have an init response on its volume.
fn unsealed(seen: &UnsealFacts, keys: &Generation) -> Decided {
    if !seen.server.initialises() {
        return foreign::taken_out(seen);
    }
    let answer_exists = matches!(&seen.volume, Some(Ok(VolumeSeen { answer: Some(_), .. })));
    if answer_exists && seen.memory.verified_generation.as_ref() == Some(keys) {
        return Ok(Decision::Do(Step::ForgetAnswer));
    }
    Ok(Decision::Rest)
}

/// Joins a server without data to the cluster, unless no server has data.
fn joins(seen: &UnsealFacts, keys: &Generation) -> Decided {
    let peers = seen.peers.as_ref().ok_or(Decision::Look(Look::Peers))?;
    let is = |state: PeerSeen| peers.values().any(|seen| *seen == state);
    if !is(PeerSeen::Initialised) && !is(PeerSeen::Silent) {
        return Err(hold(Stuck::DataLost(keys.clone())));
    }
    if !seen.server.initialises() && waits_too_long(seen) && may_have_joined_long_ago(seen) {
        // It may only have lacked a leader, as before a restore. Unless it can be replaced, it keeps trying to join.
        match foreign::half_joined(seen, Waiting::ToJoin) {
            Err(Decision::Hold(_)) => {}
            decided => return decided,
        }
    }
    join(seen)
}

/// Asks a server without data to join the leader. It is then unsealed within a second.
pub(super) fn join(seen: &UnsealFacts) -> Decided {
    if seen.bucket.is_some() {
        return Err(hold(Waiting::Keys));
    }
    let requested_at = seen.memory.join_requested_at;
    if requested_at.is_some_and(|at| seen.is_recent(at, JOIN_AGAIN)) {
        return Err(hold(Waiting::ToJoin));
    }
    match seen.leader.as_ref().ok_or(Decision::Look(Look::Leader))? {
        Some(leader) => Ok(Decision::Do(Step::Join { leader: leader.clone() })),
        None => Err(hold(Waiting::ToJoin)),
    }
}

/// Returns whether the server has had time to join. An auto-unseal server cannot join before the keys are known.
fn may_have_joined_long_ago(seen: &UnsealFacts) -> bool {
    let long = |since| seen.now.duration_since(since) >= JOIN_LASTS;
    seen.kind == KeyKind::Unseal || seen.memory.keys_since.is_some_and(long)
}

/// Returns whether the server should have joined long ago.
pub(super) fn waits_too_long(seen: &UnsealFacts) -> bool {
    let since = seen.memory.uninitialised_since;
    since.is_some_and(|since| seen.now.duration_since(since) >= JOIN_LASTS)
}

fn hangs(seen: &UnsealFacts, why: &str) -> Decided {
    let waiting = match (is_stuck(seen, HANG_LASTS), seen.server.initialises()) {
        (true, false) => Waiting::ToBeReplaced(why.to_owned()),
        (true, true) if seen.memory.restarted_for == Some(Wipe::HalfJoined) => {
            Waiting::NeedsReplacement(seen.server.clone())
        }
        _ => Waiting::Server(why.to_owned()),
    };
    Ok(unstick(seen)?.map_or_else(|| hold(waiting), Decision::Do))
}

/// Returns the step for a server that hangs in unseal. A restart is always safe and usually enough,
/// so it needs no quorum, and it is repeated while the server cannot be replaced.
fn unstick(seen: &UnsealFacts) -> Result<Option<Step>, Decision> {
    if !is_stuck(seen, HANG_LASTS) {
        return Ok(None);
    }
    if seen.memory.restarted_for != Some(Wipe::HalfJoined) {
        return Ok(Some(Step::Restart(Wipe::HalfJoined)));
    }
    match foreign::half_joined(seen, Waiting::Unsealing) {
        Ok(Decision::Do(step)) => Ok(Some(step)),
        Err(look @ Decision::Look(_)) => Err(look),
        _ => Ok(is_stuck(seen, RESTART_AGAIN).then_some(Step::Restart(Wipe::HalfJoined))),
    }
}

/// Returns whether the server does not answer and has made no progress for this long.
fn is_stuck(seen: &UnsealFacts, time: SignedDuration) -> bool {
    seen.kind == KeyKind::Unseal
        && seen.memory.unanswered >= UNANSWERED
        && seen.memory.idle_since.is_some_and(|since| seen.now.duration_since(since) >= time)
}

fn sealed(seen: &UnsealFacts, keys: &Generation) -> Decided {
    // A join challenge is lost when the leader changes, but the server keeps answering it at every unseal.
    if seen.memory.challenge_failed {
        match join(seen) {
            Err(Decision::Hold(_)) => {}
            decided => return decided,
        }
    }
    if let Some(refused) = &seen.memory.refused {
        let these = refused.keys == *keys;
        if these && refused.times >= 2 && seen.is_recent(refused.at, REFUSED_RETRY) {
            return foreign::refuses(seen, refused);
        }
        return Ok(Decision::Do(Step::Unseal));
    }
    if let Some(step) = unstick(seen)? {
        return Ok(Decision::Do(step));
    }
    match &seen.memory.given {
        Some(Given { at, .. }) if seen.is_recent(*at, GIVEN_LASTS) => Err(hold(Waiting::Unsealing)),
        _ => Ok(Decision::Do(Step::Unseal)),
    }
}
