//! Removes fields that other managers have added to an object.
//!
//! Server-side apply leaves undeclared fields alone, so an added node affinity or network policy rule would persist.
//! Transferring those fields to our entry in `metadata.managedFields` makes the next apply remove them.

use serde_json::{Map, Value, json};

/// The fields that stay with other managers: their labels and annotations, and the status.
const OF_OTHERS: [&str; 2] = ["f:metadata", "f:status"];
/// The path of the annotation that `kubectl rollout restart` sets. It only restarts the pods.
const RESTART: [&str; 5] =
    ["f:spec", "f:template", "f:metadata", "f:annotations", "f:kubectl.kubernetes.io/restartedAt"];

/// Returns the object's `metadata.managedFields` with all additions transferred to `manager`, or `None` if there are
/// none.
pub(super) fn taken_over(object: &Value, manager: &str) -> Option<Value> {
    let mut entries = object["metadata"]["managedFields"].as_array()?.clone();
    let mut added = Map::new();
    for entry in &mut entries {
        // The apply itself takes over any declared field that was written through a subresource (`status`, `scale`).
        if entry["manager"] == manager || entry["subresource"].is_string() {
            continue;
        }
        let Some(fields) = entry["fieldsV1"].as_object_mut() else { continue };
        let mut stays = Map::new();
        for name in OF_OTHERS {
            stays.extend(fields.remove_entry(name));
        }
        if take_out(fields, &RESTART) {
            let asks = RESTART.iter().rev().fold(json!({}), |inner, name| json!({*name: inner}));
            stays.extend(asks.as_object().cloned().unwrap_or_default());
        }
        unite(&mut added, std::mem::replace(fields, stays));
    }
    if added.is_empty() {
        return None;
    }
    entries.retain(|entry| entry["fieldsV1"].as_object().is_none_or(|fields| !fields.is_empty()));
    let is_ours = |entry: &&mut Value| entry["manager"] == manager && entry["operation"] == "Apply";
    let ours = entries.iter_mut().find(is_ours)?["fieldsV1"].as_object_mut()?;
    unite(ours, added);
    Some(Value::Array(entries))
}

/// Removes the field at `path`, and any parents that become empty. Returns whether it existed.
fn take_out(fields: &mut Map<String, Value>, path: &[&str]) -> bool {
    let [first, rest @ ..] = path else { return false };
    let Some(Value::Object(inner)) = fields.get_mut(*first) else { return false };
    let was_there = rest.is_empty() || take_out(inner, rest);
    // The key "." refers to the enclosing field.
    if was_there && inner.keys().all(|name| name == ".") {
        fields.remove(*first);
    }
    was_there
}

fn unite(all: &mut Map<String, Value>, more: Map<String, Value>) {
    for (name, fields) in more {
        match (all.get_mut(&name), fields) {
            (Some(Value::Object(known)), Value::Object(fields)) => unite(known, fields),
            (_, fields) => drop(all.insert(name, fields)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(manager: &str, operation: &str, fields: Value) -> Value {
        json!({"manager": manager, "operation": operation, "fieldsV1": fields})
    }

    /// Returns the managed fields after taking over another manager's entry.
    fn taken(theirs: Value) -> Option<Value> {
        let ours = entry("us", "Apply", json!({"f:spec": {"f:replicas": {}}}));
        taken_over(&json!({"metadata": {"managedFields": [ours, theirs]}}), "us")
    }

    #[test]
    fn what_others_have_added_becomes_ours_and_what_is_theirs_stays() {
        let added = json!({"f:metadata": {"f:labels": {"f:a": {}}},
            "f:spec": {"f:template": {"f:spec": {"f:affinity": {}}}}});
        let ours =
            json!({"f:spec": {"f:replicas": {}, "f:template": {"f:spec": {"f:affinity": {}}}}});
        let expected = json!([
            entry("us", "Apply", ours),
            entry("kubectl-edit", "Update", json!({"f:metadata": {"f:labels": {"f:a": {}}}})),
        ]);
        assert_eq!(taken(entry("kubectl-edit", "Update", added)), Some(expected));
        let all = json!({"f:data": {"f:x": {}}});
        let expected = json!({"f:spec": {"f:replicas": {}}, "f:data": {"f:x": {}}});
        let expected = json!([entry("us", "Apply", expected)]);
        assert_eq!(taken(entry("other", "Apply", all)), Some(expected));
    }

    #[test]
    fn what_is_no_addition_is_left_alone() {
        let revision = json!({"f:metadata": {"f:annotations": {"f:revision": {}}}, "f:status": {}});
        assert_eq!(taken(entry("kube-controller-manager", "Update", revision)), None);
        let mut scale = entry("kubectl", "Update", json!({"f:spec": {"f:replicas": {}}}));
        scale["subresource"] = json!("scale");
        assert_eq!(taken(scale), None);
        assert_eq!(taken(entry("us", "Update", json!({"f:spec": {"f:x": {}}}))), None, "defaults");
    }

    #[test]
    fn a_restart_that_is_asked_for_is_one() {
        let annotations = |more: &str| {
            json!({"f:spec": {"f:template": {"f:metadata": {"f:annotations":
                {".": {}, "f:kubectl.kubernetes.io/restartedAt": {}, more: {}}}}}})
        };
        assert_eq!(taken(entry("kubectl-rollout", "Update", annotations("."))), None);
        let taken = taken(entry("kubectl-edit", "Update", annotations("f:inject"))).unwrap();
        let of = |entry: usize| {
            let template = &taken[entry]["fieldsV1"]["f:spec"]["f:template"];
            let annotations = template["f:metadata"]["f:annotations"].as_object().unwrap();
            annotations.keys().cloned().collect::<Vec<_>>()
        };
        assert_eq!(of(0), [".", "f:inject"]);
        assert_eq!(of(1), ["f:kubectl.kubernetes.io/restartedAt"]);
    }
}
