//! The arguments of `init`. They are plain strings, so that flags and answers to prompts share one validation.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

const GKE: &str = "Options for --platform gke";
const IMAGES: &str = "Options for --platform kubernetes and gke";

/// Arguments of `init`.
#[derive(Args)]
#[command(after_help = "\
Writes a base document, overlays, a pipeline, checks, settings, an approvers file and a GitHub Actions workflow. \
The password that the checks log in with is written to .secrets/, which Git ignores. If any of these files exists, \
nothing is written. On a terminal, `init` prompts for missing required values.

Examples:
  vaultyard init && vaultyard deliver
  vaultyard init --approver bob@example.com=bob.pub vault
  vaultyard init --platform gke --project my-project --region europe-west1 --domain example.com --email ops@example.com")]
pub(crate) struct Init {
    /// The directory to write to; created if it does not exist
    #[arg(default_value = ".", value_name = "DIR")]
    pub(crate) directory: PathBuf,
    /// The platform that the environments run on [default: the value of --target]
    #[arg(long, value_enum)]
    pub(crate) platform: Option<Platform>,
    /// The OpenBao version [default: see `vaultyard explain spec.servers.version`]
    #[arg(long, value_name = "VERSION")]
    pub(crate) server_version: Option<String>,
    /// Add an approver with the SSH public key in FILE, and make production require an approval; can be repeated
    /// [default: no approval is required, and your Git user is listed as an approver]
    #[arg(long, value_name = "EMAIL=FILE")]
    pub(crate) approver: Vec<String>,
    /// The Vaultyard image, as REPOSITORY@sha256:DIGEST; optional on GKE
    #[arg(long, value_name = "IMAGE", help_heading = IMAGES)]
    pub(crate) image: Option<String>,
    /// The OpenBao image, as REPOSITORY@sha256:DIGEST; optional on GKE
    #[arg(long, value_name = "IMAGE", help_heading = IMAGES)]
    pub(crate) server_image: Option<String>,
    /// The ID of the Google Cloud project
    #[arg(long, value_name = "ID", help_heading = GKE)]
    pub(crate) project: Option<String>,
    /// The region of the GKE cluster, the Cloud KMS keys and the Artifact Registry repository
    #[arg(long, help_heading = GKE)]
    pub(crate) region: Option<String>,
    /// The domain of a public Cloud DNS zone in the project; production gets the host name vault.ZONE
    #[arg(long, value_name = "ZONE", help_heading = GKE)]
    pub(crate) domain: Option<String>,
    /// The contact email address for Let's Encrypt
    #[arg(long, value_name = "ADDRESS", help_heading = GKE)]
    pub(crate) email: Option<String>,
    /// The name of the Cloud DNS managed zone for --domain; restricts Vaultyard's IAM role to that zone [default:
    /// search all zones in the project]
    #[arg(long, value_name = "NAME", help_heading = GKE)]
    pub(crate) managed_zone: Option<String>,
}

/// The platform that `init` writes a repository for.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Platform {
    /// This machine.
    Local,
    /// Any Kubernetes cluster, without cloud services.
    Kubernetes,
    /// GKE, with Cloud KMS, Cloud Storage, Cloud DNS, Artifact Registry and Let's Encrypt.
    Gke,
}
