//! Spreads the proxies again after a zone or a node has returned, with a rolling restart.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::stream::BoxStream;
use futures_util::{FutureExt, StreamExt};
use serde_json::{Value, json};
use tokio::time::Instant;
use vaultyard_model::port::clock::Clock;
use vaultyard_model::status::Condition;
use vaultyard_plan::spread::Spread;
use vaultyard_render::kubernetes::{deployment, zone_each};
use vaultyard_runtime::system::SystemClock;
use vaultyard_target_kubernetes::ApiError;
use vaultyard_target_kubernetes::Reference;
use vaultyard_target_kubernetes::collection::{Change, follow_labelled};
use vaultyard_target_kubernetes::kind::{DEPLOYMENT, ENDPOINT_SLICE};

use super::observe::Scene;
use crate::leader_election::Context;

/// The restart annotation needs its own manager, or the next apply would remove it.
const MANAGER: &str = "vaultyard-spread";
/// How long a better spread must be possible. It grows fourfold, up to six times, after each restart that did not help.
const DELAY: Duration = Duration::from_secs(20);

pub(super) struct ProxyPlacement {
    changes: BoxStream<'static, Result<Change<Value>, ApiError>>,
    slices: BTreeMap<String, Value>,
    improvable_since: Option<Instant>,
    restarts: u32,
}

impl ProxyPlacement {
    pub(super) fn new(Context { api, names, .. }: &Context) -> Self {
        let label = format!("kubernetes.io/service-name={}", names.service());
        let changes =
            follow_labelled(api.clone(), ENDPOINT_SLICE, names.namespace(), label).boxed();
        Self { changes, slices: BTreeMap::new(), improvable_since: None, restarts: 0 }
    }

    fn observe(&mut self) -> Spread {
        let named = |it: Value| (it["metadata"]["name"].to_string(), it);
        while let Some(Some(change)) = self.changes.next().now_or_never() {
            match change {
                Ok(Change::All(all)) => self.slices = all.into_iter().map(named).collect(),
                Ok(Change::Now(slice)) => self.slices.extend([named(slice)]),
                Ok(Change::Gone(slice)) => drop(self.slices.remove(&named(slice).0)),
                Err(error) => tracing::warn!("{error}"),
            }
        }
        let endpoints = self.slices.values().filter_map(|it| it["endpoints"].as_array()).flatten();
        let ready = endpoints.filter(|it| it["conditions"]["ready"] == true);
        Spread::new(ready.filter_map(|it| it["zone"].as_str().zip(it["nodeName"].as_str())))
    }

    /// Returns the condition, and restarts the proxies if that is due.
    pub(super) async fn reconcile(
        &mut self,
        context: &Context,
        scene: &Scene<'_>,
        may_restart: bool,
    ) -> Option<Condition> {
        let (actual, count) =
            (self.observe(), deployment::proxies(scene.cluster).unsigned_abs() as usize);
        let is_improvable = actual.nodes > 0 && actual.is_below(scene.server_spread(true), count);
        let is_due = is_improvable && may_restart && scene.are_proxies_settled;
        self.improvable_since = is_due.then(|| self.improvable_since.unwrap_or_else(Instant::now));
        if !is_improvable && scene.are_proxies_settled {
            self.restarts = 0;
        }
        if self
            .improvable_since
            .take_if(|it| it.elapsed() >= DELAY * 4_u32.pow(self.restarts.min(6)))
            .is_some()
        {
            self.restarts += 1;
            restart(context).await;
        }
        let desired = if zone_each(scene.cluster) {
            Spread { zones: count, nodes: count }
        } else {
            scene.server_spread(false)
        };
        actual.condition(desired, count)
    }
}

async fn restart(Context { api, names, .. }: &Context) {
    let annotations = json!({"kubectl.kubernetes.io/restartedAt": SystemClock.now().to_string()});
    let patch = json!({"spec": {"template": {"metadata": {"annotations": annotations}}}});
    match api
        .change(&Reference::within(DEPLOYMENT, names.namespace(), &names.proxy()), MANAGER, &patch)
        .await
    {
        Ok(_) => tracing::info!("replacing the proxies to spread them over the zones"),
        Err(error) => tracing::warn!("{error}"),
    }
}
