//! Compares each environment with the release that its log says it runs, and restores that release.

use std::time::Duration;

use serde_json::Value;
use tokio::time::{Instant, sleep};
use vaultyard_admin::{Activity, ApplyRequest, Observation};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::difference::differences;
use vaultyard_delivery::log::{EnvironmentState, Event, Step};
use vaultyard_delivery::next_steps::Health;
use vaultyard_delivery::release::is_same_image;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind};

use crate::cluster::Cluster;
use crate::context::{DeliveryContext, name};
use crate::identity::Sighting;
use crate::protection::{self, protect};
use crate::settings;
use crate::verify::Client;

/// How long a cluster may take to become ready without help, for example after a leader change.
const GRACE: Duration = Duration::from_secs(20);
const STOPPED: &str = "it is stopped";
const UNCOMPARED: &str = "cannot compare its settings with the release";

/// Returns the health of an environment, without changing anything.
fn assess(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    sighting: &Result<Sighting, String>,
) -> Result<Health, Failure> {
    let (state, sighting) = match sighting {
        Ok(sighting) => (context.folder.state(environment)?, sighting),
        Err(why) => return Ok(Health::Unreachable(why.clone())),
    };
    if let Activity::Held(why) = &sighting.observation.activity {
        return Ok(Health::Unreachable(why.clone()));
    }
    // An interrupted deployment starts the cluster itself.
    let is_changing = state.interrupted.as_ref().is_some_and(|it| it.step == Step::Apply);
    let Some(running) = state.running.as_ref().filter(|_| !sighting.moves && !is_changing) else {
        return Ok(Health::default());
    };
    let cluster = context.cluster(environment, &context.folder.release(running)?)?;
    Ok(judge(&cluster.request, &state, &sighting.observation))
}

pub(crate) fn judge(
    request: &ApplyRequest,
    state: &EnvironmentState,
    observation: &Observation,
) -> Health {
    match (&observation.activity, drift(request, state, observation)) {
        (Activity::Held(why), _) => Health::Unreachable(why.clone()),
        (Activity::Stopped, drift) => Health::Down(drift.unwrap_or_else(|| STOPPED.to_owned())),
        (_, Some(drift)) => Health::Degraded(drift),
        (Activity::Starting, None) => Health::Down("it has not reported a status yet".to_owned()),
        (Activity::Unknown(why), None) => Health::Down(why.clone()),
        (Activity::Running { status, since }, None) if status.is_ready() => {
            Health::Healthy { since: *since, rechecked: false }
        }
        (Activity::Running { status, .. }, None) => {
            let why = format!("it is {}: {}", status.phase, status.reason);
            if status.leader().is_some() { Health::Degraded(why) } else { Health::Down(why) }
        }
    }
}

/// Describes how the cluster differs from its release. A release that failed may never have been declared.
pub(crate) fn drift(
    request: &ApplyRequest,
    state: &EnvironmentState,
    observation: &Observation,
) -> Option<String> {
    state.verified_since?;
    let (wanted, images) = (&request.document, &request.images);
    let Some(found) = &observation.document else {
        return Some("drift: its document was deleted or is invalid".to_owned());
    };
    let mut fields = Vec::new();
    if found.cluster != wanted.cluster {
        let spec = |text| serde_saphyr::from_str::<Value>(text).unwrap_or_default()["spec"].take();
        let changed = differences(&spec(&wanted.text), &spec(&found.text));
        fields.extend(changed.into_iter().map(|it| format!("spec.{}", it.path)));
    }
    let differs = |found: &str, wanted: &Option<String>| {
        wanted.as_ref().is_some_and(|wanted| !is_same_image(wanted, found))
    };
    let found = observation.images.as_ref();
    if found.is_some_and(|it| {
        differs(&it.vaultyard, &images.image) || differs(&it.server, &images.server_image)
    }) {
        fields.push("the images".to_owned());
    }
    (!fields.is_empty()).then(|| format!("drift in {}", fields.join(", ")))
}

/// Like [`assess`], and also compares the settings if the caller may read them and their secrets.
pub(crate) async fn inspect(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    sighting: &Result<Sighting, String>,
) -> Result<Health, Failure> {
    let (health, state) =
        (assess(context, environment, sighting)?, context.folder.state(environment)?);
    let stays = sighting.as_ref().is_ok_and(|it| !it.moves);
    let Some(running) = state.running.as_ref().filter(|_| stays && has_settled(&state, &health))
    else {
        return Ok(health);
    };
    let cluster = context.cluster(environment, &context.folder.release(running)?)?;
    let drift = cluster.settings_drift().await.unwrap_or_else(|failure| {
        cluster.progress.warn(format!("Warning: {UNCOMPARED}: {}", failure.message()));
        None
    });
    Ok(drift.map_or(health, Health::Degraded))
}

/// Returns whether a healthy cluster is expected to have all settings of its release.
fn has_settled(state: &EnvironmentState, health: &Health) -> bool {
    state.verified_since.is_some() && state.interrupted.is_none() && health.problem().is_none()
}

