//! The arguments of `seal`, `unseal`, `pause` and `resume`.

use std::time::Duration;

use clap::Args;

/// Arguments of `seal`.
#[derive(Args)]
#[command(after_help = "\
Kills every server process, which removes the keys from memory, and lets none start again: not after a restart, and \
not with auto-unseal. No acknowledged write is lost. It needs no quorum, login or approval, and is logged.

Example:
  vaultyard seal --reason \"incident 4711: leaked administrator token\"")]
pub(crate) struct Seal {
    /// The reason, which `status` shows and the log records
    #[arg(long, value_name = "TEXT", value_parser = reason)]
    pub(crate) reason: String,
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
}

/// Arguments of `unseal`.
#[derive(Args)]
#[command(after_help = "\
All tokens that have not expired work again. In a protected environment, this needs an approved maintenance.

Examples:
  vaultyard unseal
  vaultyard unseal --restore 20261201T060000Z")]
pub(crate) struct Unseal {
    /// Replace all data with this snapshot before clients are let in
    #[arg(long, value_name = "SNAPSHOT")]
    pub(crate) restore: Option<String>,
    /// Skip the confirmation prompt by giving the cluster's name
    #[arg(long, value_name = "NAME")]
    pub(crate) yes: Option<String>,
}

/// Arguments of `pause`.
#[derive(Args)]
#[command(after_help = "\
Proxies, unsealing, certificate renewal and snapshots continue, and a server that exits is still restarted. It needs \
no approval, and is logged. Run it again to change the duration.

Example:
  vaultyard pause --for 1h --reason \"profiling vault-1\"")]
pub(crate) struct Pause {
    /// Resume automatically after this time [default: never]
    #[arg(long = "for", value_name = "DURATION", value_parser = duration)]
    pub(crate) duration: Option<Duration>,
    /// The reason, which `status` shows and the log records
    #[arg(long, value_name = "TEXT", value_parser = reason)]
    pub(crate) reason: Option<String>,
    /// Skip the confirmation prompt
    #[arg(long)]
    pub(crate) yes: bool,
}

/// Arguments of `resume`.
#[derive(Args)]
#[command(after_help = "\
Manual changes are reverted, and a pending rollout continues. It needs no approval, and is logged.

Example:
  vaultyard resume")]
pub(crate) struct Resume {
    /// Skip the confirmation prompt
    #[arg(long)]
    pub(crate) yes: bool,
}

/// The limit for a reason, in characters. It appears in every line of `why`.
const LONGEST_REASON: usize = 200;

fn reason(text: &str) -> Result<String, String> {
    let text = text.trim();
    if !(1..=LONGEST_REASON).contains(&text.chars().count()) || text.contains(char::is_control) {
        return Err(format!("the reason must be one line of 1 to {LONGEST_REASON} characters"));
    }
    Ok(text.to_owned())
}

fn duration(text: &str) -> Result<Duration, String> {
    let duration = super::duration(text)?;
    if duration.is_zero() { Err("the duration must not be zero".to_owned()) } else { Ok(duration) }
}
