//! The arguments of `recover`, `replace` and `compact`.

use clap::Args;

#[derive(Debug, Args)]
#[command(after_help = "\
Use this when `status` reports that quorum is lost and the missing servers cannot return. It copies the data of the \
survivor, fences the other servers, and restarts the survivor as the only voter. The others then join it. Writes that \
the survivor has not received are lost. If the command is interrupted, run it again.

Examples:
  vaultyard recover
  vaultyard recover --from vault-1 --yes vault")]
pub(crate) struct Recover {
    /// The server whose data to keep [default: the unsealed server with the newest data]
    #[arg(long, value_name = "SERVER")]
    pub(crate) from: Option<String>,
    /// Do not copy the survivor's data first, for example because its disk is too full
    #[arg(long)]
    pub(crate) without_copy: bool,
    /// Recover nothing, and delete the data that earlier recoveries have set aside
    #[arg(long, conflicts_with_all = ["from", "without_copy"])]
    pub(crate) delete_copies: bool,
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Use this when a server's storage is damaged, or its node or zone is permanently lost. The other servers must have \
quorum. A leader first hands over. On Kubernetes, the server gets a new volume.

Example:
  vaultyard replace vault-2")]
pub(crate) struct Replace {
    /// The server to replace
    #[arg(value_name = "SERVER")]
    pub(crate) server: String,
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Raft's files do not shrink when data is deleted. This command rebuilds one server at a time from the leader, without \
a failed request. It requires at least three healthy servers. If it is interrupted, run it again.

Example:
  vaultyard compact")]
pub(crate) struct Compact {
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
}
