//! Compares the journal with the store, without I/O. Each write has its own key and is sent once, so a write that was
//! applied once has exactly one version.

use std::collections::BTreeMap;

/// The outcome of a write as the client sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The write succeeded, so it must be stored exactly once.
    Acknowledged,
    /// The write was refused or never sent, so it must not be stored.
    Refused(String),
    /// The outcome is unknown, so the write may be stored at most once.
    Unknown(String),
}

/// One write.
#[derive(Debug, Clone)]
pub struct Entry {
    /// The key, unique to this write.
    pub key: String,
    /// The written value.
    pub value: String,
    /// The outcome.
    pub outcome: Outcome,
}

/// The stored state of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// How often the key was written.
    pub versions: u64,
    /// The last value.
    pub value: String,
}

/// A violated guarantee.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// An acknowledged write is missing.
    Lost(String),
    /// Sent once, applied several times.
    Repeated {
        /// The key.
        key: String,
        /// How often it was applied.
        times: u64,
    },
    /// The stored value differs from the written one.
    Altered(String),
    /// A refused write was applied.
    DoneAlthoughRefused(String),
}

/// Returns every violation, in the order of the writes.
#[must_use]
pub fn faults(written: &[Entry], found: &BTreeMap<String, Found>) -> Vec<Fault> {
    written.iter().filter_map(|entry| fault(entry, found.get(&entry.key))).collect()
}

fn fault(entry: &Entry, found: Option<&Found>) -> Option<Fault> {
    let key = || entry.key.clone();
    match (&entry.outcome, found) {
        (Outcome::Acknowledged, None) => Some(Fault::Lost(key())),
        (_, None) => None,
        (Outcome::Refused(_), Some(_)) => Some(Fault::DoneAlthoughRefused(key())),
        (_, Some(found)) if found.versions > 1 => {
            Some(Fault::Repeated { key: key(), times: found.versions })
        }
        (_, Some(found)) => (found.value != entry.value).then(|| Fault::Altered(key())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(outcome: Outcome, found: Option<(u64, &str)>, expected: &[Fault]) {
        let written = [Entry { key: "k".to_owned(), value: "v".to_owned(), outcome }];
        let found = found.map(|(versions, value)| Found { versions, value: value.to_owned() });
        let found = found.map(|found| ("k".to_owned(), found)).into_iter().collect();
        assert_eq!(faults(&written, &found), expected);
    }

    fn refused() -> Outcome {
        Outcome::Refused("503".to_owned())
    }

    fn unknown() -> Outcome {
        Outcome::Unknown("reset".to_owned())
    }

    #[test]
    fn an_acknowledged_write_is_there_once() {
        check(Outcome::Acknowledged, Some((1, "v")), &[]);
    }

    #[test]
    fn a_lost_write_is_noticed() {
        check(Outcome::Acknowledged, None, &[Fault::Lost("k".to_owned())]);
    }

    #[test]
    fn a_write_applied_twice_is_noticed_regardless_of_the_response() {
        let twice = [Fault::Repeated { key: "k".to_owned(), times: 2 }];
        check(Outcome::Acknowledged, Some((2, "v")), &twice);
        check(unknown(), Some((2, "v")), &twice);
    }

    #[test]
    fn an_altered_value_is_noticed() {
        check(Outcome::Acknowledged, Some((1, "w")), &[Fault::Altered("k".to_owned())]);
    }

    #[test]
    fn a_write_with_an_unknown_outcome_may_be_present_or_absent() {
        check(unknown(), None, &[]);
        check(unknown(), Some((1, "v")), &[]);
    }

    #[test]
    fn a_refused_write_is_not_there() {
        check(refused(), None, &[]);
        check(refused(), Some((1, "v")), &[Fault::DoneAlthoughRefused("k".to_owned())]);
    }
}
