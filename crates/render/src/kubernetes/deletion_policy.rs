//! An admission policy against accidentally deleting irreplaceable Secrets: the CA, the unseal keys and the
//! key-encryption key. Deleting one requires annotating it first, as `vaultyard destroy --keys` does.

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, MatchResources, ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingAdmissionPolicyBindingSpec, ValidatingAdmissionPolicySpec, Validation,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use serde_json::json;

use super::admission_policy::{anything, written};
use super::labels::{Scope, metadata};
use super::names::Names;
use super::network_policy::NAMESPACE;
use super::object::Object;

/// The annotation that allows deleting one of these Secrets when set to "true".
pub const MAY_BE_DELETED: &str = "vaultyard.dev/may-be-deleted";

/// The users that empty a deleted namespace: the namespace controller, with or without its own service account.
const EMPTIES_NAMESPACES: [&str; 2] =
    ["system:serviceaccount:kube-system:namespace-controller", "system:kube-controller-manager"];

pub(super) fn not_namespace_deletion() -> String {
    format!("!(request.userInfo.username in {})", json!(EMPTIES_NAMESPACES))
}

/// The policy, and its binding to both namespaces.
pub(super) fn deletion_policy(names: &Names) -> [Object; 2] {
    let metadata = || metadata(names, Scope::Everywhere, None, names.deletion_policy());
    let mut kept = names.key_secrets();
    kept.retain(|secret| *secret != names.keys_probe());
    kept.push(names.authority());
    let condition = |name: &str, expression| MatchCondition { name: name.to_owned(), expression };
    let policy = ValidatingAdmissionPolicy {
        metadata: metadata(),
        spec: Some(ValidatingAdmissionPolicySpec {
            failure_policy: Some("Fail".to_owned()),
            match_constraints: Some(MatchResources {
                resource_rules: Some(vec![written("", &["secrets"], &["DELETE"])]),
                ..anything()
            }),
            match_conditions: Some(vec![
                // A `deletecollection` request has no name, so use the object's.
                condition("keys", format!("oldObject.metadata.name in {}", json!(kept))),
                condition("not-namespace-deletion", not_namespace_deletion()),
            ]),
            validations: Some(vec![Validation {
                expression: format!(
                    "oldObject.metadata.?annotations[?'{MAY_BE_DELETED}'].orValue('') == 'true'"
                ),
                message_expression: Some(format!(
                    "'cannot delete the Secret ' + oldObject.metadata.name + ': the cluster {} cannot be recovered without it. \
                     To delete it anyway: kubectl -n ' + oldObject.metadata.namespace + ' annotate secret ' + \
                     oldObject.metadata.name + ' {MAY_BE_DELETED}=true'",
                    names.cluster()
                )),
                ..Default::default()
            }]),
            ..Default::default()
        }),
        ..Default::default()
    };
    let both = [names.namespace(), names.operations()].map(str::to_owned);
    let binding = ValidatingAdmissionPolicyBinding {
        metadata: metadata(),
        spec: ValidatingAdmissionPolicyBindingSpec {
            policy_name: names.deletion_policy(),
            validation_actions: vec!["Deny".to_owned()],
            match_resources: Some(MatchResources {
                namespace_selector: Some(LabelSelector {
                    match_expressions: Some(vec![LabelSelectorRequirement {
                        key: NAMESPACE.to_owned(),
                        operator: "In".to_owned(),
                        values: Some(both.into()),
                    }]),
                    ..Default::default()
                }),
                ..anything()
            }),
            ..Default::default()
        },
    };
    [Object::from_resource(&policy), Object::from_resource(&binding)]
}
