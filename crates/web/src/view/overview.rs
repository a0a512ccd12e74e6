//! The overview: what needs a person, and the environments from left to right.

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_model::status::ConditionType;
use vaultyard_pipeline::{EnvironmentRecord, PipelineState};

use super::parts::{Age, Badge, Link, Notice, Prose, count};
use super::progress::{self, Step};
use super::{Body, Context, attention, health};

#[derive(Template)]
#[template(path = "overview.html")]
struct Overview {
    attention: Vec<Notice>,
    /// Whether nothing is known to be wrong only because some data is missing.
    is_incomplete: bool,
    is_vulnerable: bool,
    newest: Option<(Link, Age)>,
    first_release: Prose,
    columns: Vec<Vec<Card>>,
}

/// One environment.
struct Card {
    name: String,
    kind: String,
    health: Badge,
    release: Option<Link>,
    version: String,
    /// Whether a newer version fixes known vulnerabilities.
    is_vulnerable: bool,
    servers: String,
    step: Option<Step>,
    read: Option<Age>,
}

pub(super) fn page(context: &Context<'_>, state: &PipelineState) -> askama::Result<Body> {
    let (stages, depths) = (progress::stages(context, state), depths(&state.pipeline));
    let mut columns = BTreeMap::<_, Vec<_>>::new();
    for record in &state.environments {
        let stage = stages.iter().find(|it| it.environment == record.name);
        let step = stage.map(|stage| progress::current(context, state, record, stage));
        columns
            .entry(depths.get(&record.name).unwrap_or(&usize::MAX))
            .or_default()
            .push(card(context, state, record, step));
    }
    let is_missing = |it: &EnvironmentRecord| {
        it.expectation.is_some() && context.sample(it.name.as_str()).is_none()
    };
    let newest = state.releases.first().map(|it| {
        let to = format!("/releases/{}", it.digest.short());
        (Link { label: state.name_of(&it.digest), to, is_current: false }, context.age(it.at))
    });
    let overview = Overview {
        attention: attention::for_pipeline(context, state, &stages),
        is_incomplete: state.environments.iter().any(is_missing)
            || context.pipeline_problem().is_some(),
        is_vulnerable: columns.values().flatten().any(|it| it.is_vulnerable),
        newest,
        first_release: context.advice("Run `vaultyard deliver` to create the first one.", None),
        columns: columns.into_values().collect(),
    };
    Body::new("Overview", context.pipeline_read(), &overview)
}

fn card(
    context: &Context<'_>,
    state: &PipelineState,
    record: &EnvironmentRecord,
    step: Option<Step>,
) -> Card {
    let name = record.name.as_str();
    let status = context.sample(name).and_then(|it| it.status.as_ref());
    let servers = status.map_or(&[][..], |it| &it.servers);
    let mut versions = BTreeSet::from_iter(servers.iter().filter_map(|it| it.version.clone()));
    // A rehearsal that does not run has no version.
    if let (true, Some(expected)) =
        (versions.is_empty() && !context.is_rehearsal(name), &record.expectation)
    {
        versions.insert(format!("{} (declared)", expected.cluster().servers.version));
    }
    let available = servers
        .iter()
        .filter(|it| status.is_some_and(|status| health::is_available(status, it) == Some(true)));
    let declaration = state.pipeline.environments.iter().find(|it| it.name == record.name);
    let required =
        record.required.or(declaration.and_then(|it| Some(it.approvals.as_ref()?.required)));
    let kind = match (declaration.and_then(|it| it.rehearsal.as_ref()), required) {
        (Some(rehearsal), _) => format!("Copy of {}", rehearsal.of),
        (_, Some(required)) => format!("Requires {}", count(required.into(), "approval")),
        _ => "No approval required".to_owned(),
    };
    let running = record.situation.env_state.running.as_ref();
    Card {
        name: name.to_owned(),
        kind,
        health: health::judge(context, name).badge,
        release: running.map(|it| Link {
            // A release that failed may have been applied in part, or not at all.
            label: match record.situation.env_state.refused.contains_key(it) {
                true => format!("{} (failed)", it.short()),
                false => it.short().to_owned(),
            },
            to: format!("/releases/{}?environment={name}", it.short()),
            is_current: false,
        }),
        version: context.name(Vec::from_iter(versions).join(", ")),
        servers: status
            .map(|_| format!("{} of {} available", available.count(), servers.len()))
            .unwrap_or_default(),
        is_vulnerable: status
            .is_some_and(|it| it.condition(ConditionType::KnownVulnerabilities).is_some()),
        step,
        read: record
            .expectation
            .as_ref()
            .map(|_| context.age(context.cluster(name).and_then(|it| it.sample.at()))),
    }
}

/// Returns the column of each environment: one after its predecessors and its rehearsals.
fn depths(pipeline: &Pipeline) -> BTreeMap<&ClusterName, usize> {
    let mut depths = BTreeMap::<_, usize>::new();
    for environment in &pipeline.environments {
        let rehearsals = pipeline
            .environments
            .iter()
            .filter(|it| it.rehearsal.as_ref().is_some_and(|it| it.of == environment.name));
        let before = environment.after.iter().chain(rehearsals.map(|it| &it.name));
        let depth = before.filter_map(|name| depths.get(name)).max().map_or(0, |depth| depth + 1);
        depths.insert(&environment.name, depth);
    }
    depths
}
