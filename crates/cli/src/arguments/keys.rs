//! The arguments of `vaultyard keys`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::Output;

/// Subcommands of `keys`.
#[derive(Subcommand)]
pub(crate) enum Keys {
    /// Check that all unseal keys are stored and can be decrypted
    #[command(after_help = "\
Decrypting the keys does not prove that they can unseal this cluster. To test that, --restore uses them to unseal a \
temporary server restored from the newest snapshot. On Kubernetes, use `snapshot verify --restore` instead.")]
    Verify {
        /// Also test the keys by unsealing a temporary server restored from the newest snapshot (local clusters only)
        #[arg(long)]
        restore: bool,
        #[command(flatten)]
        output: Output,
    },
    /// Export unseal keys, each encrypted for its holder
    #[command(after_help = "\
The keys are assigned to the recipients round-robin. Nothing is printed in plaintext.

Example:
  vaultyard keys export --shares 3 --recipient age1... --recipient age1... --recipient age1...")]
    Export {
        /// The number of unseal keys to export
        #[arg(long, value_name = "N")]
        shares: u8,
        /// The age public key (age1...) of a holder; repeat it for each holder
        #[arg(long = "recipient", required = true, value_name = "AGE")]
        recipients: Vec<String>,
        /// Allow a single holder to receive enough keys to unseal a server
        #[arg(long)]
        allow_threshold: bool,
    },
    /// Replace the unseal keys with new ones
    #[command(after_help = "\
No server is restarted, and no request fails. The old shares remain in the key store, because older snapshots need them.
Previously exported shares no longer work.

Example:
  vaultyard keys rekey --key-shares 7 --key-threshold 4")]
    Rekey {
        /// The number of unseal keys to generate [default: unchanged]
        #[arg(long = "key-shares", value_name = "N")]
        shares: Option<u8>,
        /// The number of keys required to unseal a server [default: unchanged]
        #[arg(long = "key-threshold", value_name = "N")]
        threshold: Option<u8>,
        /// Skip the confirmation prompt by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Re-encrypt the stored unseal keys with the current spec.keys.encryption
    #[command(after_help = "\
Run this after rotating a KMS key, or after changing spec.keys.encryption and moving the old value to spec.keys.formerEncryption.
The key shares do not change, and exported copies stay valid. If the old encryption key may have leaked together with the shares,
run `vaultyard keys rekey`.")]
    Rewrap,
    /// Copy the unseal keys to the key store of another document
    #[command(after_help = "\
Run this after changing spec.keys.store. The keys are copied without re-encryption, and remain in the old store. Delete them
there once the cluster is ready with the new store.

Example:
  vaultyard keys copy -f vaultyard.yaml")]
    Copy {
        /// The cluster document that specifies the new key store
        #[arg(short, long, value_name = "FILE")]
        file: PathBuf,
    },
    /// Import the unseal keys of a cluster that vault-init initialised
    #[command(after_help = "\
The objects written by vault-init are not changed. The document must store keys in a bucket, with an
encryption other than local.

Example:
  vaultyard keys take-over -f vaultyard.yaml --bucket old-keys --kms-key projects/P/locations/L/keyRings/R/cryptoKeys/K --threshold 3")]
    TakeOver(TakeOver),
    /// Take ownership of the key store, snapshot store and data bucket of a cluster that no longer exists
    #[command(after_help = "\
The key store, the snapshot store and the data bucket each record which cluster owns them, and other clusters \
refuse to use them. Run this after you have recovered a lost cluster in a new place. If the former owner is still \
running, it can no longer rekey or delete old snapshots.")]
    Adopt {
        /// The document of a local cluster [default: ./vaultyard.yaml, else the cluster's stored document]
        #[arg(short, long, value_name = "FILE")]
        file: Option<PathBuf>,
        /// Skip the confirmation prompt by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Restore Vaultyard's own auth method, roles, policies and KV mount
    #[command(after_help = "\
Use this when `vaultyard status` reports that one of these is missing. It generates a root token from the stored \
unseal keys, recreates these items, and revokes the token. Nothing else in the cluster changes.")]
    RepairLogin,
    /// Generate a root token from the stored unseal keys, to recover lost access
    GenerateRoot {
        /// Skip both confirmation prompts by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
}

/// Arguments of `keys take-over`.
#[derive(Args)]
pub(crate) struct TakeOver {
    /// The cluster document, which specifies the key store to import into
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: PathBuf,
    /// The Cloud Storage bucket in which vault-init stored the keys
    #[arg(long, value_name = "BUCKET")]
    pub(crate) bucket: String,
    /// The resource name of the Cloud KMS key that vault-init encrypted them with
    #[arg(long, value_name = "KEY")]
    pub(crate) kms_key: String,
    /// The key threshold of the cluster, as `vault status` shows it
    #[arg(long, value_name = "N")]
    pub(crate) threshold: u8,
}
