//! Reads objects for the preflight checks, which continue without those that the user may not read.

use serde_json::Value;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::kind::Kind;
use vaultyard_target_kubernetes::{Api, ApiError, Reason, Reference};

/// The result of reading an object.
pub(super) enum Look<T = Value> {
    At(Option<T>),
    NoSuchKind,
    Hidden,
}

impl<T> Look<T> {
    pub(super) fn from_response(response: Result<Option<T>, ApiError>) -> Result<Self, Failure> {
        match response {
            Ok(found) => Ok(Self::At(found)),
            Err(ApiError { reason: Reason::NoNamespace { .. }, .. }) => Ok(Self::At(None)),
            Err(ApiError { reason: Reason::UnknownKind { .. }, .. }) => Ok(Self::NoSuchKind),
            Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => Ok(Self::Hidden),
            Err(error) => Err(failed(error)),
        }
    }
}

pub(super) async fn look_at_definition(api: &Api, name: &str) -> Result<Look, Failure> {
    let definition =
        Reference::find("apiextensions.k8s.io/v1", "CustomResourceDefinition", None, name);
    look(api, &definition.map_err(failed)?).await
}

pub(super) async fn look(api: &Api, object: &Reference) -> Result<Look, Failure> {
    Look::from_response(api.get(object).await)
}

/// Lists all objects of a kind. Returns `None` without permission.
pub(super) async fn list(api: &Api, kind: Kind) -> Result<Option<Vec<Value>>, Failure> {
    match api.list(kind, None, &[]).await {
        Ok(all) => Ok(Some(all)),
        Err(ApiError { reason: Reason::Forbidden { .. }, .. }) => Ok(None),
        Err(error) => Err(failed(error)),
    }
}
