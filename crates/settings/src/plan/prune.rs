//! Plans the removal of managed items that are no longer declared.

use std::collections::{BTreeMap, BTreeSet};

use super::StepKind;
use super::decide::{Decisions, State, step};
use crate::class::Class;
use crate::mounts::Mounts;
use crate::observe::referents;
use crate::reference::has_secret;
use crate::{Address, Item, Kind, Settings};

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

        let external =
            if former().next().is_some() { external_names(self.settings) } else { BTreeSet::new() };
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
            let is_moved = self.moves.iter().any(|it| it.from == *address);
            let is_adopted = self.receipt(item).is_some_and(|it| it.adopted) && !is_moved;
            let is_alive =
                exists && !is_respelled && *kind != Kind::Once && !parents.iter().any(is_removed);
            let mut release = |reason: &str| {
                decisions.released.push(format!("{address}: {reason}"));
                Some(StepKind::Forget)
            };
            let operation = if is_alive
                && (is_stock || is_adopted && self.options.rollback)
                && !(is_stock && external.contains(&address.to_string().to_lowercase()))
            {
                let restoration = self.restoration(item, class);
                let operation = restoration
                    .is_none()
                    .then(|| release("it existed before, and stays as it is"))
                    .flatten();
                decisions.steps.extend(restoration);
                if class == Class::Data || item.fields.values().any(has_secret) {
                    decisions.warnings.push(format!("the secrets that {address} had before it was adopted are not recorded, and are not restored"));
                }
                operation
            } else if is_alive && is_handed_over(item, &self.live.mounts, &external, is_former) {
                release("it is managed elsewhere")
            } else if *kind == Kind::Once {
                // The receipt stays, so that declaring the action again does not repeat it.
                (is_removed(address) || self.receipt(item).is_none()).then_some(StepKind::Forget)
            } else if !exists || is_respelled {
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
                "`remove` names {name}, which is not deleted, because it is already gone or Vaultyard does not manage it; delete that entry"
            ));
        }
    }
}

/// Returns the external objects in lower case, because many backends ignore case.
pub(super) fn external_names(settings: &Settings) -> BTreeSet<String> {
    settings.external().iter().map(|it| it.to_string().to_lowercase()).collect()
}

/// Returns whether an item is external now, itself or as part of a mount, namespace, group, entity or role that was
/// managed until now.
pub(super) fn is_handed_over(
    item: &Item,
    mounts: &Mounts,
    external: &BTreeSet<String>,
    was_managed: impl Fn(&Address) -> bool,
) -> bool {
    let owner = match (item.kind, Class::for_item(item, mounts)) {
        (Kind::GroupAlias, _) | (_, Class::Alias) => referents(item).pop(),
        _ => item.address.path.rsplit_once('/').map(|it| item.address.sibling(it.0)),
    };
    let owners = parents(item, mounts).into_iter().chain(owner).filter(was_managed);
    owners.chain([item.address.clone()]).any(|it| external.contains(&it.to_string().to_lowercase()))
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
