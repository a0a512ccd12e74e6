//! The arguments of `vaultyard snapshot`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{Document, Images, Output};

/// Subcommands of `snapshot`.
#[derive(Subcommand)]
pub(crate) enum Snapshot {
    /// Take a snapshot and store it encrypted
    #[command(after_help = "\
Prints the name of the snapshot. By default, it is stored in the state directory, or on the leader's volume on \
Kubernetes. It is encrypted with the same key as the unseal keys. \
Restoring it requires this cluster's unseal keys, so back up both.")]
    Take,
    /// List the snapshots, oldest first
    List(Output),
    /// Replace all data in the cluster with a snapshot
    #[command(after_help = "\
Everything written after the snapshot is lost. The cluster is unavailable for a few seconds.

Example:
  vaultyard snapshot restore 20261129T225620Z")]
    Restore {
        /// The snapshot name, as `snapshot list` shows it
        name: String,
        /// Skip both confirmation prompts by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Create a new cluster from a snapshot of another OpenBao or Vault cluster
    #[command(after_help = "\
Requires a snapshot from `bao operator raft snapshot save` or `vault operator raft snapshot save`, and that cluster's unseal keys. \
The keys are first verified on a temporary server. The new cluster then starts in the background with the data. The keys are \
stored as the document specifies, and `vaultyard login` works. The source cluster is not changed.

Examples:
  vaultyard snapshot import old.snap --keys init.json
  vaultyard snapshot import old.snap --keys keys.txt --threshold 3 -f vaultyard.yaml")]
    Import(Import),
    /// Delete a snapshot
    #[command(after_help = "\
Example:
  vaultyard snapshot delete 20261129T225620Z")]
    Delete {
        /// The snapshot name, as `snapshot list` shows it
        name: String,
        /// Skip the confirmation prompt by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Decrypt a snapshot and verify its checksums
    #[command(after_help = "\
--restore also restores the snapshot into a temporary server, unseals it with the cluster's keys, and logs in. The server runs \
the snapshot's version on this machine, and the cluster's current version on Kubernetes. --restore is refused if the cluster has \
secrets engines with external credentials (databases, clouds): the temporary server would revoke the leases that have expired \
since the snapshot.")]
    Verify {
        /// The snapshot name, as `snapshot list` shows it [default: the newest]
        name: Option<String>,
        /// Also restore the snapshot into a temporary server, and test a login
        #[arg(long)]
        restore: bool,
        #[command(flatten)]
        output: Output,
    },
}

/// Arguments of `snapshot import`.
#[derive(Args)]
pub(crate) struct Import {
    /// The snapshot file from the source cluster
    #[arg(value_name = "FILE")]
    pub(crate) snapshot: PathBuf,
    /// A file with the source cluster's unseal keys: the output of `operator init` as text, JSON or YAML, or one key
    /// per line [default: prompt for them]
    #[arg(long, value_name = "FILE")]
    pub(crate) keys: Option<PathBuf>,
    /// The source cluster's key threshold, if the --keys file does not specify it
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) threshold: Option<u8>,
    #[command(flatten)]
    pub(crate) document: Document,
    #[command(flatten)]
    pub(crate) images: Images,
}
