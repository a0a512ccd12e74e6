//! The string formats of `Pipeline` and `Verification` documents.

use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use jiff::civil::{Date, Time};
use jiff::tz::{TimeZone, TimeZoneDatabase};
use vaultyard_model::duration;

use super::{Format, Readable};
use crate::spelling::nearest;

/// A duration that may include days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Period(pub(crate) Duration);

/// A file path, absolute or relative to the document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct File(pub(crate) PathBuf);

/// A time of day, to the minute. `24:00` is the last instant of the day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TimeOfDay(pub(crate) Time);

/// An instant, or a whole day (UTC).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Moment {
    pub(crate) begins: Timestamp,
    /// The end of the day, or the same as `begins` for an instant.
    pub(crate) ends: Timestamp,
}

impl Moment {
    /// Returns the same day in this time zone. An instant is unchanged.
    pub(crate) fn in_zone(self, zone: &TimeZone) -> Self {
        if self.begins == self.ends {
            return self;
        }
        // The conversion fails only at the limits of the representable range.
        let local =
            |utc: Timestamp| zone.to_timestamp(TimeZone::UTC.to_datetime(utc)).unwrap_or(utc);
        Self { begins: local(self.begins), ends: local(self.ends) }
    }
}

/// The path of a request, after `/v1/`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RequestPath(pub(crate) String);

/// The maximum length of a request path, in bytes.
pub(super) const LONGEST_REQUEST_PATH: usize = 1_000;

impl Readable for Period {
    const FORMAT: Format = Format::Period;

    fn read(text: &str) -> Result<Self, Option<String>> {
        duration::parse_with_days(text).map(Self).map_err(|_| None)
    }
}

impl Readable for File {
    const FORMAT: Format = Format::File;

    fn read(text: &str) -> Result<Self, Option<String>> {
        if text.starts_with('~') {
            return Err(Some("~ is not expanded".to_owned()));
        }
        let is_file =
            !text.is_empty() && !text.ends_with('/') && !text.chars().any(char::is_control);
        is_file.then(|| Self(PathBuf::from(text))).ok_or(None)
    }
}

impl Readable for TimeOfDay {
    const FORMAT: Format = Format::TimeOfDay;

    fn read(text: &str) -> Result<Self, Option<String>> {
        if text == "24:00" {
            return Ok(Self(Time::MAX));
        }
        let part = |digits: &str| {
            let two = digits.len() == 2 && digits.bytes().all(|digit| digit.is_ascii_digit());
            digits.parse::<i8>().ok().filter(|_| two)
        };
        let (hour, minute) = text.split_once(':').ok_or(None)?;
        let (hour, minute) = part(hour).zip(part(minute)).ok_or(None)?;
        Time::new(hour, minute, 0, 0).map(Self).map_err(|_| None)
    }
}

impl Readable for Moment {
    const FORMAT: Format = Format::Moment;

    fn read(text: &str) -> Result<Self, Option<String>> {
        // Check the length, because jiff also parses a date out of a longer string.
        if text.len() == 10 {
            let day: Date = text.parse().map_err(|_| None)?;
            let midnight = |day: Date| TimeZone::UTC.to_timestamp(day.at(0, 0, 0, 0)).ok();
            let next = day.tomorrow().ok().and_then(midnight);
            let (begins, ends) = midnight(day).zip(next).ok_or(None)?;
            return Ok(Self { begins, ends });
        }
        match text.parse::<Timestamp>() {
            Ok(moment) => Ok(Self { begins: moment, ends: moment }),
            Err(_) if text.parse::<jiff::civil::DateTime>().is_ok() => {
                Err(Some("specify a time zone: append Z for UTC".to_owned()))
            }
            Err(_) => Err(None),
        }
    }
}

impl Readable for TimeZone {
    const FORMAT: Format = Format::TimeZone;

