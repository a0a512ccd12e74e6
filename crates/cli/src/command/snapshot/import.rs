//! `vaultyard snapshot import`

use std::fs::File;
use std::path::Path;
use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_daemon::address::Address;
use vaultyard_daemon::import;
use vaultyard_daemon::inheritance::Inheritance;
use vaultyard_daemon::prepare::{Site, prepare};
use vaultyard_keys::envelope::{Header, Keys};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::restore_test;
use vaultyard_runtime::snapshots::refuse_a_bucket;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self};
use vaultyard_target_local::StateDirectory;

use crate::arguments::{Common, Import};
use crate::command::up::detach;
use crate::command::wait;
use crate::{foreign_snapshot, output};

pub(super) fn run(common: &Common, arguments: &Import) -> Result<ExitCode, Failure> {
    wait(import(common, arguments))?;
    detach::run(common, detach::up(common, arguments.document.file.as_deref()))
}

async fn import(common: &Common, arguments: &Import) -> Result<(), Failure> {
    let folder = local::state::folder(common.state.as_deref())?;
    refuse_data(&folder)?;
    let document = local::document::find(arguments.document.file.as_deref(), &folder)?;
    let cluster = &document.cluster;
    refuse_a_bucket(cluster)?;
    restore_test::refuse_a_seal(cluster)?;
    local::ownership::refuse_foreign(cluster, &folder).await?;
    let archive = foreign_snapshot::whole(&arguments.snapshot)?;
    let keys = foreign_snapshot::keys(arguments, cluster)?;

    let progress = output::progress(common.quiet);
    let header =
        create(document, (&folder, arguments.document.address), (archive, keys), &progress).await?;
    progress.say(format!(
        "Imported the data of {} and stored {} shares, of which {} unseal a server.",
        arguments.snapshot.display(),
        header.shares,
        header.threshold
    ));
    Ok(())
}

/// Creates a cluster with this data in the state directory, without starting it.
pub(crate) async fn create(
    document: Document,
    (folder, address): (&Path, Option<Address>),
    (archive, keys): (File, Keys),
    progress: &Progress,
) -> Result<Header, Failure> {
    progress.say(format!("{} in {}", document.headline(), folder.display()));
    let mut stops = Stops::listen()?;
    let site = Site {
        folder,
        address,
        binaries: folder.join("binaries"),
        inheritance: Inheritance::default(),
        spawner: system::spawner().map_err(cannot("start", "a thread"))?,
    };
    let (prepared, _control) = prepare(document, site, progress).await?;
    let done = import::run(&prepared, archive, keys, &mut stops, progress).await;
    progress.end();
    done
}

/// Refuses to overwrite the data of an existing cluster.
fn refuse_data(folder: &Path) -> Result<(), Failure> {
    let Ok(state) = StateDirectory::open(folder) else { return Ok(()) };
    let (paths, first) = (state.paths(), state.cluster().server(0));
    // An interrupted import leaves its working directory behind.
    if !paths.server(&first).data().join("vault.db").exists() || paths.recovery().exists() {
        return Ok(());
    }
    let what = format!("the cluster {} in {} already has data", state.cluster(), folder.display());
    Err(Failure::text(Kind::BadInput, what).hint(
        "an import creates a new cluster: choose another directory with --state DIR, and free addresses with --address \
         auto; nothing was changed",
    ))
}
