//! Decides what to do for each item, from three states: declared, recorded in its receipt, and live.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Options, Payload, Step, StepKind};
use crate::class::Class;
use crate::compare::satisfies;
use crate::mounts::{flatten, writable};
use crate::observe::Live;
use crate::receipt::{Receipt, Store};
use crate::reference::has_secret;
use crate::{Address, Fields, Item, Kind, Move, Secrets, Settings};

/// The inputs of a plan.
pub(super) struct State<'a> {
    pub(super) settings: &'a Settings,
    pub(super) store: &'a Store,
    pub(super) live: &'a Live,
    pub(super) secrets: &'a Secrets,
    pub(super) options: Options,
    pub(super) moves: &'a [Move],
}

#[derive(Default)]
pub(super) struct Decisions {
    pub(super) steps: Vec<Step>,
    /// The undeclared items that are retained because they hold data.
    pub(super) kept: Vec<Address>,
    /// The undeclared items that stay as they are and are no longer managed, each with the reason.
    pub(super) released: Vec<String>,
    pub(super) warnings: Vec<String>,
}

impl State<'_> {
    pub(super) fn decide(&self) -> Decisions {
        let mut decisions = Decisions::default();
        for item in &self.settings.items {
            decisions.steps.extend(self.declared(item, &mut decisions.warnings));
        }
        self.prune(&mut decisions);
        decisions
    }

    /// Returns an item's receipt, unless its mount has been replaced since.
    pub(super) fn receipt(&self, item: &Item) -> Option<&Receipt> {
        let receipt = self.store.receipts.get(&item.address)?;
        let mount = self.live.mounts.accessor_of(&item.address);
        (receipt.item.kind == item.kind
            && receipt.mount.as_deref().is_none_or(|it| Some(it) == mount))
        .then_some(receipt)
    }

    fn declared(&self, item: &Item, warnings: &mut Vec<String>) -> Option<Step> {
        let (address, class) = (&item.address, Class::for_item(item, &self.live.mounts));
        let step = |operation| step(item, class, operation);
        let (receipt, live) = (self.receipt(item), self.live.items.get(address));
        if item.kind == Kind::Once {
            if receipt.is_some_and(|it| it.pending) {
                warnings.push(format!(
                    "{address} was interrupted, and is not repeated because it may have run; if it did not, run `bao write -f {address}`"
                ));
                return Some(step(StepKind::Record));
            }
            if receipt.is_some_and(|it| it.item.fields != item.fields) {
                warnings.push(format!(
                    "{address} has already run, so the change of its fields has no effect"
                ));
            }
            return receipt.is_none().then(|| step(StepKind::Create));
        }
        let step = match (receipt.filter(|it| !it.pending), live) {
            (Some(receipt), live) if live.is_some() || receipt.observed.is_none() => {
                let mut drifted =
                    live.map(|live| receipt.drifted(live, &self.store.key)).unwrap_or_default();
                // A role ID is read only while it is declared.
                drifted.retain(|it| it != "role_id" || item.fields.contains_key(it));
                let changed = self.changed(item, receipt);
                let ignored = receipt.ignored.difference(&changed);
                warnings.extend(ignored.map(|field| {
                    format!("the server ignored the last write of {field} in {address}")
                }));
                if changed.is_empty() && drifted.is_empty() {
                    return (*item != receipt.item).then(|| step(StepKind::Record));
                }
                // The document may only respell a value, or follow a manual change.
                let declared = flatten(item.kind, &item.fields);
                let has =
                    |name: &String| Some(self.has(item, declared.get(name)?, live?.get(name)?));
                if changed.union(&drifted).all(|name| has(name) == Some(true)) {
                    return Some(step(StepKind::Record));
                }
                Step { changed, drifted, ..step(StepKind::Update) }
            }
            (_, None) => {
                let is_lost = self.store.receipts.get(address).is_some_and(|it| !it.pending);
                let source =
                    self.moves.iter().find(|it| it.to == *address).map(|it| it.from.clone());
                Step { is_lost: is_lost && source.is_none(), source, ..step(StepKind::Create) }
            }
            (_, Some(live)) => {
                let changed = self.unsatisfied(item, class, live);
                let operation =
                    if changed.is_empty() { StepKind::Record } else { StepKind::Update };
                Step { changed, ..step(operation) }
            }
        };
        Some(step)
    }

    /// Returns the fields that were changed or removed since the last write.
    fn changed(&self, item: &Item, receipt: &Receipt) -> BTreeSet<String> {
        let mut changed = BTreeSet::new();
        if *item != receipt.item {
            changed = differing(
                &flatten(item.kind, &receipt.item.fields),
                &flatten(item.kind, &item.fields),
            );
        }
        // A reference can be renamed and keep its value, or get another value under the same name.
        for (name, value) in item.fields.iter().filter(|(name, _)| receipt.sent.contains_key(*name))
        {
            if self.was_sent(item, receipt, name, value) {
                changed.remove(name);
            } else {
                changed.insert(name.clone());
            }
        }
        changed
    }

    /// Returns whether a value with references resolves to what the last write sent in this field.
    pub(super) fn was_sent(
        &self,
        item: &Item,
        receipt: &Receipt,
        name: &str,
        value: &Value,
    ) -> bool {
        let hash = self
            .live
            .resolve(item, value, self.secrets)
            .map(|it| receipt.hash(&self.store.key, name, &it));
        hash.is_ok_and(|it| receipt.sent.get(name) == Some(&it))
    }

    fn has(&self, item: &Item, declared: &Value, live: &Value) -> bool {
        self.live.resolve(item, declared, self.secrets).is_ok_and(|it| satisfies(&it, live))
    }

    /// Returns the declared fields that may differ from those of an existing item without a receipt.
    fn unsatisfied(&self, item: &Item, class: Class, live: &Fields) -> BTreeSet<String> {
        let is_satisfied = |name: &str, value: &Value| match live.get(name) {
            Some(live) => self.has(item, value, live) || writable(name, live) == *value,
            // The field is not returned. Writing it would replace a key, or a password that may have been rotated.
            None => {
                class.is_immutable(item.kind, name)
                    || (class == Class::Connection && has_secret(value))
                    || self.receipt(item).is_some_and(|it| self.was_sent(item, it, name, value))
            }
        };
        let fields = flatten(item.kind, &item.fields).into_iter();
        fields.filter(|(name, value)| !is_satisfied(name, value)).map(|(name, _)| name).collect()
    }
}

pub(super) fn step(item: &Item, class: Class, operation: StepKind) -> Step {
    Step {
        item: item.clone(),
        class,
        operation,
        changed: BTreeSet::new(),
        drifted: BTreeSet::new(),
        is_lost: false,
        source: None,
        ending: None,
        original: None,
        payload: Payload::default(),
    }
}

/// Returns the names of the fields that differ.
pub(super) fn differing(before: &Fields, after: &Fields) -> BTreeSet<String> {
    before
        .keys()
        .chain(after.keys())
        .filter(|name| before.get(*name) != after.get(*name))
        .cloned()
        .collect()
}
