//! The command line, as a description: parsing, help and completions come from it.

mod certificates;
mod delivery;
mod dns;
pub(crate) mod images;
mod keys;
mod snapshots;

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use vaultyard_daemon::address::Address;
use vaultyard_model::Version;

pub(crate) use certificates::{Certificates, CertificatesCommand};
pub(crate) use delivery::{
    Approve, Deliver, Environment, EnvironmentCommand, History, HistoryCommand, Maintenance,
    PipelineFile, Promote, Rollback,
};
pub(crate) use dns::{Dns, DnsCommand, DnsNaming, DnsOwnership, DnsPlan, DnsPolicy};
pub(crate) use keys::{Keys, TakeOver};
pub(crate) use snapshots::{Import, Snapshot};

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
  vaultyard up                     a three-server cluster on this machine, in the foreground
  vaultyard up -f vaultyard.yaml   the cluster that this file declares
  vaultyard status --watch         a picture of it that follows the truth
  eval \"$(vaultyard env)\"          BAO_ADDR, VAULT_ADDR and the rest, for this shell
  vaultyard login                  a token for one hour
  vaultyard run -- make test       a throw-away cluster around one command";

/// What every command takes.
#[derive(Args)]
pub(crate) struct Common {
    /// The state directory of a cluster on this machine [default: the platform's state
    /// directory, for example ~/.local/state/vaultyard]
    #[arg(long, global = true, env = "VAULTYARD_STATE", value_name = "DIR")]
    pub(crate) state: Option<PathBuf>,
    /// Where the cluster runs
    #[arg(long, global = true, env = "VAULTYARD_TARGET", value_enum, default_value_t = Target::Local)]
    pub(crate) target: Target,
    #[command(flatten)]
    pub(crate) kubernetes: Kubernetes,
    /// Print errors only
    #[arg(long, short, global = true)]
    pub(crate) quiet: bool,
    /// Print more details on standard error; repeat for more
    #[arg(long, short, global = true, action = clap::ArgAction::Count)]
    pub(crate) verbose: u8,
}

