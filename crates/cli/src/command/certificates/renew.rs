//! `vaultyard certificates renew`: stores a request for a new ACME certificate, and waits for the reconciler.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use vaultyard_api::object::annotation::RENEWAL;
use vaultyard_controllers::declared::{self, MANAGER};
use vaultyard_daemon as local;
use vaultyard_model::Cluster;
use vaultyard_model::cluster::Issuer;
use vaultyard_model::duration::Short;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::public_certificate::answers_renewal;
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use crate::arguments::{Common, Target};
use crate::command::with_progress;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const KEEPS_TRYING: &str =
    "the request stays in effect; run `vaultyard status` to see the condition PublicCertificate";

pub(in crate::command) async fn run(
    common: &Common,
    timeout: Duration,
) -> Result<ExitCode, Failure> {
    let now = SystemClock.now();
    request(common, now).await?;
    with_progress(common, async |progress| until_served(common, now, timeout, progress).await).await
}

async fn request(common: &Common, now: Timestamp) -> Result<(), Failure> {
    match common.target {
        Target::Local => {
            let state = common.state.as_deref();
            require_acme(&local::state::known(state)?.document.cluster)?;
            local::state::control(state)?.renew_certificate(now).await
        }
        Target::Kubernetes => {
            let found = common.cluster().await?;
            let document = declared::followed(&found.api, &found.names).await.map_err(failed)?;
            let what = "cannot renew the certificate: the cluster has not accepted a document yet";
            require_acme(&document.ok_or_else(|| Failure::text(Kind::Failed, what))?.cluster)?;
            let object = ClusterObject::new(found.api.clone(), &found.names);
            let annotated = object.annotate(MANAGER, RENEWAL, Some(&now.to_string())).await;
            annotated.map(drop).map_err(failed)
        }
    }
}

fn require_acme(cluster: &Cluster) -> Result<(), Failure> {
    let hint = match cluster.certificates.public {
        Issuer::Acme(_) => return Ok(()),
        Issuer::Existing(_) => "renew it at its issuer; Vaultyard serves the new one automatically",
        Issuer::PrivateCa(_) => {
            "the private CA renews its certificates automatically; to replace the CA and all of them, run \
             `vaultyard certificates rotate-ca`"
        }
    };
    let what = "cannot renew the certificate: spec.certificates.public.acme is not set";
    Err(Failure::text(Kind::BadInput, what).hint(hint))
}

async fn until_served(
    common: &Common,
    requested: Timestamp,
    timeout: Duration,
    progress: &Progress,
) -> Result<ExitCode, Failure> {
    let (admin, began) = (common.admin(), Instant::now());
    loop {
        // The request survives a restart, so an unavailable status is no reason to give up.
        let condition = admin
            .status()
            .await
            .map(|status| status.conditions.into_iter().find(|it| it.kind == "PublicCertificate"));
        let waiting = match condition {
            Ok(Some(it)) if answers_renewal(&it.message, requested) => {
                if it.status != "True" {
                    return Err(Failure::text(Kind::Failed, it.message).hint(KEEPS_TRYING));
                }
                progress.done(format!("a new certificate is served: {}", it.message));
                return Ok(ExitCode::SUCCESS);
            }
            Ok(Some(it)) if it.status != "True" => it.message,
            Ok(_) => "the order has not started yet".to_owned(),
            Err(failure) => failure.message().to_owned(),
        };
        if began.elapsed() >= timeout {
            let what = format!("no new certificate is served after {}: {waiting}", Short(timeout));
            return Err(Failure::text(Kind::NotInTime, what).hint(KEEPS_TRYING));
        }
        progress.waiting(waiting);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
