//! Builds human-readable descriptions of steps. They never contain secrets.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::decide::{Decisions, State, differing};
use super::{Step, StepKind, parents};
use crate::class::Class;
use crate::mounts::{Mounts, flatten};
use crate::receipt::is_sensitive;
use crate::summary::{Action, Change, FieldChange};
use crate::{Fields, Item, Kind, Settings, Summary, access};

pub(super) fn summary(state: &State<'_>, decisions: &Decisions) -> Summary {
    let mut steps: Vec<_> = decisions.steps.iter().collect();
    steps.sort_by_key(|step| step.class.stage(&step.item));
    let changes: Vec<_> = steps.into_iter().filter_map(|step| describe(state, step)).collect();
    let is_adopted =
        |step: &&Step| step.operation == StepKind::Record && state.receipt(&step.item).is_none();
    Summary {
        access: if changes.is_empty() {
            Vec::new()
        } else {
            access::changes(&before(state, decisions), state.settings)
        },
        changes,
        adopted: decisions.steps.iter().filter(is_adopted).count(),
        kept: decisions.kept.iter().map(|it| it.removal_name()).collect(),
        warnings: decisions.warnings.clone(),
    }
}

fn describe(state: &State<'_>, step: &Step) -> Option<Change> {
    let Step { item, class, .. } = step;
    let receipt = state.receipt(item);
    let recorded = receipt.filter(|it| !it.pending);
    let declared = flatten(item.kind, &item.fields);
    let mut change = match step.operation {
        StepKind::Record | StepKind::Forget => return None,
        StepKind::Create => created(item, *class),
        StepKind::Delete => deleted(item, *class),
        StepKind::Update => {
            let former = recorded.map(|it| flatten(item.kind, &it.item.fields));
            let field = |name: &String| {
                let restored = recorded
                    .and_then(|it| it.observed.as_ref()?.get(name))
                    .filter(|_| !step.changed.contains(name));
                let before = match &former {
                    Some(former) if !step.drifted.contains(name) => former.get(name).cloned(),
                    _ => live_value(state, step, name),
                };
                FieldChange {
                    name: name.clone(),
                    before,
                    after: declared.get(name).or(restored).cloned(),
                }
            };
            updated(item, *class, step.changed.union(&step.drifted).map(field).collect())
        }
    };
    change.drift = !step.drifted.is_empty() || step.is_lost;
    if step.operation == StepKind::Update && receipt.is_none() {
        change.note = Some("was created outside Vaultyard, and is managed from now on".to_owned());
    } else if step.is_lost && class.holds_data(item.kind) {
        change.note = Some("is created again, without its former data".to_owned());
    }
    Some(change)
}

/// Returns the value that a field has in the server, in the form of a document.
fn live_value(state: &State<'_>, step: &Step, name: &str) -> Option<Value> {
    let value = state.live.items.get(&step.item.address)?.get(name)?;
    Some(match value {
        _ if is_sensitive(&step.item, step.class, name, value) => json!("(sensitive)"),
        _ => state.live.unresolve(&step.item.address.namespace, value),
    })
}

/// Returns the current server state of the declared and previously declared items.
fn before(state: &State<'_>, decisions: &Decisions) -> Settings {
    let mut items: BTreeMap<_, _> =
        state.settings.items.iter().map(|it| (&it.address, it.clone())).collect();
    for step @ Step { item, .. } in &decisions.steps {
        let recorded = state.receipt(item).filter(|it| !it.pending);
        let mut current = recorded.map_or(item, |it| &it.item).clone();
        match step.operation {
            StepKind::Create | StepKind::Forget => drop(items.remove(&item.address)),
            _ => {
                for name in if recorded.is_some() { &step.drifted } else { &step.changed } {
                    current
                        .fields
                        .insert(name.clone(), live_value(state, step, name).unwrap_or_default());
                }
                items.insert(&item.address, current);
            }
        }
    }
    Settings { items: items.into_values().collect(), ..Settings::default() }
}

/// Describes the difference between two documents, without a cluster.
pub fn preview(before: &Settings, after: &Settings) -> Summary {
    let mounts = Mounts::declared(before.items.iter().chain(&after.items));
    let former: BTreeMap<_, _> = before.items.iter().map(|item| (&item.address, item)).collect();
    let mut summary = Summary { access: access::changes(before, after), ..Summary::default() };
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
                Some(updated(item, class, field_changes(&before, &after)))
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
        if !class.holds_data(item.kind) {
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
        summary.changes.extend(class.holds_data(item.kind).then(|| deleted(&item, class)));
    }
    summary
}

fn field_changes(before: &Fields, after: &Fields) -> Vec<FieldChange> {
    let change = |name| FieldChange {
        before: before.get(&name).cloned(),
        after: after.get(&name).cloned(),
        name,
    };
    differing(before, after).into_iter().map(change).collect()
}

fn change(
    item: &Item,
    action: Action,
    fields: Vec<FieldChange>,
    irreversible: Option<&str>,
) -> Change {
    let (path, irreversible) = (item.address.to_string(), irreversible.map(str::to_owned));
    Change { path, action, fields, drift: false, note: None, irreversible }
}

fn created(item: &Item, class: Class) -> Change {
    let fields = field_changes(&Fields::new(), &flatten(item.kind, &item.fields));
    match (item.kind, class) {
        (Kind::Once, _) => change(item, Action::Run, fields, Some("runs once")),
        (_, Class::ExternalAccount) => {
            change(item, Action::Create, fields, Some("changes the account's credentials"))
        }
        _ => change(item, Action::Create, fields, None),
    }
}

fn updated(item: &Item, class: Class, fields: Vec<FieldChange>) -> Change {
    let reason = |field: &FieldChange| match (class, field.name.as_str(), field.after.as_ref()?) {
        (_, "options.version", version) if version == "2" => {
            Some("upgrades the engine to KV version 2")
        }
        (Class::TransitKey, "exportable" | "allow_plaintext_backup", Value::Bool(true)) => {
            Some("makes the key exportable")
        }
        _ => None,
    };
    let irreversible = fields.iter().find_map(reason);
    change(item, Action::Update, fields, irreversible)
}

fn deleted(item: &Item, class: Class) -> Change {
    let irreversible = match item.address.path.as_str() {
        _ if class.holds_data(item.kind) => Some("deletes its data"),
        path if path.starts_with("auth/") && path.contains("approle") => {
            Some("invalidates its role ID and secret IDs")
        }
        _ => None,
    };
    change(item, Action::Delete, Vec::new(), irreversible)
}
