//! The definition of the command line, from which parsing, help and completions are derived.

mod certificates;
mod delivery;
mod dns;
mod help;
pub(crate) mod holds;
pub(crate) mod images;
mod init;
mod keys;
pub(crate) mod repair;
pub(crate) mod settings;
mod snapshots;
mod ui;

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use vaultyard_daemon::address::Address;
use vaultyard_model::Version;

pub(crate) use certificates::{Certificates, CertificatesCommand, Csr};
pub(crate) use delivery::{
    Approve, Deliver, History, HistoryCommand, Maintenance, Promote, Reject, Releases,
    ReleasesCommand, ResetApprovers, Rollback, Signature,
};
pub(crate) use dns::{Dns, DnsCommand, DnsNaming, DnsOwnership, DnsPlan, DnsPolicy};
pub(crate) use init::{Init, Platform};
pub(crate) use keys::{Keys, TakeOver};
pub(crate) use snapshots::{Import, Snapshot};
pub(crate) use ui::Ui;

/// Create an OpenBao or HashiCorp Vault cluster from one file, and keep it running
#[derive(Parser)]
#[command(name = "vaultyard", version, max_term_width = 100, after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    pub(crate) common: Common,
    #[command(subcommand)]
    pub(crate) command: Command,
}

const EXAMPLES: &str = "\
Examples:
  vaultyard up                     run a three-server cluster on this machine, in the foreground
  vaultyard up -f vaultyard.yaml   run the cluster declared in this file
  vaultyard status --watch         show a live view of the cluster
  eval \"$(vaultyard env)\"          set BAO_ADDR, VAULT_ADDR and related variables in this shell
  vaultyard login                  get an administrator token for one hour
  vaultyard run -- make test       run a command with a temporary cluster";

/// The default of `--pipeline`.
pub(crate) const PIPELINE: &str = "pipeline.yaml";

/// Options shared by all commands.
#[derive(Args)]
#[command(next_help_heading = "Global options")]
pub(crate) struct Common {
    /// The directory that `spec.settings` is relative to, if `--environment` has generated the document elsewhere.
    #[arg(skip)]
    pub(crate) base_directory: Option<PathBuf>,
    /// The state directory of a local cluster or a pipeline [default: the platform's state directory, for example
    /// ~/.local/state/vaultyard]
    #[arg(long, global = true, env = "VAULTYARD_STATE", value_name = "DIR")]
    pub(crate) state: Option<PathBuf>,
    /// The platform that the cluster runs on
    #[arg(long, global = true, env = "VAULTYARD_TARGET", value_enum, default_value_t = Target::Local)]
    pub(crate) target: Target,
    #[command(flatten)]
    pub(crate) kubernetes: Kubernetes,
    /// The pipeline environment to operate on; selects its cluster and its merged document
    #[arg(long, global = true, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    /// The pipeline file
    #[arg(long, global = true, value_name = "FILE", default_value = PIPELINE)]
    pub(crate) pipeline: PathBuf,
    /// Suppress progress and informational messages
    #[arg(long, short, global = true)]
    pub(crate) quiet: bool,
    /// Log more details on standard error during a local `up` or `run`; repeat to increase
    #[arg(long, short, global = true, action = clap::ArgAction::Count)]
    pub(crate) verbose: u8,
}

/// The commands.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Start the cluster, and keep it running
    #[command(after_help = "\
Runs in the foreground. Ctrl-C stops the servers in order, the leader last. A second Ctrl-C stops \
everything immediately.

Examples:
  vaultyard up
  vaultyard up -f vaultyard.yaml --state ./state
  vaultyard up --address auto --detach")]
    Up(Up),
    /// Run a command with a temporary cluster
    #[command(after_help = "\
COMMAND runs with BAO_ADDR, BAO_TOKEN, BAO_CACERT and their VAULT_* equivalents in its environment. \
Vaultyard exits with the exit code of COMMAND.

