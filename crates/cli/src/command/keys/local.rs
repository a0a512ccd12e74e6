//! `vaultyard keys` for a cluster on this machine

use std::process::ExitCode;

use vaultyard_daemon as local;
use vaultyard_keys::rekey::Wanted;
use vaultyard_runtime::failure::Failure;

use super::{adopt, copy, export, generate_root, rekey, rewrap, take_over, verify};
use crate::arguments::{Common, Keys, Target};
use crate::output::root_token;

pub(crate) async fn run(common: &Common, keys: &Keys) -> Result<ExitCode, Failure> {
    let state = async || local::keys::open_from_state(common.state.as_deref()).await;
    match keys {
        Keys::Verify { restore, output } => {
            let (known, key_storage) = state().await?;
            verify::run(common, &known, &key_storage, *restore, output).await
        }
        Keys::Export { shares, recipients, allow_threshold } => {
            let (known, key_storage) = state().await?;
            let keys = key_storage.load(&known.document.cluster.name).await?;
            export::run(&keys, *shares, recipients, *allow_threshold)
        }
        Keys::Rekey { shares, threshold, yes } => {
            let wanted = Wanted { shares: *shares, threshold: *threshold };
            rekey::run(common, wanted, yes.as_deref()).await
        }
        Keys::Rewrap => {
            let (known, key_storage) = state().await?;
            rewrap::run(&known, &key_storage).await
        }
        Keys::Copy { file } => {
            let (known, key_storage) = state().await?;
            let to = local::keys::store_of(&known, file).await?;
            let next = "Run `vaultyard down` and then `vaultyard up -f FILE` to use the new store.";
            copy::run(key_storage.store, to, next).await
        }
        Keys::TakeOver(left) => take_over::run(Target::Local, left).await,
        Keys::Adopt { file, yes } => {
            adopt::on_this_machine(common, file.as_deref(), yes.as_deref()).await
        }
        Keys::RepairLogin => {
            let (known, key_storage) = state().await?;
            local::repair::logins(&known, &key_storage).await?;
            root_token::repaired(common)
        }
        Keys::GenerateRoot { yes } => {
            let (known, key_storage) = state().await?;
            generate_root::run(common, &known, &key_storage, yes.as_deref()).await
        }
    }
}
