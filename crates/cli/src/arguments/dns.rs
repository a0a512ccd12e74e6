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
    /// Approve a bulk deletion of DNS records (Kubernetes)
    #[command(after_help = "\
Approval is required to delete more than 10 records, or more than a third of the records if there are at least six. \
`vaultyard dns` shows the pending deletions and their hash. The approval applies only to those deletions.")]
    Approve {
        /// The hash of the pending deletions, as `vaultyard dns` shows it
        hash: String,
    },
    /// Show how a zone would change, without contacting the provider
    #[command(after_help = "\
The desired records are a JSON list: [{\"name\", \"type\", \"targets\": [...], \"ttl\", \"resource\"}]. Records \
with another owner are never changed. Ownership records are compatible with external-dns, so this also \
previews a migration from external-dns.

Example:
  dig -k update.key @ns1.example.com example.com axfr > zone
  vaultyard dns plan --zone-file zone --desired desired.json --owner prod --policy upsert-only")]
    Plan(DnsPlan),
    /// Generate the TXT ownership record for a DNS record, without querying DNS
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
    /// The JSON file with the desired records
    #[arg(long, value_name = "FILE")]
    pub(crate) desired: PathBuf,
    /// The owner ID that marks records as yours (external-dns: --txt-owner-id)
    #[arg(long, value_name = "ID")]
    pub(crate) owner: String,
    /// The kinds of change to allow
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
    /// Create records, but never update or delete them
    CreateOnly,
    /// Create and update records, but never delete them
    UpsertOnly,
    /// Create, update and delete records
    Sync,
}

/// Arguments of `dns ownership`.
#[derive(Args)]
pub(crate) struct DnsOwnership {
    /// The name of the owned DNS record
    #[arg(long, value_name = "NAME")]
    pub(crate) name: String,
    /// The record type: A, AAAA, CNAME or TXT
    #[arg(long = "type", value_name = "TYPE")]
    pub(crate) kind: String,
    /// The name of the zone, if the record is at its apex
    #[arg(long, value_name = "NAME")]
    pub(crate) origin: Option<String>,
    /// The owner ID to write into the ownership record (external-dns: --txt-owner-id)
    #[arg(long, value_name = "ID", default_value = "default")]
    pub(crate) owner: String,
    /// The Kubernetes resource that the record belongs to, for example ingress/vault/vault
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