Example:
  vaultyard run -- bao kv put secret/hello name=world")]
    Run(Run),
    /// Run the preflight checks for `up`, without changing anything
    #[command(after_help = "\
Checks the document, the server binary, the addresses and the state directory. On Kubernetes, checks permissions, \
existing objects, zones and volumes.")]
    Check(Check),
    /// Show what `apply` would change
    #[command(after_help = "\
On Kubernetes, the API server validates every object in a server-side dry run.

Examples:
  vaultyard plan -f vaultyard.yaml
  vaultyard plan --target kubernetes -f vaultyard.yaml
  vaultyard plan --target kubernetes -f vaultyard.yaml --output json
  vaultyard plan --target kubernetes -f vaultyard.yaml --detailed-exitcode || echo changed")]
    Plan(Plan),
    /// Change the cluster to match the document, after showing the plan
    #[command(after_help = "\
On this machine, the running `up` replaces the servers one at a time, the leader last, without failing \
any request. If a rollout is frozen, `apply` resumes it.")]
    Apply(Apply),
    /// Upgrade the servers to another version, and update the document
    #[command(after_help = "\
Comments and layout in the file are preserved. Without --file or a vaultyard.yaml, the document \
that the cluster was started with is changed. On Kubernetes, also pass the new version's image with \
--server-image.

Examples:
  vaultyard upgrade --to 2.7.2 -f vaultyard.yaml
  vaultyard upgrade --to 2.7.2 --target kubernetes --image IMAGE@sha256:... --server-image IMAGE@sha256:...")]
    Upgrade(Upgrade),
    /// Roll back to the previous document or release
    Rollback(Rollback),
    /// Generate a repository with a pipeline, checks and settings
    Init(Init),
    /// Create a release from the current files and deploy it through the pipeline
    Deliver(Deliver),
    /// Show the release in each environment, and what the newest release is waiting for
    Releases(Releases),
    /// Approve a release by signing it with your SSH key
    Approve(Approve),
    /// Reject a release, and withdraw any approval that you gave it
    Reject(Reject),
    /// Promote a release to an environment
    Promote(Promote),
    /// Start an approved maintenance period, which allows manual changes to a protected environment
    Maintenance(Maintenance),
    /// Replace the approvers of an environment whose approvers have lost their keys
    ResetApprovers(ResetApprovers),
    /// Show or verify the deployment history of a pipeline's environments
    History(History),
    /// Show the status of the cluster
    Status(Status),
    /// Open a web console for the pipeline or the cluster
    Ui(Ui),
    /// Explain why a server or the cluster is not healthy
    Why {
        /// The server to diagnose, for example vault-1 [default: all]
        server: Option<String>,
    },
    /// Print the servers' logs
    #[command(after_help = "\
Examples:
  vaultyard logs vault-1 --follow
  vaultyard logs --audit --tail 1000 | jq 'select(.error)'")]
    Logs {
        /// The server whose logs to print, for example vault-1 [default: all]
        server: Option<String>,
        /// Print the audit log: the entries of all servers in order of time, one JSON object per line
        #[arg(long)]
        audit: bool,
        /// Stream new log lines until Ctrl-C
        #[arg(long, short)]
        follow: bool,
        /// The number of most recent lines to print
        #[arg(long, default_value_t = 100, value_name = "LINES")]
        tail: usize,
    },
    /// Seal all servers, and keep them sealed until `unseal`
    Seal(holds::Seal),
    /// Unseal the servers after `seal`
    Unseal(holds::Unseal),
    /// Suspend rollouts, drift correction and self-healing for manual work
    Pause(holds::Pause),
    /// Resume automation after `pause`
    Resume(holds::Resume),
    /// Archive the status, documents, versions, events, logs and metrics, excluding secrets
    #[command(after_help = "\
Works while the cluster is stopped, sealed or without quorum, and lists what it cannot collect. Prints the \
path of the archive, which only you can read.

