//! `vaultyard login`

use std::process::ExitCode;

use vaultyard_admin::AdminSession;
use vaultyard_daemon as local;
use vaultyard_daemon::state::LocalState;
use vaultyard_durable::{PRIVATE, replace};
use vaultyard_model::duration::Short;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system;

use crate::arguments::{Common, Target};
use crate::environment;
use crate::output;
use crate::shell::SameCluster;

/// The file in which `bao` and `vault` store their token.
const TOKEN_FILE: &str = ".vault-token";

pub(super) async fn run(common: &Common, print: bool) -> Result<ExitCode, Failure> {
    let AdminSession { login, host: place } = common.admin().log_in().await?;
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
        let known = (common.target == Target::Local)
            .then(|| local::state::known(common.state.as_deref()))
            .transpose()?;
        let is_ours = |address: &str| known.as_ref().is_none_or(|known| leads_to(known, address));
        let env = SameCluster::new(common, system::variable).command("env");
        for note in environment::overruled(system::variable, is_ours, &env) {
            eprintln!("Note: {note}");
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns whether an address refers to this cluster: its proxy, one of its servers or a host name in its zone.
fn leads_to(known: &LocalState, address: &str) -> bool {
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
