//! The arguments of `vaultyard certificates`.

use clap::{Args, Subcommand};

use super::Output;

/// Arguments of `certificates`.
#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Certificates {
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) command: Option<CertificatesCommand>,
}

/// What can be done with certificates beside the list of them.
#[derive(Subcommand)]
pub(crate) enum CertificatesCommand {
    /// Replace the private certificate authority, without a failed request
    #[command(after_help = "\
The first call creates a new CA, verifies it with a TLS handshake for every name, and trusts it beside the old one. Give \
the new root certificate to clients that keep a copy of the old one. Then --finish reissues all certificates and deletes the \
old CA. Until then, --abort returns to the old CA. An interrupted call can be repeated.")]
    RotateCa {
        /// Reissue all certificates and delete the old CA
        #[arg(long)]
        finish: bool,
        /// Return to the old CA and delete the new one
        #[arg(long, conflicts_with = "finish")]
        abort: bool,
    },
}
