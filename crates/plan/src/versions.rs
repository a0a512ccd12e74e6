//! Which version of the servers may follow which, and what cannot be undone then.
//!
//! What is known is a [`table`] of data, in which each line names its source. What no line says is refused: where
//! a server leads that cannot read what another has written, nobody leads any more.

mod removed;
pub mod table;
mod vulnerable;

use std::collections::BTreeSet;
use std::fmt::{self, Display};

use jiff::Timestamp;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::{ServerName, Software, Version};

pub use self::removed::{Lost, lost, plugins_come_first, removes_any};
use self::table::{LATER_MINORS, PAIRS, Release, WAYS, Way};
pub use self::vulnerable::{Vulnerable, outdated, vulnerable};

const RESTORE: &str =
    "the only rollback is a snapshot from before the upgrade: `vaultyard rollback --restore`";

/// What a change of version is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Passage {
    /// Each of the two leads on what the other has written: the way back is the way there.
    BothWays,
    /// Once the newer one has led, the older one cannot lead any more, or was never seen to: the way back is a snapshot
    /// from before the first change of leader.
    OneWay,
}

/// Why one version may not follow another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused {
    from: Version,
    to: Version,
    why: Why,
    open: Vec<Release>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Why {
    /// The newer minor writes what the older one cannot read.
    Older,
    /// An earlier patch level, which was never seen to lead on what the later one writes.
    Unproven,
    /// Servers of the two do not work side by side.
    Broken(&'static Way),
    /// No line says anything.
    Unknown,
}

/// What it is to go from one version to another of the same software.
///
/// # Errors
/// [`Refused`], with the ways that are open instead.
pub fn passage(software: Software, from: &Version, to: &Version) -> Result<Passage, Refused> {
    let refused = |why, open| Refused { from: from.clone(), to: to.clone(), why, open };
    if from.minor() == to.minor() {
        return match from.patch() == to.patch() || is_proven(software, from, to) {
            true => Ok(Passage::BothWays),
            false if from.patch() < to.patch() => Ok(Passage::OneWay),
            false => Err(refused(Why::Unproven, Vec::new())),
        };
    }
    let takes_any_later = LATER_MINORS.iter().any(|(of, _)| *of == software);
    if takes_any_later && to.minor().is_later_than(from.minor()) {
        return Ok(Passage::OneWay);
    }
    let from_here =
        || WAYS.iter().filter(|way| (way.software, way.from) == (software, from.minor()));
    let there = from_here().filter(|way| way.to.minor == to.minor() && way.to.patch <= to.patch());
    let why = match there.max_by_key(|way| way.to.patch) {
        Some(Way { goes: Ok(passage), .. }) => return Ok(*passage),
        Some(way) => Why::Broken(way),
        None if to.minor() < from.minor() => Why::Older,
        None => Why::Unknown,
    };
    let open = from_here().filter(|way| way.goes.is_ok()).map(|way| way.to).collect();
    Err(refused(why, open))
}

/// Whether two patch levels of one minor were seen to lead on what the other has written.
fn is_proven(software: Software, one: &Version, other: &Version) -> bool {
    let patches = (one.patch().min(other.patch()), one.patch().max(other.patch()));
    let is_pair = |pair: &table::Pair| {
        (pair.software, pair.minor, pair.patches) == (software, one.minor(), patches)
    };
    PAIRS.iter().any(is_pair)
}

/// Why no server may come to `to` while one of the version `led_by` leads: it could not read what that
/// writes.
pub fn barred(software: Software, led_by: &Version, to: &Version) -> Option<String> {
    let refused = passage(software, led_by, to).err()?;
    Some(format!("a server of {led_by} leads: {refused}; declare {led_by} again"))
}

/// Those of the `running` servers that cannot lead any more since the `last` change, which need not be the one that is declared
/// now.
pub fn unfit<'a>(
    software: Software,
    last: Option<&VersionChange>,
    running: impl Iterator<Item = (&'a ServerName, &'a Version)>,
) -> BTreeSet<ServerName> {
    let is_unfit = |runs: &Version| last.is_some_and(|last| is_unfit(software, last, runs));
    running.filter(|(_, runs)| is_unfit(runs)).map(|(server, _)| server.clone()).collect()
}

/// Whether a later version has led, and has written what a server of this one cannot read. One that was only never seen to
/// lead then may do so: it is not ended while it does.
fn is_unfit(software: Software, change: &VersionChange, version: &Version) -> bool {
    let towards = &change.towards;
    let cannot = || passage(software, towards, version).is_err_and(|it| it.why != Why::Unproven);
    change.led && version < towards && cannot()
}

/// Why there is no way back by declaring the version of before.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoWayBack {
    /// The version that is declared was not the end of a change.
    NotChanged {
        /// What the last change was to.
        towards: Version,
        /// What is declared.
        declared: Version,
    },
    /// The version of before is a newer one: the last change was a way back itself.
    Forward {
        /// What the change was to.
        towards: Version,
        /// What it was from.
        before: Version,
    },
    /// The new version has written what the old one cannot read, or was never seen to.
    Passed {
        /// What the change was to.
        towards: Version,
        /// Why what was before may not follow it.
        refused: Box<Refused>,
        /// The snapshot that the change is bound to, if one was wanted.
        snapshot: Option<String>,
        /// When that was taken, or would have been.
        taken: Timestamp,
    },
}

