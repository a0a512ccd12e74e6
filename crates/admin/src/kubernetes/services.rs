//! Tests a document's services with the identities of its pods: in running ones, or else in temporary ones.

use std::io::{Seek, Write};
use std::time::Duration;

use serde_json::Value;
use vaultyard_controllers::rollout;
use vaultyard_model::cluster::DnsProvider;
use vaultyard_render::kubernetes::labels::{COMPONENT, Component};
use vaultyard_render::kubernetes::{Names, Object, deployment, probe_pod, server_pod, workload};
use vaultyard_runtime::document::Document;
use vaultyard_runtime::failure::{Failure, Kind, cannot, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::services::ServiceCheck;
use vaultyard_target_kubernetes::kind::POD;
use vaultyard_target_kubernetes::{Api, Reference, pods};

use super::destroy::objects::{delete, delete_any};
use super::{exec, install};
use crate::images::ImageOptions;
use crate::inspection::IdentityChecks;
use crate::{Result, Takeover};

/// How long a temporary pod may take to start. An autoscaler may have to add a node.
const START_SECONDS: u32 = 180;

pub(super) async fn run(
    api: &Api,
    document: &Document,
    images: &ImageOptions,
    progress: &Progress,
) -> Result<Vec<IdentityChecks>> {
    let (cluster, mut all) = (&document.cluster, Vec::new());
    let names = &Names::for_cluster(cluster);
    let components = [
        Some((Component::Server, names.namespace(), server_pod::UNSEALER)),
        (cluster.dns.provider != DnsProvider::Embedded).then_some((
            Component::CertificatesController,
            names.operations(),
            deployment::CONTROLLER,
        )),
        cluster
            .images
            .watch
            .as_ref()
            .map(|_| (Component::ImagesController, names.operations(), deployment::CONTROLLER)),
    ];
    for (component, namespace, container) in components.into_iter().flatten() {
        let identity = format!("The {} pods in {namespace}", component.as_str());
        progress.waiting(format!("testing with the identity of the {} pods", component.as_str()));
        let existing = rollout::pods_of(api, names, namespace, component).await.map_err(failed)?;
        let result = match existing.iter().min_by_key(|it| it["status"]["phase"] != "Running") {
            Some(pod) => {
                probe(
                    api,
                    (&Reference::within(POD, namespace, &rollout::name(pod)), container),
                    component,
                    document,
                )
                .await
            }
            None => {
                let pod = create(api, document, images, component).await?;
                let result = async {
                    until_running(api, &pod, progress).await?;
                    probe(api, (&pod, container), component, document).await
                }
                .await;
                delete_any(api, &pod).await.and(result)
            }
        };
        let not_run = |it: Failure| {
            vec![ServiceCheck::new("running the tests".to_owned(), Some(it.in_full()))]
        };
        all.push((identity, result.unwrap_or_else(not_run)));
    }
    Ok(all)
}

/// Creates the temporary pod, and its namespace and ServiceAccount as `up` would.
async fn create(
    api: &Api,
    document: &Document,
    images: &ImageOptions,
    component: Component,
) -> Result<Reference> {
    let (cluster, release) = (&document.cluster, crate::images::release(images)?);
    let mut objects = install::beside_others(
        api,
        &Names::for_cluster(cluster),
        install::objects(document, &release)?,
    )
    .await?;
    objects.extend(workload(cluster, &release, &document.text));
    let is_workload = |it: &&Object| {
        it.body["spec"]["template"]["metadata"]["labels"][COMPONENT] == component.as_str()
    };
    let pod = objects
        .iter()
        .find(is_workload)
        .map(probe_pod::for_workload)
        .ok_or(Failure::text(Kind::Failed, "the component has no pods"))?;
    let reference = Reference::try_from(&pod).map_err(failed)?;
    let mut missing = Vec::new();
    for object in objects.into_iter().filter(|it| {
        it.kind == "Namespace"
            || it.kind == "ServiceAccount" && pod.body["spec"]["serviceAccountName"] == it.name
    }) {
        if !matches!(api.get(&Reference::try_from(&object).map_err(failed)?).await, Ok(Some(_))) {
            missing.push(object);
        }
    }
    install::apply(api, cluster, &missing, Takeover::Nothing, &Progress::quiet()).await?;
    // An interrupted check leaves its pod.
    delete(api, &reference, &Progress::quiet()).await?;
    install::apply(api, cluster, &[pod], Takeover::Nothing, &Progress::quiet())
        .await
        .map(|()| reference)
}

async fn until_running(api: &Api, pod: &Reference, progress: &Progress) -> Result<()> {
    let mut reason = String::new();
    for _ in 0..START_SECONDS {
        let current: Value = api.get(pod).await.map_err(failed)?.unwrap_or_default();
        let Some(waits) = pods::waits(&current, &api.events_about(pod).await.unwrap_or_default())
        else {
            return Ok(());
        };
        reason = format!("{pod} {waits}");
        progress.waiting(&reason);
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    Err(Failure::text(Kind::NotInTime, reason))
}

async fn probe(
    api: &Api,
    (pod, container): (&Reference, &str),
    component: Component,
    Document { text, .. }: &Document,
) -> Result<Vec<ServiceCheck>> {
    let input = tempfile::tempfile()
        .and_then(|mut it| it.write_all(text.as_bytes()).and(it.rewind()).map(|()| it));
    let input = input.map_err(cannot("write", "a temporary file"))?;
    let command = ["vaultyard", "controller", "probe", component.as_str(), &text.len().to_string()];
    let output = api
        .run_in(pod, container, &command, Some(input.into()))
        .await
        .map_err(exec::not_started)?;
    serde_json::from_slice(output.said.expose()).map_err(|_| {
        match exec::is_unsupported(&output.complaint) {
            true => exec::unsupported(pod.name()),
            false => Failure::text(Kind::Failed, output.complaint.trim()),
        }
    })
}
