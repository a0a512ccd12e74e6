//! The arguments of `vaultyard certificates`.

use clap::{Args, Subcommand};

use super::{Output, duration};

/// Arguments of `certificates`.
#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Certificates {
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) command: Option<CertificatesCommand>,
}

/// Subcommands of `certificates`.
#[derive(Subcommand)]
pub(crate) enum CertificatesCommand {
    /// Order a new ACME certificate now, and wait until it is served
    #[command(after_help = "\
The new certificate has a new key. The current one is served until then, and is not revoked. The request skips the delay after a \
failed order, but not a rate limit. It stays in effect if the order fails, or if the command or Vaultyard is stopped.")]
    Renew {
        /// How long to wait until the new certificate is served
        #[arg(long, default_value = "10m", value_name = "DURATION", value_parser = duration)]
        timeout: std::time::Duration,
    },
    /// Rotate the private CA without failing any request
    #[command(after_help = "\
The first run creates a new CA, verifies it with a TLS handshake for every host name, and trusts it in addition to the old one. \
Distribute the new root certificate to clients that have a copy of the old one. Then --finish reissues all certificates and deletes \
the old CA. Until then, --abort returns to the old CA. If the command is interrupted, run it again.")]
    RotateCa {
        /// Reissue all certificates and delete the old CA
        #[arg(long)]
        finish: bool,
        /// Cancel the rotation: return to the old CA and delete the new one
        #[arg(long, conflicts_with = "finish")]
        abort: bool,
    },
}
