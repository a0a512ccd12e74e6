//! The arguments of `vaultyard certificates`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use vaultyard_certificates::request::Subject;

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

/// Arguments of `certificates csr`.
#[derive(Args)]
pub(crate) struct Csr {
    /// The cluster document [default: ./vaultyard.yaml, else a local cluster's last document, else the built-in one]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// The CA's private key, which is created if it does not exist [default: the key of `existingCa`, else
    /// ./CLUSTER-ca.key]
    #[arg(long, value_name = "FILE")]
    pub(crate) key: Option<PathBuf>,
    /// The CA's subject, with the attributes C, ST, L, O, OU, CN, DC and emailAddress [default: /O=Vaultyard/CN=CLUSTER CA]
    #[arg(long, value_name = "SUBJECT")]
    pub(crate) subject: Option<Subject>,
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
    /// Print a certificate signing request, so that your company's CA can sign the cluster's CA
    #[command(after_help = "\
Creates a private key, unless its file exists, and prints a request for a subordinate CA certificate. Have your CA sign it, and \
declare the certificate and the key in spec.certificates.servers.existingCa. The company's own key is never needed.

Examples:
  vaultyard certificates csr > vault-ca.csr
  vaultyard certificates csr --key next.key --subject '/DC=com/DC=example/CN=Vault CA' > next.csr")]
    Csr(Csr),
    /// Restore the private CA from its backup, or replace a lost one (Kubernetes)
    #[command(after_help = "\
The backup is in the key store if spec.certificates.backup is set. A rebuilt cluster gets the CA of the cluster that it replaces. If \
the pods trust another CA, they are all restarted, and requests fail meanwhile. If the command is interrupted, run it again.")]
    RestoreCa {
        /// Create a new CA instead of the lost one; clients need its root certificate
        #[arg(long)]
        new: bool,
        /// Skip the confirmation prompt by giving the cluster's name
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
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
