//! The arguments of `vaultyard keys`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Output;

/// What can be done with the unseal keys.
#[derive(Subcommand)]
pub(crate) enum Keys {
    /// Check that all unseal keys are stored and can be decrypted
    #[command(after_help = "\
With --restore as many of them as it takes also open a temporary server that was given the newest snapshot, as \
`snapshot verify --restore` does it: the record alone does not prove that they are the cluster's.")]
    Verify {
        /// Also unseal a temporary server with them, using the newest snapshot
        #[arg(long)]
        restore: bool,
        #[command(flatten)]
        output: Output,
    },
    /// Export unseal keys for people, each encrypted for its holder
    #[command(after_help = "\
The shares are dealt to the recipients in turn. Nothing is printed in clear.

Example:
  vaultyard keys export --shares 3 --recipient age1... --recipient age1... --recipient age1...")]
    Export {
        /// The number of unseal keys
        #[arg(long, value_name = "N")]
        shares: u8,
        /// An age recipient (age1...); repeat it for each holder
        #[arg(long = "recipient", required = true, value_name = "AGE")]
        recipients: Vec<String>,
        /// Allow one holder to get enough keys to unseal a server
        #[arg(long)]
        allow_threshold: bool,
    },
    /// Replace the unseal keys with new ones
    #[command(after_help = "\
No server is restarted, and no request fails. The old shares stay kept: snapshots of their time need them.
Shares that were handed out before no longer work.

Example:
  vaultyard keys rekey --key-shares 7 --key-threshold 4")]
    Rekey {
        /// The number of unseal keys [default: unchanged]
        #[arg(long = "key-shares", value_name = "N")]
        shares: Option<u8>,
        /// How many of them unseal a server [default: unchanged]
        #[arg(long = "key-threshold", value_name = "N")]
        threshold: Option<u8>,
        /// Confirm with the cluster's name; without it you are asked
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Encrypt the stored unseal keys again, with the encryption that the document names now
    #[command(after_help = "\
For a document whose spec.keys.encryption was changed, with what it was before in spec.keys.formerEncryption, and after a key
of a KMS was rotated. The shares stay the same, also those that people hold: when what encrypted them before may have been
copied together with them, `vaultyard keys rekey` makes others.")]
    Rewrap,
    /// Copy the unseal keys to the store that another document names
    #[command(after_help = "\
For a document whose spec.keys.store was changed. What is kept stays encrypted as it is, and stays where it was too: remove it
there when the cluster has been ready with the new store.

Example:
  vaultyard keys copy -f vaultyard.yaml")]
    Copy {
        /// The document that names the new store
        #[arg(short, long, value_name = "FILE")]
        file: PathBuf,
    },
    /// Take over the unseal keys of a cluster that vault-init set up
    #[command(after_help = "\
vault-init's objects stay as they are. The document must keep keys in a bucket, encrypted by
anything but a key beside them.

Example:
  vaultyard keys take-over -f vaultyard.yaml --bucket old-keys --kms-key projects/P/locations/L/keyRings/R/cryptoKeys/K --threshold 3")]
    TakeOver(TakeOver),
    /// Take over the stores of a cluster that no longer exists
    #[command(after_help = "\
The key store, the snapshot store and the data bucket each record which cluster owns them, and other clusters \
refuse to use them. Run this after you have recovered a lost cluster in a new place. If the former owner still \
runs, it can no longer rekey or delete old snapshots.")]
    Adopt {
        /// The document, on this machine [default: ./vaultyard.yaml, else that of the cluster]
        #[arg(short, long, value_name = "FILE")]
        file: Option<PathBuf>,
        /// Confirm with the cluster's name; without it you are asked
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Restore Vaultyard's own auth method, roles, policies and KV mount
    #[command(after_help = "\
Use it when `vaultyard status` reports that one of them is missing. It generates a root token from the \
stored unseal keys, writes them again, and revokes the token. Nothing else in the cluster changes.")]
    RepairLogin,
    /// Create a root token from the stored unseal keys, when logins are lost
    GenerateRoot {
        /// Confirm with the cluster's name; without it you are asked twice
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
}

/// Arguments of `keys take-over`.
#[derive(Args)]
pub(crate) struct TakeOver {
    /// The document of the cluster
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// The bucket that vault-init wrote to
    #[arg(long, value_name = "BUCKET")]
    pub(crate) bucket: String,
    /// The full name of the Cloud KMS key that it used
    #[arg(long, value_name = "KEY")]
    pub(crate) kms_key: String,
    /// The key threshold of the cluster, as `vault status` shows it
    #[arg(long, value_name = "N")]
    pub(crate) threshold: u8,
}
