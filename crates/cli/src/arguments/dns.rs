//! The arguments of `vaultyard dns`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

use super::Output;

/// Arguments of `dns`.
#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Dns {
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) command: Option<DnsCommand>,
}

/// Subcommands of `dns`.
#[derive(Subcommand)]
pub(crate) enum DnsCommand {
    /// Approve a bulk deletion of records
    #[command(after_help = "\
Deleting more than 10 records, or more than a third of six or more, requires approval. `vaultyard dns` shows the pending deletions \
and their hash. The approval applies only to those deletions.")]
    Approve {
        /// The hash of the deletions
        hash: String,
    },
    /// Show how a zone would change, without contacting the provider
    #[command(after_help = "\
The desired records are a JSON list: [{\"name\", \"type\", \"targets\": [...], \"ttl\", \"resource\"}]. Records that \
others own are never changed. Ownership records are compatible with external-dns, so this also previews a migration \
from it.

Example:
  dig @ns1.example.com example.com axfr > zone
  vaultyard dns plan --zone-file zone --desired desired.json --owner prod --policy upsert-only")]
    Plan(DnsPlan),
    /// Show the ownership record of a name
    Ownership(DnsOwnership),
}

/// Arguments of `dns plan`.
#[derive(Args)]
pub(crate) struct DnsPlan {
    /// The current zone: a zone file, or the output of `dig ... axfr`
    #[arg(long, value_name = "FILE")]
    pub(crate) zone_file: PathBuf,
    /// The name of the zone, if the file does not specify it
    #[arg(long, value_name = "NAME")]
    pub(crate) origin: Option<String>,
    /// The desired records
    #[arg(long, value_name = "FILE")]
    pub(crate) desired: PathBuf,
    /// The owner ID
    #[arg(long, value_name = "ID")]
    pub(crate) owner: String,
    /// Which changes are allowed
    #[arg(long, value_enum)]
    pub(crate) policy: DnsPolicy,
    #[command(flatten)]
    pub(crate) naming: DnsNaming,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// The kinds of change that are allowed.
#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum DnsPolicy {
    /// New records only
    CreateOnly,
    /// New and changed records
    UpsertOnly,
    /// New, changed and removed records
    Sync,
}

/// Arguments of `dns ownership`.
#[derive(Args)]
pub(crate) struct DnsOwnership {
    /// The name of the record
    #[arg(long, value_name = "NAME")]
    pub(crate) name: String,
    /// The record type: A, AAAA, CNAME or TXT
    #[arg(long = "type", value_name = "TYPE")]
    pub(crate) kind: String,
    /// The owner ID
    #[arg(long, value_name = "ID", default_value = "default")]
    pub(crate) owner: String,
    /// The resource that the record belongs to, for example ingress/vault/vault
    #[arg(long, value_name = "RESOURCE", default_value = "")]
    pub(crate) resource: String,
    #[command(flatten)]
    pub(crate) naming: DnsNaming,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// How ownership records are named and encrypted.
#[derive(Args)]
pub(crate) struct DnsNaming {
    /// The prefix of ownership record names (external-dns: --txt-prefix)
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub(crate) prefix: String,
    /// The suffix for the first label of ownership record names (external-dns: --txt-suffix)
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub(crate) suffix: String,
    /// The replacement for * in ownership record names (external-dns: --txt-wildcard-replacement)
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub(crate) wildcard_replacement: String,
    /// The file with the key that encrypts ownership records (external-dns: --txt-encrypt-aes-key)
    #[arg(long, value_name = "FILE")]
    pub(crate) encryption_key_file: Option<PathBuf>,
}
