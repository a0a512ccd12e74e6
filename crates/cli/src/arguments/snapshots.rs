//! The arguments of `vaultyard snapshot`.

use std::ffi::OsString;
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
    /// Verify a snapshot, and save it to a file
    #[command(after_help = "\
The file stays encrypted. `vaultyard snapshot restore FILE` restores it in a cluster with the same name, unseal keys and key encryption.

Example:
  vaultyard snapshot download 20261129T225620Z vault.snapshot")]
    Download {
        /// The snapshot name, as `snapshot list` shows it
        name: String,
        /// The file to create [default: NAME.snapshot]
        file: Option<PathBuf>,
    },
    /// Run a shell or command against a temporary copy of a snapshot
    #[command(after_help = "\
The copy runs on an isolated server, and is removed when the command exits. BAO_ADDR, BAO_CACERT, BAO_TOKEN and their VAULT_ \
equivalents point to it, with an administrator's token that lasts an hour. The cluster is not changed. Secrets engines with \
external credentials (databases, clouds) are empty in the copy. The exit code is the command's.

Examples:
  vaultyard snapshot open 20261129T225620Z
  vaultyard snapshot open 20261129T225620Z -- bao kv list secret/shop")]
    Open {
        /// The snapshot name, as `snapshot list` shows it
        name: String,
        /// The command and its arguments [default: $SHELL]
        #[arg(last = true)]
        command: Vec<OsString>,
    },
    /// Replace all data in the cluster with a snapshot, or restore some KV secrets
    #[command(after_help = "\
Without --path, everything written after the snapshot is lost, and the cluster is unavailable for a few seconds.

With --path, only the KV secrets at that path are written, and a deleted KV mount is enabled again. Nothing is deleted. The \
plan lists paths, never values. If the command is interrupted, run it again.

Examples:
  vaultyard snapshot restore 20261129T225620Z
  vaultyard snapshot restore 20261129T225620Z --path secret/shop/database
  vaultyard snapshot restore 20261129T225620Z --path secret/shop/")]
    Restore {
        /// The snapshot name, as `snapshot list` shows it, or a file from `snapshot download`
        name: String,
        /// Restore only this KV secret, directory or mount; a trailing slash selects the directory if a secret has the same name
        #[arg(long)]
        path: Option<String>,
        /// Do not restore the snapshot into a temporary server first
        #[arg(long, conflicts_with = "path")]
        without_test: bool,
        /// Skip the confirmation prompts by giving the cluster's name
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
the snapshot's version on this machine, and the cluster's current version on Kubernetes. The server is isolated, and secrets engines with \
external credentials (databases, clouds) are empty in it, so that it cannot revoke or rotate them.")]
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
