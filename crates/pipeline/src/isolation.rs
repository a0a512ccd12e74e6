//! Refuses a release whose environments would interfere with each other.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::Value;
use vaultyard_delivery::release::Release;
use vaultyard_manifest::Target;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::{DnsProvider, Store};
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure};

use crate::PipelineError;
use crate::documents::{declared, document, original};

/// Refuses environments that share a store, a host name or, on Kubernetes, a namespace.
pub(crate) fn check(pipeline: &Pipeline, release: &Release) -> Result<(), Failure> {
    namespaces(pipeline, release)?;
    let mut users = BTreeMap::new();
    // A rehearsal copy has no external stores or DNS records.
    for name in pipeline.environments.iter().filter(|it| it.rehearsal.is_none()).map(|it| &it.name)
    {
        let (cluster, written) = (declared(release, name)?, document(pipeline, release, name)?);
        for (field, what) in
            resources(&cluster, &written, release.images_of(name.as_str()).is_none())
        {
            if let Some(one) = users.insert(what.clone(), name).filter(|one| *one != name) {
                let (one, other) = (one.clone(), name.clone());
                return Err(PipelineError::Shared { one, other, what, field }.bad_input());
            }
        }
    }
    Ok(())
}

/// Returns the cluster's external resources, each with the field that specifies it.
fn resources(cluster: &Cluster, written: &Value, is_local: bool) -> Vec<(&'static str, String)> {
    let place = |store: &Store| match store {
        Store::Directory { path: Some(path) } if is_local => Some(directory(path)),
        Store::Directory { .. } | Store::KubernetesSecret => None,
        Store::S3 { endpoint: Some(endpoint), .. } => Some(format!("{store} at {endpoint}")),
        // An Azure account name identifies the account at any of its endpoints.
        Store::S3 { .. } | Store::GoogleStorage { .. } | Store::AzureBlob { .. } => {
            Some(store.to_string())
        }
    };
    // Without any of these, only the cluster's own DNS server knows the default host name.
    let is_public = cluster.dns.provider != DnsProvider::Embedded
        || cluster.ingress.front.is_some()
        || written["spec"]["dns"]["host"].is_string();
    let all = [
        ("spec.keys.store", place(&cluster.keys.store)),
        ("spec.snapshots.store", place(&cluster.snapshots.store)),
        (
            "spec.servers.storage",
            cluster.servers.bucket.as_ref().map(|it| format!("the bucket {it}")),
        ),
        ("spec.dns.host", is_public.then(|| format!("the host name {}", cluster.dns.host))),
    ];
    let additional = cluster.dns.additional_hosts.iter();
    let additional =
        additional.map(|it| ("spec.dns.additionalHosts", format!("the host name {it}")));
    all.into_iter().filter_map(|(field, what)| Some((field, what?))).chain(additional).collect()
}

/// Normalises a directory path, even if it does not exist yet, so that equivalent paths compare equal.
fn directory(path: &Path) -> String {
    let resolved = path.ancestors().find_map(|above| {
        let rest = path.strip_prefix(above).ok()?.components();
        Some(rest.fold(above.canonicalize().ok()?, |path, part| path.join(part)))
    });
    format!("the directory {}", resolved.as_deref().unwrap_or(path).display())
}

fn namespaces(pipeline: &Pipeline, release: &Release) -> Result<(), Failure> {
    let mut seen = BTreeMap::new();
    for name in pipeline.environments.iter().map(|it| &it.name) {
        let original = original(pipeline, name);
        if release.images_of(original.as_str()).is_none() {
            continue;
        }
        let declared = pipeline.environments.iter().find(|it| it.name == *original);
        let context = declared.and_then(|it| it.kubernetes.as_ref()?.context.as_ref());
        let text = format!("{:#}", document(pipeline, release, name)?);
        // The namespace of a rehearsal may be too long.
        let parsed = vaultyard_manifest::parse(name.as_str(), text, Target::Kubernetes);
        let parsed = parsed.map_err(|findings| RuntimeError::Document(findings).bad_input())?;
        let namespace = parsed.namespace.to_string();
        if let Some(one) = seen.insert((context, namespace.clone()), name.to_string()) {
            let other = name.to_string();
            return Err(PipelineError::SameNamespace { one, other, namespace }.bad_input());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_a_directory_is_the_same_directory() {
        let home = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(home.path(), home.path().join("link")).unwrap();
        let named = |path: &str| directory(&home.path().join(path));
        for spelling in ["keys/", "./keys", "link/keys", "link//keys/."] {
            assert_eq!(named(spelling), named("keys"));
        }
        assert_ne!(named("keys/acceptance"), named("keys"));
    }
}
