//! Records what a batch has written.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Run, order, request};
use crate::compare::{same, satisfies};
use crate::mounts::flatten;
use crate::plan::{Step, StepKind, parents};
use crate::receipt::Receipt;
use crate::reference::references;
use crate::{Fields, Kind, Plan, SettingsError};

impl Run<'_> {
    /// Reads the written items back, and saves their receipts.
    pub(super) async fn record(&mut self, steps: &[Step]) -> Result<(), SettingsError> {
        let Plan { live, store, .. } = &mut self.plan;
        let (gone, written): (Vec<_>, Vec<_>) = steps
            .iter()
            .partition(|it| matches!(it.operation, StepKind::Delete | StepKind::Forget));
        let gone: BTreeSet<_> = gone.iter().map(|step| &step.item.address).collect();
        if !gone.is_empty() {
            let is_gone = |it: &&Receipt| {
                gone.contains(&it.item.address)
                    || parents(&it.item, &live.mounts).iter().any(|it| gone.contains(it))
            };
            let addresses: Vec<_> =
                store.receipts.values().filter(is_gone).map(|it| it.item.address.clone()).collect();
            addresses.iter().for_each(|address| store.forget(address));
        }
        let items: Vec<_> = written.iter().map(|step| &step.item).collect();
        let before: Vec<_> =
            items.iter().map(|item| live.items.get(&item.address).cloned()).collect();
        let namespaces = items.iter().filter(|it| it.kind == Kind::Namespace);
        let inner: Vec<_> = namespaces.map(|it| order::inside(it)).collect();
        let with_mounts: Vec<_> =
            items.iter().copied().filter(|it| it.mount_path().is_some()).chain(&inner).collect();
        live.read_mounts(self.api, &with_mounts).await?;
        live.read(self.api, &items).await?;
        for (step, before) in written.into_iter().zip(before) {
            let receipt = self.receipt(step, before.as_ref());
            let address = &step.item.address;
            self.outcome.warnings.extend(
                receipt
                    .ignored
                    .iter()
                    .map(|it| format!("the server ignored the write of {it} in {address}")),
            );
            self.plan.store.put(receipt);
        }
        self.plan.store.save(self.api).await
    }

    fn receipt(&self, step: &Step, before: Option<&Fields>) -> Receipt {
        let (Step { item, class, .. }, Plan { live, store, schemas, .. }) = (step, &self.plan);
        let mut receipt = Receipt {
            pending: false,
            ..Receipt::pending(item, live.mounts.accessor_of(&item.address))
        };
        let resolve = |value: &Value| live.resolve(item, value, self.secrets).unwrap_or_default();
        for (name, value) in item.fields.iter().filter(|(_, value)| !references(value).is_empty()) {
            receipt.sent.insert(name.clone(), store.key.hash(&item.address, name, &resolve(value)));
        }
        let Some(after) = live.items.get(&item.address) else { return receipt };
        let schema = schemas.fields(item, &live.mounts);
        receipt.observe(after, &schema, *class, &store.key);

        let declared = flatten(item.kind, &item.fields);
        let previous = store.receipts.get(&item.address);
        let is_ignored = |(name, now): &(&String, &Value)| {
            let is_written = step.changed.contains(*name) || step.drifted.contains(*name);
            let restored = previous
                .and_then(|it| it.observed.as_ref()?.get(*name))
                .filter(|_| !step.changed.contains(*name));
            let wanted = declared
                .get(*name)
                .map(resolve)
                .or_else(|| restored.or(schema.get(*name)).cloned());
            let is_wanted =
                wanted.is_none_or(|it| satisfies(&it, now) || request::is_reset_of(&it, now));
            match before {
                Some(before) if is_written => {
                    !is_wanted && before.get(*name).is_some_and(|it| same(it, now))
                }
                Some(_) => !is_wanted && previous.is_some_and(|it| it.ignored.contains(*name)),
                // Strings and lists are respelled in too many ways to tell.
                None => {
                    !is_wanted
                        && declared.contains_key(*name)
                        && (now.is_boolean() || now.is_number())
                }
            }
        };
        receipt.ignored = after.iter().filter(is_ignored).map(|(name, _)| name.clone()).collect();
        receipt
    }
}