Examples:
  vaultyard support-bundle
  vaultyard support-bundle --environment production --out incident.tar.gz")]
    SupportBundle {
        /// The file to create [default: vaultyard-support-TIME.tar.gz]
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
    },
    /// Print environment variables for your shell (BAO_ADDR, VAULT_ADDR, ...)
    #[command(after_help = "\
On Kubernetes, if the proxies have no Ingress or Gateway, a background process forwards a local port \
to them until the shell session ends.

Example:
  eval \"$(vaultyard env)\"")]
    Env {
        /// Internal: run as the background port forwarder until this process exits
        #[arg(long, hide = true, value_name = "PID")]
        forward_for: Option<u32>,
    },
    /// Log in as the administrator, with a token that is valid for one hour
    #[command(after_help = "\
The token is written to ~/.vault-token (mode 0600), where bao and vault read it.

On Kubernetes, this requires permission to create a token for the ServiceAccount NAME-administrator in the \
operations namespace.")]
    Login {
        /// Print the token instead of saving it to ~/.vault-token
        #[arg(long)]
        print: bool,
    },
    /// Stop the cluster, and keep its data
    Down {
        /// Stop all environments of the pipeline that run on this machine
        #[arg(long, conflicts_with = "environment")]
        all: bool,
    },
    /// Switch a local cluster to a new Vaultyard binary without stopping the servers
    #[command(after_help = "\
To upgrade Vaultyard itself, replace its binary and then run this command. The servers keep running, and new \
connections wait until the switch is complete. On Kubernetes, run `up` with the new image instead.")]
    Restart {
        /// Internal: the running `up` asks its successor whether it could start
        #[arg(long, hide = true)]
        check: bool,
    },
    /// Rebuild lost quorum from a surviving server
    Recover(repair::Recover),
    /// Delete the storage of one server, and rebuild it from the leader
    Replace(repair::Replace),
    /// Shrink the servers' raft files
    Compact(repair::Compact),
    /// Delete the cluster; for a local cluster, also delete its data and keys
    #[command(after_help = "\
On Kubernetes, the servers' volumes and the unseal keys are kept unless you pass --volumes and --keys.")]
    Destroy(Destroy),
    /// Manage the unseal keys, and recover access with them
    #[command(subcommand)]
    Keys(Keys),
    /// Take, list, verify, restore, import or delete snapshots
    #[command(subcommand)]
    Snapshot(Snapshot),
    /// List or renew the certificates, request a CA certificate, or rotate the private CA
    Certificates(Certificates),
    /// List the DNS records, preview zone changes, or approve deletions
    Dns(Dns),
    /// Mirror, inspect, scan and sign container images
    #[command(subcommand)]
    Images(images::ImageCommand),
    /// Manage policies, auth methods and secrets engines as code
    #[command(subcommand)]
    Settings(settings::SettingsCommand),
    /// List the plugins that are declared, registered and running
    Plugins(Output),
    /// List or download server binaries for a local cluster
    Binaries(Binaries),
    /// Show the documentation of a document field
    #[command(
        after_help = "Examples:\n  vaultyard explain\n  vaultyard explain spec.keys.encryption.local"
    )]
    Explain {
        /// The field path, for example spec.servers [default: the top-level fields]
        path: Option<String>,
        /// List all nested fields
        #[arg(long)]
        recursive: bool,
    },
    /// Print a systemd unit, Kubernetes manifests, cloud prerequisites, or monitoring files
    #[command(after_help = "\
Examples:
  vaultyard render -f /etc/vaultyard/vault.yaml
  vaultyard render --prerequisites terraform -f vaultyard.yaml
  vaultyard render --prerequisites terraform --cluster -f pipeline.yaml
  vaultyard render --target kubernetes -f vaultyard.yaml > all.yaml
  vaultyard render --monitoring rules > vaultyard-rules.yml

With a pipeline file, the cloud prerequisites cover all its environments; --environment selects one.

