//! Checks the caller's permissions with `SelfSubjectAccessReview`, which consults every authoriser, not only RBAC.

use http::Method;
use serde_json::{Value, json};

use crate::client::{Api, Call};
use crate::error::{ApiError, Reason};
use crate::kind::Kind;

/// An action that requires a permission.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Act {
    /// The RBAC verb, such as `get` or `patch`.
    pub verb: String,
    /// The API group, or empty for the core group.
    pub group: String,
    /// The resource, optionally with a subresource: `vaultclusters/status`.
    pub resource: String,
    /// The namespace, or `None` for all namespaces.
    pub namespace: Option<String>,
    /// The object name, or `None` for all objects.
    pub name: Option<String>,
}

impl Act {
    /// Returns the action that matches every verb on every resource.
    pub fn everything() -> Self {
        let all = || "*".to_owned();
        Self { verb: all(), group: all(), resource: all(), namespace: None, name: None }
    }

    /// Returns the action of this verb on objects of a kind.
    pub fn on(verb: &str, kind: Kind, namespace: Option<&str>, name: Option<&str>) -> Self {
        Self {
            verb: verb.to_owned(),
            group: kind.group().to_owned(),
            resource: kind.plural.to_owned(),
            namespace: namespace.map(str::to_owned),
            name: name.map(str::to_owned),
        }
    }
}

impl Api {
    /// Returns whether the caller may perform this action.
    ///
    /// # Errors
    /// Fails if the access review request fails.
    pub async fn may(&self, act: &Act) -> Result<bool, ApiError> {
        let review = review(act);
        let call = Call {
            act: format!("check the permission to {} {}", act.verb, act.resource),
            kind: "authorization.k8s.io/v1 SelfSubjectAccessReview".to_owned(),
            method: Method::POST,
            path: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews".to_owned(),
            body: Some(("application/json", &review)),
        };
        let asked = call.act.clone();
        let answer = self.call(call).await?.body;
        answer["status"]["allowed"].as_bool().ok_or_else(|| ApiError {
            act: asked,
            reason: Reason::Strange { what: "status.allowed is missing".to_owned() },
        })
    }
}

fn review(act: &Act) -> Value {
    let (resource, part) = act.resource.split_once('/').unwrap_or((&act.resource, ""));
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    json!({
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": {
            "verb": act.verb,
            "group": act.group,
            "resource": resource,
            "subresource": part,
            "namespace": text(&act.namespace),
            "name": text(&act.name),
        }},
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subresource_is_reviewed_as_a_subresource() {
        let kind = Kind::find("apps/v1", "StatefulSet").unwrap();
        let mut act = Act::on("patch", kind, Some("n"), None);
        act.resource += "/scale";
        let expected = json!({"verb": "patch", "group": "apps", "resource": "statefulsets",
            "subresource": "scale", "namespace": "n", "name": ""});
        assert_eq!(review(&act)["spec"]["resourceAttributes"], expected);
    }
}
