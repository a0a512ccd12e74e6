//! The parts of a rollback that are the same on both targets.

use std::path::PathBuf;

use vaultyard_manifest::Target;
use vaultyard_model::port::rollout::VersionChange;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::edit::{self, Edit};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rollback::restore::{self, Decision, Restore};
use vaultyard_runtime::rollback::{self, Back};

use crate::{ApplyRequest, Result};

/// A cluster's document, and what is needed to undo its last change.
pub struct Declared {
    /// The target of the cluster.
    pub target: Target,
    /// The current document.
    pub document: Document,
    /// The previous document.
    pub former: Option<Document>,
    /// The last version change.
    pub version_change: Option<VersionChange>,
}

impl Declared {
    /// Returns the document of a rollback that keeps the data, and the edit that writes it to the user's file.
    pub fn rollback(self, file: Option<PathBuf>) -> Result<(Option<Edit>, Document)> {
        let Self { target, document, former, version_change } = self;
        match rollback::back(version_change.as_ref(), &document.cluster, former)? {
            Back::Version(to) => edit::with_version(file, document.text, &to, target),
            Back::Document(former) => Ok((Edit::from_declared(file, &document.text), *former)),
        }
    }

    /// Decides what a rollback with a restore has to do. Never returns [`Decision::Unfinished`].
    pub fn decide_restore(&self) -> Result<Decision> {
        Ok(match restore::decide(self.version_change.as_ref(), &self.document.cluster)? {
            // On one machine, the old version is declared after its data is in place; on Kubernetes, before.
            Decision::Unfinished(_) if self.target == Target::Local => Decision::Done,
            Decision::Unfinished(restore) => Decision::Restore(restore),
            decision => decision,
        })
    }
}

/// Refuses a document whose version did not write the snapshot.
pub(crate) fn refuse_other_version(restore: &Restore, request: &ApplyRequest) -> Result<()> {
    let version = &request.document.cluster.servers.version;
    if *version == restore.to {
        return Ok(());
    }
    let what = format!(
        "cannot roll back to {version}: the snapshot before the last upgrade is from {}",
        restore.to
    );
    Err(Failure::text(Kind::BadInput, what)
        .hint("a restore can only undo the last upgrade; nothing was changed"))
}

/// Reports the snapshot of the current data. Failing to take it must not prevent the rollback.
pub(crate) fn report_backup(taken: Result<String>, progress: &Progress) -> Option<String> {
    match &taken {
        Ok(name) => progress.done(format!("the current data is saved in the snapshot {name}")),
        Err(why) => {
            progress.warn(format!("Warning: cannot save the current data: {}", why.message()))
        }
    }
    taken.ok()
}
