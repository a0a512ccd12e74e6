//! The arguments of the continuous delivery commands.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};

use super::images::{AdvisoryFolder, Registries};
use super::{Change, Images, Output};

/// The `--pipeline` option.
#[derive(Args)]
pub(crate) struct PipelineFile {
    /// The pipeline document
    #[arg(id = "pipeline", long, value_name = "FILE", default_value = "pipeline.yaml")]
    pub(crate) file: PathBuf,
}

/// Arguments of `deliver`.
#[derive(Args)]
#[command(after_help = "\
Creates a release from the current documents and deploys it to each environment in turn. Exits with 0 when every environment runs it, \
5 when it is waiting for a person or a time, and 1 when it failed and was rolled back. Run `deliver` again to resume.

Example:
  vaultyard deliver --pipeline pipeline.yaml
  vaultyard deliver --watch    # for example, with a cron job that runs `git pull`")]
pub(crate) struct Deliver {
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
    /// The author of the change, whose approval does not count [default: the author of the last git commit, or
    /// user.email if there are uncommitted changes]
    #[arg(long, env = "VAULTYARD_AUTHOR", value_name = "EMAIL")]
    pub(crate) author: Option<String>,
    /// Read the author from this file, relative to the pipeline
    #[arg(long, value_name = "FILE", conflicts_with = "author")]
    pub(crate) author_file: Option<PathBuf>,
    /// Check the files every 30 seconds and deliver any changes, until Ctrl-C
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
    /// The release, as printed by `deliver`, or `maintenance`
    pub(crate) release: String,
    /// The environment [default: the only one that requires approvals]
    #[arg(long, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    /// Your private SSH key
    #[arg(long, value_name = "FILE")]
    pub(crate) key: PathBuf,
    /// The reason for the approval
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
    /// How long the approval is valid
    #[arg(long, default_value = "24h", value_name = "DURATION", value_parser = super::duration)]
    pub(crate) valid_for: Duration,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// Arguments of `promote`.
#[derive(Args)]
#[command(after_help = "\
Use this for environments with `promotion: manual`, or after a release was stopped or rolled back. Approvals and checks still apply.

Example:
  vaultyard promote vault-3f9a0c21be44 production --reason \"the disk was full\"")]
pub(crate) struct Promote {
    /// The release, as printed by `deliver`
    pub(crate) release: String,
    /// The environment
    pub(crate) environment: String,
    /// The reason for the promotion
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
Use this for operations that a release cannot express, such as `snapshot restore`, `keys rekey` and `destroy`. It requires as many \
approvals as a release, and ends when they expire. The next release reverts manual changes to the document.

Example:
  vaultyard approve maintenance --key ~/.ssh/id_ed25519 --reason \"restore of Monday\" --valid-for 1h
  vaultyard maintenance production")]
pub(crate) struct Maintenance {
    /// The environment
    pub(crate) environment: String,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// Arguments of `rollback`.
#[derive(Args)]
#[command(after_help = "\
Applies the previous document again. Use it also to undo a frozen rollout. Running it again undoes the rollback.

Once a newer minor version has been the leader, the old version cannot read the data. --restore then stops the servers, restores the \
snapshot taken before the upgrade, and starts the old version. Everything written since is lost.

Given an environment of a pipeline, it returns to RELEASE, or to the last release that was verified there.

Examples:
  vaultyard rollback -f vaultyard.yaml
  vaultyard rollback --restore
  vaultyard rollback production")]
pub(crate) struct Rollback {
    /// An environment of a pipeline
    pub(crate) environment: Option<String>,
    /// The release to return to [default: the last one verified in that environment]
    pub(crate) release: Option<String>,
    /// The reason to record in the environment's log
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

/// Options that select the logs.
#[derive(Args)]
pub(crate) struct Logs {
    /// An environment [default: all]
    #[arg(long, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// Subcommands of `history`.
#[derive(Subcommand)]
pub(crate) enum HistoryCommand {
    /// Verify that the logs have not been modified, and print the head of each
    #[command(after_help = "\
Each log entry contains the digest of the previous one. Truncation can be detected only against an earlier head, so record the head \
elsewhere, for example as a git tag.

Example:
  vaultyard history verify --environment production --expect sha256:...")]
    Verify {
        #[command(flatten)]
        logs: Logs,
        /// A previously printed head that must still be in the log
        #[arg(long, value_name = "HEAD", requires = "environment")]
        expect: Option<String>,
    },
    /// Sign the logs as they are, after adding spec.signing or removing the key that signed them
    Sign(Logs),
}
