//! Reads the history of a release's files with the `git` command.

mod authors;

use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use jiff::Timestamp;
use vaultyard_delivery::source::{Ancestry, Commit, Source};
use vaultyard_pipeline::{Checkout, PipelineFiles, Since};

/// Returns the output of a Git command, or `None` if it fails or Git is not installed.
pub(crate) fn output(directory: &Path, words: &[&str], files: &[PathBuf]) -> Option<String> {
    let mut git = Command::new("git");
    git.args(["--no-optional-locks", "--literal-pathspecs", "-c", "log.showSignature=false", "-C"]);
    git.arg(directory).args(words).args((!files.is_empty()).then_some("--")).args(files);
    let output = git.stdin(Stdio::null()).output().ok().filter(|it| it.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}

/// Returns Git's configured user name and email address.
pub(super) fn user(directory: &Path) -> Option<String> {
    let setting = |name| output(directory, &["config", name], &[]).filter(|it| !it.is_empty());
    let address = setting("user.email")?;
    Some(setting("user.name").map_or_else(|| address.clone(), |name| format!("{name} <{address}>")))
}

/// The checkout of a pipeline, which need not be in a repository.
pub(super) struct Git {
    directory: PathBuf,
    /// The top of the working tree.
    root: PathBuf,
    /// The release's files that are in the repository. Approvers files come last.
    files: Vec<PathBuf>,
    /// The number of leading entries in `files` that are not approvers files.
    documents: usize,
    source: Source,
    has_named_author: bool,
    /// The revision whose history is read.
    head: String,
}

impl Git {
    /// Opens the checkout of the pipeline in `file`. `author` is an author that the user specified explicitly.
    pub(super) fn open(
        file: &Path,
        files: &PipelineFiles,
        author: Option<String>,
        use_git: bool,
    ) -> Self {
        let (directory, all) =
            (super::directory(file), || files.documents.iter().chain(&files.approvers));
        let root =
            use_git.then(|| output(&directory, &["rev-parse", "--show-toplevel"], &[])).flatten();
        let inside = |paths: &[PathBuf]| -> Vec<_> {
            // Both a symlink and its target can be changed.
            let link = |path: &Path| {
                Some(super::directory(path).canonicalize().ok()?.join(path.file_name()?))
            };
            let both =
                paths.iter().flat_map(|path| [link(path), path.canonicalize().ok()]).flatten();
            both.filter(|path| root.as_ref().is_some_and(|root| path.starts_with(root))).collect()
        };
        let changed = |path: &PathBuf| {
            let metadata = path.metadata().ok()?;
            Timestamp::new(metadata.ctime(), metadata.ctime_nsec().try_into().ok()?).ok()
        };
        let is_clone = use_git && directory.ancestors().any(|above| above.join(".git").exists());
        let source = Source {
            path: directory.join(file.file_name().unwrap_or_default()).display().to_string(),
            modified: all().filter_map(changed).max().unwrap_or_default(),
            authors: author
                .iter()
                .map(|it| it.trim().to_owned())
                .filter(|it| !it.is_empty())
                .collect(),
            shallow: is_clone && root.is_none(),
            ..Source::default()
        };
        let (documents, has_named_author) = (inside(&files.documents), !source.authors.is_empty());
        let (documents, files) = (documents.len(), [documents, inside(&files.approvers)].concat());
        let mut git = Self {
            directory,
            root: root.unwrap_or_default().into(),
            files,
            documents,
            source,
            has_named_author,
            head: "HEAD".to_owned(),
        };
        git.read_state();
        git
    }

    /// Reads the history up to this commit instead. Returns `None` if the checkout lacks it.
    pub(super) fn at(self, commit: &Commit) -> Option<Self> {
        self.commit(&commit.id).map(|found| Self {
            head: found.id,
            has_named_author: false,
            ..self
        })
    }

    fn read_state(&mut self) {
        self.source.commit =
            self.on_files(&["log", "-1", "--format=%H"]).and_then(|id| self.commit(&id));
        let status = self.on_files(&["status", "--porcelain", "--ignored"]);
        self.source.dirty = self.source.commit.is_none() || status.is_none_or(|it| !it.is_empty());
        if self.source.commit.is_some() {
            self.source.shallow =
                self.run(&["rev-parse", "--is-shallow-repository"]).is_some_and(|it| it == "true");
        }
        if self.source.dirty && !self.has_named_author {
            self.source.authors.extend(user(&self.directory));
        }
    }

    fn run(&self, words: &[&str]) -> Option<String> {
        output(&self.directory, words, &[])
    }

    fn on_files(&self, words: &[&str]) -> Option<String> {
        Some(&self.files)
            .filter(|it| !it.is_empty())
            .and_then(|it| output(&self.directory, words, it))
    }

    /// Reads a raw commit object, which lists its parents even at the boundary of a shallow clone.
    fn commit(&self, id: &str) -> Option<Commit> {
        // The id may come from a log that others can write.
        let id =
            Some(id).filter(|id| !id.is_empty() && id.bytes().all(|it| it.is_ascii_hexdigit()))?;
        let object = self.run(&["cat-file", "commit", id])?;
        let headers = |name: &'static str| {
            object
                .lines()
                .take_while(|it| !it.is_empty())
                .filter_map(move |it| it.strip_prefix(name))
        };
        let seconds = headers("committer ").next()?.rsplit(' ').nth(1)?.parse().ok()?;
        let parents = headers("parent ").map(str::to_owned).collect();
        Some(Commit { id: id.to_owned(), at: Timestamp::from_second(seconds).ok()?, parents })
    }

    fn is_ancestor(&self, earlier: &str, later: &str) -> bool {
        self.run(&["merge-base", "--is-ancestor", earlier, later]).is_some()
    }

    /// Returns the oldest commits that this clone has.
    fn roots(&self) -> Vec<Commit> {
        let ids = self.run(&["rev-list", "--max-parents=0", &self.head]).unwrap_or_default();
        ids.lines().filter_map(|id| self.commit(id)).collect()
    }
}

impl Checkout for Git {
    fn source(&self) -> Source {
        self.source.clone()
    }

    fn ancestry(&self, Commit { id, .. }: &Commit) -> Ancestry {
        let has_it = self.commit(id).is_some();
        if has_it && self.is_ancestor(id, "HEAD") {
            let later =
                self.on_files(&["rev-list", "-1", &format!("{id}..HEAD")]).unwrap_or_default();
            return if later.is_empty() { Ancestry::Same } else { Ancestry::Ahead };
        }
        let is_rewritten = || {
            self.run(&["for-each-ref", "--count=1", "--contains", id])
                .is_some_and(|it| it.is_empty())
        };
        match (has_it, self.source.shallow) {
            (true, _) if self.is_ancestor("HEAD", id) => Ancestry::Behind,
            (_, true) if self.roots().iter().any(|root| root.parents.contains(id)) => {
                Ancestry::Ahead
            }
            (_, true) => Ancestry::Unknown,
            (true, false) if is_rewritten() => Ancestry::Rewritten,
            (_, false) => Ancestry::Behind,
        }
    }

    fn authors(&self, since: Option<&Since>) -> (BTreeSet<String>, bool) {
        if self.source.commit.is_none() || (since.is_none() && self.has_named_author) {
            return (BTreeSet::new(), self.source.commit.is_some() || !self.source.shallow);
        }
        self.read_authors(since)
    }

    fn last_author(&self) -> Option<String> {
        self.on_files(&["log", "-1", "--format=%an <%ae>"]).filter(|it| !it.is_empty())
    }
}
