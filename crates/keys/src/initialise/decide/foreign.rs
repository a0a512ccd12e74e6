//! Decides for a server that cannot be a member with its current data: the data belongs to another cluster or
//! generation, the server was killed while joining, or it was removed from raft.

use super::{Decided, Decision, Look, hold};
use crate::initialise::reason::{Reason, Stuck, Waiting};
use crate::initialise::seen::{Membership, Refused, UnsealFacts};
use crate::initialise::step::{Step, Wipe};
use crate::initialise::{MEMBER_POLL_INTERVAL, OUTSIDE_LASTS, REMOVED_LASTS};

/// Decides for a server that refuses the stored keys.
pub(super) fn refuses(seen: &UnsealFacts, refused: &Refused) -> Decided {
    let why = refused.why.clone();
    replace(seen, Wipe::ForeignData, Stuck::KeysRefused { why }.into())
}

/// Decides for a server that has neither joined nor unsealed in time.
pub(super) fn half_joined(seen: &UnsealFacts, otherwise: Waiting) -> Decided {
    replace(seen, Wipe::HalfJoined, otherwise.into())
}

/// Checks that an unsealed server is still a raft member. A removed server stays unsealed and looks healthy, but
/// receives no more writes. It can rejoin only without its data.
pub(super) fn taken_out(seen: &UnsealFacts) -> Decided {
    let looked = seen.memory.member_looked;
    if seen.bucket.is_some() || looked.is_none_or(|at| seen.is_recent(at, MEMBER_POLL_INTERVAL)) {
        return Ok(Decision::Rest);
    }
    let Some(membership) = &seen.membership else {
        return Err(Decision::Look(Look::Membership));
    };
    let outside = seen.memory.outside_since;
    let long = outside.is_some_and(|since| !seen.is_recent(since, OUTSIDE_LASTS));
    match membership {
        Ok(Membership { member: false, .. }) if long => {
            replace(seen, Wipe::TakenOut, Waiting::TakenOut.into())
        }
        Ok(_) | Err(_) => Ok(Decision::Rest),
    }
}

/// Decides for a server that reports itself as removed and accepts no shares, regardless of the leader's view. This can
/// recur while it catches up, so it is replaced only after a delay.
pub(super) fn removed(seen: &UnsealFacts) -> Decided {
    let outside = seen.memory.outside_since;
    if outside.is_none_or(|since| seen.is_recent(since, REMOVED_LASTS)) {
        return Err(hold(Waiting::Removed));
    }
    let otherwise = if seen.server.initialises() {
        Stuck::Removed(seen.server.clone()).into()
    } else {
        Waiting::Removed.into()
    };
    replace(seen, Wipe::TakenOut, otherwise)
}

/// Replaces the server only when a restart has not helped and the cluster works without it
/// (invariant 1). This never applies to the first server, or to servers that share a bucket.
fn replace(seen: &UnsealFacts, wipe: Wipe, otherwise: Reason) -> Decided {
    if seen.server.initialises() || seen.bucket.is_some() {
        return Err(hold(otherwise));
    }
    match &seen.membership {
        None => Err(Decision::Look(Look::Membership)),
        Some(Ok(Membership { quorum_without: true, keys_verified_elsewhere: true, member })) => {
            Ok(Decision::Do(if seen.memory.restarted_for.as_ref() != Some(&wipe) {
                Step::Restart(wipe)
            } else if *member {
                Step::RemovePeer(seen.server.clone())
            } else {
                Step::Wipe(wipe)
            }))
        }
        Some(Ok(_) | Err(_)) => Err(hold(otherwise)),
    }
}
