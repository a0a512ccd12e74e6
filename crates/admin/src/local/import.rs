//! Creates a local cluster from another cluster's snapshot and keys.

use std::fs::File;
use std::path::Path;

use vaultyard_daemon::address::Address;
use vaultyard_daemon::handover::HandoverState;
use vaultyard_daemon::import;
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

use super::Local;

impl Local {
    /// Fails if an import with this document cannot succeed. Lets a caller fail before it asks for keys.
    pub async fn check_import(&self, document: &Document) -> Result<(), Failure> {
        let directory = self.directory()?;
        refuse_data(&directory)?;
        refuse_a_bucket(&document.cluster)?;
        restore_test::refuse_a_seal(&document.cluster)?;
        vaultyard_daemon::ownership::refuse_foreign(
            &document.cluster,
            &directory,
            &Progress::quiet(),
        )
        .await
    }

    /// Creates a cluster from a snapshot and its keys, without starting it. Returns the header of the stored keys.
    pub async fn import(
        &self,
        document: Document,
        address: Option<Address>,
        (archive, keys): (File, Keys),
        progress: &Progress,
    ) -> Result<Header, Failure> {
        let folder = &self.directory()?;
        refuse_data(folder)?;
        progress.say(format!("{} in {}", document.headline(), folder.display()));
        let mut stops = Stops::listen()?;
        let site = Site {
            folder,
            address,
            binaries: folder.join("binaries"),
            handover: HandoverState::default(),
            spawner: system::spawner().map_err(cannot("start", "a thread"))?,
        };
        let (prepared, _control) = prepare(document, site, progress).await?;
        import::run(&prepared, archive, keys, &mut stops, progress).await
    }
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