All clusters share the CRDs. Apply them first:
  vaultyard render --definition | kubectl apply --server-side -f -
  kubectl apply --server-side -f all.yaml")]
    Render(Render),
    /// Run a component of a cluster in its Kubernetes pod
    #[command(subcommand, hide = true)]
    Controller(Controller),
    /// Print a shell completion script
    Completions {
        /// The shell to generate the script for
        shell: Shell,
    },
    /// Write manual pages, for packagers
    #[command(hide = true)]
    ManualPages {
        /// The output directory
        folder: PathBuf,
    },
    /// List the fault points of a test build
    #[cfg(feature = "fault-injection")]
    #[command(hide = true)]
    FaultPoints {
        /// The procedure whose fault points to list
        #[arg(long, value_enum, default_value = "unsealers")]
        of: Steps,
    },
}

/// A procedure that has fault points.
#[cfg(feature = "fault-injection")]
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Steps {
    /// The unsealers of a new cluster
    Unsealers,
    /// A rekey
    Rekey,
    /// A rollout on this machine
    Rollout,
}

/// The commands that run inside pods.
#[derive(Subcommand)]
pub(crate) enum Controller {
    /// Install a server's files, and exit
    Prepare,
    /// Unseal and maintain the server in this pod
    Unsealer,
    /// Generate a root token on the server in this pod, and exit
    GenerateRoot,
    /// Restore Vaultyard's own auth method on the server in this pod, and exit
    RepairLogin,
    /// Take over the stores that another cluster owns, and exit
    Adopt,
    /// Print the most recent client reads from the server in this pod, and exit
    Reads,
    /// Print a page of the audit log of the server in this pod, and exit
    Audit {
        /// The position at which the page starts
        #[arg(long)]
        from: Option<vaultyard_audit::LogPosition>,
        /// The number of most recent entries to start with, if there is no position
        #[arg(long)]
        tail: usize,
    },
    /// Print the metrics of the server in this pod, and exit
    Metrics,
    /// Print the encrypted file of a snapshot, and exit
    DownloadSnapshot {
        /// The snapshot name
        name: String,
    },
    /// Store a downloaded snapshot from standard input, and exit
    UploadSnapshot {
        /// The size of the file
        bytes: u64,
    },
    /// Print the decrypted backup of the private CA, and exit
    CaBackup,
    /// Test the services of the document on standard input with this pod's identity, and exit
    Probe {
        /// The component of this pod
        component: String,
        /// The size of the document
        bytes: u64,
    },
    /// Store another cluster's snapshot from standard input, and exit
    ReceiveSnapshot {
        /// The size of the snapshot
        #[arg(long)]
        bytes: u64,
    },
    /// Run an isolated copy of a snapshot in this pod while standard input receives a heartbeat
    OpenSnapshot {
        /// The snapshot name
        name: String,
    },
    /// Run temporary servers for the restore tests of the unsealer in this pod
    Prover,
    /// Forward requests to the leader
    Proxy,
    /// Issue and renew the certificates of a cluster
    Certificates,
    /// Reconcile the objects and the status of a cluster
    Cluster,
    /// Scan the running images whenever there are new advisories
    Images,
}

/// Where a cluster runs.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Target {
    /// Server processes on this machine.
    Local,
    /// Pods on Kubernetes.
    Kubernetes,
}

/// The help heading for options that apply only to Kubernetes.
const KUBERNETES: &str = "Kubernetes";

/// Options that select the API server and the cluster.
#[derive(Args)]
pub(crate) struct Kubernetes {
    /// The kubeconfig file [default: $KUBECONFIG, else ~/.kube/config]
    #[arg(long, global = true, value_name = "FILE")]
    pub(crate) kubeconfig: Option<PathBuf>,
    /// The kubeconfig context [default: the current context]
    #[arg(long, global = true, value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// The namespace of the cluster [default: the document's namespace, or else search all namespaces]
    #[arg(long, short, global = true, value_name = "NAME")]
    pub(crate) namespace: Option<String>,
}

