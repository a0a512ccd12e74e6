//! Compares two documents, without a cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::change::{created, deleted, field_changes, moved, updated};
use super::parents;
use super::prune::{external_names, is_handed_over};
use crate::access::{self, Dependents, Directory};
use crate::class::Class;
use crate::mounts::{Mounts, flatten};
use crate::{Change, Fields, Item, Kind, Settings, Summary};

/// Describes the difference between two documents, without a cluster.
pub fn preview(before: &Settings, after: &Settings) -> Summary {
    let (mut before, mut summary) = (before.clone(), Summary::default());
    let [old, new] = [&before, after].map(Directory::from);
    for step in after.moved.difference(&before.moved).filter(|it| it.is_rename()) {
        before.items.iter_mut().for_each(|item| step.relocate(item));
        summary.changes.push(moved(step));
    }
    let mounts = Mounts::declared(before.items.iter().chain(&after.items));
    let former: BTreeMap<_, _> = before.items.iter().map(|item| (&item.address, item)).collect();
    let (dependents, external) = (Dependents::new(&old, &new), external_names(after));
    let deleted = |item: &Item, class| Change {
        consequences: dependents.of_deletion(item),
        ..deleted(item, class, &mounts)
    };
    let mut items: Vec<_> = after.items.iter().collect();
    items.sort_by_cached_key(|item| Class::for_item(item, &mounts).stage(item));
    for item in items {
        let class = Class::for_item(item, &mounts);
        summary.changes.extend(match former.get(&item.address) {
            None => Some(created(item, class)),
            Some(former) if *former == item || item.kind == Kind::Once => None,
            Some(former) => {
                let (before, after) =
                    (flatten(item.kind, &former.fields), flatten(item.kind, &item.fields));
                Some(updated(item, field_changes(&before, &after)))
            }
        });
    }
    let declared: BTreeSet<_> = after.items.iter().map(|item| &item.address).collect();
    for item in
        before.items.iter().filter(|it| !declared.contains(&it.address) && it.kind != Kind::Once)
    {
        let class = Class::for_item(item, &mounts);
        if parents(item, &mounts).iter().any(|it| after.remove.contains(it)) {
            continue;
        }
        if is_handed_over(item, &mounts, &external, |it| former.contains_key(it)) {
            summary.released.push(format!("{}: it is managed elsewhere", item.address));
        } else if !class.holds_data(item.kind) {
            summary.changes.push(deleted(item, class));
        } else if !after.remove.contains(&item.address) {
            summary.kept.push(item.address.removal_name());
        }
    }
    // An item that holds data may have left the document in an earlier release.
    for address in after.remove.difference(&before.remove) {
        let item = former.get(address).map_or_else(
            || Item::new(address.clone(), Kind::Issuer, Fields::new()),
            |it| (*it).clone(),
        );
        let class = Class::for_item(&item, &mounts);
        let note = (!former.contains_key(address))
            .then(|| "only if an earlier release declared it".to_owned());
        summary
            .changes
            .extend(class.holds_data(item.kind).then(|| Change { note, ..deleted(&item, class) }));
    }
    summary.complete(access::changes(&old, &new), false)
}
