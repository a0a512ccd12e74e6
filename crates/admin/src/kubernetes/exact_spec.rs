//! Applies a `VaultCluster` so that its spec is exactly that of the document.
//!
//! Server-side apply keeps the fields of other managers, such as one added with `kubectl patch`.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::apply::{Applied, Options};
use vaultyard_target_kubernetes::{Api, Reference};

/// The API server stored a different spec from the one applied.
#[derive(Debug, thiserror::Error)]
#[error(
    "cannot apply {object}: the stored spec differs from the document at {}; find the admission \
     webhook or controller that changes these fields, or set them in the document",
    fields.join(", ")
)]
struct Differs {
    object: Reference,
    fields: Vec<String>,
}

/// Applies the object, and removes the fields that others have added to its spec.
pub(crate) async fn apply(
    api: &Api,
    object: &Reference,
    body: &Value,
    options: Options<'_>,
) -> Result<Applied, Failure> {
    let (applied, stored) = api.apply_alone(object, body, options).await.map_err(failed)?;
    let fields = differences("spec", &body["spec"], &stored["spec"]);
    match fields.is_empty() {
        true => Ok(applied),
        false => Err(failed(Differs { object: object.clone(), fields })),
    }
}

/// Returns the paths at which the two differ. The API server drops fields that are `null`.
fn differences(path: &str, wanted: &Value, stored: &Value) -> Vec<String> {
    match (wanted, stored) {
        (Value::Object(_) | Value::Null, Value::Object(_) | Value::Null) => {
            let maps = [wanted, stored].into_iter().filter_map(Value::as_object);
            let names: BTreeSet<_> = maps.flat_map(|map| map.keys()).collect();
            let of = |name: &String| {
                differences(&format!("{path}.{name}"), &wanted[name], &stored[name])
            };
            names.into_iter().flat_map(of).collect()
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            let pairs = one.iter().zip(other).enumerate();
            pairs
                .flat_map(|(at, (one, other))| differences(&format!("{path}[{at}]"), one, other))
                .collect()
        }
        (Value::Number(one), Value::Number(other)) if one.as_f64() == other.as_f64() => Vec::new(),
        _ if wanted == stored => Vec::new(),
        _ => vec![path.to_owned()],
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn added_and_changed_fields_are_named() {
        let wanted =
            json!({"servers": {"replicas": 3, "zones": ["a"], "binary": null, "rate": 1.0}});
        let same = json!({"servers": {"replicas": 3, "zones": ["a"], "rate": 1}});
        assert_eq!(differences("spec", &wanted, &same), [""; 0]);
        let other = json!({"ingress": {"proxy": {"open": ["generate-root"]}},
            "servers": {"replicas": 3, "zones": ["b"], "rate": 1}});
        let fields = ["spec.ingress.proxy.open", "spec.servers.zones[0]"];
        assert_eq!(differences("spec", &wanted, &other), fields);
    }
}
