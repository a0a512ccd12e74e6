//! The alternatives to deleting an item that is no longer declared.

use super::decide::{State, step};
use super::{Ending, Step, StepKind};
use crate::class::Class;
use crate::compare::{same, twin};
use crate::mounts::flatten;
use crate::reference::references;
use crate::schema::Schemas;
use crate::{Item, Kind};

impl State<'_> {
    /// Returns the step that gives an adopted item its original values, unless it has them.
    pub(super) fn restoration(&self, item: &Item, class: Class) -> Option<Step> {
        let (receipt, live) = (self.receipt(item)?, self.live.items.get(&item.address)?);
        let differs = |name: &str, then| {
            !live.get(name).or_else(|| live.get(&twin(name))).is_some_and(|now| same(then, now))
        };
        let changed = receipt
            .original
            .iter()
            .filter(|(name, then)| differs(name, then) && !name.starts_with("options."));
        let mut step = step(item, class, StepKind::Update);
        (step.changed, step.ending) =
            (changed.map(|it| it.0.clone()).collect(), Some(Ending::Restore));
        // Options of the request, such as `verify_connection`, are still needed.
        let is_option = |name: &String| {
            item.kind == Kind::Path
                && !live.contains_key(name)
                && !receipt.original.contains_key(name)
        };
        step.item.fields.retain(|name, value| is_option(name) && references(value).is_empty());
        (!step.changed.is_empty()).then_some(step)
    }

    /// Turns the deletion of a path that cannot be deleted into a reset. Returns the reason if that is impossible too.
    pub(super) fn instead_of_deletion(
        &self,
        step: &mut Step,
        schemas: &Schemas,
    ) -> Option<&'static str> {
        let (address, mounts) = (&step.item.address, &self.live.mounts);
        let endpoint =
            schemas.endpoint(&step.item, mounts).filter(|_| step.operation == StepKind::Delete)?;
        // Deleting a tuning path would disable a mount of that name.
        if endpoint.is_deletable && !address.path.ends_with("/tune") || step.class == Class::Alias {
            return None;
        }
        // These need their values: there is no default identity provider, password or role ID.
        let is_required = mounts
            .find(address)
            .is_some_and(|(_, it, _)| it.backend.starts_with("auth/") && it.backend != "auth/cert");
        // Resetting a minimum version would revive retired versions of the key.
        if is_required
            || step.class == Class::TransitKeyConfig
            || !self.live.items.contains_key(address)
        {
            return Some("it can be neither deleted nor reset, so it stays as it is");
        }
        step.changed =
            flatten(step.item.kind, &std::mem::take(&mut step.item.fields)).into_keys().collect();
        (step.operation, step.ending) = (StepKind::Update, Some(Ending::Reset));
        None
    }
}
