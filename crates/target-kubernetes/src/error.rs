//! Classifies the errors of the API server.

use std::fmt;
use std::time::Duration;

use http::StatusCode;
use serde_json::Value;

/// A failed API request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot {act}: {reason}")]
pub struct ApiError {
    /// The action and its object: `apply the StatefulSet vault in the namespace vault`.
    pub act: String,
    /// The cause.
    pub reason: Reason,
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    /// No response, because of a routing, DNS or TLS error or a timeout.
    #[error(
        "the API server {address} is unreachable: {error}; check the network and the address in the kubeconfig"
    )]
    Unreachable {
        /// The address of the API server.
        address: String,
        /// The underlying error.
        error: String,
    },
    /// The credentials were rejected (401).
    #[error(
        "the API server rejected the credentials ({message}); they may have expired, so log in again"
    )]
    Credentials {
        /// The server's message.
        message: String,
    },
    /// Authorisation or admission denied the request (403).
    #[error("{message}; {refused}")]
    Forbidden {
        /// The server's message.
        message: String,
        /// The check that refused the request.
        refused: Refused,
    },
    /// The object does not exist (404).
    #[error("not found")]
    NotFound,
    /// The object's namespace does not exist (404).
    #[error("the namespace {name} does not exist; create it, or choose another")]
    NoNamespace {
        /// The name of the missing namespace.
        name: String,
    },
    /// The API server does not serve the kind (404).
    #[error(
        "the API server does not serve the kind {kind}; its CRD is missing or has a different version: `vaultyard up` installs it"
    )]
    UnknownKind {
        /// The API version and kind.
        kind: String,
    },
    /// The object was modified concurrently, or another manager owns some of its fields (409).
    #[error("{message}; it was modified concurrently")]
    Conflict {
        /// The server's message.
        message: String,
        /// The conflicting fields and their managers, if any.
        fields: Vec<FieldConflict>,
    },
    /// A watch or list resumed from an expired resource version (410).
    #[error("the resource version has expired; it must be listed again")]
    Expired,
    /// The request is invalid (400, 413, 415 or 422).
    #[error("the API server rejected it as invalid: {message}")]
    Invalid {
        /// The server's message, which names the fields.
        message: String,
    },
    /// The request was rate-limited (429).
    #[error("the API server is overloaded; retry in {} s", retry_after.as_secs())]
    TooMany {
        /// The requested delay.
        retry_after: Duration,
    },
    /// A PodDisruptionBudget blocks the eviction (429).
    #[error("{message}; it can be evicted once more of the other pods are ready")]
    Budget {
        /// Which PodDisruptionBudget blocks the eviction, and why.
        message: String,
    },
    /// The API server failed (5xx).
    #[error("the API server failed ({code}): {message}; this may be temporary")]
    Server {
        /// The status code.
        code: u16,
        /// The server's message.
        message: String,
        /// The requested delay, if any.
        retry_after: Option<Duration>,
    },
    /// A response that is not from a Kubernetes API server.
    #[error(
        "the response is not from a Kubernetes API server ({what}); check the address in the kubeconfig"
    )]
    Strange {
        /// The reason why the response is invalid.
        what: String,
    },
}

/// The API server check that refused a request. Its `Display` output is the remedy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refused {
    /// Role-based access control.
    Rights,
    /// A ResourceQuota or LimitRange.
    Quota,
    /// The namespace's Pod Security level.
    PodSecurity,
    /// The namespace is being deleted.
    Terminating,
    /// A policy or webhook of the cluster's administrators.
    Admission,
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Rights => {
                "`vaultyard check --target kubernetes` lists your missing permissions, and \
                 `vaultyard up` grants the controllers theirs"
            }
            Self::Quota => "raise the namespace's quota, or request fewer resources in the document",
            Self::PodSecurity => "Vaultyard's pods meet the `restricted` level; find out what mutates them, or relax the \
                namespace's Pod Security level",
            Self::Terminating => "wait until the namespace is deleted, then try again",
            Self::Admission => "ask the cluster's administrators which admission policy denies it, and why",
        })
    }
}

