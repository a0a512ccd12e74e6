//! Builds human-readable descriptions of steps. They never contain secrets.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::change::{created, deleted, moved, updated};
use super::decide::{Decisions, State};
use super::{Ending, Step, StepKind};
use crate::access::{self, Dependents, Directory};
use crate::class::Class;
use crate::lint::secrets::{is_literal_secret, is_secret_field};
use crate::mounts::flatten;
use crate::receipt::is_sensitive;
use crate::summary::{Action, Change, FieldChange};
use crate::{Kind, Summary};

const SENSITIVE: &str = "(sensitive)";

pub(super) fn summary(
    state: &State<'_>,
    decisions: &Decisions,
    before: &Directory,
    after: &Directory,
    is_resumed: bool,
) -> Summary {
    let is_adopted =
        |step: &&Step| step.operation == StepKind::Record && state.receipt(&step.item).is_none();
    let mut summary = Summary {
        changes: state.moves.iter().filter(|it| it.is_rename()).map(moved).collect(),
        adopted: decisions.steps.iter().filter(is_adopted).count(),
        kept: decisions.kept.iter().map(|it| it.removal_name()).collect(),
        released: decisions.released.clone(),
        warnings: decisions.warnings.clone(),
        ..Summary::default()
    };
    let mut access = access::Comparison::default();
    for Step { item, .. } in decisions.steps.iter().filter(|it| it.operation == StepKind::Delete) {
        let prefix = match item.kind {
            Kind::Engine => "",
            Kind::AuthMethod => "auth/",
            _ => continue,
        };
        let accessor = state
            .live
            .mounts
            .accessor_of(&item.address.sibling(format!("{prefix}{}/config", item.name())));
        summary
            .effects
            .mounts
            .extend(accessor.map(|it| {
                (format!("another mount at {} is deleted", item.address), it.to_owned())
            }));
    }
    let mut steps: Vec<_> = decisions.steps.iter().filter(|it| it.writes()).collect();
    if !steps.is_empty() {
        steps.sort_by_key(|step| step.class.stage(&step.item));
        let dependents = Dependents::new(before, after);
        summary.changes.extend(steps.into_iter().map(|step| describe(state, step, &dependents)));
        access = access::changes(before, after);
    }
    for step in state.moves.iter().filter(|it| it.from.path.starts_with(Kind::Engine.prefix())) {
        access.changes.extend(access::moved(step, before, after));
    }
    summary.complete(access, is_resumed)
}

fn describe(state: &State<'_>, step: &Step, dependents: &Dependents<'_>) -> Change {
    let Step { item, class, payload, .. } = step;
    let mut change = match step.operation {
        StepKind::Create => created(item, *class),
        StepKind::Delete => Change {
            consequences: dependents.of_deletion(item),
            ..deleted(item, *class, &state.live.mounts)
        },
        _ => updated(item, fields(state, step)),
    };
    change.drift = !step.drifted.is_empty() || step.is_lost;
    change.note = note(state, step).map(str::to_owned);
    change.from = step.source.as_ref().map(ToString::to_string);
    if step.operation == StepKind::Create {
        let restored = |(name, it): (&String, &Value)| FieldChange {
            name: name.clone(),
            before: None,
            after: Some(it.clone()),
        };
        change.fields.extend(payload.resets.iter().map(restored));
        let copied = |name: &String| FieldChange {
            name: name.clone(),
            before: None,
            after: live_value(state, step, name),
        };
        change.fields.extend(payload.carried.iter().map(copied));
    }
    if step.ending == Some(Ending::Reset) {
        change.action = Action::Delete;
    }
    if *class == Class::Alias && step.source.is_some() {
        change.consequences.push("the policies, groups, metadata and MFA enrolments of its former entity no longer apply to it".to_owned());
    }
    for name in &payload.resent {
        change.consequences.push(format!("{name} is sent again, because a write replaces the whole object; this undoes any rotation"));
    }
    for name in payload.lost.iter().filter(|it| is_secret_field(it)) {
        change.consequences.push(format!("{name} is lost, because the server neither keeps nor returns it; declare it as $(secret NAME)"));
    }
    if step.operation == StepKind::Update && change.fields.iter().any(limits_versions) {
        change
            .irreversible
            .get_or_insert("deletes any versions of secrets beyond the new limit".to_owned());
    }
    if payload.is_write_only {
        change.irreversible.get_or_insert(
            "may be an action, because the server can neither read nor delete it".to_owned(),
        );
    }
    let overwritten =
        change.fields.iter().filter(|it| it.before.as_ref().is_some_and(|it| it == SENSITIVE));
    let overwritten = Vec::from_iter(overwritten.map(|it| it.name.as_str())).join(", ");
    if !overwritten.is_empty() {
        change.irreversible.get_or_insert(format!("overwrites {overwritten}"));
    }
    change
}

