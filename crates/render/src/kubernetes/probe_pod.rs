//! The temporary pod in which `check --services` uses the identity of a component that does not run yet.

use serde_json::{Value, json};

use super::Object;
use super::labels::{COMPONENT, INSTANCE};
use super::pod::PROVIDER;
use super::server_pod::KEY_FILES;

/// Derives the pod from the component's StatefulSet or Deployment. It waits for input until it is deleted or expires.
pub fn for_workload(workload: &Object) -> Object {
    let mut pod = workload.body["spec"]["template"].clone();
    let of_user = |all: &Value| {
        Vec::from_iter(
            all.as_array()
                .into_iter()
                .flatten()
                .filter(|it| it["name"] == KEY_FILES || it["name"] == PROVIDER)
                .cloned(),
        )
    };
    // No Service or controller may select it.
    pod["metadata"]["labels"]
        .as_object_mut()
        .into_iter()
        .for_each(|it| it.retain(|name, _| name != COMPONENT && name != INSTANCE));
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    (pod["metadata"]["name"], pod["metadata"]["namespace"]) =
        (json!(format!("{}-check", workload.name)), json!(workload.namespace));
    let old = pod["spec"].take();
    let container = old["initContainers"].get(0).unwrap_or(&old["containers"][0]);
    pod["spec"] = json!({
        "containers": [{
            "name": container["name"],
            "image": container["image"],
            "args": ["controller", "probe", "none", "1"],
            "stdin": true,
            "resources": container["resources"],
            "securityContext": container["securityContext"],
            "volumeMounts": of_user(&container["volumeMounts"]),
        }],
        "volumes": of_user(&old["volumes"]),
        "automountServiceAccountToken": false,
        "restartPolicy": "Never",
        "activeDeadlineSeconds": 600,
        "terminationGracePeriodSeconds": 0,
    });
    for field in
        ["serviceAccountName", "securityContext", "nodeSelector", "tolerations", "imagePullSecrets"]
    {
        if let Some(value) = old.get(field) {
            pod["spec"][field] = value.clone();
        }
    }
    Object::from_json(pod)
}
