//! Builds the body of a step's request.

use serde_json::{Value, json};

use crate::class::Class;
use crate::compare::is_empty;
use crate::mounts::{flatten, writable};
use crate::plan::{Step, StepKind, Work};
use crate::{Fields, Kind, Secrets};

/// Returns the flattened fields to send, with their references resolved.
pub(super) fn fields(step: &Step, plan: &Work, secrets: &Secrets) -> Result<Fields, String> {
    let Step { item, payload, source, .. } = step;
    let mut fields = payload.resets.clone();
    for (name, value) in
        flatten(item.kind, &item.fields).iter().filter(|it| !payload.withheld.contains(it.0))
    {
        fields.insert(name.clone(), plan.live.resolve(item, value, secrets)?);
    }
    if let Some(live) = plan.live.items.get(source.as_ref().unwrap_or(&item.address)) {
        for name in &payload.carried {
            match (live.get(name), name.split_once('.')) {
                // An empty list is returned as null, which a write takes for the default.
                (Some(Value::Null), ..) if step.class != Class::Data => {
                    drop(fields.insert(name.clone(), json!([])))
                }
                (Some(value), ..) if step.class != Class::Data => {
                    drop(fields.insert(name.clone(), writable(name, value)))
                }
                (Some(value), ..) => drop(fields.insert(name.clone(), value.clone())),
                (None, Some((map, key))) if let Some(Value::Object(data)) = fields.get_mut(map) => {
                    drop(data.insert(key.to_owned(), live[map][key].clone()))
                }
                _ => {}
            }
        }
    }
    if plan.options.rehearsal {
        let schema = plan.schemas.fields(item, &plan.live.mounts);
        let offline = [("verify_connection", false), ("skip_jwks_validation", true)];
        let supported = offline.into_iter().filter(|(name, _)| schema.contains_key(*name));
        fields.extend(supported.map(|(name, value)| (name.to_owned(), json!(value))));
    }
    Ok(fields)
}

/// Returns whether executing a step with these fields makes the server contact an external system.
pub(super) fn contacts_other_system(step: &Step, fields: &Fields) -> bool {
    let has = |name: &str| fields.get(name).is_some_and(|it| !is_empty(it));
    match (step.operation, step.item.kind) {
        // Disabling an engine revokes its leases.
        (StepKind::Delete, kind) => {
            matches!(kind, Kind::Engine | Kind::Namespace) || step.class == Class::ExternalAccount
        }
        (_, Kind::Once) => true,
        _ => {
            let fetches_keys =
                ["oidc_discovery_url", "jwks_url", "jwks_pairs"].into_iter().any(has);
            step.class == Class::ExternalAccount || (fetches_keys && !has("skip_jwks_validation"))
        }
    }
}

/// Returns whether `live` is the value that the server reports for a tuning field reset with `sent`.
pub(super) fn is_reset_of(sent: &Value, live: &Value) -> bool {
    let is_reset = *sent == json!("system") || *sent == json!("hidden");
    is_reset && (is_empty(live) || *live == json!(0))
}
