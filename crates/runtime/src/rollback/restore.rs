//! Decides what `vaultyard rollback --restore` does; the same on every target.

use std::path::PathBuf;

use jiff::Timestamp;
use vaultyard_manifest::Target;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_model::{Cluster, Version};
use vaultyard_plan::change::{self, Violation, is_otherwise};
use vaultyard_plan::versions::{self, NoRollback};

use crate::document::{self, Document};
use crate::edit::{self, Edit};
use crate::error::RuntimeError;
use crate::failure::{Advice, Failure};

/// A rollback that replaces the data with the snapshot from before the upgrade.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restore {
    /// The version that wrote the current data.
    pub from: Version,
    /// The version to return to.
    pub to: Version,
    /// The snapshot name, as stored in the upgrade record.
    pub snapshot: String,
    /// When the snapshot was taken.
    pub taken: Timestamp,
}

/// The action that undoes the last upgrade.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// The old version cannot read the current data.
    Restore(Restore),
    /// The old version is declared, but an interrupted command did not record the rollback.
    Unfinished(Restore),
    /// The old version can read the current data, so a plain rollback loses nothing.
    KeepData {
        /// The snapshot from before the upgrade, if one was taken.
        snapshot: Option<String>,
    },
    /// The last version change was already a rollback.
    Done,
}

/// Decides how to undo `change`, the last version change of the `declared` cluster.
pub fn decide(change: Option<&VersionChange>, declared: &Cluster) -> Result<Decision, Failure> {
    let change = change.ok_or_else(|| RuntimeError::NothingToUndo.bad_input())?;
    let (software, declared) = (declared.servers.software, &declared.servers.version);
    let rollback_path = |declared| versions::rollback_path(software, change, declared);
    let restore = || {
        let Err(NoRollback::Passed { towards, snapshot, taken, .. }) =
            rollback_path(&change.towards)
        else {
            return None;
        };
        Some(Restore { from: towards, to: change.from.last()?.clone(), snapshot: snapshot?, taken })
    };
    match (rollback_path(declared), restore()) {
        (Ok(_), _) => Ok(Decision::KeepData {
            snapshot: change.snapshot.as_deref().map(|it| listed_name(it).to_owned()),
        }),
        (Err(NoRollback::Forward { .. }), _) => Ok(Decision::Done),
        (Err(NoRollback::Passed { .. }), Some(restore)) => Ok(Decision::Restore(restore)),
        (Err(why @ NoRollback::Passed { .. }), None) => {
            Err(RuntimeError::NoRollback(why).refused())
        }
        (Err(_), Some(restore)) if restore.to == *declared => Ok(Decision::Unfinished(restore)),
        (Err(_), None) if change.from.contains(declared) => Ok(Decision::Done),
        (Err(why), _) => Err(RuntimeError::NoRollback(why).bad_input()),
    }
}

/// Returns the snapshot name without the server name that Kubernetes records add.
fn listed_name(recorded: &str) -> &str {
    recorded.rsplit('/').next().unwrap_or(recorded)
}

impl Restore {
    /// Returns the name under which `snapshot list` shows the snapshot.
    pub fn snapshot_name(&self) -> &str {
        listed_name(&self.snapshot)
    }

    /// Describes the rollback and what it loses.
    pub fn plan(&self, cluster: &Cluster) -> String {
        let (Self { from, to, taken, .. }, name) = (self, &cluster.name);
        format!(
            "Plan: roll {name} back from {from} to {to}, and restore the snapshot {}.\n\n  \
             Lost      everything written after {taken:.0}: secrets, policies, tokens and leases.\n            \
             Anything deleted or revoked since then becomes valid again.\n  \
             Downtime  all servers stop; requests fail until the restore is complete.\n  \
             Backup    if there is a leader, a snapshot of the current data is taken first. Only {from} can read it.",
            self.snapshot_name()
        )
    }

    /// Returns the record of the finished rollback.
    pub fn record(&self, snapshot: Option<String>, now: Timestamp) -> VersionChange {
        let (from, towards) = ([self.from.clone()].into(), self.to.clone());
        VersionChange { from, towards, snapshot, taken: now, led: true }
    }

    /// Returns the document to declare and the matching edit of the user's `file`. Uses that file if it already has the
    /// old version, then the `former` document, and otherwise changes only the version.
    pub fn document(
        &self,
        file: Option<PathBuf>,
        declared: &Document,
        former: Option<Document>,
        target: Target,
    ) -> Result<(Option<Edit>, Document), Failure> {
        if let Some(path) = &file {
            let written = document::from_file(path, target)?;
            let version = written.cluster.servers.version.clone();
            if version == self.to {
                return Ok((None, written));
            }
            if version != self.from {
                let (file, snapshot) = (path.clone(), self.to.clone());
                return Err(RuntimeError::NotOfSnapshot { file, version, snapshot }.bad_input());
            }
        }
        let fits = |former: &Document| {
            let (former, declared) = (&former.cluster, &declared.cluster);
            former.servers.version == self.to
                && (is_otherwise(former, declared) || former.servers.binary.is_some())
                && change::refuse(declared, former).iter().all(Violation::is_refused_upgrade)
        };
        match former.filter(fits) {
            Some(former) => Ok((Edit::from_declared(file, &declared.text), former)),
            None => edit::with_version(file, declared.text.clone(), &self.to, target),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failure::Kind;

    fn version(text: &str) -> Version {
        Version::new(text).unwrap()
    }

    fn declaring(text: &str) -> Cluster {
        let mut cluster = document::built_in(Target::Local).ok().unwrap().cluster;
        cluster.servers.version = version(text);
        cluster
    }

    fn change(from: &str, towards: &str, led: bool) -> VersionChange {
        VersionChange {
            from: [version(from)].into(),
            towards: version(towards),
            snapshot: Some("vault-1/before".to_owned()),
            taken: Timestamp::UNIX_EPOCH,
            led,
        }
    }

    fn decided(change: &VersionChange, declared: &str) -> Result<Decision, Kind> {
        decide(Some(change), &declaring(declared)).map_err(|failure| failure.kind())
    }

    #[test]
    fn data_is_replaced_only_when_the_old_version_cannot_read_it() {
        let keep = Ok(Decision::KeepData { snapshot: Some("before".to_owned()) });
        assert_eq!(decided(&change("2.7.1", "2.7.2", true), "2.7.2"), keep);
        assert_eq!(decided(&change("2.6.2", "2.7.2", false), "2.7.2"), keep);

        let upgrade = change("2.6.2", "2.7.2", true);
        let Ok(Decision::Restore(restore)) = decided(&upgrade, "2.7.2") else { panic!() };
        assert_eq!((&restore.to, restore.snapshot_name()), (&version("2.6.2"), "before"));

        let without = VersionChange { snapshot: None, ..upgrade };
        assert_eq!(decided(&without, "2.7.2"), Err(Kind::Refused));
    }

    #[test]
    fn a_repeated_command_never_restores_twice() {
        let upgrade = change("2.6.2", "2.7.2", true);
        let Ok(Decision::Unfinished(restore)) = decided(&upgrade, "2.6.2") else { panic!() };
        let record = restore.record(Some("backup".to_owned()), Timestamp::UNIX_EPOCH);
        assert_eq!(decided(&record, "2.6.2"), Ok(Decision::Done));
        assert_eq!(decided(&upgrade, "2.7.1"), Err(Kind::BadInput));
    }
}
