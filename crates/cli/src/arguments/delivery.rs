//! The arguments of the continuous delivery commands.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use vaultyard_model::duration::parse_with_days;

use super::images::{AdvisoryFolder, Registries};
use super::{Change, Format, Images, Output};

/// Arguments of `deliver`.
#[derive(Args)]
#[command(after_help = "\
Creates a release from the current documents and deploys it to each environment in turn. It also starts stopped environments and \
undoes drift. Exits with 0 when every environment runs the release, 5 when it is waiting for a person or a time, and 1 when it has \
failed or an environment is not healthy. Run `deliver` again to resume.

Examples:
  vaultyard deliver
  vaultyard deliver --dry-run    # for a pull request
  vaultyard deliver --watch      # for example, with a cron job that runs `git pull`")]
pub(crate) struct Deliver {
    /// An author of the change, in addition to those in the Git history. Authors cannot approve
    #[arg(long, env = "VAULTYARD_AUTHOR", value_name = "EMAIL")]
    pub(crate) author: Option<String>,
    /// Read the author from this file, relative to the pipeline, and ignore Git
    #[arg(long, value_name = "FILE", conflicts_with = "author")]
    pub(crate) author_file: Option<PathBuf>,
    /// Validate the files and show each environment's plan, without changing anything
    #[arg(long, conflicts_with_all = ["watch", "supersede"])]
    pub(crate) dry_run: bool,
    /// Replace this release although the files' history does not follow it, for example after a force push
    #[arg(long, value_name = "RELEASE")]
    pub(crate) supersede: Option<String>,
    /// Check the files every 30 seconds and deliver any changes, until Ctrl-C
    #[arg(long, short)]
    pub(crate) watch: bool,
    #[command(flatten)]
    pub(crate) images: Images,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// Arguments of `releases`.
#[derive(Args)]
#[command(after_help = "\
Observes the clusters, and changes nothing.

Examples:
  vaultyard releases --output json
  vaultyard releases show vault-3f9a0c21be44")]
pub(crate) struct Releases {
    /// The output format
    #[arg(long, short, global = true, value_enum, default_value_t = Format::Table)]
    pub(crate) output: Format,
    #[command(subcommand)]
    pub(crate) command: Option<ReleasesCommand>,
}

/// Subcommands of `releases`.
#[derive(Subcommand)]
pub(crate) enum ReleasesCommand {
    /// Show the plan of a release for each environment
    Show {
        /// The release [default: the newest]
        release: Option<String>,
    },
}

/// Arguments of `approve`.
#[derive(Args)]
#[command(after_help = "\
Shows the plan and, on a terminal, asks before it signs. Select the environment with --environment if more than one requires approvals.

Examples:
  vaultyard approve vault-3f9a0c21be44 --reason \"tested on Monday\"
  vaultyard approve vault-3f9a0c21be44 --exception --reason \"hot fix for incident 42\"")]
pub(crate) struct Approve {
    /// The release, as printed by `deliver`, or `maintenance`
    pub(crate) release: String,
    #[command(flatten)]
    pub(crate) signature: Signature,
    /// How long the approval is valid
    #[arg(long, default_value = "24h", value_name = "DURATION", value_parser = parse_with_days)]
    pub(crate) valid_for: Duration,
    /// Also allow this one change during a freeze or outside the windows
    #[arg(long)]
    pub(crate) exception: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    pub(crate) yes: bool,
}

/// Arguments of `reject`.
#[derive(Args)]
#[command(after_help = "\
The release is not deployed to the environment until you approve it, or another release supersedes it.

Example:
  vaultyard reject vault-3f9a0c21be44 --reason \"the TTL is too long\"")]
pub(crate) struct Reject {
    /// The release, as printed by `deliver`
    pub(crate) release: String,
    #[command(flatten)]
    pub(crate) signature: Signature,
}

/// Options for signing a decision.
#[derive(Args)]
pub(crate) struct Signature {
    /// Your SSH key: a private key, or the public key of one in ssh-agent [default: Git's user.signingKey]
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// The reason for the decision
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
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
    #[arg(id = "name", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// The reason for the promotion
    #[arg(long, value_name = "TEXT", default_value = "promoted by hand")]
    pub(crate) reason: String,
    /// Also allow this one change during a freeze or outside the windows, in an environment without approvals
    #[arg(long)]
    pub(crate) exception: bool,
    #[command(flatten)]
    pub(crate) registries: Registries,
    #[command(flatten)]
    pub(crate) advisories: AdvisoryFolder,
}

/// Arguments of `maintenance`.
#[derive(Args)]
#[command(after_help = "\
Use this for operations that a release cannot express, such as `snapshot restore`, `keys rekey` and `destroy`. It requires as many \
approvals as a release, and ends when they expire. After that, `deliver` reverts manual changes to the document.

Example:
  vaultyard approve maintenance --reason \"restore of Monday\" --valid-for 1h
  vaultyard maintenance production")]
pub(crate) struct Maintenance {
    /// The environment
    #[arg(id = "name", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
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
    #[arg(id = "name", value_name = "ENVIRONMENT")]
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
    pub(crate) change: Change,
}

/// Arguments of `history`.
#[derive(Args)]
pub(crate) struct History {
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) command: Option<HistoryCommand>,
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
        /// A previously printed head that must still be in the log
        #[arg(long, value_name = "HEAD", requires = "environment")]
        expect: Option<String>,
    },
    /// Sign the logs as they are, after adding spec.signing or removing the key that signed them
    Sign,
}
