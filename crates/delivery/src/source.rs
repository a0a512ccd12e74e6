//! The checkout that a release was created from, and the order of two checkouts.
//!
//! A revert and an outdated checkout can have the same content, so only their history tells them apart.

use std::collections::BTreeSet;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The origin of a release.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Source {
    /// The path of the pipeline file.
    pub path: String,
    /// When a file of the release last changed on that machine.
    pub modified: Timestamp,
    /// The last commit that changed the files, as far as the history shows.
    pub commit: Option<Commit>,
    /// Whether the files had uncommitted changes.
    pub dirty: bool,
    /// The people who changed the files.
    pub authors: BTreeSet<String>,
    /// Whether the history was too shallow to show all authors.
    pub shallow: bool,
}

/// A Git commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commit {
    /// The hash.
    pub id: String,
    /// The committer date.
    pub at: Timestamp,
    /// The hashes of the parents, which even a shallow clone knows.
    pub parents: Vec<String>,
}

/// How a checkout relates to the commit of an earlier release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ancestry {
    /// It contains the commit, and later commits that change the files.
    Ahead,
    /// It contains the commit, and no later change of the files.
    Same,
    /// It had the commit before an amend or a rebase, and no branch has it now.
    Rewritten,
    /// It precedes the commit, is on another branch, or has a complete history without it.
    Behind,
    /// The history is too shallow to tell.
    Unknown,
}

impl Source {
    /// Returns whether this checkout is later than that of the newest release, whose content differs. `is_known` is
    /// whether its content was a release before.
    #[must_use]
    pub fn supersedes(&self, newest: &Self, ancestry: Ancestry, is_known: bool) -> bool {
        let is_later = self.modified >= newest.modified;
        let edited_in_place = is_later && self.path == newest.path;
        let (Some(own), Some(other)) = (&self.commit, &newest.commit) else {
            // A CI job writes all files again, so their dates say nothing about a clone whose history is unreadable.
            return if is_known { edited_in_place && !self.shallow } else { is_later };
        };
        match ancestry {
            Ancestry::Ahead => true,
            Ancestry::Same if newest.dirty => edited_in_place || (self.dirty && !is_known),
            Ancestry::Same => self.dirty || !is_known,
            Ancestry::Rewritten => edited_in_place && own.at >= other.at,
            Ancestry::Behind => false,
            Ancestry::Unknown if other.parents.contains(&own.id) => false,
            Ancestry::Unknown => own.at > other.at || (own.at == other.at && !is_known),
        }
    }

    /// Returns whether this checkout, which has the same content as `recorded`, has a more complete history.
    #[must_use]
    pub fn improves_on(&self, recorded: &Self, ancestry: Ancestry) -> bool {
        // In a shallow clone, an unrelated commit appears to have changed every file.
        let Some(own) = self.commit.as_ref().filter(|_| !self.shallow && !self.dirty) else {
            return false;
        };
        recorded.commit.as_ref().is_none_or(|other| match ancestry {
            Ancestry::Ahead => true,
            Ancestry::Same => recorded.shallow,
            Ancestry::Rewritten | Ancestry::Behind => own.at > other.at,
            Ancestry::Unknown => false,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(path: &str, modified: i64) -> Source {
        let modified = Timestamp::from_second(modified).unwrap();
        Source { path: path.to_owned(), modified, ..Source::default() }
    }

    fn clone_at(id: &str, second: i64, parent: &str) -> Source {
        let (at, parents) = (Timestamp::from_second(second).unwrap(), vec![parent.to_owned()]);
        Source { commit: Some(Commit { id: id.to_owned(), at, parents }), ..files("job", 100) }
    }

    #[test]
    fn without_git_earlier_content_is_a_revert_only_if_it_was_edited_in_place() {
        let revert = |new: Source| new.supersedes(&files("here", 5), Ancestry::Unknown, true);
        assert!(revert(files("here", 6)));
        assert!(!revert(files("copy", 6)) && !revert(files("here", 4)));
        assert!(!revert(Source { shallow: true, ..files("here", 6) }));
    }

    #[test]
    fn a_repeated_job_never_supersedes_a_later_commit_although_its_files_are_new() {
        let newest = clone_at("b", 2, "a");
        for (job, ancestry) in [
            (clone_at("a", 1, ""), Ancestry::Behind),
            (clone_at("a", 2, ""), Ancestry::Unknown),
            (clone_at("z", 1, ""), Ancestry::Unknown),
        ] {
            assert!(![true, false].iter().any(|known| job.supersedes(&newest, ancestry, *known)));
        }
        assert!(!newest.supersedes(&newest, Ancestry::Same, true), "with earlier --image flags");
        assert!(clone_at("d", 3, "c").supersedes(&newest, Ancestry::Unknown, true));
    }
}
