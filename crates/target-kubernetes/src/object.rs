//! Reads, lists, patches and deletes objects.

use http::Method;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::client::{Api, ApiResponse, Call};
use crate::error::ApiError;
use crate::kind::Kind;
use crate::reference::Reference;

/// The media type of a JSON merge patch (RFC 7396).
const MERGE_PATCH: &str = "application/merge-patch+json";
/// The media type for server-side apply. JSON is valid YAML.
const APPLY_PATCH: &str = "application/apply-patch+yaml";

/// The parameters of a server-side apply.
pub(crate) struct Apply<'a> {
    pub(crate) manager: &'a str,
    pub(crate) force: bool,
    pub(crate) dry_run: bool,
}

/// Encodes a query string, including the leading `?`.
pub(crate) fn query(pairs: &[(&str, &str)]) -> String {
    let encode = |text| utf8_percent_encode(text, NON_ALPHANUMERIC);
    let pairs = pairs.iter().map(|(key, value)| format!("{key}={}", encode(value)));
    let pairs: Vec<_> = pairs.collect();
    if pairs.is_empty() { String::new() } else { format!("?{}", pairs.join("&")) }
}

/// Returns `metadata.resourceVersion`, which changes with every write.
pub(crate) fn version(object: &Value) -> Option<&str> {
    object["metadata"]["resourceVersion"].as_str()
}

pub(crate) fn call<'a>(
    verb: &str,
    object: &Reference,
    method: Method,
    ending: &str,
    body: Option<(&'static str, &'a Value)>,
) -> Call<'a> {
    let kind = object.kind();
    Call {
        act: format!("{verb} {object}"),
        kind: format!("{} {}", kind.api_version, kind.kind),
        method,
        path: format!("{}{ending}", object.path()),
        body,
    }
}

impl Api {
    /// Reads the object, or returns `None` if it does not exist.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub async fn get(&self, object: &Reference) -> Result<Option<Value>, ApiError> {
        match self.call(call("read", object, Method::GET, "", None)).await {
            Ok(answer) => Ok(Some(answer.body)),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Lists the objects of a kind in one or all namespaces, filtered by a query such as `labelSelector` or
    /// `fieldSelector`.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub async fn list(
        &self,
        kind: Kind,
        namespace: Option<&str>,
        narrowed: &[(&str, &str)],
    ) -> Result<Vec<Value>, ApiError> {
        let place = namespace.map(|name| format!(" in the namespace {name}")).unwrap_or_default();
        let call = Call {
            act: format!("list the {}{place}", kind.plural),
            kind: format!("{} {}", kind.api_version, kind.kind),
            method: Method::GET,
            path: format!("{}{}", kind.path(namespace), query(narrowed)),
            body: None,
        };
        match self.call(call).await?.body["items"].take() {
            Value::Array(items) => Ok(items),
            _ => Ok(Vec::new()),
        }
    }

    /// Lists the events about an object. Kubernetes retains them for an hour.
    ///
    /// # Errors
    /// Fails if the events cannot be listed.
    pub async fn events_about(&self, object: &Reference) -> Result<Vec<Value>, ApiError> {
        let selector = format!(
            "involvedObject.kind={},involvedObject.name={}",
            object.kind().kind,
            object.name()
        );
        self.list(crate::kind::EVENT, object.namespace(), &[("fieldSelector", &selector)]).await
    }

    /// Deletes the object if it has this `metadata.uid`, and its dependents in the background. Returns whether it
    /// existed.
    ///
    /// # Errors
    /// Fails if the API request fails. The error is a conflict if the object has a different UID.
    pub async fn delete(&self, object: &Reference, uid: &str) -> Result<bool, ApiError> {
        self.delete_and(object, uid, "Background").await
    }

    /// Deletes the object but orphans its dependents, so that a replacement with a matching selector adopts them.
    ///
    /// # Errors
    /// Fails under the same conditions as [`delete`](Self::delete).
    pub async fn delete_alone(&self, object: &Reference, uid: &str) -> Result<bool, ApiError> {
        self.delete_and(object, uid, "Orphan").await
    }

    /// Deletes the object with `policy` as the `propagationPolicy`.
    async fn delete_and(
        &self,
        object: &Reference,
        uid: &str,
        policy: &str,
    ) -> Result<bool, ApiError> {
        let options = json!({"kind": "DeleteOptions", "apiVersion": "v1",
            "propagationPolicy": policy, "preconditions": {"uid": uid}});
        let body = Some(("application/json", &options));
        match self.call(call("delete", object, Method::DELETE, "", body)).await {
            Ok(_) => Ok(true),
            Err(error) if error.is_not_found() => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Updates an existing object that is otherwise managed elsewhere, with a merge patch (RFC 7396).
    ///
    /// # Errors
    /// Fails if the object does not exist or cannot be patched.
    pub async fn change(
        &self,
        object: &Reference,
        manager: &str,
        patch: &Value,
    ) -> Result<Value, ApiError> {
        self.merge(object, "", manager, patch).await
    }

    /// Checks a merge patch with a server-side dry run.
    pub async fn dry_run_change(&self, object: &Reference, patch: &Value) -> Result<(), ApiError> {
        let body = Some((MERGE_PATCH, patch));
        self.call(call("patch", object, Method::PATCH, "?dryRun=All", body)).await.map(drop)
    }

    /// Updates an existing object, or the subresource in `ending`, with a merge patch (RFC 7396).
    /// A `metadata.resourceVersion` in the patch makes it a compare-and-swap.
    pub async fn merge(
        &self,
        object: &Reference,
        ending: &str,
        manager: &str,
        patch: &Value,
    ) -> Result<Value, ApiError> {
        let ending = format!("{ending}{}", query(&[("fieldManager", manager)]));
        let body = Some((MERGE_PATCH, patch));
        Ok(self.call(call("patch", object, Method::PATCH, &ending, body)).await?.body)
    }

    pub(crate) async fn apply_patch(
        &self,
        object: &Reference,
        apply: &Apply<'_>,
        body: &Value,
    ) -> Result<ApiResponse, ApiError> {
        let force = if apply.force { "true" } else { "false" };
        let mut options = vec![
            ("fieldManager", apply.manager),
            ("force", force),
            // An unknown field is a bug in Vaultyard and must not be dropped silently.
            ("fieldValidation", "Strict"),
        ];
        if apply.dry_run {
            options.push(("dryRun", "All"));
        }
        let body = Some((APPLY_PATCH, body));
        self.call(call("apply", object, Method::PATCH, &query(&options), body)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_are_encoded() {
        assert_eq!(query(&[]), "");
        assert_eq!(query(&[("a", "b=c,d"), ("e", "f")]), "?a=b%3Dc%2Cd&e=f");
    }
}
