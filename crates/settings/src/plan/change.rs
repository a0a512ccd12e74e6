//! Describes the change of one item, with the effects that cannot be undone.

use serde_json::Value;

use super::decide::differing;
use crate::class::Class;
use crate::mounts::{Mounts, flatten};
use crate::summary::{Action, Change, FieldChange};
use crate::{Fields, Item, Kind, Move};

pub(super) fn field_changes(before: &Fields, after: &Fields) -> Vec<FieldChange> {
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
    Change {
        path,
        action,
        fields,
        drift: false,
        note: None,
        irreversible,
        from: None,
        consequences: Vec::new(),
    }
}

pub(super) fn created(item: &Item, class: Class) -> Change {
    let fields = field_changes(&Fields::new(), &flatten(item.kind, &item.fields));
    match (item.kind, class) {
        (Kind::Once, _) => change(item, Action::Run, fields, Some("runs once")),
        (_, Class::ExternalAccount) => {
            change(item, Action::Create, fields, Some("changes the account's credentials"))
        }
        // The configuration of a key that may exist already.
        _ if item.address.path.ends_with("/config") => {
            Change { action: Action::Create, ..updated(item, fields) }
        }
        _ => change(item, Action::Create, fields, None),
    }
}

pub(super) fn updated(item: &Item, fields: Vec<FieldChange>) -> Change {
    let reason = |field: &FieldChange| match (field.name.as_str(), field.after.as_ref()?) {
        ("options.version", version) if version == "2" => {
            Some("upgrades the engine to KV version 2")
        }
        ("exportable" | "allow_plaintext_backup", Value::Bool(true)) => {
            Some("makes the key exportable")
        }
        _ => None,
    };
    let irreversible = fields.iter().find_map(reason);
    change(item, Action::Update, fields, irreversible)
}

pub(super) fn deleted(item: &Item, class: Class, mounts: &Mounts) -> Change {
    let backend = mounts
        .find(&item.address)
        .filter(|_| class == Class::Plain)
        .map(|it| it.1.backend.as_str());
    let irreversible = match backend {
        _ if class.holds_data(item.kind) => Some("deletes its data"),
        // A document does not state the type of an external auth method.
        _ if backend.map_or(
            class == Class::Plain && item.address.path.contains("approle/role/"),
            |it| it == "auth/approle",
        ) =>
        {
            Some("invalidates its role ID and secret IDs")
        }
        Some("auth/userpass") => Some("deletes its password"),
        _ => None,
    };
    change(item, Action::Delete, Vec::new(), irreversible)
}

pub(super) fn moved(step: &Move) -> Change {
    let mount = step.mounts().map(|[from, _]| from);
    let irreversible = mount.as_ref().map(|it| {
        if it.starts_with("auth/") { "revokes its tokens" } else { "revokes its leases" }
    });
    Change {
        from: Some(step.from.to_string()),
        consequences: mount
            .iter()
            .map(|it| format!("clients and policies that name {it}/ no longer reach it"))
            .collect(),
        ..change(&Item::at(step.to.clone()), Action::Move, Vec::new(), irreversible)
    }
}