impl Display for NoWayBack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotChanged { towards, declared } => {
                write!(f, "the last change of version was to {towards}, and {declared} is declared")
            }
            Self::Forward { towards, before } => write!(
                f,
                "the last change of version was back from {before} to {towards}; `vaultyard upgrade --to {before}` \
                 goes forward again"
            ),
            Self::Passed { towards, refused, snapshot, taken } => {
                let to = &refused.to;
                let why = if refused.why == Why::Unproven { "is not known to" } else { "cannot" };
                write!(f, "cannot roll back: {towards} has led, and {to} {why} read its data. ")?;
                match snapshot {
                    Some(snapshot) => write!(
                        f,
                        "The old data is in the snapshot {snapshot} of {taken:.0}; restoring it loses everything that was written after it"
                    ),
                    None => write!(f, "No snapshot was taken before the upgrade of {taken:.0}"),
                }
            }
        }
    }
}

/// The version to declare in place of `declared`, to undo this change.
///
/// # Errors
/// [`NoWayBack`].
pub fn way_back(
    software: Software,
    change: &VersionChange,
    declared: &Version,
) -> Result<Version, NoWayBack> {
    let VersionChange { from, towards, snapshot, taken, .. } = change;
    let not_changed =
        || NoWayBack::NotChanged { towards: towards.clone(), declared: declared.clone() };
    // Of several, the newest is what an earlier change was on its way to.
    let before = from.last().filter(|_| towards == declared).ok_or_else(not_changed)?;
    if before > towards {
        return Err(NoWayBack::Forward { towards: towards.clone(), before: before.clone() });
    }
    match passage(software, towards, before) {
        Err(refused) if !change.leads_back_to(before) => Err(NoWayBack::Passed {
            towards: towards.clone(),
            refused: Box::new(refused),
            snapshot: snapshot.clone(),
            taken: *taken,
        }),
        _ => Ok(before.clone()),
    }
}

impl Display for Release {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.patch {
            0 => write!(f, "{}", self.minor),
            patch => write!(f, "{}.{patch} or later", self.minor),
        }
    }
}