impl Refused {
    pub(crate) fn from_message(message: &str) -> Self {
        let has = |part: &str| message.contains(part);
        if has("exceeded quota") || has("failed quota") || has("maximum ") && has(" usage per ") {
            Self::Quota
        } else if has("violates PodSecurity") {
            Self::PodSecurity
        } else if has("because it is being terminated") {
            Self::Terminating
        } else if has(" cannot ") && has(" resource ")
            || has("attempting to grant RBAC permissions")
        {
            Self::Rights
        } else {
            Self::Admission
        }
    }
}

/// A field that another manager owns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldConflict {
    /// The field manager that owns it.
    pub manager: String,
    /// The field path, such as `.spec.replicas`.
    pub field: String,
}

impl ApiError {
    /// Returns whether the object does not exist.
    pub fn is_not_found(&self) -> bool {
        matches!(self.reason, Reason::NotFound)
    }

    /// Returns whether the request conflicted with another write.
    pub fn is_conflict(&self) -> bool {
        matches!(self.reason, Reason::Conflict { .. })
    }

    /// Returns the minimum delay before a retry if the error is transient, or `None` if it is permanent.
    pub fn again_after(&self) -> Option<Duration> {
        match &self.reason {
            Reason::Unreachable { .. } => Some(Duration::ZERO),
            Reason::TooMany { retry_after } => Some(*retry_after),
            Reason::Server { retry_after, .. } => Some(retry_after.unwrap_or_default()),
            _ => None,
        }
    }

    /// Builds the error for a response. The body is a `Status`, or the output of an intermediate proxy.
    pub(crate) fn from_answer(
        act: String,
        kind: String,
        code: StatusCode,
        header_wait: Option<Duration>,
        body: &Value,
    ) -> Self {
        let message = match body["message"].as_str() {
            Some(message) if !message.is_empty() => message.to_owned(),
            _ => code.to_string(),
        };
        let body_wait = body["details"]["retryAfterSeconds"].as_u64().map(Duration::from_secs);
        let wait = header_wait.or(body_wait);
        let reason = match code.as_u16() {
            401 => Reason::Credentials { message },
            403 => {
                let refused = Refused::from_message(&message);
                Reason::Forbidden { message, refused }
            }
            404 if body["details"]["kind"] == "namespaces" && !kind.ends_with(" Namespace") => {
                let name = body["details"]["name"].as_str().unwrap_or_default().to_owned();
                Reason::NoNamespace { name }
            }
            // The response names a missing object, but not an unknown path.
            404 if body["details"]["name"].is_string() => Reason::NotFound,
            404 => Reason::UnknownKind { kind },
            409 => Reason::Conflict { message, fields: conflicts(body) },
            410 => Reason::Expired,
            429 if let Some(message) = budget(body) => Reason::Budget { message },
            429 => Reason::TooMany { retry_after: wait.unwrap_or(Duration::from_secs(1)) },
            // The API server returns this for an apply with an unknown field.
            500 if message.starts_with("failed to create typed patch object") => {
                Reason::Invalid { message }
            }
            code @ 500..=599 => Reason::Server { code, message, retry_after: wait },
            400..=499 => Reason::Invalid { message },
            _ => Reason::Strange { what: message },
        };
        Self { act, reason }
    }
}

