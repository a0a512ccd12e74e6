//! Requests a new ACME certificate, and waits for the reconciler.

use std::time::{Duration, Instant};

use vaultyard_model::Cluster;
use vaultyard_model::cluster::Issuer;
use vaultyard_model::duration::Short;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::ConditionType;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::reconcilers::public_certificate::answers_renewal;
use vaultyard_runtime::system::SystemClock;

use crate::{Admin, Result};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const KEEPS_TRYING: &str =
    "the request stays in effect; run `vaultyard status` to see the condition PublicCertificate";

pub(crate) fn require_acme(cluster: &Cluster) -> Result<()> {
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

/// Requests a new certificate, and waits until it is served.
pub async fn renew(admin: &dyn Admin, timeout: Duration, progress: &Progress) -> Result<()> {
    let (requested, began) = (SystemClock.now(), Instant::now());
    admin.request_renewal(requested).await?;
    loop {
        // The request survives a restart, so an unavailable status is no reason to give up.
        let condition = admin.status().await.map(|status| {
            status.conditions.into_iter().find(|it| it.kind == ConditionType::PublicCertificate)
        });
        let waiting = match condition {
            Ok(Some(it)) if answers_renewal(&it.message, requested) => {
                if it.status != "True" {
                    return Err(Failure::text(Kind::Failed, it.message).hint(KEEPS_TRYING));
                }
                progress.done(format!("a new certificate is served: {}", it.message));
                return Ok(());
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