/// The images to run. They are pinned by digest, so that exactly the approved images run.
#[derive(Args)]
pub(crate) struct Images {
    /// The Vaultyard image, as REPOSITORY@sha256:DIGEST
    #[arg(long, env = "VAULTYARD_IMAGE", value_name = "IMAGE", help_heading = KUBERNETES)]
    pub(crate) image: Option<String>,
    /// The OpenBao or Vault image, as REPOSITORY@sha256:DIGEST
    #[arg(long, env = "VAULTYARD_SERVER_IMAGE", value_name = "IMAGE", help_heading = KUBERNETES)]
    pub(crate) server_image: Option<String>,
    #[command(flatten)]
    pub(crate) registries: images::Registries,
    #[command(flatten)]
    pub(crate) advisories: images::AdvisoryFolder,
}

/// Options that select the document.
#[derive(Args)]
pub(crate) struct Document {
    /// The cluster document [default: ./vaultyard.yaml, else a local cluster's last document, else the built-in one]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// The loopback address of a local cluster's proxy; the servers use the addresses after it. `auto` picks a free
    /// range [default: the last address used, else 127.0.0.10]
    #[arg(long, value_name = "ADDRESS", value_parser = Address::parse)]
    pub(crate) address: Option<Address>,
}

/// Arguments of `check`.
#[derive(Args)]
pub(crate) struct Check {
    #[command(flatten)]
    pub(crate) document: Document,
    /// List production readiness issues instead, with the fields that fix them
    #[arg(long)]
    pub(crate) production: bool,
    /// Test the buckets, key service, DNS zone, registry and scan API instead, with your identity and those of the pods.
    /// Before the first deployment, this creates the namespaces and ServiceAccounts, and runs temporary pods
    #[arg(long, conflicts_with = "production")]
    pub(crate) services: bool,
    #[command(flatten)]
    pub(crate) images: Images,
}

/// Arguments of `up`.
#[derive(Args)]
pub(crate) struct Up {
    /// Do not apply the settings files listed in spec.settings
    #[arg(long)]
    pub(crate) without_settings: bool,
    #[command(flatten)]
    pub(crate) document: Document,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Adopt existing Kubernetes objects that Vaultyard did not create
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) adopt: bool,
    /// Delete this ClusterRoleBinding once the cluster is ready, to drop an installer Job's permissions
    #[arg(long, value_name = "NAME", help_heading = KUBERNETES)]
    pub(crate) delete_binding: Option<String>,
    /// Run a local cluster in the background, and return when it is ready
    #[arg(long)]
    pub(crate) detach: bool,
    /// Internal: set by `--detach` on the background process
    #[arg(long, hide = true, conflicts_with = "detach")]
    pub(crate) in_background: bool,
    /// How long to wait until the cluster is ready
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    pub(crate) timeout: std::time::Duration,
}

/// Arguments of `plan`.
#[derive(Args)]
pub(crate) struct Plan {
    /// The cluster document [default: ./vaultyard.yaml, else a local cluster's last document, else the built-in one]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Save the plan to a file, for `vaultyard apply FILE`
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Show the plan for `apply --adopt`
    #[arg(long)]
    pub(crate) adopt: bool,
    /// Exit with 3 if there are changes, and with 0 if there are none
    #[arg(long)]
    pub(crate) detailed_exitcode: bool,
    #[command(flatten)]
    pub(crate) output: Output,
}

/// Returns the exit code of a plan: 3 if there are changes and `--detailed-exitcode` was given.
pub(crate) fn detailed_exit_code(signals_changes: bool) -> ExitCode {
    if signals_changes { ExitCode::from(3) } else { ExitCode::SUCCESS }
}

