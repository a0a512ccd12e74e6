//! Finds the people who changed a release's files.

use std::collections::BTreeSet;
use std::path::PathBuf;

use jiff::Timestamp;
use vaultyard_delivery::source::Commit;
use vaultyard_pipeline::Since;

use super::{Git, output};

/// The `git log` format: hash, date, parents, raw author, author after `.mailmap`, and co-author trailers.
const FIELDS: &str = "--format=%H%x00%ct%x00%P%x00%an <%ae>%x00%aN <%aE>%x00\
                      %(trailers:key=Co-authored-by,valueonly,unfold,separator=%x00)";

impl Git {
    /// Returns the authors of the commits after `since`, and whether this clone has all of those commits.
    pub(super) fn read_authors(&self, since: Option<&Since>) -> (BTreeSet<String>, bool) {
        let base = since.and_then(|since| since.commit.as_deref());
        let is_usable = |id: &&str| {
            self.commit(id).is_some() && (!self.source.shallow || self.is_ancestor(id, &self.head))
        };
        let excluded = base.filter(is_usable).map(|id| format!("^{id}"));
        let range: Vec<_> = [self.head.as_str()].into_iter().chain(excluded.as_deref()).collect();
        // Without the commit, only its date tells where to stop.
        let after = since.filter(|_| excluded.is_none()).map_or(Timestamp::MIN, |since| since.at);
        // Before the first release, approvers add their own keys.
        let count = if since.is_some() { self.files.len() } else { self.documents.max(1) };
        let files = self.with_former_names(&self.files[..count], &range);
        let log = output(&self.directory, &[&["log", FIELDS], &range[..]].concat(), &files);
        let mut authors = BTreeSet::new();
        for line in log.as_deref().unwrap_or_default().lines() {
            let fields: Vec<_> = line.split('\0').collect();
            let [id, seconds, parents, names @ ..] = fields.as_slice() else { continue };
            let at = seconds.parse().ok().and_then(|it| Timestamp::from_second(it).ok());
            // Merging is no change, unless the merge commit differs from all its parents.
            let is_clean_merge = || {
                let own = ["diff-tree", "--cc", "--no-commit-id", "-p", id];
                parents.contains(' ') && self.on_files(&own).is_some_and(|it| !it.contains("@@"))
            };
            if at >= Some(after) && !is_clean_merge() {
                authors.extend(names.iter().filter(|it| !it.is_empty()).map(|it| (*it).to_owned()));
            }
        }
        let reaches_base = |root: &Commit| {
            root.at < after || root.parents.iter().all(|it| Some(it.as_str()) == base)
        };
        let is_deep =
            !self.source.shallow || excluded.is_some() || self.roots().iter().all(reaches_base);
        (authors, log.is_some() && is_deep && !self.uses_submodule())
    }

    /// Adds the paths that these files had before they were moved.
    fn with_former_names(&self, files: &[PathBuf], range: &[&str]) -> Vec<PathBuf> {
        let words = [&["log", "--follow", "--name-only", "--format=", "-z"], range].concat();
        let mut all: BTreeSet<_> = files.iter().cloned().collect();
        for file in all.clone() {
            let names = output(&self.root, &words, &[file]).unwrap_or_default();
            all.extend(
                names.split(['\0', '\n']).filter(|it| !it.is_empty()).map(|it| self.root.join(it)),
            );
        }
        all.into_iter().collect()
    }

    /// Returns whether a file is in a submodule, whose history is not read.
    fn uses_submodule(&self) -> bool {
        let between =
            self.files.iter().flat_map(|file| file.ancestors().take_while(|it| *it != self.root));
        between.into_iter().any(|directory| directory.join(".git").exists())
    }
}
