//! Finds and reverts changes made outside Vaultyard. The receipts suffice for both; no document is needed.

pub(crate) mod reader;

use jiff::Timestamp;

use crate::api::Api;
use crate::execute::execute;
use crate::lint::secrets::is_secret_field;
use crate::lock::Locked;
use crate::observe::Live;
use crate::plan::{Step, StepKind, plan_with};
use crate::receipt::{Receipt, Store};
use crate::schema::Schemas;
use crate::{Address, DriftMode, Options, Outcome, Secrets, Settings, SettingsError};

pub use crate::marker::{MARKER_PATH, Marker};
pub use reader::reader_token;

/// Returns the managed items that were changed or deleted outside Vaultyard. Writes nothing.
///
/// # Errors
/// Fails if the cluster cannot be read.
pub async fn find(reader: &dyn Api) -> Result<Vec<Address>, SettingsError> {
    let store = Store::load(reader).await?;
    let receipts = || store.receipts.values().filter(|it| it.observed.is_some());
    let items: Vec<_> = receipts().map(|receipt| &receipt.item).collect();
    let mut live = Live::new(&items);
    live.read_mounts(reader, &items).await?;
    live.read(reader, &items).await?;
    let has_drifted = |receipt: &&Receipt| {
        live.items
            .get(&receipt.item.address)
            .is_none_or(|it| !receipt.drifted(it, &store.key).is_empty())
    };
    Ok(receipts().filter(has_drifted).map(|receipt| receipt.item.address.clone()).collect())
}

/// Restores the items that have drifted. It does not recreate one that held data: an empty engine or a new key in its
/// place would hide the loss. Nor does it make a write that would undo or lose a secret.
///
/// # Errors
/// As for [`apply`](crate::apply).
pub async fn revert(
    admin: &dyn Api,
    secrets: &Secrets,
    now: Timestamp,
) -> Result<Outcome, SettingsError> {
    let admin = &Locked::acquire(admin).await?;
    admin
        .hold(async {
            // The writes of an interrupted apply are not drift.
            let marker = Marker::read(admin)
                .await?
                .filter(|it| it.mode == DriftMode::Enforce && !it.is_applying(now));
            let Some(marker) = marker else { return Ok(Outcome::default()) };
            let store = Store::load(admin).await?;
            let receipts = store.receipts.values().filter(|it| it.observed.is_some());
            let items = receipts.map(|receipt| receipt.item.clone()).collect();
            let settings = Settings { drift: DriftMode::Enforce, items, ..Settings::default() };
            let options = Options { rollback: true, ..Options::default() };
            let plan =
                Box::pin(plan_with(admin, store, Schemas::default(), &settings, secrets, options))
                    .await?;
            let Some(mut work) = plan.work else { return Ok(Outcome::default()) };
            work.steps.retain(|Step { item, class, operation, drifted, payload, .. }| {
                match operation {
                    StepKind::Update => {
                        !drifted.is_empty()
                            && payload.resent.is_empty()
                            && !payload.lost.iter().any(|it| is_secret_field(it))
                    }
                    StepKind::Create => {
                        !class.holds_data(item.kind)
                            && work.live.mounts.accessor_of(&item.address).is_some()
                    }
                    _ => false,
                }
            });
            work.is_unconfirmed = marker.is_unconfirmed;
            if work.steps.is_empty() {
                Ok(Outcome::default())
            } else {
                Box::pin(execute(admin, work, secrets, now)).await
            }
        })
        .await
}
