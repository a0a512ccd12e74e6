//! Decides when to check for drift and when to revert it.

use async_trait::async_trait;
use jiff::{SignedDuration, Timestamp};
use tracing::{debug, warn};
use vaultyard_model::port::reconciler::Waiting;
use vaultyard_settings::drift::Marker;
use vaultyard_settings::{Address, DriftMode};

use crate::failure::Failure;

/// The interval between checks of unchanged settings. A check reads every item.
const CHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(60);
/// The number of paths that a message names.
const NAMED: usize = 5;

/// The server operations that a drift check needs.
#[async_trait]
pub(super) trait Inspector: Send + Sync {
    /// Reads the marker that every apply updates; `None` if the cluster has no settings.
    async fn marker(&self) -> Result<Option<Marker>, Failure>;

    /// Returns the items that differ from what was last applied.
    async fn find(&self) -> Result<Vec<Address>, Failure>;

    /// Returns whether automation is paused, so that drift is only reported.
    fn is_paused(&self) -> bool;

    /// Reverts the drifted items to their last applied values.
    async fn revert(&self) -> Result<(), Failure>;
}

/// A completed check.
#[derive(Debug, Clone)]
pub(super) struct Check {
    at: Timestamp,
    /// The settings marker after the check.
    marker: Marker,
    pub(super) verdict: Verdict,
}

/// The result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Verdict {
    InSync,
    /// These items were reverted at this time, and the settings are now in sync.
    Reverted(Vec<Address>, Timestamp),
    Drifted(Vec<Address>),
    /// These items cannot be reverted, for this reason.
    NotReverted(Vec<Address>, String),
    Unknown(String),
}

/// Runs a check if one is due, and returns the latest; `None` if the cluster has no settings.
pub(super) async fn advance(
    inspector: &dyn Inspector,
    last: Option<Check>,
    now: Timestamp,
) -> Option<Check> {
    let marker = match inspector.marker().await {
        Ok(marker) => marker?,
        // The `Ready` condition reports a leader that answers no reads.
        Err(failure) => {
            debug!("cannot read the settings marker: {}", failure.message());
            return last;
        }
    };
    let is_recent =
        |last: &Check| last.marker == marker && now.duration_since(last.at).abs() < CHECK_INTERVAL;
    if marker.is_applying(now) || last.as_ref().is_some_and(is_recent) {
        return last;
    }
    let found = inspector.find().await;
    // The writes of an apply that started meanwhile look like drift.
    if inspector.marker().await.ok().flatten().as_ref() != Some(&marker) {
        return last;
    }
    let verdict = match found {
        Err(failure) => Verdict::Unknown(failure.message().to_owned()),
        Ok(drifted) if drifted.is_empty() => {
            let same_settings = last.filter(|last| last.marker == marker).map(|last| last.verdict);
            same_settings
                .filter(|it| matches!(it, Verdict::Reverted(..)))
                .unwrap_or(Verdict::InSync)
        }
        Ok(drifted) if marker.mode == DriftMode::Report || inspector.is_paused() => {
            Verdict::Drifted(drifted)
        }
        Ok(drifted) => {
            let verdict = revert(inspector, drifted, now).await;
            // A revert updates the marker too, which must not cause the next one.
            let marker = inspector.marker().await.ok().flatten().unwrap_or(marker);
            return Some(Check { at: now, marker, verdict });
        }
    };
    Some(Check { at: now, marker, verdict })
}

async fn revert(inspector: &dyn Inspector, drifted: Vec<Address>, now: Timestamp) -> Verdict {
    let reverted = inspector.revert().await;
    match (inspector.find().await, reverted) {
        (Ok(left), _) if left.is_empty() => {
            warn!("reverted settings that were changed outside Vaultyard: {}", named(&drifted));
            Verdict::Reverted(drifted, now)
        }
        (left, Err(failure)) => {
            Verdict::NotReverted(left.unwrap_or(drifted), failure.message().to_owned())
        }
        (Ok(left), Ok(())) => Verdict::Drifted(left),
        (Err(failure), Ok(())) => Verdict::Unknown(failure.message().to_owned()),
    }
}

impl Verdict {
    /// Returns why the settings are not in sync.
    pub(super) fn waiting(&self) -> Option<Waiting> {
        let drifted = |paths: &[Address], rest: &str| Waiting {
            reason: format!("settings were changed outside Vaultyard: {}; {rest}", named(paths)),
            stuck: true,
        };
        match self {
            Self::InSync | Self::Reverted(..) => None,
            Self::Drifted(paths) => {
                Some(drifted(paths, "`vaultyard settings plan` shows the differences"))
            }
            Self::NotReverted(paths, why) => {
                Some(drifted(paths, &format!("cannot revert them: {why}")))
            }
            Self::Unknown(why) => Some(Waiting {
                reason: format!("cannot check the settings for drift: {why}"),
                stuck: false,
            }),
        }
    }

    /// Returns the message for settings that are in sync.
    pub(super) fn found(&self) -> Option<String> {
        const IN_SYNC: &str = "the cluster matches the settings that were last applied";
        match self {
            Self::InSync => Some(IN_SYNC.to_owned()),
            Self::Reverted(paths, at) => {
                Some(format!("{IN_SYNC}; reverted at {at:.0}: {}", named(paths)))
            }
            Self::Drifted(_) | Self::NotReverted(..) | Self::Unknown(_) => None,
        }
    }
}

fn named(paths: &[Address]) -> String {
    let first: Vec<_> = paths.iter().take(NAMED).map(Address::to_string).collect();
    match paths.len() - first.len() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

#[cfg(test)]
mod tests;
