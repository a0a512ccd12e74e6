//! Keeps a pod's server sealed. The unsealer closes the [`gate`] and restarts, which also drops the keys from its
//! memory. It then kills the server and does nothing else, so a seal needs no key store, login or other server.

use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use futures_util::StreamExt;
use http::StatusCode;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;
use serde_json::Value;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};
use vaultyard_plan::holds::Holds;
use vaultyard_render::kubernetes::config_map::SEAL_FILE;
use vaultyard_render::kubernetes::pod::DOCUMENT_FOLDER;
use vaultyard_runtime::failure::{Advice, Failure, cannot, failed};
use vaultyard_runtime::{metrics, system};
use vaultyard_target_kubernetes::Api;
use vaultyard_target_kubernetes::cluster::ClusterObject;
use vaultyard_target_kubernetes::pod::{Paths, files, gate};

use super::pod::ServerPod;
use super::{holds, probes, termination};
use crate::error::ControllerError;

/// The response to a report request once the server is sealed. Its status is 423.
pub(crate) const SEALED: &str = "its server is sealed";
/// How long a starting pod waits for the `VaultCluster`.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay after a failed attempt to seal.
const TRY_AGAIN: Duration = Duration::from_millis(200);

/// Returns whether a new pod must start with the gate closed.
pub(crate) async fn starts_sealed(pod: &ServerPod) -> Result<bool, Failure> {
    let is_stored = Path::new(DOCUMENT_FOLDER).join(SEAL_FILE).exists();
    // Without auto-unseal, the server stays sealed until its unsealer has read the `VaultCluster`.
    if is_stored || pod.cluster.asked_seal().is_none() {
        return Ok(is_stored);
    }
    // No cluster controller may have run since the request.
    let object = ClusterObject::new(Api::in_cluster().map_err(failed)?, &pod.names);
    let first = timeout(STARTUP_TIMEOUT, pin!(object.watch()).next()).await;
    Ok(matches!(first, Ok(Some(Ok(Some(object)))) if holds::is_sealed(&object) == Some(true)))
}

/// Publishes the holds for the reconcilers. On a seal, closes the gate and restarts this process.
pub(crate) async fn follow(mut declared: watch::Receiver<Value>, publish: watch::Sender<Holds>) {
    loop {
        let (now, is_sealed) = {
            let object = declared.borrow_and_update();
            (holds::requested(&object), holds::is_sealed(&object) == Some(true))
        };
        if now != *publish.borrow() {
            publish.send_replace(now);
        }
        if is_sealed {
            warn!("the cluster is sealed: restarting without the keys");
            let paths = Paths::default();
            let error = gate::close(&paths).err().unwrap_or_else(system::reexec);
            warn!("cannot keep the server from starting: {error}");
            gate::kill_server(&paths)
                .await
                .unwrap_or_else(|error| warn!("cannot kill the server: {error}"));
            sleep(TRY_AGAIN).await;
        } else if declared.changed().await.is_err() {
            return;
        }
    }
}

/// Kills the server and reports that. Once the cluster is unsealed, opens the gate and restarts this process.
pub(crate) async fn stay_sealed(
    pod: &ServerPod,
    mut declared: watch::Receiver<Value>,
) -> Result<(), Failure> {
    let paths = Paths::default();
    gate::kill_server(&paths).await.map_err(cannot("kill", "the server"))?;
    warn!(server = %pod.server, "the server is sealed until `vaultyard unseal`");
    let (api, own) = (Api::in_cluster().map_err(failed)?, termination::own(pod));
    let answers = probes::answer(probes::open().await?, move |path| {
        let (api, own) = (api.clone(), own.clone());
        async move {
            // A server that waits at the gate ignores SIGTERM, so kubelet would wait for the whole grace period.
            if path == "/drained" && termination::is_terminating(&api, &own).await {
                gate::kill_server(&Paths::default()).await.unwrap_or_else(|error| warn!("{error}"));
            }
            answer(&path)
        }
    });
    let lifted = declared.wait_for(|object| holds::is_sealed(object) == Some(false));
    let is_lifted = tokio::select! {
        () = answers => false,
        lifted = lifted => lifted.is_ok(),
    };
    if !is_lifted {
        return Err(ControllerError::TaskEnded("the sealed unsealer").failed());
    }
    // The certificate may have been renewed meanwhile. The restarted unsealer retries this.
    if let Err(error) = files::deliver_certificates(&paths, &pod.server) {
        warn!("{error}");
    }
    gate::open(&paths).map_err(cannot("restore", paths.configuration()))?;
    info!("the cluster is unsealed: restarting");
    Err(cannot("restart", "the unsealer")(system::reexec()))
}

fn answer(path: &str) -> Option<probes::HttpResponse> {
    match path {
        "/drained" => Some(probes::word(SEALED)),
        "/ready" | "/report" => Some(probes::text(StatusCode::LOCKED, SEALED)),
        "/metrics" => {
            let mut registry = Registry::with_prefix("vaultyard");
            registry.register(
                "server_sealed",
                "Whether the server is sealed",
                ConstGauge::new(1_i64),
            );
            Some(metrics::text(&registry))
        }
        _ => None,
    }
}