/// Arguments of `apply`.
#[derive(Args)]
pub(crate) struct Apply {
    /// A plan file from `plan --out`, to apply without confirmation; refused if the cluster has changed since
    #[arg(conflicts_with_all = ["file", "adopt"])]
    pub(crate) plan: Option<PathBuf>,
    /// The cluster document [default: ./vaultyard.yaml, else a local cluster's last document, else the built-in one]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Adopt existing Kubernetes objects that Vaultyard did not create
    #[arg(long)]
    pub(crate) adopt: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) snapshot: BeforeVersion,
    /// How long to wait until the cluster is ready
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    pub(crate) timeout: std::time::Duration,
}

/// Arguments of `upgrade`.
#[derive(Args)]
pub(crate) struct Upgrade {
    /// The server version to upgrade to, for example 2.7.2
    #[arg(long, value_name = "VERSION", value_parser = Version::new)]
    pub(crate) to: Version,
    #[command(flatten)]
    pub(crate) change: Change,
}

/// Options for changing the version.
#[derive(Args)]
pub(crate) struct Change {
    /// The document file to update [default: ./vaultyard.yaml if it exists, else only the cluster's stored document]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Do not ask for confirmation
    #[arg(long, short)]
    pub(crate) yes: bool,
    #[command(flatten)]
    pub(crate) snapshot: BeforeVersion,
    /// How long to wait until the cluster is ready
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    pub(crate) timeout: std::time::Duration,
}

/// Options for the snapshot before a version change.
#[derive(Args)]
pub(crate) struct BeforeVersion {
    /// Skip the snapshot before a version change. The change then cannot be undone, and needs a second confirmation
    #[arg(long)]
    pub(crate) without_snapshot: bool,
}

/// Arguments of `render`.
#[derive(Args)]
pub(crate) struct Render {
    /// The cluster document or pipeline file. A generated systemd unit refers to this path [default
    /// for systemd units: /etc/vaultyard/NAME.yaml, where NAME is the most recently started cluster]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// Print the systemd template unit vaultyard@.service: vaultyard@NAME runs the cluster declared
    /// in /etc/vaultyard/NAME.yaml
    #[arg(long, conflicts_with_all = ["file", "prerequisites", "definition"])]
    pub(crate) template: bool,
    /// Print a file for Prometheus or Grafana
    #[arg(long, value_enum, value_name = "KIND", conflicts_with_all = ["template", "prerequisites", "definition", "cluster"])]
    pub(crate) monitoring: Option<MonitoringFile>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Print the resources that an administrator must create first: cloud resources and roles, or cluster-scoped
    /// Kubernetes objects
    #[arg(long, value_enum, value_name = "TOOL", help_heading = KUBERNETES)]
    pub(crate) prerequisites: Option<Tool>,
    /// Include a regional GKE cluster and its network in the Google Cloud prerequisites
    #[arg(long, requires = "prerequisites", conflicts_with_all = ["template", "definition"], help_heading = KUBERNETES)]
    pub(crate) cluster: bool,
    /// Print the `VaultCluster` and `VaultSettings` CRDs and their RBAC roles, which all clusters share. Apply them
    /// first. Deleting a CRD deletes all its objects
    #[arg(long, conflicts_with_all = ["file", "prerequisites"], help_heading = KUBERNETES)]
    pub(crate) definition: bool,
    /// Also print the objects that the cluster controller manages: for review, or to migrate a synced file that has them
    #[arg(long, conflicts_with_all = ["template", "monitoring", "prerequisites", "definition"], help_heading = KUBERNETES)]
    pub(crate) with_workloads: bool,
}

/// A file for Prometheus or Grafana.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum MonitoringFile {
    /// Alerting rules for Prometheus.
    Rules,
    /// A dashboard for Grafana.
    Dashboard,
    /// A scrape configuration for Prometheus.
    Scrape,
}

/// The tool that creates the prerequisites.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Tool {
    /// Commands for the Google Cloud CLI.
    Gcloud,
    /// A Terraform module for Google Cloud, AWS or Azure.
    Terraform,
    /// Manifests for a Kubernetes administrator to apply with kubectl.
    Kubernetes,
}

