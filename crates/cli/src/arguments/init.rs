//! The arguments of `init`. They are plain strings, so that flags and answers to prompts share one validation.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

const IMAGES: &str = "Options for every platform but local";
const CLOUD: &str = "Options for gke, eks, aks and openshift";

/// Arguments of `init`.
#[derive(Args)]
#[command(after_help = "\
Writes a base document, overlays, a pipeline, checks, settings, an approvers file and a GitHub Actions workflow. \
The password that the checks log in with is written to .secrets/, which Git ignores. If any of these files exists, \
nothing is written. On a terminal, `init` prompts for missing required values.

Examples:
  vaultyard init && vaultyard deliver
  vaultyard init --approver bob@example.com=bob.pub vault
  vaultyard init --platform gke --project my-project --region europe-west1 --domain example.com --email ops@example.com
  vaultyard init --platform openshift --domain apps.example.com --image IMAGE --server-image IMAGE")]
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
    /// An S3-compatible bucket for production's keys, CA and snapshots and for the pipeline, as https://HOST/BUCKET
    /// (kubernetes, openshift)
    #[arg(long, value_name = "URL")]
    pub(crate) s3_bucket: Option<String>,
    /// The CA certificates of that bucket's endpoint [default: the system's]
    #[arg(long, value_name = "FILE", requires = "s3_bucket")]
    pub(crate) s3_ca: Option<PathBuf>,
    /// The domain of a public DNS zone, or of OpenShift's router; production gets the host name vault.ZONE
    #[arg(long, value_name = "ZONE", help_heading = CLOUD)]
    pub(crate) domain: Option<String>,
    /// The region of the Kubernetes cluster, the keys and the buckets (gke, eks)
    #[arg(long, help_heading = CLOUD)]
    pub(crate) region: Option<String>,
    /// The contact email address for Let's Encrypt (gke, aks)
    #[arg(long, value_name = "ADDRESS", help_heading = CLOUD)]
    pub(crate) email: Option<String>,
    /// The ID of the Google Cloud project (gke)
    #[arg(long, value_name = "ID", help_heading = CLOUD)]
    pub(crate) project: Option<String>,
    /// The name of the Cloud DNS managed zone for --domain; restricts Vaultyard's IAM role to that zone (gke) [default:
    /// search all zones in the project]
    #[arg(long, value_name = "NAME", help_heading = CLOUD)]
    pub(crate) managed_zone: Option<String>,
    /// The ID of the AWS account, which makes the bucket names unique (eks)
    #[arg(long, value_name = "ID", help_heading = CLOUD)]
    pub(crate) account: Option<String>,
    /// The ID of the Route 53 hosted zone for --domain (eks)
    #[arg(long, value_name = "ID", help_heading = CLOUD)]
    pub(crate) hosted_zone: Option<String>,
    /// The ID of the Azure subscription (aks)
    #[arg(long, value_name = "ID", help_heading = CLOUD)]
    pub(crate) subscription: Option<String>,
    /// The resource group of the AKS cluster and of the DNS zone (aks)
    #[arg(long, value_name = "NAME", help_heading = CLOUD)]
    pub(crate) resource_group: Option<String>,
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
    /// EKS, with AWS KMS, S3, Route 53 and an Application Load Balancer.
    Eks,
    /// AKS, with Key Vault, Blob Storage, Azure DNS, application routing and Let's Encrypt.
    Aks,
    /// OpenShift, with a re-encrypting Route and without cloud services.
    Openshift,
}
