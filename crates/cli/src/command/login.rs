//! `vaultyard login`

pub(crate) mod kubernetes;

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::login::{LoggedIn, log_in};
use vaultyard_daemon::state::Known;
use vaultyard_durable::{PRIVATE, replace};
use vaultyard_model::Cluster;
use vaultyard_model::duration::Short;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system;
use vaultyard_vault::Login;

use crate::arguments::Common;
use crate::environment;
use crate::output;
use crate::shell::SameCluster;

/// The file in which `bao` and `vault` store their token.
const TOKEN_FILE: &str = ".vault-token";

/// Logs in to a cluster on this machine.
pub(super) async fn here(common: &Common, print: bool) -> Result<ExitCode, Failure> {
    let known = local::state::known(common.state.as_deref())?;
    refuse_a_copy(&known.document.cluster)?;
    let LoggedIn { login, server, .. } = log_in(&known).await?;
    show(common, print, &login, server.as_str(), Some(&known))
}

/// Logs in to a cluster on Kubernetes.
pub(super) async fn there(common: &Common, print: bool) -> Result<ExitCode, Failure> {
    let (login, place) = kubernetes::log_in(common).await?;
    show(common, print, &login, &place, None)
}

/// Refuses a login to a rehearsal copy, whose audit log is discarded with it.
fn refuse_a_copy(cluster: &Cluster) -> Result<(), Failure> {
    if !cluster.is_rehearsal() {
        return Ok(());
    }
    Err(Failure::text(Kind::Refused, "cannot log in: this cluster is a rehearsal copy"))
}

fn show(
    common: &Common,
    print: bool,
    login: &Login,
    place: &str,
    known: Option<&Known>,
) -> Result<ExitCode, Failure> {
    if print {
        output::data(login.token.expose_text().unwrap_or_default())?;
        return Ok(ExitCode::SUCCESS);
    }
    let home = system::home().ok_or_else(|| {
        Failure::text(Kind::BadInput, "cannot save the token: no home directory")
            .hint("print it with --print")
    })?;
    let file = home.join(TOKEN_FILE);
    replace(&file, login.token.expose(), PRIVATE).map_err(cannot("write", &file))?;
    if !common.quiet {
        eprintln!(
            "logged in to {place} as administrator for {}; the token is in {}",
            Short(login.lease),
            file.display()
        );
        let is_ours = |address: &str| known.is_none_or(|known| leads_to(known, address));
        let env = SameCluster::of(common, system::variable).command("env");
        for note in environment::overruled(system::variable, is_ours, &env) {
            eprintln!("Note: {note}");
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns whether an address refers to this cluster: its proxy, one of its servers or a host name in its zone.
fn leads_to(known: &Known, address: &str) -> bool {
    let Some(host) = host(address) else { return false };
    let layout = &known.layout;
    let all = layout.servers.iter().map(|place| place.api).chain([layout.proxy]);
    all.map(|it| it.to_string()).any(|own| own == host)
        || host.contains(known.document.cluster.dns.zone.as_str())
}

/// Returns the `HOST:PORT` of a URL.
fn host(address: &str) -> Option<&str> {
    address.strip_prefix("https://").map(|rest| rest.split('/').next().unwrap_or(rest))
}
