//! `vaultyard environment --target kubernetes`

use std::path::Path;
use std::process::ExitCode;

use vaultyard_controllers::declared;
use vaultyard_installer::{install, protection, rehearsal};
use vaultyard_manifest::Target;
use vaultyard_model::Namespace;
use vaultyard_render::kubernetes::Names;
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::rehearsal::{copy_of, data};
use vaultyard_runtime::system::read_text;
use vaultyard_target_kubernetes::Api;

use super::{COPIED, leader, no_copy, no_leader};
use crate::arguments::{Common, Destroy, Environment, EnvironmentCommand};
use crate::command::up::kubernetes::{Wish, checked};
use crate::command::{check, destroy, login};
use crate::kubernetes::find_cluster::{self, Found};
use crate::kubernetes::{importing, in_unsealer};
use crate::output;

pub(crate) async fn run(common: &Common, arguments: &Environment) -> Result<ExitCode, Failure> {
    let document = check::kubernetes::document(&common.kubernetes, arguments.file.as_deref())?;
    let (api, names) = (find_cluster::api(&common.kubernetes).await?, Names::of(&document.cluster));
    let progress = output::progress(common.quiet);
    let found = |namespace: &Path| {
        let namespace = Namespace::new(&namespace.to_string_lossy()).map_err(bad_input)?;
        Ok::<_, Failure>(Found {
            api: api.clone(),
            names: Names::new(&document.cluster.name, &namespace),
        })
    };
    match &arguments.command {
        EnvironmentCommand::Permit { permit } => {
            protection::show(&api, &names, &read_text(permit)?).await?
        }
        EnvironmentCommand::Copy { original } => {
            copy(common, &document, &found(original)?, &progress).await?
        }
        EnvironmentCommand::Load { original } => load(names, &found(original)?, &progress).await?,
        EnvironmentCommand::Discard => discard(&api, &names, &document, &progress).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Copies the original in its current state. `wanted` is the document that is applied to the copy afterwards.
async fn copy(
    common: &Common,
    wanted: &Document,
    original: &Found,
    progress: &Progress,
) -> Result<(), Failure> {
    let Found { api, names } = original;
    rehearsal::claim(api, wanted).await?;
    rehearsal::copy_secrets(api, names, &wanted.cluster).await?;
    let Some(followed) = declared::followed(api, names).await.map_err(failed)? else {
        return Ok(());
    };
    let document = copy_of(&followed, wanted.cluster.namespace.as_str(), Target::Kubernetes)?;
    let archive = login::kubernetes::as_administrator(original, async |client, login| {
        data(client.with_token(&login.token), progress).await
    });
    let (archive, release) = (archive.await??, rehearsal::images(api, names).await?);
    let wish =
        Wish { document, release, adopt: false, snapshot: true, timeout: importing::PATIENCE };
    let cluster = &wish.document.cluster;
    rehearsal::copy_secrets(api, names, cluster).await?;
    let (_, objects) = checked(api, &wish, progress).await?;
    // An unsealer that finds keys and no data initialises nothing.
    rehearsal::copy_keys(api, &followed.cluster, cluster).await?;
    install::apply(api, cluster, &objects, false, progress).await?;
    importing::fill(common, api, &wish, archive, progress).await?;
    output::data(COPIED)
}

async fn load(copy: Names, original: &Found, progress: &Progress) -> Result<(), Failure> {
    let Found { api, names } = original;
    if !rehearsal::is_marked(api, &copy).await? {
        return Err(no_copy(copy.namespace()));
    }
    let status = original.written_status().await?;
    let leader = leader(&status).ok_or_else(no_leader)?;
    let reads = match in_unsealer::said(api, (names, leader), &["reads"], None).await {
        // Do not block the release that upgrades Vaultyard.
        Err(failure) if failure.message().contains("unrecognized subcommand") => {
            progress.done("no reads are replayed: the original runs an older Vaultyard");
            Vec::new()
        }
        said => serde_json::from_slice(said?.expose()).map_err(failed)?,
    };
    let copy = Found { api: api.clone(), names: copy };
    let load = login::kubernetes::as_administrator(&copy, async |client, login| {
        vaultyard_runtime::rehearsal::load(client.with_token(&login.token), reads).await
    });
    output::data(load.await??)
}

async fn discard(
    api: &Api,
    names: &Names,
    document: &Document,
    progress: &Progress,
) -> Result<(), Failure> {
    if !rehearsal::is_marked(api, names).await? {
        return Ok(());
    }
    let followed = declared::followed(api, names).await.map_err(failed)?;
    if followed.is_some_and(|it| !it.cluster.is_rehearsal()) {
        return Err(no_copy(names.namespace()));
    }
    let all = Destroy { yes: None, volumes: true, keys: true, ignore_not_found: true };
    destroy::kubernetes::remove(api, names, document, &all, progress).await?;
    rehearsal::give_up(api, names).await
}
