//! Rejects changes that the server would ignore, or that require replacing an item that holds data.

use serde_json::{Value, json};

use super::decide::{Decisions, State};
use super::{Step, StepKind};
use crate::class::Class;
use crate::compare::{is_empty, satisfies, seconds};
use crate::mounts::{flatten, nest};
use crate::observe::issuer_parts;
use crate::{Diagnostic, Item, Kind, identity};

/// The server's default for `max_lease_ttl`, in seconds.
const DEFAULT_MAX_TTL: u64 = 768 * 3_600;

/// Returns the errors in the steps. In a rollback, a field that cannot be changed back keeps its value instead.
pub(super) fn impossible(state: &State<'_>, decisions: &mut Decisions) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for step in decisions.steps.iter_mut().filter(|it| it.ending.is_none()) {
        let address = step.item.address.clone();
        if step.operation == StepKind::Create {
            errors.extend(uncreatable(step));
            errors.extend(
                missing_mount(state, &step.item).or_else(|| shortened_issuer(state, &step.item)),
            );
        }
        for field in
            step.changed.clone().iter().filter(|it| is_fixed(state, step, it)).collect::<Vec<_>>()
        {
            let message = format!("cannot change {field} of the existing {address}");
            if state.options.rollback
                && let Some(receipt) = state.receipt(&step.item)
            {
                decisions.warnings.push(format!("{message}; it keeps its value"));
                keep(step, field, &receipt.item);
                continue;
            }
            let name = address.removal_name();
            let hint = match (step.class.holds_data(step.item.kind), state.receipt(&step.item)) {
                (_, None) => {
                    "it was created outside Vaultyard; declare its current value, or use another name"
                        .to_owned()
                }
                (true, _) => format!(
                    "restore the value, or use another name; to delete the item and its data, remove its declaration and list {name} in `remove`"
                ),
                (false, _) => "restore the value, or use another name".to_owned(),
            };
            errors.push(Diagnostic::new(step.item.origin_of(field), message).hint(hint));
        }
        // Nothing can be written to these, and a database's first password must not be sent without a reason.
        let is_moot = |it: &String| step.class.is_immutable(step.item.kind, it);
        if step.operation == StepKind::Update
            && step.changed.iter().all(is_moot)
            && step.drifted.is_empty()
        {
            step.operation = StepKind::Record;
        }
    }
    errors
}

/// Returns whether the server cannot give a field its declared value.
fn is_fixed(state: &State<'_>, step: &Step, field: &str) -> bool {
    let Step { item, class, .. } = step;
    let declared = flatten(item.kind, &item.fields).remove(field).unwrap_or_default();
    let live = state.live.items.get(&item.address).and_then(|it| it.get(field));
    let is_one_way = match (class, field) {
        (Class::TransitKey | Class::TransitKeyConfig, "exportable" | "allow_plaintext_backup") => {
            live == Some(&json!(true))
        }
        (_, "options.version") => item.kind == Kind::Engine && live == Some(&json!("2")),
        _ => false,
    };
    // Declaring the value that a field already has, or dropping a default, changes nothing.
    let is_default = |live: &Value| declared.is_null() && (is_empty(live) || *live == json!(false));
    (is_one_way || class.is_immutable(item.kind, field))
        && !live.is_some_and(|live| satisfies(&declared, live) || is_default(live))
}

/// Sets a field of the step's item to its value in `current`.
fn keep(step: &mut Step, field: &str, current: &Item) {
    let mut fields = flatten(step.item.kind, &step.item.fields);
    fields.remove(field);
    fields.extend(flatten(current.kind, &current.fields).remove_entry(field));
    step.item.fields = if step.item.mount_path().is_some() { nest(fields) } else { fields };
    step.changed.remove(field);
}

fn uncreatable(Step { item, class, source, .. }: &Step) -> Option<Diagnostic> {
    let has_id =
        identity::method_parts(&item.address.path).is_some_and(|it| identity::is_uuid(it.1));
    let (message, hint) = match source {
        Some(source) if class.holds_data(item.kind) || *class == Class::ExternalAccount => (
            format!("cannot move {source}: it holds data that the server cannot rename"),
            "keep its name, or move its whole mount",
        ),
        Some(source) if item.fields.contains_key("role_id") => (
            format!("cannot move {source}: two roles cannot have the same role ID"),
            "remove the role in one change, and declare it with its new name in the next",
        ),
        _ if has_id => (
            format!("cannot create {}: the server generates the ID", item.address),
            "write a name in place of the ID",
        ),
        _ => return None,
    };
    Some(Diagnostic::new(&item.origin, message).hint(hint))
}

fn missing_mount(state: &State<'_>, item: &Item) -> Option<Diagnostic> {
    let message = format!("cannot create {}: nothing is mounted at that path", item.address);
    let error =
        Diagnostic::new(&item.origin, message).hint("declare the mount in `auth` or `engines`");
    state.live.mounts.find(&item.address).is_none().then_some(error)
}

/// Reports an issuer whose validity the server would shorten to its mount's limit, with only a warning.
fn shortened_issuer(state: &State<'_>, item: &Item) -> Option<Diagnostic> {
    let ttl = seconds(item.fields.get("ttl").filter(|_| item.kind == Kind::Issuer)?)?;
    let signer = item.text("signedBy").and_then(|it| it.rsplit_once('/'));
    let mount = signer.unwrap_or_else(|| issuer_parts(&item.address.path)).0;
    let address = item.address.sibling(format!("{}{mount}", Kind::Engine.prefix()));
    let fields = match state.settings.items.iter().find(|it| it.address == address) {
        Some(declared) => flatten(declared.kind, &declared.fields),
        None => state.live.mounts.0.get(&item.address.sibling(mount))?.fields.clone(),
    };
    let limit = fields.get("config.max_lease_ttl").and_then(seconds).filter(|it| *it > 0);
    let message =
        format!("cannot create {}: its ttl exceeds the max_lease_ttl of {mount}", item.address);
    let hint = format!("set tune.max_lease_ttl of the engine {mount} to at least the ttl");
    (ttl > limit.unwrap_or(DEFAULT_MAX_TTL))
        .then(|| Diagnostic::new(item.origin_of("ttl"), message).hint(hint))
}