/// The commands.
#[derive(Subcommand)]
pub(crate) enum Command {
    /// Start the cluster, and keep it running
    #[command(after_help = "\
Stays in the foreground; Ctrl-C stops the servers in order, the leader last. A second Ctrl-C ends \
everything at once.

Examples:
  vaultyard up
  vaultyard up -f vaultyard.yaml --state ./state
  vaultyard up --address auto --detach")]
    Up(Up),
    /// Run a command with a temporary cluster
    #[command(after_help = "\
COMMAND finds BAO_ADDR, BAO_TOKEN, BAO_CACERT and the VAULT_* names of them in its environment. \
The exit code is COMMAND's.

Example:
  vaultyard run -- bao kv put secret/hello name=world")]
    Run(Run),
    /// Check whether `up` would work: document, program, addresses, state directory; on
    /// Kubernetes rights, objects, zones, volumes
    Check(Check),
    /// Show what `apply` would change
    #[command(after_help = "\
On Kubernetes every object is rehearsed by the API server (server-side dry run).

Examples:
  vaultyard plan -f vaultyard.yaml
  vaultyard plan --target kubernetes -f vaultyard.yaml
  vaultyard plan --target kubernetes -f vaultyard.yaml --output json
  vaultyard plan --target kubernetes -f vaultyard.yaml --detailed-exitcode || echo it differs")]
    Plan(Plan),
    /// Change the cluster to match the document, after showing the plan
    #[command(after_help = "\
On this machine a running `up` replaces one server after another, the leader last, and no request \
fails. A rollout that was frozen goes on.")]
    Apply(Apply),
    /// Upgrade the servers to another version, and write it into the document
    #[command(after_help = "\
Comments and layout of the file stay. Where no file is named and there is no vaultyard.yaml, the \
document that the cluster was brought up with is changed. On Kubernetes the image of that version is named \
too.

Examples:
  vaultyard upgrade --to 2.7.2 -f vaultyard.yaml
  vaultyard upgrade --to 2.7.2 --target kubernetes --image IMAGE@sha256:... --server-image IMAGE@sha256:...")]
    Upgrade(Upgrade),
    /// Go back to the document from before the last change, if that is safe
    Rollback(Rollback),
    /// Take what is written now through the environments of a pipeline
    Deliver(Deliver),
    /// Approve a release, signed with your SSH key
    Approve(Approve),
    /// Let an environment have a release
    Promote(Promote),
    /// Let people change a protected environment by hand, for an approved time
    Maintenance(Maintenance),
    /// What `deliver` does to the cluster of an environment
    #[command(hide = true)]
    Environment(Environment),
    /// Show what was done in the environments of a pipeline, and check that log
    History(History),
    /// Show the status of the cluster
    Status(Status),
    /// Explain why a server or the cluster is not healthy
    Why {
        /// A server, for example vault-1; all when left out
        server: Option<String>,
    },
    /// Print the servers' logs
    Logs {
        /// A server, for example vault-1; all when left out
        server: Option<String>,
        /// Follow the logs
        #[arg(long, short)]
        follow: bool,
        /// The number of lines to print from the end
        #[arg(long, default_value_t = 100, value_name = "LINES")]
        tail: usize,
    },
    /// Print environment variables for your shell (BAO_ADDR, VAULT_ADDR, ...)
    #[command(after_help = "\
On Kubernetes, where no Ingress or Gateway stands before the proxies, a process in the background \
carries a port of this machine to them until the shell's session ends.

Example:
  eval \"$(vaultyard env)\"")]
    Env {
        /// Set for the process in the background: the process whose end is its end
        #[arg(long, hide = true, value_name = "PID")]
        forward_for: Option<u32>,
    },
    /// Log in as the administrator, for one hour
    #[command(after_help = "\
The token is written where bao and vault look for it (~/.vault-token, mode 0600).

On Kubernetes it takes the right to create a token of the ServiceAccount NAME-administrator in the \
operations namespace.")]
    Login {
        /// Print the token instead of writing it
        #[arg(long)]
        print: bool,
    },
    /// Stop the cluster, and keep its data
    Down,
    /// Switch to a new Vaultyard program without stopping the servers
    #[command(after_help = "\
For a new version of Vaultyard itself: put its program in the place of the old one, then restart. The servers are not \
ended, and who asks meanwhile waits. On Kubernetes `up` with the new image does it.")]
    Restart,
    /// Give a server a new volume when its own is lost (Kubernetes)
    #[command(after_help = "\
For a node or a zone that is gone for good. It is refused unless a majority of the other servers has all data and leads on.

Example:
  vaultyard replace vault-2 --target kubernetes")]
    Replace {
        /// Its name
        #[arg(value_name = "SERVER")]
        server: String,
        /// Confirm with the cluster's name; without it you are asked
        #[arg(long, value_name = "NAME")]
        yes: Option<String>,
    },
    /// Delete the cluster; on this machine with its data and keys
    #[command(after_help = "\
On Kubernetes the servers' volumes and the unseal keys stay, unless --volumes and --keys ask for them.")]
    Destroy(Destroy),
    /// Check, export, rekey or copy the unseal keys; restore logins with them
    #[command(subcommand)]
    Keys(Keys),
    /// Take, list, verify, restore, import or delete snapshots
    #[command(subcommand)]
    Snapshot(Snapshot),
    /// List the certificates, and whether they are in use; replace the private CA
    Certificates(Certificates),
    /// List the DNS records; plan changes of a zone
    Dns(Dns),
    /// Copy images, list what they hold, and check them for known vulnerabilities
    #[command(subcommand)]
    Images(images::ImageCommand),
    /// List the plugins that are declared, registered and running
    Plugins(Output),
    /// List or fetch server programs
    Binaries(Binaries),
    /// Describe a field of the document
    #[command(
        after_help = "Examples:\n  vaultyard explain\n  vaultyard explain spec.keys.encryption.local"
    )]
    Explain {
        /// A path, for example spec.servers
        path: Option<String>,
        /// List all fields below it
        #[arg(long)]
        recursive: bool,
    },
    /// Print a systemd unit, or the objects for Kubernetes
    #[command(after_help = "\
