//! The seal and the pause of a cluster on Kubernetes, which arrive as annotations of the `VaultCluster`.
//!
//! A seal takes effect as soon as an unsealer sees the annotation. Only the cluster controller lifts it, on an explicit
//! and approved request. It stores the seal with the accepted document, which outlives the `VaultCluster`.

use serde_json::Value;
use vaultyard_api::holds::{LIFTED, decode};
use vaultyard_api::object::VaultCluster;
use vaultyard_plan::holds::{Hold, Holds};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::config_map::SEAL_FILE;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_target_kubernetes::kind::CONFIG_MAP;
use vaultyard_target_kubernetes::{Api, Reference};

/// Returns the holds that the annotations request.
pub fn requested(object: &Value) -> Holds {
    let annotations = VaultCluster::new(object).annotations;
    Holds { seal: annotations.sealed.and_then(decode), pause: annotations.paused.and_then(decode) }
}

/// Returns whether the servers must be sealed, or `None` while the cluster controller has not reported that.
pub fn is_sealed(object: &Value) -> Option<bool> {
    match requested(object).seal {
        Some(_) => Some(true),
        None => Some(VaultCluster::new(object).summary()?.seal().is_some()),
    }
}

/// Reads the seal that a cluster controller has stored.
pub(crate) async fn stored_seal(api: &Api, names: &Names) -> Result<Option<Hold>, Failure> {
    let object = Reference::within(CONFIG_MAP, names.namespace(), &names.document());
    let map = api.get(&object).await.map_err(failed)?.unwrap_or_default();
    Ok(map["data"][SEAL_FILE].as_str().and_then(decode))
}

/// Returns the holds that are in effect, given the previous seal and whether manual changes are allowed.
pub(crate) fn in_effect(before: Option<Hold>, object: &Value, may_unseal: bool) -> Holds {
    let is_lifted = may_unseal && VaultCluster::new(object).annotations.sealed == Some(LIFTED);
    let Holds { seal, pause } = requested(object);
    Holds { seal: seal.or(before.filter(|_| !is_lifted)), pause }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_api::object::annotation::SEALED;

    use super::*;

    fn annotated(value: Option<&str>) -> Value {
        json!({"metadata": {"annotations": {SEALED: value}}})
    }

    #[test]
    fn only_an_explicit_and_approved_request_lifts_a_seal() {
        let stays = |object: &Value, may_unseal| {
            in_effect(Some(Hold::default()), object, may_unseal).seal.is_some()
        };
        assert!(stays(&Value::Null, true), "the VaultCluster was deleted");
        assert!(stays(&annotated(None), true), "the annotation was removed");
        assert!(stays(&annotated(Some(LIFTED)), false));
        assert!(!stays(&annotated(Some(LIFTED)), true));
        assert!(in_effect(None, &annotated(Some("incident")), false).seal.is_some());
    }

    #[test]
    fn an_unsealer_seals_without_the_controller_but_unseals_only_with_it() {
        assert_eq!(is_sealed(&annotated(Some("incident"))), Some(true));
        let mut object = annotated(Some(LIFTED));
        assert_eq!(is_sealed(&object), None);
        object["status"] = json!({
            "name": "vault", "target": "kubernetes", "phase": "Degraded", "reason": "", "address": "",
            "servers": [], "controllers": [],
            "conditions": [{"type": "Sealed", "status": "True", "reason": "AllServers", "message": ""}],
        });
        assert_eq!(is_sealed(&object), Some(true));
        object["status"]["conditions"] = json!([]);
        assert_eq!(is_sealed(&object), Some(false));
    }
}
