//! Decides how to persist a `sys/init` response that is in memory.

use super::{Decided, Decision};
use crate::initialise::seen::InitAnswer;
use crate::initialise::step::Step;

/// Saves the response on the local volume, then in the store, then verifies the stored copy, which becomes the
/// cluster's keys. A failed write to the volume does not block the write to the store.
pub(super) fn decide(held: &InitAnswer) -> Decided {
    Ok(Decision::Do(match held {
        InitAnswer { kept: None, .. } => Step::KeepAnswerOnVolume,
        InitAnswer { stored: false, .. } => Step::StoreKeys,
        InitAnswer { generation, .. } => Step::VerifyKeys(generation.clone()),
    }))
}