Examples:
  vaultyard render -f /etc/vaultyard/vault.yaml
  vaultyard render --prerequisites terraform -f vaultyard.yaml
  vaultyard render --target kubernetes -f vaultyard.yaml > all.yaml

All clusters share the definition of VaultCluster, which comes first:
  vaultyard render --definition | kubectl apply --server-side -f -
  kubectl apply --server-side -f all.yaml")]
    Render(Render),
    /// Run one part of a cluster in its pod on Kubernetes
    #[command(subcommand, hide = true)]
    Controller(Controller),
    /// Print completions for a shell
    Completions {
        /// Which shell
        shell: Shell,
    },
    /// Write manual pages, for those who package it
    #[command(hide = true)]
    ManualPages {
        /// Where
        folder: PathBuf,
    },
    /// Names of the fault points of a test build
    #[cfg(feature = "fault-injection")]
    #[command(hide = true)]
    FaultPoints {
        /// Who comes by them
        #[arg(long, value_enum, default_value = "unsealers")]
        of: Steps,
    },
}

/// Whose steps have fault points.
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

/// What runs in a pod of its own.
#[derive(Clone, Copy, Subcommand)]
pub(crate) enum Controller {
    /// Put a server's files in place and end
    Prepare,
    /// Unseal the server of this pod, and keep it
    Unsealer,
    /// Make a root token of the server of this pod, and end
    GenerateRoot,
    /// Restore Vaultyard's own logins at the server of this pod, and exit
    RepairLogin,
    /// Take over the stores that another cluster owns, and exit
    Adopt,
    /// Print what clients have last read from the server of this pod, and end
    Reads,
    /// Keep a snapshot of another cluster, which comes by standard input, and end
    ReceiveSnapshot {
        /// How long it is
        #[arg(long)]
        bytes: u64,
    },
    /// Run temporary servers, into which the unsealer of this pod restores snapshots to prove them
    Prover,
    /// Pass requests on to the server that leads
    Proxy,
    /// Keep the certificates of a cluster
    Certificates,
    /// Keep the objects of a cluster, and its status
    Cluster,
    /// Check the images that run whenever there are new advisories
    Images,
}

/// Where a cluster runs.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Target {
    /// Real server processes on this machine.
    Local,
    /// Pods.
    Kubernetes,
}

/// The heading of what counts on Kubernetes alone.
const KUBERNETES: &str = "Kubernetes";

/// Which API server, and which of the clusters there.
#[derive(Args)]
pub(crate) struct Kubernetes {
    /// The kubeconfig [default: those in $KUBECONFIG, else ~/.kube/config]
    #[arg(long, global = true, value_name = "FILE", help_heading = KUBERNETES)]
    pub(crate) kubeconfig: Option<PathBuf>,
    /// The context within it [default: its current one]
    #[arg(long, global = true, value_name = "NAME", help_heading = KUBERNETES)]
    pub(crate) context: Option<String>,
    /// The namespace of the cluster [default: wherever there is one]
    #[arg(long, short, global = true, value_name = "NAME", help_heading = KUBERNETES)]
    pub(crate) namespace: Option<String>,
}

