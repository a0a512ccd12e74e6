//! The arguments of `init`. They are text, because answers to prompts are validated in the same way.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

const GKE: &str = "Options for --platform gke";
const IMAGES: &str = "Options for --platform kubernetes and gke";

/// Arguments of `init`.
#[derive(Args)]
#[command(after_help = "\
Writes a base document, overlays, a pipeline, checks, settings, an approvers file and a GitHub Actions workflow. The password \
of the checks' user goes to .secrets/, which Git ignores. If one of these files exists, nothing is written. On a terminal, \
`init` asks for required values that are missing.

Examples:
  vaultyard init && vaultyard deliver
  vaultyard init --approver bob@example.com=bob.pub vault
  vaultyard init --platform gke --project my-project --region europe-west1 --domain example.com --email ops@example.com")]
pub(crate) struct Init {
    /// The directory, which is created if necessary
    #[arg(default_value = ".", value_name = "DIR")]
    pub(crate) directory: PathBuf,
    /// Where the environments run [default: the value of --target]
    #[arg(long, value_enum)]
    pub(crate) platform: Option<Platform>,
    /// The OpenBao version [default: the default of spec.servers.version]
    #[arg(long, value_name = "VERSION")]
    pub(crate) server_version: Option<String>,
    /// Require an approval for production, and list this person with the SSH public key in FILE; repeat for more
    /// [default: require none, and list Git's user]
    #[arg(long, value_name = "EMAIL=FILE")]
    pub(crate) approver: Vec<String>,
    /// Vaultyard's own image: REPOSITORY@sha256:DIGEST; optional on GKE
    #[arg(long, value_name = "IMAGE", help_heading = IMAGES)]
    pub(crate) image: Option<String>,
    /// The servers' image: REPOSITORY@sha256:DIGEST; optional on GKE
    #[arg(long, value_name = "IMAGE", help_heading = IMAGES)]
    pub(crate) server_image: Option<String>,
    /// The ID of the Google Cloud project
    #[arg(long, value_name = "ID", help_heading = GKE)]
    pub(crate) project: Option<String>,
    /// The region of the GKE cluster, the keys and the registry
    #[arg(long, help_heading = GKE)]
    pub(crate) region: Option<String>,
    /// The domain of a public Cloud DNS zone in the project; production is vault.ZONE
    #[arg(long, value_name = "ZONE", help_heading = GKE)]
    pub(crate) domain: Option<String>,
    /// The contact address for Let's Encrypt
    #[arg(long, value_name = "ADDRESS", help_heading = GKE)]
    pub(crate) email: Option<String>,
    /// The name of that zone in Cloud DNS, which limits Vaultyard's role to it [default: search the project]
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
