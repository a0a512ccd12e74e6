//! Deletion of cluster-scoped objects. A user with only namespaced permissions leaves them to a cluster administrator.

use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_target_kubernetes::access_review::Act;
use vaultyard_target_kubernetes::{Api, Reference};

use super::delete;

/// Deletes the objects that the user may delete, and reports the rest.
pub(super) async fn delete_all(
    api: &Api,
    objects: impl Iterator<Item = &Reference>,
    progress: &Progress,
) -> Result<(), Failure> {
    let mut left = Vec::new();
    for object in objects {
        if may_delete(api, object).await? {
            delete(api, object, progress).await?;
        } else {
            left.push(object);
        }
    }
    report(&left, progress);
    Ok(())
}

/// Returns whether the user may delete the object, which may be a namespace.
pub(super) async fn may_delete(api: &Api, object: &Reference) -> Result<bool, Failure> {
    let act = Act::on("delete", object.kind(), object.namespace(), Some(object.name()));
    api.may(&act).await.map_err(failed)
}

/// Prints the command that deletes the remaining objects.
pub(super) fn report(left: &[&Reference], progress: &Progress) {
    if !left.is_empty() {
        let names = left.iter().map(|it| format!("{}/{}", it.kind().plural, it.name()));
        let names = names.collect::<Vec<_>>().join(" ");
        progress.warn(format!("ask a Kubernetes administrator to run: kubectl delete {names}"));
    }
}