/// Starts a stopped environment and undoes drift, except during a maintenance, a seal or a pause.
/// Returns its health afterwards.
pub(crate) async fn restore(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    sighting: &Result<Sighting, String>,
) -> Result<Health, Failure> {
    let (state, mut health) =
        (context.folder.state(environment)?, assess(context, environment, sighting)?);
    let (Some(running), Ok(Sighting { observation, moves: false })) = (&state.running, sighting)
    else {
        return Ok(health);
    };
    protection::ensure(context, environment, observation).await?;
    if let Activity::Held(why) = &observation.activity {
        note_unhealthy(context, environment, why).await?;
        return Ok(health);
    }
    let cluster = context.cluster(environment, &context.folder.release(running)?)?;
    if let Some(problem) = health.problem() {
        let needs_repair = matches!(observation.activity, Activity::Stopped)
            || drift(&cluster.request, &state, observation).is_some();
        let action = needs_repair.then(|| cluster.apply());
        if let Some(why) = repair(&cluster, running, problem, action).await? {
            return Ok(with_reason(&health, why));
        }
        health = settled(&cluster, &state).await;
    }
    if has_settled(&state, &health) {
        let remaining = match cluster.settings_drift().await {
            Ok(Some(drift)) => {
                let action = cluster.apply_settings(settings::RETURN, None);
                repair(&cluster, running, &drift, Some(action)).await?
            }
            Ok(None) => None,
            Err(failure) => {
                Some(format!("{UNCOMPARED}: {}", context.report(environment, &failure)))
            }
        };
        health = remaining.map_or(health, Health::Degraded);
    }
    let state = context.folder.state(environment)?;
    if health.problem().is_none()
        && state.unhealthy.is_some()
        && state.interrupted.is_none()
        && state.maintenance(context.clock.now()).is_none()
    {
        // These checks start a soak, so they cannot also end it.
        if let problem @ Health::Degraded(_) = recheck(context, environment).await? {
            return Ok(problem);
        }
    }
    Ok(health)
}

/// Logs a problem, and runs the action that restores the release if there is one. Returns why that was not possible.
async fn repair(
    &Cluster { context, environment, .. }: &Cluster<'_>,
    running: &Digest,
    problem: &str,
    action: Option<impl Future<Output = Result<(), Failure>>>,
) -> Result<Option<String>, Failure> {
    note_unhealthy(context, environment, problem).await?;
    if context.folder.state(environment)?.maintenance(context.clock.now()).is_some() {
        let start = format!("; start it with `vaultyard --environment {environment} up --detach`");
        let hint = if problem == STOPPED { start.as_str() } else { "" };
        return Ok(Some(format!("{problem}; nothing is restored during the maintenance{hint}")));
    }
    let Some(action) = action else { return Ok(None) };
    context
        .progress
        .done(format!("{environment}: {problem}; restoring {}", name(context, running)));
    protect(context, environment, running).await?;
    let Some(result) = protection::until_maintenance(context, environment, action).await else {
        return Ok(Some(problem.to_owned()));
    };
    match result {
        Ok(()) => protect(context, environment, running).await?,
        Err(failure) if failure.kind() == Kind::Interrupted => return Err(failure),
        Err(failure) => {
            let why = context.report(environment, &failure);
            return Ok(Some(format!("{problem}, and cannot be restored: {why}")));
        }
    }
    context.note(environment, running, Event::Restored).await.map(|()| None)
}

fn with_reason(health: &Health, why: String) -> Health {
    if let Health::Down(_) = health { Health::Down(why) } else { Health::Degraded(why) }
}

/// Observes a cluster until it is healthy, or for [`GRACE`].
async fn settled(cluster: &Cluster<'_>, state: &EnvironmentState) -> Health {
    let deadline = Instant::now() + GRACE;
    loop {
        let observed = cluster.observe().await;
        let health =
            observed.map_or_else(Health::Unreachable, |it| judge(&cluster.request, state, &it));
        let Some(problem) = health.problem().filter(|_| Instant::now() < deadline) else {
            return health;
        };
        cluster.progress.waiting(problem);
        sleep(Duration::from_secs(1)).await;
    }
}

/// Runs the checks of the running release again. A failure causes no rollback, because the release has passed before.
pub(crate) async fn recheck(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
) -> Result<Health, Failure> {
    let (digest, release) = context.folder.running(environment)?;
    context
        .progress
        .waiting(format!("verifying {} in {environment} again", name(context, &digest)));
    let checked = match Client::new(&context.cluster(environment, &release)?).await {
        Ok(client) => client.verify().await,
        Err(failure) => Err(failure.message().to_owned()),
    };
    match checked {
        Ok(checks) => {
            context.note(environment, &digest, Event::Verified { checks }).await?;
            context.progress.done(format!("{environment} passed its checks again"));
            Ok(Health::Healthy { since: None, rechecked: true })
        }
        Err(why) => {
            let problem = format!("its checks fail: {why}");
            note_unhealthy(context, environment, &problem).await?;
            Ok(Health::Degraded(problem))
        }
    }
}

/// Logs the start of an episode in which a verified release is not healthy.
async fn note_unhealthy(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    reason: &str,
) -> Result<(), Failure> {
    let state = context.folder.state(environment)?;
    match state.running.filter(|_| state.verified_since.is_some() && state.unhealthy.is_none()) {
        Some(running) => {
            context
                .note(environment, &running, Event::Unhealthy { reason: reason.to_owned() })
                .await
        }
        None => Ok(()),
    }
}