/// Returns the causes with this reason from the details of a `Status`.
fn causes<'a>(status: &'a Value, reason: &'static str) -> impl Iterator<Item = &'a Value> {
    let causes = status["details"]["causes"].as_array().map(Vec::as_slice).unwrap_or_default();
    causes.iter().filter(move |cause| cause["reason"] == reason)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns the message of the PodDisruptionBudget that blocked an eviction.
fn budget(status: &Value) -> Option<String> {
    causes(status, "DisruptionBudget").map(|cause| text(&cause["message"])).next()
}

/// Returns the conflicting fields of a refused apply.
fn conflicts(status: &Value) -> Vec<FieldConflict> {
    let field = |cause: &Value| {
        // `conflict with "kubectl" using apps/v1`
        let message = text(&cause["message"]);
        let manager = message.split('"').nth(1).unwrap_or(&message).to_owned();
        FieldConflict { manager, field: text(&cause["field"]) }
    };
    causes(status, "FieldManagerConflict").map(field).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn reason(code: u16, body: &Value) -> Reason {
        let code = StatusCode::from_u16(code).unwrap();
        let error =
            ApiError::from_answer("read it".to_owned(), "v1 Pod".to_owned(), code, None, body);
        error.reason
    }

    #[track_caller]
    fn refused(message: &str, expected: Refused) {
        let found = reason(403, &json!({"message": message}));
        assert_eq!(found, Reason::Forbidden { message: message.to_owned(), refused: expected });
    }

    #[test]
    fn the_source_of_a_refusal_is_reported() {
        refused(
            "secrets \"a\" is forbidden: User \"u\" cannot get resource \"secrets\" in API group \"\"",
            Refused::Rights,
        );
        refused("pods \"a\" is forbidden: exceeded quota: q, requested: pods=1", Refused::Quota);
        refused(
            "pods \"a\" is forbidden: violates PodSecurity \"restricted:latest\": runAsNonRoot",
            Refused::PodSecurity,
        );
        refused(
            "secrets \"a\" is forbidden: unable to create new content in namespace n because it is \
             being terminated",
            Refused::Terminating,
        );
        refused(
            "statefulsets.apps \"a\" is forbidden: ValidatingAdmissionPolicy 'p' denied",
            Refused::Admission,
        );
    }

    #[test]
    fn a_missing_object_is_distinguished_from_a_missing_kind() {
        let object = json!({"details": {"name": "a", "kind": "secrets"}, "message": "not found"});
        assert_eq!(reason(404, &object), Reason::NotFound);
        let namespace = json!({"details": {"name": "n", "kind": "namespaces"}});
        assert_eq!(reason(404, &namespace), Reason::NoNamespace { name: "n".to_owned() });
        let kind =
            json!({"details": {}, "message": "the server could not find the requested resource"});
        assert_eq!(reason(404, &kind), Reason::UnknownKind { kind: "v1 Pod".to_owned() });
    }

    #[test]
    fn an_unknown_field_is_not_a_transient_error() {
        let message = "failed to create typed patch object (/a; /v1, Kind=ConfigMap): .dta: field not \
            declared in schema";
        let expected = Reason::Invalid { message: message.to_owned() };
        assert_eq!(reason(500, &json!({"message": message})), expected);
    }

    #[test]
    fn an_eviction_refused_by_a_budget_is_distinguished_from_a_busy_server() {
        let says = "The disruption budget vault needs 2 healthy pods and has 2 currently";
        let body = json!({"message": "Cannot evict pod as it would violate the pod's disruption budget.",
            "details": {"causes": [{"reason": "DisruptionBudget", "message": says}]}});
        assert_eq!(reason(429, &body), Reason::Budget { message: says.to_owned() });
        let busy = Reason::TooMany { retry_after: Duration::from_secs(1) };
        assert_eq!(reason(429, &json!({"message": "too many requests"})), busy);
    }

    #[test]
    fn a_conflict_names_owners_and_fields() {
        let body = json!({"message": "Apply failed with 1 conflict", "details": {"causes": [{
            "reason": "FieldManagerConflict", "field": ".spec.replicas",
            "message": "conflict with \"kubectl\" using apps/v1",
        }]}});
        let Reason::Conflict { fields, .. } = reason(409, &body) else { panic!() };
        let expected =
            FieldConflict { manager: "kubectl".to_owned(), field: ".spec.replicas".to_owned() };
        assert_eq!(fields, [expected]);
    }

    #[test]
    fn a_transient_error_has_a_retry_delay() {
        let again = |code, body: Value| {
            ApiError { act: String::new(), reason: reason(code, &body) }.again_after()
        };
        let wait = json!({"details": {"retryAfterSeconds": 7}});
        assert_eq!(again(429, wait.clone()), Some(Duration::from_secs(7)));
        assert_eq!(again(503, wait), Some(Duration::from_secs(7)));
        assert_eq!(again(500, json!({})), Some(Duration::ZERO));
        for lasting in [400, 401, 403, 404, 409, 410, 422] {
            assert_eq!(again(lasting, json!({})), None, "{lasting}");
        }
    }
}
