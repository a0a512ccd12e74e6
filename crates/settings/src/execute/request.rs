//! Decides which fields a step sends.

use serde_json::{Value, json};

use crate::class::Class;
use crate::compare::is_empty;
use crate::mounts::flatten;
use crate::plan::{Step, StepKind};
use crate::reference::has_secret;
use crate::{Fields, Kind, Plan, Secrets};

/// Returns the flattened fields to send, with their references resolved.
///
/// All declared fields are sent, because some endpoints replace the whole object. The others merge, so a field that
/// left the document is sent with its default, and an undeclared one that drifted with its recorded value.
pub(super) fn fields(step: &Step, plan: &Plan, secrets: &Secrets) -> Result<Fields, String> {
    let Step { item, class, operation, changed, drifted, .. } = step;
    let declared = flatten(item.kind, &item.fields);
    let schema = plan.schemas.fields(item, &plan.live.mounts);
    let recorded = plan.store.receipts.get(&item.address).and_then(|it| it.observed.as_ref());
    let mut fields = Fields::new();
    for name in changed.union(drifted).filter(|name| !declared.contains_key(*name)) {
        // `policies` and `token_policies` are one setting, and the reset of one would override the other.
        let twin =
            name.strip_prefix("token_").map_or_else(|| format!("token_{name}"), str::to_owned);
        let restored = recorded
            .and_then(|it| it.get(name))
            .filter(|it| !changed.contains(name) && !is_empty(it));
        let is_unset_ttl = |it: &&Value| item.mount_path().is_some() && **it == json!(0);
        let reset = schema
            .get(name)
            .cloned()
            .or_else(|| (*class == Class::Connection).then(|| zero(recorded, name)));
        // An empty password would be refused, or break a connection whose password only the server knows.
        let is_password = name == "password";
        if !declared.contains_key(&twin) && !class.is_immutable(item.kind, name) && !is_password {
            fields.extend(
                restored
                    .filter(|it| !is_unset_ttl(it))
                    .cloned()
                    .or(reset)
                    .map(|it| (name.clone(), it)),
            );
        }
    }
    for (name, value) in &declared {
        // After `rotate-root`, sending the first password again would break the connection.
        let is_rotated =
            *class == Class::Connection && *operation == StepKind::Update && has_secret(value);
        if !is_rotated || changed.contains(name) || drifted.contains(name) {
            fields.insert(name.clone(), plan.live.resolve(item, value, secrets)?);
        }
    }
    if plan.options.rehearsal {
        let offline = [("verify_connection", false), ("skip_jwks_validation", true)];
        let supported = offline.into_iter().filter(|(name, _)| schema.contains_key(*name));
        fields.extend(supported.map(|(name, value)| (name.to_owned(), json!(value))));
    }
    Ok(fields)
}

/// Returns the zero value for a field of a database plugin, which has no schema.
fn zero(recorded: Option<&Fields>, name: &str) -> Value {
    match recorded.and_then(|it| it.get(name)) {
        Some(Value::Bool(_)) => json!(false),
        Some(Value::Number(_)) => json!(0),
        _ => json!(""),
    }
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
