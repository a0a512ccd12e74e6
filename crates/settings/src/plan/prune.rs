//! Plans the removal of managed items that are no longer declared.

use std::collections::{BTreeMap, BTreeSet};

use super::StepKind;
use super::decide::{Decisions, State, step};
use crate::class::Class;
use crate::mounts::Mounts;
use crate::{Address, Item, Kind};

impl State<'_> {
    pub(super) fn prune(&self, decisions: &mut Decisions) {
        let (receipts, live) = (&self.store.receipts, &self.live.items);
        let declared: BTreeSet<_> = self.settings.items.iter().map(|it| &it.address).collect();
        let spellings: BTreeMap<_, _> =
            declared.iter().map(|it| (it.to_string().to_lowercase(), *it)).collect();
        let is_former =
            |address: &Address| receipts.contains_key(address) && !declared.contains(address);
        let is_removed = |it: &Address| {
            !self.options.rollback && self.settings.remove.contains(it) && is_former(it)
        };
        let former = || receipts.values().map(|it| &it.item).filter(|it| is_former(&it.address));
        // The server cannot delete an OIDC assignment while a client uses it.
        let clients = former()
            .filter(|it| !is_removed(&it.address))
            .filter_map(|it| Some((it, live.get(&it.address)?.get("assignments")?.as_array()?)));
        let in_use: BTreeSet<_> = clients
            .flat_map(|(client, names)| {
                names.iter().filter_map(|it| {
                    Some(
                        client
                            .address
                            .sibling(format!("identity/oidc/assignment/{}", it.as_str()?)),
                    )
                })
            })
            .collect();

        for item @ Item { address, kind, .. } in former() {
            let (class, parents) =
                (Class::for_item(item, &self.live.mounts), parents(item, &self.live.mounts));
            let is_unreadable =
                self.receipt(item).is_some_and(|it| !it.pending && it.observed.is_none());
            let exists = live.contains_key(address) || is_unreadable;
            // Many backends ignore case, so the declared item can be this very object.
            let respelled = spellings.get(&address.to_string().to_lowercase());
            let is_respelled = respelled.is_some_and(|it| live.get(*it) == live.get(address));
            let is_stock = *kind == Kind::Policy && item.name() == "default";
            let operation = if *kind == Kind::Once {
                // The receipt stays, so that declaring the action again does not repeat it.
                (is_removed(address) || self.receipt(item).is_none()).then_some(StepKind::Forget)
            } else if !exists || is_stock || is_respelled {
                Some(StepKind::Forget)
            } else if parents.iter().any(is_removed) {
                // Everything else is deleted with its parent, and its receipt is dropped once that has succeeded.
                (*kind == Kind::Namespace).then_some(StepKind::Delete)
            } else if class.holds_data(*kind) {
                decisions.kept.extend((!is_removed(address)).then(|| address.clone()));
                is_removed(address).then_some(StepKind::Delete)
            } else {
                // The configuration of a mount that stays may decide how long its data is kept.
                let stays = class == Class::Configuration && parents.iter().any(is_former);
                (!stays && !in_use.contains(address)).then_some(StepKind::Delete)
            };
            decisions.steps.extend(operation.map(|operation| step(item, class, operation)));
        }
        for address in self.settings.remove.iter().filter(|it| !receipts.contains_key(it)) {
            let name = address.removal_name();
            decisions.warnings.push(format!(
                "`remove` names {name}, which is already deleted or was never declared; delete that entry"
            ));
        }
    }
}

/// Returns the addresses of the mount and the namespaces that contain an item.
pub(crate) fn parents(item: &Item, mounts: &Mounts) -> Vec<Address> {
    let mount =
        mounts.find(&item.address).map(|(path, ..)| match path.path.strip_prefix("auth/") {
            Some(name) => path.sibling(format!("{}{name}", Kind::AuthMethod.prefix())),
            None => path.sibling(format!("{}{}", Kind::Engine.prefix(), path.path)),
        });
    let (mut parents, mut namespace) = (Vec::from_iter(mount), item.address.namespace.as_str());
    while !namespace.is_empty() {
        let (parent, name) = namespace.rsplit_once('/').unwrap_or(("", namespace));
        parents.push(Address::new(parent, format!("{}{name}", Kind::Namespace.prefix())));
        namespace = parent;
    }
    parents
}
