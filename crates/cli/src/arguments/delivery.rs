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
Creates a release from the current documents and deploys it to each environment in turn. It also starts \
stopped environments and reverts drift. Exits with 0 if every environment runs the release, 5 if the release is \
waiting (for example for an approval or a deployment window), and 1 if it failed or an environment is unhealthy. Run \
`deliver` again to resume.

Examples:
  vaultyard deliver
  vaultyard deliver --dry-run    # for a pull request
  vaultyard deliver --watch      # for example, with a cron job that runs `git pull`")]
pub(crate) struct Deliver {
    /// An additional author of the change; for the first release, it replaces the Git authors. Authors cannot approve
    #[arg(long, env = "VAULTYARD_AUTHOR", value_name = "EMAIL")]
    pub(crate) author: Option<String>,
    /// Read the author from this file (relative to the pipeline file) instead of the Git history
    #[arg(long, value_name = "FILE", conflicts_with = "author")]
    pub(crate) author_file: Option<PathBuf>,
    /// Validate the files and show each environment's plan, without changing anything
    #[arg(long, conflicts_with_all = ["watch", "supersede"])]
    pub(crate) dry_run: bool,
    /// Supersede RELEASE, the newest release, even if this checkout does not descend from it (as after a force push)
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
This command is read-only.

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
        /// The release name [default: the newest]
        release: Option<String>,
    },
}

/// Arguments of `approve`.
#[derive(Args)]
#[command(after_help = "\
Shows the plan and, on a terminal, asks for confirmation before signing. If more than one environment requires \
approvals, select one with --environment.

Examples:
  vaultyard approve vault-3f9a0c21be44 --reason \"tested on Monday\"
  vaultyard approve vault-3f9a0c21be44 --exception --reason \"hot fix for incident 42\"")]
pub(crate) struct Approve {
    /// The release name that `deliver` printed, or `maintenance` to approve a maintenance period
    pub(crate) release: String,
    #[command(flatten)]
    pub(crate) signature: Signature,
    /// How long the approval is valid
    #[arg(long, default_value = "24h", value_name = "DURATION", value_parser = parse_with_days)]
    pub(crate) valid_for: Duration,
    /// Also allow this release to bypass freezes and deployment windows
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
    /// The release name that `deliver` printed
    pub(crate) release: String,
    #[command(flatten)]
    pub(crate) signature: Signature,
}

/// Options for signing a decision.
#[derive(Args)]
pub(crate) struct Signature {
    /// The SSH key to sign with: a private key, or a public key whose private key is in ssh-agent [default: Git's
    /// user.signingKey]
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// The reason to record with your signature
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

/// Arguments of `promote`.
#[derive(Args)]
#[command(after_help = "\
Use this for environments with `promotion: manual`, or to retry a release that failed or was rolled back. The \
delivery then continues. Approvals and checks still apply.

Example:
  vaultyard promote vault-3f9a0c21be44 production --reason \"the disk was full\"")]
pub(crate) struct Promote {
    /// The release name that `deliver` printed
    pub(crate) release: String,
    /// The environment to promote the release to
    #[arg(id = "name", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// The reason to record in the environment's log
    #[arg(long, value_name = "TEXT", default_value = "promoted by hand")]
    pub(crate) reason: String,
    /// Bypass freezes and deployment windows for this release (only in environments that require no approvals)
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
approvals as a release, and ends when they expire or with --end. Until then, `deliver` leaves the environment alone. \
Afterwards it reverts manual changes to the document and the declared settings.

Example:
  vaultyard approve maintenance --reason \"restore the Monday snapshot\" --valid-for 1h
  vaultyard maintenance production
  vaultyard maintenance production --end")]
pub(crate) struct Maintenance {
    /// The protected environment to allow manual changes in
    #[arg(id = "name", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// End the maintenance now; another one needs new approvals
    #[arg(long)]
    pub(crate) end: bool,
}

/// Arguments of `reset-approvers`.
#[derive(Args)]
#[command(after_help = "\
Puts the approvers in your files in force, without an approval. The environment stays protected, and its log, the webhook \
and the next plan report the reset. It requires write access to the log, and administrative access to the cluster.

Example:
  vaultyard reset-approvers production --reason \"the only hardware key is lost\"")]
pub(crate) struct ResetApprovers {
    /// The protected environment
    #[arg(id = "name", value_name = "ENVIRONMENT")]
    pub(crate) environment: String,
    /// The reason to record in the environment's log
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) reason: String,
    /// Do not ask for confirmation
    #[arg(long)]
    pub(crate) yes: bool,
}

/// Arguments of `rollback`.
#[derive(Args)]
#[command(after_help = "\
Reapplies the previous document, which also undoes a frozen rollout. Running it a second time undoes the rollback.

Once a server with a newer minor version has been the leader, the old version cannot read the data. In that case, \
--restore stops the servers, restores the snapshot taken before the upgrade, and starts the old version. All data \
written after that snapshot is lost.

With ENVIRONMENT, rolls that pipeline environment back to RELEASE, or to the last release that was verified there. \
It shows the plan, and asks for confirmation on a terminal.

Examples:
  vaultyard rollback -f vaultyard.yaml
  vaultyard rollback --restore
  vaultyard rollback production")]
pub(crate) struct Rollback {
    /// The pipeline environment to roll back; omit it for a cluster outside a pipeline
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
    /// Show the plan for an environment, or what --restore would discard, without changing anything
    #[arg(long)]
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
    /// Verify that the logs have not been modified, and print the digest of each log's last entry (its head)
    #[command(after_help = "\
Each log entry contains the digest of the previous one. Truncation can be detected only against an earlier head, so record the head \
elsewhere, for example as a git tag.

Example:
  vaultyard history verify --environment production --expect sha256:...")]
    Verify {
        /// Fail unless the log still contains this head, which an earlier run printed
        #[arg(long, value_name = "HEAD", requires = "environment")]
        expect: Option<String>,
    },
    /// Sign the existing logs, after you add spec.signing or remove the key that signed them
    Sign,
}
