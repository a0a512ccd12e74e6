//! Kubernetes objects of any kind as JSON, and their YAML output.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::{Metadata, Resource};
use serde::Serialize;
use serde_json::Value as Json;

use super::labels::INSTANCE;

/// A rendered Kubernetes object.
#[derive(Debug, Clone, PartialEq)]
pub struct Object {
    /// The object's `apiVersion`.
    pub api_version: String,
    /// The object's `kind`.
    pub kind: String,
    /// `metadata.namespace`, or `None` for cluster-scoped objects.
    pub namespace: Option<String>,
    /// The object's `metadata.name`.
    pub name: String,
    /// The whole object, including `apiVersion` and `kind`.
    pub body: Json,
}

impl Object {
    pub(super) fn from_resource<T>(typed: &T) -> Self
    where
        T: Resource + Metadata<Ty = ObjectMeta> + Serialize,
    {
        let metadata = typed.metadata();
        Self {
            api_version: T::API_VERSION.to_owned(),
            kind: T::KIND.to_owned(),
            namespace: metadata.namespace.clone(),
            name: metadata.name.clone().unwrap_or_default(),
            // These types hold only strings, numbers and string-keyed maps, so serialisation cannot fail.
            body: serde_json::to_value(typed).unwrap_or_default(),
        }
    }

    /// Returns whether all clusters share this object.
    pub fn is_shared(&self) -> bool {
        self.namespace.is_none() && self.body["metadata"]["labels"][INSTANCE].is_null()
    }

    /// Returns whether both identify the same object, regardless of content.
    pub(super) fn is(&self, other: &Self) -> bool {
        self.api_version == other.api_version
            && self.kind == other.kind
            && self.namespace == other.namespace
            && self.name == other.name
    }

    /// Wraps an object that is already JSON.
    pub(super) fn from_json(body: Json) -> Self {
        let text = |value: &Json| value.as_str().map(str::to_owned);
        Self {
            api_version: text(&body["apiVersion"]).unwrap_or_default(),
            kind: text(&body["kind"]).unwrap_or_default(),
            namespace: text(&body["metadata"]["namespace"]),
            name: text(&body["metadata"]["name"]).unwrap_or_default(),
            body,
        }
    }
}

/// Formats the objects as a stream of YAML documents, in order.
pub fn yaml(objects: &[Object]) -> String {
    let document = |object: &Object| {
        // Fall back to JSON, which is valid YAML.
        let text = serde_saphyr::to_string(&object.body);
        let text = text.unwrap_or_else(|_| format!("{:#}", object.body));
        format!("---\n{}\n", text.trim_end_matches('\n'))
    };
    objects.iter().map(document).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn strings_that_resemble_other_types_stay_strings() {
        let body = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"},
            "data": {
                "number": "8200", "octal": "0440", "truth": "true", "word": "no", "null": "~",
                "empty": "", "time": "1:30", "lines": "a: b\n  c\n\nd\n", "open": "no end\nhere",
                "spaces": "  before\n and after  \n", "colon": "a: b", "hash": "a #b",
            },
        });
        let text = yaml(&[Object::from_json(body.clone())]);
        let back: Json = serde_saphyr::from_str(&text).unwrap();
        assert_eq!(back, body, "{text}");
    }
}