    /// Uses the compiled-in database, so that a document means the same on every machine.
    fn read(text: &str) -> Result<Self, Option<String>> {
        let database = TimeZoneDatabase::bundled();
        database.get(text).ok().filter(|zone| !zone.is_unknown()).ok_or_else(|| {
            // Abbreviations are not suggested: EST is no correction of PST.
            let names = database.available().map(|name| name.to_string());
            let names: Vec<String> = names.filter(|name| name.contains('/')).collect();
            let names = || names.iter().map(String::as_str);
            let city = format!("/{}", text.to_lowercase().replace(' ', "_"));
            let by_city = names().find(|name| name.to_lowercase().ends_with(&city));
            let meant = by_city.or_else(|| nearest(text, names()));
            meant.map(|name| format!("did you mean {name:?}?"))
        })
    }
}

impl Readable for RequestPath {
    const FORMAT: Format = Format::RequestPath;

    fn read(text: &str) -> Result<Self, Option<String>> {
        if text.starts_with("/v1/") || text.starts_with("v1/") {
            return Err(Some("remove the /v1/ prefix".to_owned()));
        }
        let allowed = |c: char| c.is_ascii_graphic() && !matches!(c, '#' | '\\' | '"');
        let is_path = (1..=LONGEST_REQUEST_PATH).contains(&text.len())
            && !text.starts_with('/')
            && text.chars().all(allowed);
        is_path.then(|| Self(text.to_owned())).ok_or(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_may_stand_before_the_hours() {
        for (text, seconds) in [("7d", 604_800), ("1d12h", 129_600), ("90s", 90), ("0s", 0)] {
            assert_eq!(Period::read(text), Ok(Period(Duration::from_secs(seconds))), "{text}");
        }
        for wrong in ["", "d", "7", "1h1d", "-1d", "+1d", "1.5d", "1d1d", "99999999999999999999d"] {
            assert!(Period::read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_time_of_the_day_has_hours_and_minutes() {
        assert_eq!(TimeOfDay::read("09:05").unwrap().0, Time::constant(9, 5, 0, 0));
        assert_eq!(TimeOfDay::read("24:00").unwrap().0, Time::MAX);
        for wrong in ["9:05", "09", "0905", "24:01", "09:60", "09:05:00", "+9:05"] {
            assert!(TimeOfDay::read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_date_is_the_whole_day_in_utc() {
        let day = Moment::read("2026-12-24").unwrap();
        assert_eq!(day.begins.to_string(), "2026-12-24T00:00:00Z");
        assert_eq!(day.ends.to_string(), "2026-12-25T00:00:00Z");
        let moment = Moment::read("2026-12-24T18:00:00+01:00").unwrap();
        assert_eq!(moment.begins.to_string(), "2026-12-24T17:00:00Z");
        assert_eq!(moment.begins, moment.ends);
        assert!(Moment::read("2026-12-24T18:00:00").unwrap_err().unwrap().contains("time zone"));
        for wrong in ["", "2026-13-01", "24.12.2026", "tomorrow", "9999-12-31"] {
            assert_eq!(Moment::read(wrong), Err(None), "{wrong}");
        }
    }

    #[test]
    fn an_unknown_time_zone_gets_a_suggestion_by_spelling_or_city() {
        for (text, meant) in [
            ("Europe/Amsterdm", Some("Europe/Amsterdam")),
            ("New York", Some("America/New_York")),
            ("PST", None),
        ] {
            let hint = meant.map(|name| format!("did you mean {name:?}?"));
            assert_eq!(TimeZone::read(text), Err(hint), "{text}");
        }
        assert!(TimeZone::read("Etc/Unknown").is_err());
    }

    #[test]
    fn a_request_begins_after_the_version() {
        assert!(RequestPath::read("sys/health?standbyok=true").is_ok());
        assert_eq!(
            RequestPath::read("/v1/sys/health"),
            Err(Some("remove the /v1/ prefix".to_owned()))
        );
        for wrong in ["", "/sys/health", "a b", "a#b"] {
            assert_eq!(RequestPath::read(wrong), Err(None), "{wrong}");
        }
    }
}
