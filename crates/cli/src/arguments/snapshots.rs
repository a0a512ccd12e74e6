//! The arguments of `vaultyard snapshot`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{Document, Images, Output};

/// What can be done with snapshots.
#[derive(Subcommand)]
pub(crate) enum Snapshot {
    /// Take a snapshot and store it encrypted
    #[command(after_help = "\
It lies in the state directory, under the key that encrypts the unseal keys, and its name is printed. \
Whoever restores it needs the unseal keys of this cluster too: keep both.")]
    Take,
    /// List the snapshots, the oldest first
    List(Output),
    /// Replace all data of the cluster with a snapshot's
    #[command(after_help = "\
What was written after it is lost. For some seconds no request is answered.

Example:
  vaultyard snapshot restore 20261129T225620Z")]
    Restore {
        /// The snapshot's name, as in `list`
        name: String,
        /// Confirm with the cluster's name; without it you are asked twice
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Create a new cluster from the snapshot of another OpenBao or Vault
    #[command(after_help = "\
For people who come here with data: what `bao operator raft snapshot save` or `vault operator raft snapshot save` wrote, and the \
unseal keys of that cluster. A temporary server proves that they open it; then the cluster is brought up with that data in the \
background. The keys are kept as the document says, and `vaultyard login` works. The other cluster is not touched.

Examples:
  vaultyard snapshot import old.snap --keys init.json
  vaultyard snapshot import old.snap --keys keys.txt --threshold 3 -f vaultyard.yaml")]
    Import(Import),
    /// Delete a snapshot
    #[command(after_help = "\
Example:
  vaultyard snapshot delete 20261129T225620Z")]
    Delete {
        /// The snapshot's name, as in `list`
        name: String,
        /// Confirm with the cluster's name; without it you are asked
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Decrypt a snapshot and check its checksums
    #[command(after_help = "\
With --restore it is also put into a temporary server - on this machine of its version, on Kubernetes of the version \
that runs - which is unsealed with the keys of \
the cluster and logged in to. Where secret engines keep credentials elsewhere (databases, clouds) that is \
refused: the copy would end those that have run out in the snapshot.")]
    Verify {
        /// The snapshot's name, as in `list` [default: the newest]
        name: Option<String>,
        /// Also restore it into a temporary server, and log in there
        #[arg(long)]
        restore: bool,
        #[command(flatten)]
        output: Output,
    },
}

/// Arguments of `snapshot import`.
#[derive(Args)]
pub(crate) struct Import {
    /// The snapshot file of the other cluster
    #[arg(value_name = "FILE")]
    pub(crate) snapshot: PathBuf,
    /// The other cluster's unseal keys: the output of `operator init`, as text, JSON or YAML, or one
    /// key a line. Without it you are asked
    #[arg(long, value_name = "FILE")]
    pub(crate) keys: Option<PathBuf>,
    /// The key threshold there, if the file does not say it
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) threshold: Option<u8>,
    #[command(flatten)]
    pub(crate) document: Document,
    #[command(flatten)]
    pub(crate) images: Images,
}
