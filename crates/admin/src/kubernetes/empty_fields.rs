//! Omits the empty fields of a `VaultCluster`. Server-side apply turns a map that loses its last entry into `null`, and
//! then rejects `null` for a field that had a value. It does accept the removal of the field.

use serde_json::Value;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;

/// The only field with free-form content. Skipping it bounds the number of parses by the size of the schema.
const FREE_FORM: &str = "/spec/servers/configuration";

/// Removes each empty field whose absence declares the same cluster. Others, such as `passthrough: {}`, remain.
pub(super) fn omit(document: &mut Value, cluster: &Cluster) {
    omit_field(document, "", "spec", cluster);
}

fn omit_field(document: &mut Value, parent: &str, name: &str, cluster: &Cluster) {
    let pointer = format!("{parent}/{name}");
    let children =
        document.pointer(&pointer).and_then(Value::as_object).filter(|_| pointer != FREE_FORM);
    for child in Vec::from_iter(children.into_iter().flat_map(|it| it.keys().cloned())) {
        omit_field(document, &pointer, &child, cluster);
    }
    let is_empty =
        |value: &Value| value.is_null() || value.as_object().is_some_and(|it| it.is_empty());
    if !document.pointer(&pointer).is_some_and(is_empty) {
        return;
    }
    let mut without = document.clone();
    if let Some(fields) = without.pointer_mut(parent).and_then(Value::as_object_mut) {
        fields.retain(|key, _| key != name);
    }
    if vaultyard_manifest::parse("", without.to_string(), Target::Kubernetes)
        .is_ok_and(|it| it == *cluster)
    {
        *document = without;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_manifest::{API_VERSION, KIND};

    use super::*;

    fn omitted(spec: Value) -> Option<Value> {
        let mut document =
            json!({"apiVersion": API_VERSION, "kind": KIND, "metadata": {"name": "vault"}});
        document["spec"] = spec;
        let cluster =
            vaultyard_manifest::parse("test", document.to_string(), Target::Kubernetes).unwrap();
        omit(&mut document, &cluster);
        document.get("spec").cloned()
    }

    #[test]
    fn empty_fields_are_omitted_at_any_depth() {
        for spec in [
            json!(null),
            json!({}),
            json!({"servers": {}, "ingress": {"service": {"annotations": {}}}}),
        ] {
            assert_eq!(omitted(spec), None);
        }
        let servers =
            json!({"servers": {"replicas": 1, "extraContainers": null, "configuration": {}}});
        assert_eq!(omitted(servers), Some(json!({"servers": {"replicas": 1}})));
    }

    #[test]
    fn an_empty_field_that_selects_something_remains() {
        let spec = json!({"monitoring": {"podMonitor": {}}});
        assert_eq!(omitted(spec.clone()), Some(spec));
    }
}
