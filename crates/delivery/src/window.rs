//! Deployment windows and freezes.

use std::fmt;

use jiff::Timestamp;
use vaultyard_model::pipeline::{Environment, Freeze, Window};

/// Why an environment may not change now.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct Closed {
    /// The window or freeze that blocks changes.
    pub because: Because,
    /// The next time that changes are allowed, if any.
    pub opens: Option<Timestamp>,
}

/// The cause of a [`Closed`] environment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Because {
    /// It has windows, and none is open.
    Windows,
    /// There is a freeze.
    Freeze {
        /// The reason for the freeze.
        reason: String,
    },
}

impl fmt::Display for Closed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.because {
            Because::Windows => formatter.write_str("none of its windows is open")?,
            Because::Freeze { reason } => write!(formatter, "a freeze is in force ({reason})")?,
        }
        match self.opens {
            Some(opens) => write!(formatter, "; changes are allowed from {opens}"),
            None => formatter.write_str("; no window ever opens, so check its windows"),
        }
    }
}

/// Checks whether the environment may change at `now`. Windows and freezes include their start and exclude their end.
///
/// # Errors
/// Fails with [`Closed`], which has the reason and the next opening. A freeze takes precedence over a window.
pub fn may_change(environment: &Environment, now: Timestamp) -> Result<(), Closed> {
    let opens = next_open(environment, now);
    if opens == Some(now) {
        return Ok(());
    }
    let because = match freeze(environment, now) {
        Some(freeze) => Because::Freeze { reason: freeze.reason.clone() },
        None => Because::Windows,
    };
    Err(Closed { because, opens })
}

/// Returns the first time at or after `from` at which changes are allowed. Each iteration but the last skips a freeze
/// or finds a window start, so there are at most two iterations per freeze, plus one.
fn next_open(environment: &Environment, from: Timestamp) -> Option<Timestamp> {
    let windows = &environment.windows;
    let mut moment = from;
    loop {
        if let Some(freeze) = freeze(environment, moment) {
            moment = freeze.until;
        } else if windows.is_empty() || windows.iter().any(|it| contains(it, moment)) {
            return Some(moment);
        } else {
            let begins = windows.iter().filter_map(|it| next_begin(it, moment));
            moment = begins.min()?;
        }
    }
}

fn freeze(environment: &Environment, moment: Timestamp) -> Option<&Freeze> {
    environment.freezes.iter().find(|it| it.from <= moment && moment < it.until)
}

/// Returns whether the wall clock in the window's time zone is within the window. When daylight saving time changes,
/// skipped times therefore do not count, and repeated times count twice.
fn contains(window: &Window, moment: Timestamp) -> bool {
    let clock = window.time_zone.to_datetime(moment);
    let (today, time) = (clock.weekday(), clock.time());
    let has_begun = window.days.contains(&today) && window.from <= time;
    if window.from < window.until {
        has_begun && time < window.until
    } else {
        has_begun || (window.days.contains(&today.previous()) && time < window.until)
    }
}

/// Returns the window's first opening after this moment. It searches two weeks, because a clock change can skip one.
fn next_begin(window: &Window, moment: Timestamp) -> Option<Timestamp> {
    let zone = &window.time_zone;
    let today = zone.to_datetime(moment).date();
    // A clock change can also jump into the middle of the window.
    let change = zone.following(moment).next().map(|it| it.timestamp());
    std::iter::successors(Some(today), |day| day.tomorrow().ok())
        .take(15)
        .map(|day| zone.to_ambiguous_timestamp(day.to_datetime(window.from)))
        .flat_map(|begin| [begin.earlier(), begin.later()])
        .filter_map(Result::ok)
        .chain(change)
        .filter(|begin| *begin > moment && contains(window, *begin))
        .min()
}

#[cfg(test)]
mod tests;
