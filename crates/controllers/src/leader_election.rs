//! Leader election between the two pods of a controller: one is active and the other is on standby.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::registry::Registry;
use tokio::sync::{oneshot, watch};
use vaultyard_model::status::Status;
use vaultyard_model::{ClusterName, Namespace};
use vaultyard_render::kubernetes::Names;
use vaultyard_render::kubernetes::controllers::Controller;
use vaultyard_render::kubernetes::labels::labels;
use vaultyard_render::kubernetes::names::COMMON_LABELS;
use vaultyard_runtime::expiry::Expiries;
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::metrics::{self, Conditions};
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system::{self, SystemClock};
use vaultyard_target_kubernetes::kind::LEASE;
use vaultyard_target_kubernetes::lease::{Candidate, Election};
use vaultyard_target_kubernetes::{Api, Reference};

use super::blocking_error::BlockingError;
use super::{gauges, pod, probes};

/// The minimum and maximum backoff after a failure.
const PAUSES: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(15));
/// The timeout for releasing the Lease.
const RELEASE: Duration = Duration::from_secs(3);

/// The context of every controller.
#[derive(Clone)]
pub struct Context {
    /// The API client, authenticated as the controller's service account.
    pub(crate) api: Api,
    /// The names of the cluster's objects.
    pub(crate) names: Names,
    /// The blocking error, reported by the readiness probe and the Lease.
    pub(crate) blocking_error: BlockingError,
    /// The number of drift corrections.
    pub(crate) corrected: Counter,
    /// The status that the cluster controller last composed.
    pub(crate) status: watch::Sender<Option<Status>>,
    /// The state of this controller's reconcilers as JSON, for the cluster controller.
    pub(crate) reconcilers: watch::Sender<Option<String>>,
    /// The expiry of the certificates that only this controller can read.
    pub(crate) expiries: Expiries,
}

impl Context {
    /// Builds the context from the pod's environment.
    fn take() -> Result<Self, Failure> {
        let cluster = ClusterName::new(&pod::variable("VAULTYARD_CLUSTER")?).map_err(bad_input)?;
        let namespace =
            Namespace::new(&pod::variable("VAULTYARD_NAMESPACE")?).map_err(bad_input)?;
        let labels = system::variable(COMMON_LABELS).unwrap_or_default();
        let names = Names::new(&cluster, &namespace).labelled(&labels);
        let api = Api::in_cluster().map_err(failed)?;
        let (blocking_error, corrected) = (BlockingError::default(), Counter::default());
        let (status, reconcilers) = (watch::channel(None).0, watch::channel(None).0);
        Ok(Self {
            api,
            names,
            blocking_error,
            corrected,
            status,
            reconcilers,
            expiries: Expiries::default(),
        })
    }
}

/// Runs `work` while this pod is the leader, and restarts it after a failure, until a stop signal arrives. `work` may
/// be cancelled at any await point.
pub async fn run<W, F>(controller: &Controller, work: W) -> Result<(), Failure>
where
    W: Fn(Context) -> F,
    F: Future<Output = Failure>,
{
    let mut stops = Stops::listen()?;
    let context = Context::take()?;
    let listener = probes::open().await?;
    let lease = controller.objects(&context.names);
    let lease_name = lease.clone();
    let lease = Reference::within(LEASE, context.names.operations(), &lease);
    let (election, mut leads) = Election::new(
        context.api.clone(),
        lease,
        Candidate {
            identity: pod::name()?,
            labels: labels(&context.names, Some(controller.component)),
            blocking_error: context.blocking_error.changes(),
            reconcilers: context.reconcilers.subscribe(),
        },
        Arc::new(SystemClock),
    );
    let (blocking_error, corrected) = (context.blocking_error.clone(), context.corrected.clone());
    let (turn, status) = (leads.clone(), context.status.clone());
    let expiries = context.expiries.clone();
    tokio::spawn(probes::answer(listener, move |path| {
        std::future::ready(match path.as_str() {
            "/ready" => Some(probes::readiness(blocking_error.get().as_deref())),
            "/metrics" => {
                let mut registry = Registry::with_prefix("vaultyard");
                let leads = *turn.borrow();
                gauges::controller(&mut registry, &lease_name, leads, &corrected);
                // A former leader's status is stale.
                if leads {
                    registry.register_collector(Box::new(Conditions(status.subscribe())));
                    registry.register_collector(Box::new(expiries.clone()));
                }
                Some(metrics::text(&registry))
            }
            _ => None,
        })
    }));
    let (stop, stopped) = oneshot::channel::<()>();
    let election = tokio::spawn(election.run(async {
        stopped.await.ok();
    }));
    tokio::select! {
        () = take_turns(&context, &mut leads, work) => {}
        _ = stops.next() => {}
    }
    stop.send(()).ok();
    tokio::time::timeout(RELEASE, election).await.ok();
    Ok(())
}

async fn take_turns<W, F>(context: &Context, leads: &mut watch::Receiver<bool>, work: W)
where
    W: Fn(Context) -> F,
    F: Future<Output = Failure>,
{
    let mut pause = PAUSES.0;
    let mut last = String::new();
    while leads.wait_for(|leads| *leads).await.is_ok() {
        let lost = {
            let mut leads = leads.clone();
            async move { leads.wait_for(|leads| !*leads).await.is_err() }
        };
        tokio::pin!(lost);
        tokio::select! {
            failure = work(context.clone()) => {
                // A different error means progress, so reset the backoff.
                if failure.message() != last {
                    pause = PAUSES.0;
                    last = failure.message().to_owned();
                }
                context.blocking_error.set(Some(last.clone()));
                tokio::select! {
                    () = tokio::time::sleep(pause) => {
                        pause = (pause * 2).min(PAUSES.1);
                        continue;
                    }
                    _ = &mut lost => {}
                }
            }
            _ = &mut lost => {}
        }
        // The new leader reports its own errors.
        context.blocking_error.set(None);
        pause = PAUSES.0;
    }
}