/// Which images run. Each by digest: what was approved is what runs.
#[derive(Args)]
pub(crate) struct Images {
    /// Vaultyard's own image: REPOSITORY@sha256:DIGEST
    #[arg(long, env = "VAULTYARD_IMAGE", value_name = "IMAGE", help_heading = KUBERNETES)]
    pub(crate) image: Option<String>,
    /// The servers' image: REPOSITORY@sha256:DIGEST
    #[arg(long, env = "VAULTYARD_SERVER_IMAGE", value_name = "IMAGE", help_heading = KUBERNETES)]
    pub(crate) server_image: Option<String>,
    #[command(flatten)]
    pub(crate) registries: images::Registries,
    #[command(flatten)]
    pub(crate) advisories: images::AdvisoryFolder,
}

/// The document and where it comes from.
#[derive(Args)]
pub(crate) struct Document {
    /// The file [default: ./vaultyard.yaml where there is one, else the built-in cluster]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// The first loopback address, for the proxy; the servers take those behind it. `auto` takes
    /// a free block [default: the last one, else 127.0.0.10]
    #[arg(long, value_name = "ADDRESS", value_parser = Address::parse)]
    pub(crate) address: Option<Address>,
}

/// Arguments of `check`.
#[derive(Args)]
pub(crate) struct Check {
    #[command(flatten)]
    pub(crate) document: Document,
    /// List what to change before production, each with the field to set
    #[arg(long)]
    pub(crate) production: bool,
}

/// Arguments of `up`.
#[derive(Args)]
pub(crate) struct Up {
    #[command(flatten)]
    pub(crate) document: Document,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Take over existing objects with the same names that others created
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) adopt: bool,
    /// Delete this ClusterRoleBinding when the cluster is ready: for a Job that has its rights by it
    #[arg(long, value_name = "NAME", help_heading = KUBERNETES)]
    pub(crate) delete_binding: Option<String>,
    /// Run in the background, and return when the cluster is ready
    #[arg(long)]
    pub(crate) detach: bool,
    /// Set by `--detach` for the process that goes on
    #[arg(long, hide = true, conflicts_with = "detach")]
    pub(crate) in_background: bool,
    /// How long to wait until the cluster is ready
    #[arg(long, default_value = "5m", value_name = "DURATION", value_parser = duration)]
    pub(crate) timeout: std::time::Duration,
}

/// Arguments of `plan`.
#[derive(Args)]
pub(crate) struct Plan {
    /// The file [default: ./vaultyard.yaml where there is one, else the built-in cluster]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Keep the plan in a file, for `vaultyard apply FILE`
    #[arg(long, value_name = "FILE")]
    pub(crate) out: Option<PathBuf>,
    /// Plan as if `--adopt` were given to `apply`
    #[arg(long)]
    pub(crate) adopt: bool,
    /// Exit with 3 if there are changes, and with 0 if there are none
    #[arg(long)]
    pub(crate) detailed_exitcode: bool,
    #[command(flatten)]
    pub(crate) output: Output,
}

impl Plan {
    /// How `plan` ends when something would change, or nothing would.
    pub(crate) fn exit_code(&self, changes: bool) -> ExitCode {
        if self.detailed_exitcode && changes { ExitCode::from(3) } else { ExitCode::SUCCESS }
    }
}

/// Arguments of `apply`.
#[derive(Args)]
pub(crate) struct Apply {
    /// A plan that `plan --out` has kept: exactly that is applied, without a question, or nothing if the cluster has changed since
    #[arg(conflicts_with_all = ["file", "adopt"])]
    pub(crate) plan: Option<PathBuf>,
    /// The file [default: ./vaultyard.yaml where there is one, else the built-in cluster]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Take over existing objects with the same names that others created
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
    /// The version, for example 2.7.2
    #[arg(long, value_name = "VERSION", value_parser = Version::new)]
    pub(crate) to: Version,
    #[command(flatten)]
    pub(crate) change: Change,
}

