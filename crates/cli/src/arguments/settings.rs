//! The arguments of `vaultyard settings`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Output;

/// Subcommands of `settings`.
#[derive(Subcommand)]
pub(crate) enum SettingsCommand {
    /// Validate settings and run their access tests, without a cluster
    Check(SettingsFiles),
    /// Show what `settings apply` would change, and who gains and loses access
    #[command(after_help = "\
Examples:
  vaultyard settings plan -f settings.yaml
  vaultyard settings plan -f settings/ --overlay production.yaml --detailed-exitcode")]
    Plan {
        #[command(flatten)]
        files: SettingsFiles,
        /// Exit with 3 if there are changes, and with 0 if there are none
        #[arg(long)]
        detailed_exitcode: bool,
        #[command(flatten)]
        output: Output,
    },
    /// Change the cluster to match the settings, after showing the plan
    #[command(after_help = "\
Pass all of the cluster's settings files: previously applied items that these files no longer declare are deleted. \
Mounts, keys, issuers and namespaces are deleted only if they are listed under `remove`.")]
    Apply {
        #[command(flatten)]
        files: SettingsFiles,
        /// Do not ask for confirmation
        #[arg(long, short)]
        yes: bool,
        #[command(flatten)]
        output: Output,
    },
    /// Write the settings of a running cluster as a document, without secrets
    Export {
        /// The file to create [default: standard output]
        #[arg(long, short, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Convert a Bank-Vaults configuration to a settings document, and print it
    Convert {
        /// A file with `externalConfig`: on its own, in a Vault resource, or in a ConfigMap
        #[arg(long, short, value_name = "FILE")]
        file: PathBuf,
    },
    /// List the roles, users and groups that have a capability on a path
    #[command(after_help = "\
Without --file, this command queries the running cluster instead of reading spec.settings.

Examples:
  vaultyard settings who-can read secret/data/shop/db
  vaultyard settings who-can update 'sys/policies/acl/*' -f settings.yaml")]
    WhoCan {
        /// The capability: create, read, update, patch, delete, list or sudo
        capability: String,
        /// An API path, or a pattern as in a policy
        path: String,
        /// The OpenBao namespace of the path
        #[arg(
            long = "in",
            value_name = "NAMESPACE",
            default_value = "",
            hide_default_value = true
        )]
        within: String,
        #[command(flatten)]
        files: SettingsFiles,
        #[command(flatten)]
        output: Output,
    },
}

/// The files that declare settings.
#[derive(Args)]
pub(crate) struct SettingsFiles {
    /// A file or directory with VaultSettings documents; can be repeated [default: spec.settings of ./vaultyard.yaml]
    #[arg(long = "file", short = 'f', value_name = "FILE")]
    pub(crate) paths: Vec<PathBuf>,
    /// An overlay file to merge into the settings from --file
    #[arg(long, value_name = "FILE", requires = "paths")]
    pub(crate) overlay: Option<PathBuf>,
    /// The cluster's document, which `--environment` sets.
    #[arg(skip)]
    pub(crate) cluster: Option<PathBuf>,
}
