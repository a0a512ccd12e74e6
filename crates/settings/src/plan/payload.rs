//! Decides what each write sends, so that it changes nothing but the fields in the plan.

use serde_json::{Value, json};

use super::decide::{Decisions, State};
use super::undeclared::unnamed;
use super::{Ending, Payload, Step, StepKind};
use crate::access::Directory;
use crate::class::{Class, merges};
use crate::compare::{is_empty, twin};
use crate::lint::secrets::{is_secret_field, unreturned_secrets};
use crate::mounts::{flatten, writable};
use crate::reference::has_secret;
use crate::schema::Schemas;
use crate::{Fields, Kind};

/// Fields whose values suit only one `key_type`.
const KEY_SIZES: [&str; 2] = ["key_bits", "signature_bits"];

impl State<'_> {
    /// Completes the steps with what the server's schemas add.
    pub(super) fn complete(&self, decisions: &mut Decisions, schemas: &Schemas) {
        for step in &mut decisions.steps {
            let mut stays = self.instead_of_deletion(step, schemas);
            if step.operation == StepKind::Update || step.source.is_some() {
                step.payload = self.payload(step, schemas);
            }
            step.payload.is_write_only = step.item.kind == Kind::Path
                && step.class == Class::Plain
                && step.operation == StepKind::Create
                && schemas
                    .endpoint(&step.item, &self.live.mounts)
                    .is_some_and(|it| !it.is_readable && !it.is_deletable);
            let is_permanent = |it: &String| {
                ["password", "role_id"].contains(&it.as_str())
                    && step.class != Class::Data
                    && !step.item.fields.contains_key(it)
                    && !step.payload.resets.contains_key(it)
                    && !step.payload.lost.contains(it)
            };
            for name in step.changed.extract_if(.., is_permanent) {
                decisions.warnings.push(format!(
                    "{name} of {} cannot be reset, so it keeps its value",
                    step.item.address
                ));
            }
            if step.operation == StepKind::Update
                && step.changed.is_empty()
                && step.drifted.is_empty()
                && step.ending.is_none()
            {
                step.operation = StepKind::Record;
            }
            if step.ending.is_some() && step.payload.lost.iter().any(|it| is_secret_field(it)) {
                stays = Some("a write would lose its secrets, so it stays as it is");
            }
            if let Some(reason) = stays {
                (step.operation, step.ending) = (StepKind::Forget, None);
                decisions.released.push(format!("{}: {reason}", step.item.address));
            }
        }
    }

    fn payload(&self, step: &Step, schemas: &Schemas) -> Payload {
        let (item, mounts) = (&step.item, &self.live.mounts);
        let (declared, schema) = (flatten(item.kind, &item.fields), schemas.fields(item, mounts));
        let mut payload =
            Payload { resets: self.resets(step, &declared, &schema), ..Payload::default() };
        let address = step.source.as_ref().unwrap_or(&item.address);
        let Some(live) = self.live.items.get(address) else { return payload };
        let receipt = self.store.receipts.get(address).filter(|it| !it.pending);
        let is_written = |name: &str| step.changed.contains(name) || step.drifted.contains(name);
        let keeps = merges(item, mounts) && step.source.is_none();
        if let Some((_, mount, rest)) = mounts.find(address)
            && mount.backend == "engine/kv-v2"
            && step.class == Class::Data
        {
            // The server replaces these maps as a whole, and a plan does not show their present values.
            let map = if rest.starts_with("data/") { "data" } else { "custom_metadata" };
            let (data, former) =
                (declared.get(map), receipt.and_then(|it| it.item.fields.get(map)));
            for key in live.get(map).and_then(Value::as_object).into_iter().flat_map(|it| it.keys())
            {
                let (name, [new, old]) =
                    (format!("{map}.{key}"), [data, former].map(|it| it?.get(key)));
                // Older receipts have only the hash of all keys together.
                let is_same = |it, new| {
                    self.was_sent(item, it, &name, new)
                        || old == Some(new)
                            && former.is_some_and(|all| self.was_sent(item, it, map, all))
                };
                if new.map_or(old.is_none(), |new| {
                    has_secret(new) && receipt.is_some_and(|it| is_same(it, new))
                }) {
                    payload.carried.insert(name);
                }
            }
            return payload;
        }
        for (name, _) in declared
            .iter()
            .filter(|(name, it)| has_secret(it) && !is_written(name) && step.source.is_none())
        {
            match live.get(name) {
                _ if keeps => &mut payload.withheld,
                Some(value) if !is_empty(value) => &mut payload.carried,
                _ => &mut payload.resent,
            }
            .insert(name.clone());
        }
        if keeps {
            // The server takes the omission of these for an attempt to change them.
            let is_required = |it: &&String| {
                (item.kind == Kind::Group || step.class == Class::ExternalAccount)
                    && step.class.is_immutable(item.kind, it)
            };
            payload.carried.extend(live.keys().filter(is_required).cloned());
            return payload;
        }
        let is_named = |name: &str| {
            declared.contains_key(name)
                || is_written(name)
                || step.source.is_some()
                    && receipt.is_some_and(|it| it.item.fields.contains_key(name))
        };
        for name in unnamed(step, live, schemas, mounts, is_named).into_keys() {
            let is_obsolete = KEY_SIZES.contains(&name.as_str()) && is_written("key_type");
            if is_obsolete { &mut payload.lost } else { &mut payload.carried }.insert(name);
        }
        if step.class == Class::Alias || item.kind == Kind::GroupAlias {
            payload.carried.extend((!is_named("name")).then(|| "name".to_owned()));
        }
        payload.lost.extend(
            unreturned_secrets(&schema, live).filter(|it| !declared.contains_key(*it)).cloned(),
        );
        payload
    }

    /// Returns the values for the fields that left the document, and for undeclared ones that drifted.
    fn resets(&self, step: &Step, declared: &Fields, schema: &Fields) -> Fields {
        let Step { item, class, changed, drifted, .. } = step;
        let Some(receipt) = self.receipt(item) else { return Fields::new() };
        let restores = self.options.rollback || step.ending == Some(Ending::Restore);
        let value = |name: &String| {
            let (twin, recorded) =
                (twin(name), receipt.observed.as_ref().and_then(|it| it.get(name)));
            // The reset of a field would override its twin. An empty password would be refused, or break a connection.
            let is_overridden =
                declared.contains_key(&twin) || changed.contains(&twin) && !changed.contains(name);
            if is_overridden || class.is_immutable(item.kind, name) || name == "password" {
                return None;
            }
            let earlier = if changed.contains(name) {
                receipt.original.get(name).filter(|_| restores)
            } else {
                recorded
            };
            let is_unset = |it: &Value| {
                it.is_null() || item.mount_path().is_some() && (is_empty(it) || *it == json!(0))
            };
            let default = || {
                schema
                    .get(name)
                    .cloned()
                    .or_else(|| (*class == Class::Connection).then(|| zero(recorded)))
            };
            earlier
                .filter(|it| !is_unset(it))
                .map(|it| writable(name, it))
                .or_else(|| default().filter(|_| name != "role_id"))
        };
        let undeclared = changed.union(drifted).filter(|it| !declared.contains_key(*it));
        undeclared.filter_map(|name| Some((name.clone(), value(name)?))).collect()
    }

    /// Returns the directory as it will be after the steps.
    pub(super) fn project(&self, before: &Directory, steps: &[Step]) -> Directory {
        let (mut after, mut steps) =
            (before.clone(), Vec::from_iter(steps.iter().filter(|it| it.writes())));
        steps.sort_by_key(|it| (it.operation == StepKind::Delete, it.class.stage(&it.item)));
        for Step { item, operation, payload, source, .. } in steps {
            if *operation == StepKind::Delete {
                after.delete(item);
                continue;
            }
            let mut fields =
                source.as_ref().and_then(|it| self.live.items.get(it)).cloned().unwrap_or_default();
            fields.retain(|name, _| payload.carried.contains(name));
            fields.extend(payload.resets.clone().into_iter().chain(item.fields.clone()));
            fields.retain(|name, _| !payload.withheld.contains(name));
            after.write(item, &fields);
        }
        after.declare(self.settings);
        after
    }
}

/// Returns the zero value for a field of a database plugin, which has no schema.
fn zero(recorded: Option<&Value>) -> Value {
    match recorded {
        Some(Value::Bool(_)) => json!(false),
        Some(Value::Number(_)) => json!(0),
        _ => json!(""),
    }
}
