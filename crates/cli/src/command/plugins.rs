//! `vaultyard plugins`

use std::process::ExitCode;

use vaultyard_admin::kubernetes::login::as_administrator;
use vaultyard_api::ListedPlugin;
use vaultyard_daemon as local;
use vaultyard_plan::plugins::Seen;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::reconcilers::plugins::observe;
use vaultyard_vault::{Client, Login};

use crate::arguments::{Common, Output, Target};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Output) -> Result<ExitCode, Failure> {
    let (document, servers, seen) = match common.target {
        Target::Local => {
            local::state::control(common.state.as_deref())?.status().await.map_err(failed)?;
            let known = local::state::known(common.state.as_deref())?;
            let (servers, leader) = (
                local::plugins::plugins_by_server(&known.layout, known.state.paths())?,
                local::login::log_in(&known).await?,
            );
            (known.document, servers, ask(&leader.client, leader.login).await?)
        }
        Target::Kubernetes => {
            let found = common.cluster().await?;
            let servers =
                vaultyard_admin::kubernetes::plugins::plugins_by_server(&found.api, &found.names)
                    .await?;
            (found.document().await?, servers, as_administrator(&found, ask).await??)
        }
    };
    let rows = ListedPlugin::all(&document.cluster.servers.plugins, &seen, &servers);
    output::print(arguments.output, &rows, |rows| show(rows))?;
    Ok(ExitCode::SUCCESS)
}

async fn ask(client: &Client, login: Login) -> Result<Seen, Failure> {
    let leader = client.with_token(&login.token);
    let seen = leader.revoke_after(observe(leader)).await;
    seen.map_err(failed)
}

fn show(rows: &[ListedPlugin]) -> String {
    if rows.is_empty() {
        return "No plugins are declared or registered.".to_owned();
    }
    let said = |is: Option<bool>| output::or_dash(is.map(|is| if is { "yes" } else { "no" }));
    let list = |all: &[String]| output::or_dash((!all.is_empty()).then(|| all.join(",")));
    let row = |it: &ListedPlugin| {
        vec![
            it.r#type.clone(),
            it.name.clone(),
            it.version.clone(),
            format!("{:.12}", it.sha256sum),
            said(Some(it.declared)),
            said(it.registered),
            list(&it.servers),
            list(&it.mounts),
        ]
    };
    let headings =
        ["TYPE", "NAME", "VERSION", "SHA256", "DECLARED", "REGISTERED", "SERVERS", "MOUNTS"];
    output::table(&headings, rows.iter().map(row).collect())
}