impl Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { from, to, why, open } = self;
        let (old, new) = (from.minor(), to.minor());
        match why {
            Why::Older => {
                return write!(f, "{new} cannot read data that {old} has written; {RESTORE}");
            }
            Why::Unproven => {
                return write!(
                    f,
                    "{to} is not known to read data that {from} has written; {RESTORE}"
                );
            }
            Why::Broken(Way { goes, source, .. }) => {
                let why = goes.err().unwrap_or_default();
                write!(f, "{old} and {to} do not work side by side: {why} ({source})")?;
            }
            Why::Unknown => write!(f, "no way from {old} to this version is known")?,
        }
        let open: Vec<_> = open.iter().map(Release::to_string).collect();
        if open.is_empty() {
            write!(f, "; from {old} it is open to later releases of {old}")
        } else {
            write!(f, "; from {old} it is open to {}", open.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn version(text: &str) -> Version {
        Version::new(text).unwrap()
    }

    #[test]
    fn an_older_minor_is_barred_once_a_newer_one_leads() {
        let barred = |led_by, to| barred(Software::OpenBao, &version(led_by), &version(to));
        assert_eq!(barred("2.6.2", "2.7.2"), None);
        assert_eq!(barred("2.7.2", "2.7.1"), None);
        let why = barred("2.7.2", "2.6.2").unwrap();
        assert!(why.starts_with("a server of 2.7.2 leads: 2.6 cannot read data"), "{why}");
        assert!(why.ends_with("; declare 2.7.2 again"), "{why}");
    }

    #[test]
    fn the_way_back_is_open_until_a_newer_minor_has_led() {
        let change = |from: &[&str], towards, led| VersionChange {
            from: from.iter().map(|text| version(text)).collect(),
            towards: version(towards),
            snapshot: Some("20261129T225620Z".to_owned()),
            taken: Timestamp::UNIX_EPOCH,
            led,
        };
        let back = |change: &VersionChange, declared| {
            way_back(Software::OpenBao, change, &version(declared))
        };
        let within = change(&["2.7.1"], "2.7.2", true);
        assert_eq!(back(&within, "2.7.2"), Ok(version("2.7.1")));
        assert!(matches!(back(&within, "2.7.1"), Err(NoWayBack::NotChanged { .. })));
        let went_back = change(&["2.7.2"], "2.7.1", true);
        assert!(matches!(back(&went_back, "2.7.1"), Err(NoWayBack::Forward { .. })));
        let half = change(&["2.6.1", "2.6.2"], "2.7.2", false);
        assert_eq!(back(&half, "2.7.2"), Ok(version("2.6.2")));
        let passed = back(&change(&["2.6.2"], "2.7.2", true), "2.7.2").unwrap_err().to_string();
        assert!(passed.contains("20261129T225620Z") && passed.contains("2.6.2 cannot"), "{passed}");
        let unproven = change(&["2.7.2"], "2.7.3", true);
        let why = back(&unproven, "2.7.3").unwrap_err().to_string();
        assert!(why.contains("2.7.2 is not known to read its data"), "{why}");
        assert_eq!(back(&change(&["2.7.2"], "2.7.3", false), "2.7.3"), Ok(version("2.7.2")));
        let without = VersionChange { snapshot: None, ..change(&["2.6.2"], "2.7.2", true) };
        let passed = back(&without, "2.7.2").unwrap_err().to_string();
        assert!(passed.contains("No snapshot was taken"), "{passed}");
    }

    #[test]
    fn old_servers_lead_until_a_newer_minor_has() {
        for (runs, led, expected) in [
            ("2.6.2", true, true),
            ("2.6.2", false, false),
            ("2.7.0", true, false),
            ("2.7.1", true, false),
            ("2.7.2", true, false),
            ("2.8.0", true, false),
        ] {
            let change = VersionChange {
                from: BTreeSet::new(),
                towards: version("2.7.2"),
                snapshot: None,
                taken: Timestamp::UNIX_EPOCH,
                led,
            };
            let unfit = is_unfit(Software::OpenBao, &change, &version(runs));
            assert_eq!(unfit, expected, "{runs} {led}");
        }
    }

    fn bao(from: &str, to: &str) -> Result<Passage, String> {
        let passage = passage(Software::OpenBao, &version(from), &version(to));
        passage.map_err(|refused| refused.to_string())
    }

    #[test]
    fn patch_releases_that_were_seen_to_go_both_ways_and_all_else_one_way() {
        assert_eq!(bao("2.7.1", "2.7.2"), Ok(Passage::BothWays));
        assert_eq!(bao("2.7.2", "2.7.1"), Ok(Passage::BothWays));
        assert_eq!(bao("2.7.2", "2.7.3"), Ok(Passage::OneWay));
        assert_eq!(bao("2.7.3", "2.7.3"), Ok(Passage::BothWays));
        let unproven = format!("2.7.2 is not known to read data that 2.7.3 has written; {RESTORE}");
        assert_eq!(bao("2.7.3", "2.7.2").unwrap_err(), unproven);
        assert_eq!(bao("2.6.2", "2.7.2"), Ok(Passage::OneWay));
        assert_eq!(bao("2.5.3", "2.7.0"), Ok(Passage::OneWay));
        assert_eq!(bao("2.5.3", "2.6.3"), Ok(Passage::OneWay));
    }

    #[test]
    fn what_is_refused_says_which_way_is_open() {
        let broken = "2.5 and 2.6.2 do not work side by side: they forward requests to each other by \
                      different names (openbao#3899); from 2.5 it is open to 2.6.3 or later, 2.7";
        assert_eq!(bao("2.5.3", "2.6.2").unwrap_err(), broken);
        let unknown =
            "no way from 2.5 to this version is known; from 2.5 it is open to 2.6.3 or later, 2.7";
        assert_eq!(bao("2.5.3", "2.8.0").unwrap_err(), unknown);
        let nowhere = "no way from 2.7 to this version is known; from 2.7 it is open to later releases of 2.7";
        assert_eq!(bao("2.7.2", "2.8.0").unwrap_err(), nowhere);
        let older = format!("2.6 cannot read data that 2.7 has written; {RESTORE}");
        assert_eq!(bao("2.7.2", "2.6.2").unwrap_err(), older);
    }

    #[test]
    fn any_later_minor_of_vault_follows_and_no_other_major_version() {
        let vault = |from, to| passage(Software::Vault, &version(from), &version(to));
        assert_eq!(vault("1.21.0", "1.21.1"), Ok(Passage::BothWays));
        assert_eq!(vault("1.17.3", "1.21.0"), Ok(Passage::OneWay));
        assert!(vault("1.21.0", "1.20.4").is_err());
        assert!(vault("1.21.0", "2.0.0").is_err());
    }

    proptest! {
        #[test]
        fn what_goes_one_way_has_no_way_back(
            from in (0u64..4, 0u64..10, 0u64..4),
            to in (0u64..4, 0u64..10, 0u64..4),
            software in prop_oneof![Just(Software::OpenBao), Just(Software::Vault)],
        ) {
            let version = |(major, minor, patch)| version(&format!("{major}.{minor}.{patch}"));
            let (from, to) = (version(from), version(to));
            let (there, back) = (passage(software, &from, &to), passage(software, &to, &from));
            match there {
                Ok(Passage::BothWays) => prop_assert_eq!(back, Ok(Passage::BothWays)),
                Ok(Passage::OneWay) => prop_assert!(back.is_err()),
                Err(_) => prop_assert_ne!(back, Ok(Passage::BothWays)),
            }
        }
    }
}
