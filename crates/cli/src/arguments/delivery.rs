//! The arguments of continuous delivery.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::images::{AdvisoryFolder, Registries};
use super::{Change, Images, Output};

/// Which pipeline.
#[derive(Args)]
pub(crate) struct PipelineFile {
    /// The document of the pipeline
    #[arg(id = "pipeline", long, value_name = "FILE", default_value = "pipeline.yaml")]
    pub(crate) file: PathBuf,
}

/// Arguments of `deliver`.
#[derive(Args)]
#[command(after_help = "\
Makes a release of the documents as they are now, and takes it from environment to environment. It ends with 0 when all have it, \
with 5 when it waits for a person or a time, and with 1 when it has failed somewhere and was taken back. `deliver` again goes on.

Example:
  vaultyard deliver --pipeline pipeline.yaml
  vaultyard deliver --watch    # beside a `git pull` by cron, for example")]
pub(crate) struct Deliver {
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
    /// Who wrote the change; this person's approval does not count [default: the author of git's last commit; with uncommitted changes, user.email]
    #[arg(long, env = "VAULTYARD_AUTHOR", value_name = "EMAIL")]
    pub(crate) author: Option<String>,
    /// A file that names the author, relative to the pipeline
    #[arg(long, value_name = "FILE", conflicts_with = "author")]
    pub(crate) author_file: Option<PathBuf>,
    /// Go on until Ctrl-C: look at the files every half minute, and deliver what has changed
    #[arg(long, short)]
    pub(crate) watch: bool,
    #[command(flatten)]
    pub(crate) images: Images,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// Arguments of `approve`.
#[derive(Args)]
#[command(after_help = "\
Example:
  vaultyard approve vault-3f9a0c21be44 --key ~/.ssh/id_ed25519 --reason \"tested on Monday\"")]
pub(crate) struct Approve {
    /// The release, as `deliver` names it; or `maintenance`
    pub(crate) release: String,
    /// The environment [default: the only one that wants approvals]
    #[arg(long, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    /// Your private SSH key
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    /// Why it may go on
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
    /// For how long the approval holds
    #[arg(long, default_value = "24h", value_name = "DURATION", value_parser = super::duration)]
    pub(crate) valid_for: Duration,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// Arguments of `promote`.
#[derive(Args)]
#[command(after_help = "\
For environments with `promotion: manual`, and for one that has stopped or gone back. Approvals and checks stay necessary.

Example:
  vaultyard promote vault-3f9a0c21be44 production --reason \"the disk was full\"")]
pub(crate) struct Promote {
    /// The release, as `deliver` names it
    pub(crate) release: String,
    /// The environment
    pub(crate) environment: String,
    /// Why
    #[arg(long, value_name = "TEXT", default_value = "promoted by hand")]
    pub(crate) reason: String,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) advisories: AdvisoryFolder,
}

/// Arguments of `maintenance`.
#[derive(Args)]
#[command(after_help = "\
For what no release can hold, such as `snapshot restore`, `keys rekey` and `destroy`. It takes as many approvals as a release, and \
ends when they expire. The next release undoes changes of the document.

Example:
  vaultyard approve maintenance --key ~/.ssh/id_ed25519 --reason \"restore of Monday\" --valid-for 1h
  vaultyard maintenance production")]
pub(crate) struct Maintenance {
    /// The environment
    pub(crate) environment: String,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// What `deliver` does to the cluster of an environment, and no person.
#[derive(Args)]
pub(crate) struct Environment {
    /// The document of that cluster
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(subcommand)]
    pub(crate) command: EnvironmentCommand,
}

/// See [`Environment`].
#[derive(Subcommand)]
pub(crate) enum EnvironmentCommand {
    /// Show its controllers a release with its approvals
    Permit {
        /// The file with them
        permit: PathBuf,
    },
    /// Make it a copy of another cluster; prints nothing where that does not exist
    Copy {
        /// The state directory or the namespace of that one
        original: PathBuf,
    },
    /// Print what the clients of the other cluster have last read, with tokens of the copy
    Load {
        /// The state directory or the namespace of that one
        original: PathBuf,
    },
    /// Destroy such a copy
    Discard,
}

/// Arguments of `rollback`.
#[derive(Args)]
#[command(after_help = "\
Declares the previous document again, also while a rollout is frozen. Run twice, it undoes the rollback.

After a newer minor version has led, the old version cannot read the data. --restore then stops the servers, restores the \
snapshot taken before the upgrade, and starts the old version. Everything written since is lost.

With an environment of a pipeline, it returns to the last release that was verified there, or to the named one.

Examples:
  vaultyard rollback -f vaultyard.yaml
  vaultyard rollback --restore
  vaultyard rollback production")]
pub(crate) struct Rollback {
    /// An environment of a pipeline
    pub(crate) environment: Option<String>,
    /// The release to go back to [default: the last one that was verified there]
    pub(crate) release: Option<String>,
    /// Why; it is written into the environment's log
    #[arg(long, value_name = "TEXT", default_value = "rolled back by hand")]
    pub(crate) reason: String,
    /// Also restore the snapshot from before the upgrade, if the old version cannot read the data
    #[arg(long)]
    pub(crate) restore: bool,
    /// Show what --restore would lose, and change nothing
    #[arg(long, requires = "restore")]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
    #[command(flatten)]
    pub(crate) change: Change,
}

/// Arguments of `history`.
#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct History {
    #[command(flatten)]
    pub(crate) logs: Logs,
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) command: Option<HistoryCommand>,
}

/// Which logs.
#[derive(Args)]
pub(crate) struct Logs {
    /// An environment [default: all]
    #[arg(long, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// What can be done with the log beside showing it.
#[derive(Subcommand)]
pub(crate) enum HistoryCommand {
    /// Check that nothing in the logs was changed, and print the head of each
    #[command(after_help = "\
Each line of a log names the digest of the line before. That the end was cut off shows only who knows an earlier head: note it \
elsewhere, for example as a git tag.

Example:
  vaultyard history verify --environment production --expect sha256:...")]
    Verify {
        #[command(flatten)]
        logs: Logs,
        /// A head that was printed before, and must still be in the log
        #[arg(long, value_name = "HEAD", requires = "environment")]
        expect: Option<String>,
    },
    /// Sign the logs as they are: after spec.signing was added, or the key that signed them was withdrawn
    Sign(Logs),
}
