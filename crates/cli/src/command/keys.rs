//! `vaultyard keys`

mod copy;
mod export;
mod take_over;
mod verify;

use std::process::ExitCode;

use vaultyard_keys::rekey::Wanted;
use vaultyard_runtime::failure::Failure;

use super::{with_cleanup, with_progress};
use crate::arguments::{Common, Keys};
use crate::output::keys::{NEW_SHARES, new_shares, rewrapped};
use crate::output::{self, ask, root_token};

const ADOPTION: &str = "This makes the cluster the owner of the key store, snapshot store and data bucket that its \
                        document specifies. Continue only if the cluster that owns them no longer exists.";

pub(super) async fn run(common: &Common, keys: &Keys) -> Result<ExitCode, Failure> {
    let admin = common.admin();
    let print = |text: &str| output::data(text.trim_end()).map(|()| ExitCode::SUCCESS);
    match keys {
        Keys::Verify { restore, output } => {
            let keys =
                with_progress(common, async |progress| admin.verify_keys(*restore, progress).await);
            verify::print(&keys.await?, output)
        }
        Keys::Export { shares, recipients, allow_threshold } => {
            export::run(&admin.load_keys().await?, *shares, recipients, *allow_threshold)
        }
        Keys::Rekey { shares, threshold, yes } => {
            admin.check_rekey().await?;
            ask::confirm(NEW_SHARES, &admin.cluster_name().await?, yes.as_deref(), 1)?;
            let split = Wanted { shares: *shares, threshold: *threshold };
            let new =
                with_cleanup(common, async |progress| admin.rekey(split, progress).await).await?;
            print(&new_shares(new.shares, new.threshold, new.recovery))
        }
        Keys::Rewrap => {
            let stored =
                with_cleanup(common, async |progress| admin.rewrap(progress).await).await?;
            print(&rewrapped(&stored.encryption))
        }
        Keys::Copy { file } => {
            let [from, to] = admin.key_stores(file).await?;
            copy::run(from, to, common.target).await
        }
        Keys::TakeOver(arguments) => take_over::run(common.target, arguments).await,
        Keys::Adopt { file, yes } => {
            let cluster = admin.plan_adoption(file.as_deref()).await?;
            ask::confirm(ADOPTION, cluster.name.as_str(), yes.as_deref(), 1)?;
            print(&admin.adopt_stores(&cluster).await?)
        }
        Keys::RepairLogin => admin.repair_login().await.and_then(|()| root_token::repaired(common)),
        Keys::GenerateRoot { yes } => {
            root_token::ask(&admin.status().await?.name, yes.as_deref())?;
            let show =
                |accessor: &str, token: &str| root_token::show(common, accessor, token).map(drop);
            admin.generate_root(&show).await.map(|()| ExitCode::SUCCESS)
        }
    }
}
