//! The state of `status --watch`. It does no I/O.

use std::collections::VecDeque;

use jiff::Timestamp;
use vaultyard_api::Status;

use crate::changes::{Change, between};

/// The number of changes to keep: more than the tallest terminal shows.
const KEPT: usize = 200;

/// The data that the live view is rendered from.
pub(super) struct WatchState {
    /// When the watch began.
    pub(super) since: Timestamp,
    /// The last status received.
    pub(super) status: Option<Status>,
    /// The current period of failing requests, if any.
    pub(super) silence: Option<Silence>,
    /// The changes, newest first.
    pub(super) changes: VecDeque<(Timestamp, Change)>,
}

/// A period in which status requests fail.
pub(super) struct Silence {
    /// The time of the first failure.
    pub(super) since: Timestamp,
    /// The last error.
    pub(super) why: String,
}

impl WatchState {
    /// Returns the initial state.
    pub(super) fn nothing(since: Timestamp) -> Self {
        Self { since, status: None, silence: None, changes: VecDeque::new() }
    }

    /// Records the result of one poll.
    pub(super) fn note(&mut self, now: Timestamp, answer: Result<Status, String>) {
        match answer {
            Ok(status) => self.answered(now, status),
            Err(why) => self.unanswered(now, why),
        }
    }

    fn answered(&mut self, now: Timestamp, status: Status) {
        if self.silence.take().is_some() && self.status.is_some() {
            self.push(now, Change::Back);
        }
        if let Some(before) = &self.status {
            for change in between(before, &status) {
                self.push(now, change);
            }
        }
        self.status = Some(status);
    }

    fn unanswered(&mut self, now: Timestamp, why: String) {
        if self.silence.is_none() && self.status.is_some() {
            self.push(now, Change::Gone);
        }
        let since = self.silence.as_ref().map_or(now, |silence| silence.since);
        self.silence = Some(Silence { since, why });
    }

    fn push(&mut self, now: Timestamp, change: Change) {
        self.changes.push_front((now, change));
        self.changes.truncate(KEPT);
    }
}
