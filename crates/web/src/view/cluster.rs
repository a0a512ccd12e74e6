//! The page of a cluster: five answers, a diagram by zone, the rollout and the conditions.

mod answers;
mod diagram;

use askama::Template;
use vaultyard_admin::changes;
use vaultyard_api::{Condition, Phase, Status};
use vaultyard_model::status::ConditionType;

use self::diagram::Diagram;
use super::parts::{Age, Badge, Link, Notice, Prose, Tile, Tone};
use super::{Body, Context, attention, health};
use crate::board::ONLY_CLUSTER;

#[derive(Template)]
#[template(path = "cluster.html")]
struct ClusterPage {
    title: String,
    tabs: Vec<Link>,
    health: Badge,
    /// The reason for the health, unless a notice has it.
    reason: Option<Prose>,
    place: Option<String>,
    attention: Vec<Notice>,
    tiles: Vec<Tile>,
    diagram: Option<Diagram>,
    rollout: Option<Rollout>,
    conditions: Vec<ConditionRow>,
    /// The state of the settings; `None` without a current status.
    settings: Option<(Badge, Prose)>,
    activity: Vec<(Age, Tone, String)>,
}

struct Rollout {
    state: Badge,
    message: Prose,
    /// The servers of a version change, in the order in which they are replaced.
    servers: Vec<(String, Badge)>,
}

struct ConditionRow {
    kind: String,
    status: Badge,
    message: Prose,
}

pub(super) fn page(context: &Context<'_>, name: &str) -> askama::Result<Body> {
    let (cluster, verdict) = (context.cluster(name), health::judge(context, name));
    // A status that no controller updates is as old as an unreachable one.
    let status = context
        .sample(name)
        .and_then(|it| it.status.as_ref())
        .filter(|it| it.phase != Phase::Unknown);
    let last = context.last_status(name);
    let title = match (name, last) {
        (ONLY_CLUSTER, Some(status)) => context.name(&status.name),
        (ONLY_CLUSTER, None) => "Cluster".to_owned(),
        _ => name.to_owned(),
    };
    let observed =
        cluster.and_then(|it| it.sample.value()?.observation.as_ref()).map(|it| &it.identity);
    let logged = context.record(name).and_then(|it| it.situation.env_state.identity.as_ref());
    let activity = cluster.iter().flat_map(|it| &it.activity).map(|(at, tone, text)| {
        let tone = match tone {
            changes::Tone::Good => Tone::Good,
            changes::Tone::Bad => Tone::Warning,
            changes::Tone::Plain => Tone::Idle,
        };
        (context.age(*at), tone, context.text(text))
    });
    let page = ClusterPage {
        title: title.clone(),
        tabs: context.tabs("/cluster?", name, true),
        reason: verdict
            .why
            .hint
            .is_none()
            .then(|| context.report(&verdict.why.message, Some(name))),
        place: observed.or(logged).map(|it| context.place(&it.place)),
        attention: attention::for_cluster(context, name),
        tiles: if verdict.badge.tone == Tone::Idle {
            Vec::new()
        } else {
            answers::tiles(context, name, status)
        },
        health: verdict.badge,
        diagram: last.map(|last| Diagram::new(context, name, last, status.is_some())),
        rollout: status.and_then(|status| rollout(context, name, status)),
        conditions: status
            .iter()
            .flat_map(|it| &it.conditions)
            .map(|it| condition(context, name, it))
            .collect(),
        settings: status.map(|status| settings(context, name, status)),
        activity: activity.collect(),
    };
    let read = cluster
        .map_or(context.pipeline_read().filter(|_| page.tiles.is_empty()), |it| it.sample.at());
    Body::new(title, read, &page)
}

fn rollout(context: &Context<'_>, name: &str, status: &Status) -> Option<Rollout> {
    let message = context.report(&status.under_way()?.message, Some(name));
    let state = if status.is_frozen() {
        Tone::Bad.badge("Frozen")
    } else {
        Tone::Busy.badge("In progress")
    };
    let wanted =
        context.sample(name).and_then(health::declared).map(|it| it.servers.version.to_string());
    let is_outdated = |server: &vaultyard_api::Server| {
        wanted.is_some() && server.version.is_some() && server.version != wanted
    };
    let mut servers = Vec::new();
    // The status does not tell which servers still have an old configuration.
    if let (Some(wanted), true) = (&wanted, status.servers.iter().any(is_outdated)) {
        let mut order = Vec::from_iter(status.servers.iter().rev());
        order.sort_by_key(|it| (is_outdated(it), it.sealed != Some(false), changes::leads(it)));
        servers.extend(order.into_iter().map(|server| {
            let step = match (is_outdated(server), server.sealed) {
                (false, Some(false)) => Tone::Good.badge(format!("Runs {wanted}")),
                (true, Some(false)) => Tone::Idle.badge("Waiting"),
                _ => Tone::Busy.badge("Restarting"),
            };
            (context.name(&server.name), step)
        }));
    }
    Some(Rollout { state, message, servers })
}

fn condition(context: &Context<'_>, name: &str, condition: &Condition) -> ConditionRow {
    let is_bad = condition.needs_attention()
        || condition.kind == ConditionType::Sealed
        || (condition.kind == ConditionType::Ready && condition.status != "True");
    let tone = match condition.status.as_str() {
        "Unknown" => Tone::Unknown,
        _ if condition.reason == "Progressing" => Tone::Busy,
        _ if is_bad => Tone::Warning,
        _ => Tone::Good,
    };
    let (kind, status) =
        (context.name(&condition.kind), tone.badge(context.name(&condition.status)));
    ConditionRow { kind, status, message: context.report(&condition.message, Some(name)) }
}

fn settings(context: &Context<'_>, name: &str, status: &Status) -> (Badge, Prose) {
    let Some(condition) = status.condition(ConditionType::SettingsInSync) else {
        return (
            Tone::Idle.badge("Not checked"),
            context.advice("the cluster reports no comparison with applied settings", None),
        );
    };
    let badge = match condition.reason.as_str() {
        "InSync" => Tone::Good.badge("In sync"),
        "Drifted" => Tone::Warning.badge("Drifted"),
        _ => Tone::Unknown.badge("Unknown"),
    };
    (badge, context.report(&condition.message, Some(name)))
}