/// How a change of version is made.
#[derive(Args)]
pub(crate) struct Change {
    /// The file [default: ./vaultyard.yaml where there is one, else the document of the cluster]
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

/// What comes before another version.
#[derive(Args)]
pub(crate) struct BeforeVersion {
    /// Change the version without taking a snapshot first. You cannot go back then. Asks twice
    #[arg(long)]
    pub(crate) without_snapshot: bool,
}

/// Arguments of `render`.
#[derive(Args)]
pub(crate) struct Render {
    /// The file; on this machine, as it will lie there [default: the cluster that was last brought
    /// up, with its document at /etc/vaultyard/NAME.yaml]
    #[arg(long, short, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    /// Print a systemd unit for every cluster of this machine, vaultyard@.service: vaultyard@NAME
    /// runs the cluster that /etc/vaultyard/NAME.yaml declares
    #[arg(long, conflicts_with_all = ["file", "prerequisites", "definition"])]
    pub(crate) template: bool,
    #[command(flatten)]
    pub(crate) images: Images,
    /// Print what an administrator must create beforehand: buckets, keys and identities in a
    /// cloud; on Kubernetes the objects outside of namespaces
    #[arg(long, value_enum, value_name = "TOOL", help_heading = KUBERNETES)]
    pub(crate) prerequisites: Option<Tool>,
    /// Print the definition of `VaultCluster` and the roles for it. Apply it first, once for
    /// all clusters. Deleting the definition deletes every `VaultCluster`
    #[arg(long, conflicts_with_all = ["file", "prerequisites"], help_heading = KUBERNETES)]
    pub(crate) definition: bool,
}

/// What makes the things that must be there beforehand.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Tool {
    /// Commands of Google's own tool.
    Gcloud,
    /// A Terraform configuration.
    Terraform,
    /// Objects for kubectl, which only an administrator of Kubernetes may apply.
    Kubernetes,
}

/// Arguments of `destroy`.
#[derive(Args)]
pub(crate) struct Destroy {
    /// Confirm with the cluster's name; without it you are asked
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
    /// Also delete the servers' volumes
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) volumes: bool,
    /// Also delete the unseal keys and the certificate authority
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) keys: bool,
    /// Succeed if there is no cluster
    #[arg(long, help_heading = KUBERNETES)]
    pub(crate) ignore_not_found: bool,
}

/// Arguments of `run`.
#[derive(Args)]
pub(crate) struct Run {
    /// The file [default: the built-in cluster]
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
    /// Keep the status on screen until Ctrl-C
    #[arg(long, short)]
    pub(crate) watch: bool,
    /// An environment of a pipeline
    #[arg(long, value_name = "NAME")]
    pub(crate) environment: Option<String>,
    #[command(flatten)]
    pub(crate) pipeline: PipelineFile,
}

/// The form of what is printed.
#[derive(Args)]
pub(crate) struct Output {
    /// The output format
    #[arg(long, short, value_enum, default_value_t = Format::Table)]
    pub(crate) output: Format,
}

/// A form of output.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// For eyes.
    Table,
    /// For programs.
    Json,
    /// For programs and eyes.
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

/// What can be done with server programs.
#[derive(Subcommand)]
pub(crate) enum BinariesAction {
    /// Fetch a version into the state directory
    Fetch {
        /// The version, for example 2.7.2
        version: String,
    },
}

fn duration(text: &str) -> Result<std::time::Duration, String> {
    vaultyard_model::duration::parse(text).map_err(|error| error.to_string())
}

/// Reads the command line of this version; ends the program with exit code 2 when it is wrong.
pub(crate) fn read(version: &'static str) -> Arguments {
    let description = description().version(version);
    let description = without_empty_variables(description, &|name| std::env::var_os(name));
    Arguments::from_arg_matches(&description.get_matches()).unwrap_or_else(|error| error.exit())
}

/// The description, in which a variable of the environment that is empty counts as not set.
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

/// The description itself, for completions.
pub(crate) fn description() -> clap::Command {
    Arguments::command()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_description_is_sound() {
        description().debug_assert();
    }

    /// clap looks at this only where it is built with assertions, and takes one for the other elsewhere.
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
