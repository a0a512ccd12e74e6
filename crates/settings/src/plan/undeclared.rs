//! The fields of an object that the document does not name. An object that is created again gets them back, because
//! they may restrict it.

use serde_json::json;

use super::decide::step;
use super::{Ending, Step, StepKind, Work};
use crate::access::Directory;
use crate::api::Api;
use crate::class::Class;
use crate::compare::{satisfies, twin};
use crate::mounts::{Mounts, to_fields};
use crate::observe::Live;
use crate::receipt::{MOUNT, Store, is_sensitive};
use crate::schema::Schemas;
use crate::{Address, Fields, Item, Kind, Options, SettingsError};

/// Returned fields that identify an object or its version, and are not part of a write.
const NOT_WRITTEN: [&str; 5] = ["id", "name", "canonical_id", "version", "cas"];

/// Returns the writable fields of a response that are not named, and differ from their defaults.
pub(super) fn unnamed(
    step: &Step,
    live: &Fields,
    schemas: &Schemas,
    mounts: &Mounts,
    is_named: impl Fn(&str) -> bool,
) -> Fields {
    let (schema, deprecated) =
        (schemas.fields(&step.item, mounts), schemas.deprecated(&step.item, mounts));
    let mut fields = live.clone();
    fields.retain(|name, value| {
        let is_twin = schema.contains_key(&twin(name))
            && (is_named(&twin(name)) || deprecated.contains(name));
        let is_set = schema.get(name).map_or(schema.is_empty(), |it| {
            !satisfies(it, value) && (it.is_array() || !value.is_null())
        });
        !is_named(name)
            && (step.class == Class::Data
                || is_set && !is_twin && !NOT_WRITTEN.contains(&name.as_str()))
    });
    fields
}

/// Returns where an item is recorded when it loses its receipt.
fn record(Step { item, class, .. }: &Step) -> Option<Address> {
    (!class.holds_data(item.kind) && item.kind != Kind::Once)
        .then(|| Address::new("", format!("{MOUNT}/deleted/{}", item.address)))
}

/// Returns whether an item can have fields that the document does not name.
fn has_unnamed(item: &Item) -> bool {
    matches!(item.kind, Kind::Path | Kind::Group)
        || item.kind == Kind::Policy && item.fields.is_empty()
}

/// Returns the record to write before an item is deleted or handed over, so that a rollback can restore it.
pub(crate) fn before_removal(step: &Step, work: &Work) -> Option<(Address, serde_json::Value)> {
    let mut fields = work.live.items.get(&step.item.address)?.clone();
    // The members of a group may be gone by then.
    fields.retain(|name, it| {
        has_unnamed(&step.item)
            && !is_sensitive(&step.item, step.class, name, it)
            && !name.starts_with("member_")
    });
    let fields = unnamed(step, &fields, &work.schemas, &work.live.mounts, |it| {
        step.item.fields.contains_key(it)
    });
    let adopted = work.store.receipts.get(&step.item.address).filter(|it| it.adopted);
    let (original, complete) =
        (adopted.map(|it| &it.original), has_unnamed(&step.item) && step.item.fields.is_empty());
    Some((record(step)?, json!({"fields": fields, "complete": complete, "original": original})))
}

/// Returns the steps of a rollback that recreate manually created items, which were moved by copying them.
pub(super) async fn moved_originals(
    api: &dyn Api,
    steps: &[Step],
    store: &Store,
) -> Result<Vec<Step>, SettingsError> {
    let read = async |it: &Address| api.read(it).await.map_err(SettingsError::reading(it));
    let mut originals = Vec::new();
    for copy in steps.iter().filter(|it| it.operation == StepKind::Delete) {
        let source = store.receipts.get(&copy.item.address).and_then(|it| it.moved_from.clone());
        let Some(source) =
            source.filter(|source| steps.iter().all(|it| it.item.address != *source))
        else {
            continue;
        };
        let original =
            step(&Item::new(source, copy.item.kind, Fields::new()), copy.class, StepKind::Create);
        if let Some(record) = record(&original)
            && read(&record).await?.is_some_and(|it| it["complete"] == true)
            && read(&original.item.address).await?.is_none()
        {
            originals.push(Step { ending: Some(Ending::Restore), ..original });
        }
    }
    Ok(originals)
}

/// Adds to each creation what the object has or had: an alias that another entity has, an item that was deleted outside
/// Vaultyard, and in a rollback an item that Vaultyard deleted.
pub(super) async fn recall(
    api: &dyn Api,
    steps: &mut [Step],
    (store, live, directory): (&Store, &mut Live, &Directory),
    schemas: &Schemas,
    options: Options,
) -> Result<(), SettingsError> {
    for step in steps
        .iter_mut()
        .filter(|it| options.rollback && !store.receipts.contains_key(&it.item.address))
    {
        let Some(record) = record(step) else { continue };
        let recorded = api.read(&record).await.map_err(SettingsError::reading(&record))?;
        step.original = recorded
            .filter(|it| it["original"].is_object())
            .map(|it| to_fields(it["original"].clone()));
    }
    for step in
        steps.iter_mut().filter(|it| it.operation == StepKind::Create && it.source.is_none())
    {
        if let Some(alias) = directory.same_alias(&step.item) {
            live.read(api, &[&Item::at(alias.clone())]).await?;
            step.source = Some(alias);
            continue;
        }
        let former = match record(step).filter(|_| has_unnamed(&step.item)) {
            Some(_) if step.is_lost => store.receipts.get(&step.item.address).and_then(|it| {
                let mut fields = it.observed.clone()?;
                fields.retain(|name, _| {
                    !it.item.fields.contains_key(name) && !it.item.fields.contains_key(&twin(name))
                });
                Some(fields)
            }),
            Some(record) if options.rollback => api
                .read(&record)
                .await
                .map_err(SettingsError::reading(&record))?
                .map(|it| to_fields(it["fields"].clone())),
            _ => None,
        };
        if let Some(former) = former {
            let is_named = |it: &str| {
                step.item.fields.contains_key(it)
                    || it.ends_with("_bits") && step.item.fields.contains_key("key_type")
            };
            step.payload.resets = unnamed(step, &former, schemas, &live.mounts, is_named);
            step.payload
                .resets
                .values_mut()
                .filter(|it| it.is_null())
                .for_each(|it| *it = json!([]));
        }
    }
    Ok(())
}
