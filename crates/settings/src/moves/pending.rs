//! Finds the moves that remain to be made, and moves their receipts.

use std::collections::BTreeMap;

use super::AfterMoves;
use crate::api::Api;
use crate::observe::Live;
use crate::receipt::{Receipt, Store};
use crate::{Diagnostic, Diagnostics, Fields, Item, Move, Options, Settings, SettingsError};

/// Returns the moves that are still to be made, and moves the receipts in memory. A rollback reverses earlier moves.
pub(crate) async fn pending(
    api: &dyn Api,
    settings: &Settings,
    store: &mut Store,
    options: Options,
) -> Result<Vec<Move>, SettingsError> {
    let moved = store
        .receipts
        .values()
        .filter(|it| options.rollback && settings.item(&it.item.address).is_none());
    let reversed = moved
        .filter_map(|it| Some(Move { from: it.item.address.clone(), to: it.moved_from.clone()? }));
    let mut pending: Vec<Move> = Vec::new();
    // An item can move inside a mount that moves too.
    let mut declared = Vec::from_iter(settings.moved.iter().cloned());
    declared.sort_by_key(|it| it.mounts().is_none());
    for mut candidate in Vec::from_iter(declared.into_iter().chain(reversed)) {
        if !candidate.is_rename() && !options.rollback {
            let mut source = Item::at(candidate.from);
            pending.iter().for_each(|it| it.relocate(&mut source));
            candidate.from = source.address;
        }
        let Move { from, to } = &candidate;
        // No release has declared the former name of an item that was created manually.
        let adopted = store.receipts.get(from).filter(|it| {
            options.rollback
                && it.adopted
                && it.moved_from.as_ref() == Some(to)
                && candidate.is_rename()
        });
        let undeclared = adopted.map(|it| Item::new(to.clone(), it.item.kind, Fields::new()));
        let Some(item) = settings
            .item(to)
            .or(undeclared.as_ref())
            .filter(|_| pending.iter().all(|it| it.to != *to))
        else {
            continue;
        };
        let (source, mut live) =
            (Item::new(from.clone(), item.kind, Fields::new()), Live::default());
        let (view, target) =
            (AfterMoves { api, moves: &pending }, Item::new(to.clone(), item.kind, Fields::new()));
        live.read_mounts(&view, &[item]).await?;
        live.read(&view, &[&source, &target]).await?;
        let is_ours = |address| store.receipts.contains_key(address);
        match [from, to].map(|it| live.items.contains_key(it)) {
            // Once the move is made, something else can have the former name.
            [true, false] if is_ours(from) || !is_ours(to) => pending.push(candidate.clone()),
            [true, true] if !is_ours(to) && settings.item(to).is_some() => {
                let message = format!(
                    "cannot move {} to {}: both exist",
                    from.removal_name(),
                    to.removal_name()
                );
                return Err(Diagnostics(vec![
                    Diagnostic::new(&item.origin, message)
                        .hint("choose another name, or delete the entry in `moved`"),
                ])
                .into());
            }
            // It was interrupted, or made manually.
            [false, true] if is_ours(from) => {}
            _ => continue,
        }
        if !store.receipts.contains_key(from) {
            store.put(Receipt { adopted: true, ..Receipt::pending(&source, None) });
        }
        relocate_receipts(&candidate, store);
    }
    Ok(pending)
}

/// Moves the receipts of items whose names have changed only in case, where the server takes them for one object.
pub(crate) fn follow_spellings(settings: &Settings, live: &Live, store: &mut Store) {
    let is_new = |it: &&Item| {
        !store.receipts.contains_key(&it.address) && live.items.contains_key(&it.address)
    };
    let new: BTreeMap<_, _> = settings
        .items
        .iter()
        .filter(is_new)
        .map(|it| (it.address.to_string().to_lowercase(), &it.address))
        .collect();
    let respelled = store.receipts.iter().filter_map(|(from, receipt)| {
        let to = *new.get(&from.to_string().to_lowercase())?;
        (settings.item(from).is_none() && live.items.get(from) == live.items.get(to))
            .then(|| (to, receipt.clone()))
    });
    for (to, mut receipt) in Vec::from_iter(respelled) {
        store.forget(&receipt.item.address);
        let from = std::mem::replace(&mut receipt.item.address, to.clone());
        receipt.hashed_as.get_or_insert(from);
        store.put(receipt);
    }
}

fn relocate_receipts(step: &Move, store: &mut Store) {
    for (address, mut receipt) in store.receipts.clone() {
        step.relocate(&mut receipt.item);
        if receipt.item.address != address {
            store.forget(&address);
            receipt.hashed_as.get_or_insert(address.clone());
            receipt.moved_from = (address == step.from).then_some(address);
        }
        if store.receipts.get(&receipt.item.address) != Some(&receipt) {
            store.put(receipt);
        }
    }
}