fn limits_versions(field: &FieldChange) -> bool {
    ["max_versions", "delete_version_after"].contains(&field.name.as_str())
        && field.amounts().is_none_or(|(before, after)| after < before)
}

fn note(state: &State<'_>, step: &Step) -> Option<&'static str> {
    let receipt = state.receipt(&step.item);
    Some(match (step.operation, step.ending) {
        (_, Some(Ending::Reset)) => "cannot be deleted, so these fields are reset",
        (_, Some(Ending::Restore)) => "gets the values that it had before Vaultyard managed it",
        (StepKind::Update, _) if receipt.is_none() => crate::effects::ADOPTED,
        (StepKind::Delete, _) if state.moves.iter().any(|it| it.from == step.item.address) => {
            "after it is copied, because the server cannot rename it"
        }
        (StepKind::Delete, _)
            if step.class == Class::Dependent && step.item.address.path.starts_with("auth/") =>
        {
            "resets this part of its role"
        }
        (StepKind::Delete, _) if receipt.is_some_and(|it| it.adopted) => {
            "was created outside Vaultyard; to keep it, list it in `external`"
        }
        _ if step.is_lost && step.class.holds_data(step.item.kind) => {
            "is created again, without its former data"
        }
        _ => return None,
    })
}

fn fields(state: &State<'_>, step: &Step) -> Vec<FieldChange> {
    let Step { item, changed, drifted, payload, .. } = step;
    let (declared, receipt) = (flatten(item.kind, &item.fields), state.receipt(item));
    let former = receipt
        .filter(|it| !it.pending)
        .map(|it| flatten(item.kind, &it.item.fields))
        .unwrap_or_default();
    let field = |name: &String| {
        let recorded = former.get(name).filter(|it| {
            !drifted.contains(name) && step.ending.is_none() && !is_literal_secret(name, it)
        });
        let is_default = changed.contains(name)
            && !state.options.rollback
            && step.ending != Some(Ending::Restore);
        let restored =
            payload.resets.get(name).filter(|_| !is_default).map(|it| shown(state, step, name, it));
        let before = recorded.cloned().or_else(|| live_value(state, step, name));
        FieldChange { name: name.clone(), before, after: declared.get(name).cloned().or(restored) }
    };
    changed
        .union(drifted)
        .chain(&payload.lost)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(field)
        .collect()
}

/// Returns the value that a field has in the server, in the form of a document.
fn live_value(state: &State<'_>, step: &Step, name: &str) -> Option<Value> {
    match state.live.items.get(step.source.as_ref().unwrap_or(&step.item.address))?.get(name) {
        Some(value) => (!value.is_null()).then(|| shown(state, step, name, value)),
        None => (is_secret_field(name) && step.class != Class::Data).then(|| json!(SENSITIVE)),
    }
}

fn shown(state: &State<'_>, Step { item, class, .. }: &Step, name: &str, value: &Value) -> Value {
    match item.kind == Kind::Path && is_sensitive(item, *class, name, value) {
        true => json!(SENSITIVE),
        false => state.live.unresolve(&item.address.namespace, value),
    }
}