/// Arguments of `destroy`.
#[derive(Args)]
pub(crate) struct Destroy {
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
    /// Also delete the servers' volumes
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) volumes: bool,
    /// Also delete the unseal keys and the certificate authority
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) keys: bool,
    /// Exit with 0 if the cluster does not exist
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) ignore_not_found: bool,
}

/// Arguments of `run`.
#[derive(Args)]
pub(crate) struct Run {
    /// The cluster document [default: the built-in one]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// How long to wait until the cluster is ready
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    pub(crate) timeout: std::time::Duration,
    /// The command and its arguments
    #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    pub(crate) command: Vec<OsString>,
}

/// Arguments of `status`.
#[derive(Args)]
pub(crate) struct Status {
    #[command(flatten)]
    pub(crate) output: Output,
    /// Show a live view of the status until Ctrl-C
    #[arg(long, short)]
    pub(crate) watch: bool,
}

/// The `--output` option.
#[derive(Args)]
pub(crate) struct Output {
    /// The output format
    #[arg(long, short, value_enum, default_value_t = Format::Table)]
    pub(crate) output: Format,
}

/// An output format.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Human-readable text.
    Table,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

/// Arguments of `binaries`.
#[derive(Args)]
pub(crate) struct Binaries {
    #[command(flatten)]
    pub(crate) output: Output,
    #[command(subcommand)]
    pub(crate) action: Option<BinariesAction>,
}

/// Subcommands of `binaries`.
#[derive(Subcommand)]
pub(crate) enum BinariesAction {
    /// Download an OpenBao binary into the state directory
    Fetch {
        /// The OpenBao version, for example 2.7.2
        version: String,
    },
}

fn duration(text: &str) -> Result<std::time::Duration, String> {
    vaultyard_model::duration::parse(text).map_err(|error| format!("it {error}"))
}

/// Parses the command line, and exits with code 2 if it is invalid. `version` is what `--version` prints.
pub(crate) fn read(version: &'static str) -> Arguments {
    let description = description().version(version);
    let description = without_empty_variables(description, &|name| std::env::var_os(name));
    Arguments::from_arg_matches(&description.get_matches()).unwrap_or_else(|error| error.exit())
}

/// Makes the command treat empty environment variables as unset.
fn without_empty_variables(
    command: clap::Command,
    variable: &dyn Fn(&OsStr) -> Option<OsString>,
) -> clap::Command {
    let is_empty = |name: &OsStr| variable(name).is_some_and(|value| value.is_empty());
    command
        .mut_args(|argument| match argument.get_env().is_some_and(is_empty) {
            true => argument.env(None::<&'static str>),
            false => argument,
        })
        .mut_subcommands(|command| without_empty_variables(command, variable))
}

/// Returns the definition of the command line.
pub(crate) fn description() -> clap::Command {
    help::grouped(Arguments::command())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_description_is_sound() {
        description().debug_assert();
    }

    /// clap checks this only in debug builds. In release builds it silently confuses the two arguments.
    #[test]
    fn no_two_arguments_of_a_command_have_one_id() {
        fn check(command: &clap::Command) {
            let mut ids: Vec<_> = command.get_arguments().map(clap::Arg::get_id).collect();
            let count = ids.len();
            ids.sort();
            ids.dedup();
            assert_eq!(ids.len(), count, "{}: {ids:?}", command.get_name());
            command.get_subcommands().for_each(check);
        }
        check(&description());
    }

    #[test]
    fn an_empty_variable_counts_as_not_set() {
        let variables = |value: &str| {
            let command = without_empty_variables(description(), &|_| Some(value.into()));
            let own = command.get_arguments().filter(|it| it.get_env().is_some()).count();
            let up = command.find_subcommand("up").unwrap();
            (own, up.get_arguments().filter(|it| it.get_env().is_some()).count())
        };
        assert_eq!(variables(""), (0, 0));
        assert_eq!(variables("local"), (2, 3));
    }
}
