//! Deployment windows and freezes. All times are UTC.

use std::fmt;

use jiff::Timestamp;
use jiff::civil::{Date, Time};
use jiff::tz::Offset;
use vaultyard_model::pipeline::{Environment, Freeze, Window};

/// Why an environment may not change now.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub struct Closed {
    /// The reason.
    pub because: Because,
    /// The next time that changes are allowed, if any.
    pub opens: Option<Timestamp>,
}

/// See [`Closed::because`].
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
/// [`Closed`] with the reason and the next opening. A freeze takes precedence over a window.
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
    let mut moment = from;
    loop {
        if let Some(freeze) = freeze(environment, moment) {
            moment = freeze.until;
        } else if environment.windows.is_empty() || is_in_window(environment, moment) {
            return Some(moment);
        } else {
            let begins = environment.windows.iter().filter_map(|it| next_begin(it, moment));
            moment = begins.min()?;
        }
    }
}

fn freeze(environment: &Environment, moment: Timestamp) -> Option<&Freeze> {
    environment.freezes.iter().find(|it| it.from <= moment && moment < it.until)
}

fn is_in_window(environment: &Environment, moment: Timestamp) -> bool {
    let today = Offset::UTC.to_datetime(moment).date();
    // A window that ends on the next day can have begun yesterday.
    let days = [today.yesterday().ok(), Some(today)];
    environment.windows.iter().any(|window| {
        days.iter().flatten().filter(|day| window.days.contains(&day.weekday())).any(|day| {
            let last_day = if window.until > window.from { Ok(*day) } else { day.tomorrow() };
            // If there is no representable next day, the window never closes.
            let end = last_day.ok().and_then(|day| at(day, window.until));
            at(*day, window.from).is_some_and(|begin| begin <= moment)
                && end.is_none_or(|end| moment < end)
        })
    })
}

/// Returns the window's first start after this moment, at most a week away.
fn next_begin(window: &Window, moment: Timestamp) -> Option<Timestamp> {
    let today = Offset::UTC.to_datetime(moment).date();
    std::iter::successors(Some(today), |day| day.tomorrow().ok())
        .take(8)
        .filter(|day| window.days.contains(&day.weekday()))
        .filter_map(|day| at(day, window.from))
        .find(|begin| *begin > moment)
}

fn at(day: Date, time: Time) -> Option<Timestamp> {
    Offset::UTC.to_timestamp(day.to_datetime(time)).ok()
}

#[cfg(test)]
mod tests;
