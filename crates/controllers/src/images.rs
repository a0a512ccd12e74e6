//! `vaultyard controller images`: checks the running images against the policy whenever the advisories change. It
//! reports through its Lease, from which the cluster controller derives the `ImagesAllowed` condition.

mod advisories;
mod reconciler;

use std::convert::Infallible;
use std::sync::Arc;

use futures_util::StreamExt;
use tokio::sync::watch;
use vaultyard_api::report::ReconcilerReports;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_plan::reconcilers::IMAGE_POLICY;
use vaultyard_render::kubernetes::controllers::IMAGES;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::cluster::ClusterObject;

use self::reconciler::{ImageWatcher, Watched};
use crate::declared::{self, Followed};
use crate::error::ControllerError;
use crate::leader_election::{self, Context};
use crate::pod;

/// Checks the images until a stop signal arrives.
pub async fn run() -> Result<(), Failure> {
    leader_election::run(&IMAGES, |context| async move {
        let Err(failure) = work(&context).await;
        failure
    })
    .await
}

async fn work(context: &Context) -> Result<Infallible, Failure> {
    let ended = |what| ControllerError::TaskEnded(what).failed();
    let own = pod::variable("VAULTYARD_IMAGE")?;
    let object = ClusterObject::new(context.api.clone(), &context.names);
    let (mut changes, mut followed) = (Box::pin(object.watch()), Followed::default());
    let watched = watch::Sender::new(None::<Watched>);
    let mut running = Running::new(Arc::new(SystemClock));
    let reconciler = ImageWatcher::new(own, watched.subscribe());
    let mut report = running.start(&IMAGE_POLICY, None, reconciler, watched.subscribe());
    loop {
        tokio::select! {
            change = changes.next() => {
                let change = change.ok_or_else(|| ended("the VaultCluster watch"))?;
                // Keep the image inventories while the API server is unreachable.
                let Ok(Some(now)) = change else { continue };
                followed.look(&context.api, &context.names, Some(&now)).await?;
                context.blocking_error.set(None);
                let known = followed.document.as_ref().zip(declared::status(&now));
                let now = known.and_then(|(document, status)| Watched::for_cluster(&document.cluster, status));
                if now.is_some() && *watched.borrow() != now {
                    watched.send_replace(now);
                }
            }
            news = report.changed() => {
                news.map_err(|_| ended("the image policy reconciler"))?;
                let reported = ReconcilerReports::from_iter([(&IMAGE_POLICY, report.borrow().clone())]);
                context.reconcilers.send_replace(serde_json::to_string(&reported).ok());
            }
        }
    }
}
