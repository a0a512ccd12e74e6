//! Records what a batch has written.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Run, order, request};
use crate::class::Class;
use crate::compare::{same, satisfies};
use crate::mounts::flatten;
use crate::plan::{Step, StepKind, Work, parents};
use crate::receipt::Receipt;
use crate::reference::{has_secret, references};
use crate::{Fields, Kind, Secrets, SettingsError};

/// Records what must be known even if this process dies right after a write: that a new item is ours, and what an
/// existing one was like.
pub(super) fn claim(Work { store, live, .. }: &mut Work, step: &Step, secrets: &Secrets) {
    let (item, mount) = (&step.item, live.mounts.accessor_of(&step.item.address));
    let previous = store
        .receipts
        .get(&item.address)
        .filter(|it| it.mount.is_none() || it.mount.as_deref() == mount);
    let mut receipt = match (step.operation, live.items.get(&item.address)) {
        (StepKind::Create, _) if step.is_first_write() && item.kind != Kind::Once => {
            let mut receipt = Receipt::pending(item, None);
            // If the item turns out to exist, it has these secrets or later ones.
            for (name, value) in item.fields.iter().filter(|it| has_secret(it.1)) {
                let hash = live
                    .resolve(item, value, secrets)
                    .map(|it| store.key.hash(&item.address, name, &it));
                receipt.sent.extend(hash.map(|it| (name.clone(), it)));
            }
            let taken = step.source.as_ref().filter(|it| !store.receipts.contains_key(it));
            match taken.and_then(|it| live.items.get(it)?.get_key_value("canonical_id")) {
                Some((name, owner)) => {
                    (receipt.adopted, receipt.original) =
                        (true, [(name.clone(), owner.clone())].into())
                }
                None => {
                    receipt.moved_from = step.source.clone().filter(|_| step.class != Class::Alias)
                }
            }
            receipt
        }
        (StepKind::Update | StepKind::Record, Some(fields)) if step.ending.is_none() => {
            let former = previous.map(|it| flatten(item.kind, &it.item.fields)).unwrap_or_default();
            let mut receipt = previous
                .cloned()
                .unwrap_or_else(|| Receipt { adopted: true, ..Receipt::pending(item, mount) });
            receipt.remember(item, step.class, fields, &former);
            receipt
        }
        _ => return,
    };
    if let Some(original) = &step.original {
        receipt.adopted = true;
        receipt.original.extend(original.clone());
    }
    if previous != Some(&receipt) {
        store.put(receipt);
    }
}

impl Run<'_> {
    /// Reads the written items back, and saves their receipts.
    pub(super) async fn record(&mut self, steps: &[Step]) -> Result<(), SettingsError> {
        let Work { live, store, .. } = &mut self.plan;
        let (gone, written): (Vec<_>, Vec<_>) = steps.iter().partition(|it| {
            it.ending.is_some() || matches!(it.operation, StepKind::Delete | StepKind::Forget)
        });
        gone.iter().for_each(|step| store.forget(&step.item.address));
        let gone = gone.iter().filter(|step| step.operation == StepKind::Delete);
        let gone: BTreeSet<_> = gone.map(|step| &step.item.address).collect();
        if !gone.is_empty() {
            let is_gone =
                |it: &&Receipt| parents(&it.item, &live.mounts).iter().any(|it| gone.contains(it));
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
            let (receipt, address) = (self.receipt(step, before.as_ref()), &step.item.address);
            if receipt.observed.is_none() && self.is_absent(step).await {
                self.failed.insert(
                    address.clone(),
                    "the server accepted the write, but the item does not exist".to_owned(),
                );
                self.outcome.changed -= 1;
                self.plan.store.forget(address);
                continue;
            }
            self.outcome.warnings.extend(
                receipt
                    .ignored
                    .iter()
                    .map(|it| format!("the server ignored the write of {it} in {address}")),
            );
            self.plan.store.put(receipt);
        }
        self.record_owners(steps).await?;
        self.plan.store.save(self.api).await
    }

    /// Returns whether an item that was not read back is missing, rather than at a path that can only be written.
    async fn is_absent(&self, step: &Step) -> bool {
        let Step { item, class, .. } = step;
        match (item.kind, class) {
            _ if !step.writes() || item.kind == Kind::Once => false,
            (Kind::Path, Class::Alias | Class::MfaMethod) => true,
            (Kind::Path, _) => matches!(self.api.read(&item.address).await, Ok(None)),
            _ => true,
        }
    }

    /// Updates the receipts of the roles and keys that were changed through a path below them, such as
    /// `role/NAME/policies`. That change is not drift.
    async fn record_owners(&mut self, steps: &[Step]) -> Result<(), SettingsError> {
        let Work { live, store, schemas, .. } = &mut self.plan;
        let below = steps.iter().filter(|it| {
            it.writes()
                && (matches!(it.class, Class::Dependent | Class::TransitKeyConfig)
                    || it.item.kind == Kind::Once)
        });
        let owners = below.filter_map(|it| {
            store.receipts.get(&it.item.address.sibling(it.item.address.path.rsplit_once('/')?.0))
        });
        let owners: Vec<_> = owners
            .filter(|it| !it.pending && !self.failed.contains_key(&it.item.address))
            .cloned()
            .collect();
        live.read(self.api, &Vec::from_iter(owners.iter().map(|it| &it.item))).await?;
        for mut receipt in owners {
            if let Some(fields) = live.items.get(&receipt.item.address) {
                let (schema, class) = (
                    schemas.fields(&receipt.item, &live.mounts),
                    Class::for_item(&receipt.item, &live.mounts),
                );
                receipt.observe(fields, &schema, class, &store.key);
                store.put(receipt);
            }
        }
        Ok(())
    }

    fn receipt(&self, step: &Step, before: Option<&Fields>) -> Receipt {
        let (Step { item, class, .. }, Work { live, store, schemas, .. }) = (step, &self.plan);
        let previous = store.receipts.get(&item.address);
        let (adopted, original, moved_from) = previous
            .map(|it| (it.adopted, it.original.clone(), it.moved_from.clone()))
            .unwrap_or_default();
        let mut receipt = Receipt {
            pending: false,
            adopted,
            original,
            moved_from,
            ..Receipt::pending(item, live.mounts.accessor_of(&item.address))
        };
        let resolve = |value: &Value| live.resolve(item, value, self.secrets).unwrap_or_default();
        let keys = item.fields.get("data").and_then(Value::as_object).into_iter().flatten();
        let keys: Fields = keys.map(|(key, it)| (format!("data.{key}"), it.clone())).collect();
        for (name, value) in
            item.fields.iter().chain(&keys).filter(|(_, value)| !references(value).is_empty())
        {
            receipt.sent.insert(name.clone(), store.key.hash(&item.address, name, &resolve(value)));
        }
        let Some(after) = live.items.get(&item.address) else { return receipt };
        let schema = schemas.fields(item, &live.mounts);
        receipt.observe(after, &schema, *class, &store.key);

        let declared = flatten(item.kind, &item.fields);
        let is_ignored = |(name, now): &(&String, &Value)| {
            let is_written = step.changed.contains(*name) || step.drifted.contains(*name);
            let wanted = declared
                .get(*name)
                .map(resolve)
                .or_else(|| step.payload.resets.get(*name).cloned());
            let wanted = wanted.filter(|_| *class != Class::Data);
            let is_wanted = wanted.is_none_or(|it| {
                satisfies(&it, now) || same(&it, now) || request::is_reset_of(&it, now)
            });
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
