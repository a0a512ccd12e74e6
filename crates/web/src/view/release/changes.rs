//! The plan of a release for one environment: its consequences first, and then the details.

use std::collections::BTreeSet;

use askama::Template;
use askama::filters::HtmlSafe;
use vaultyard_delivery::canonical::Digest;
use vaultyard_pipeline::{EnvironmentRecord, PipelineState, Plan};
use vaultyard_settings::access::AccessChange;
use vaultyard_settings::{Action, Change};

use super::consequences;
use crate::view::Context;
use crate::view::diff::FieldDiff;
use crate::view::parts::{Prose, Tile, count};

/// The number of rows that a list of the page shows. A larger plan is easier to search in a terminal.
const MAX_ROWS: usize = 500;

#[derive(Template)]
#[template(path = "changes.html")]
pub(super) struct Changes {
    /// The consequences; empty if the release does not change the environment.
    tiles: Vec<Tile>,
    warnings: Vec<String>,
    access: Vec<AccessRow>,
    fields: Vec<FieldDiff>,
    items: Vec<SettingsItem>,
    fixed: Vec<String>,
    introduced: Vec<String>,
    verdicts: Vec<String>,
    /// The command that prints what this page hides or omits.
    complete: Option<Prose>,
}

impl HtmlSafe for Changes {}

struct AccessRow {
    /// Whether the previous row has the same principal.
    is_continued: bool,
    principal: String,
    pattern: String,
    gains: Vec<String>,
    loses: Vec<String>,
}

struct SettingsItem {
    action: &'static str,
    path: String,
    note: Option<String>,
    fields: Vec<FieldDiff>,
}

impl Changes {
    pub(super) fn new(
        context: &Context<'_>,
        state: &PipelineState,
        record: &EnvironmentRecord,
        plan: &Plan,
        release: &Digest,
    ) -> Self {
        let (access, items) =
            plan.settings.as_ref().map_or((&[][..], &[][..]), |it| (&it.access, &it.changes));
        let names = |all: Option<&Vec<String>>| {
            all.into_iter().flatten().map(|it| context.name(it)).collect()
        };
        let (found, environment) = (plan.vulnerabilities.as_ref(), &record.name);
        let mut fields = Vec::from_iter(&plan.changes);
        // The cluster's own fields matter most.
        fields.sort_by_key(|it| !it.path.starts_with("spec."));
        let mut warnings = warnings(plan);
        let omitted =
            [access.len(), items.len(), plan.changes.len()].map(|it| it.saturating_sub(MAX_ROWS));
        warnings.extend(Some(omitted.iter().sum()).filter(|it| *it > 0).map(|it| {
            format!("This page omits {}; review them in a terminal", count(it, "change"))
        }));
        let command = format!(
            "`vaultyard releases show {} --environment {environment}`",
            state.name_of(release)
        );
        let is_pending = state.releases.first().is_some_and(|it| it.digest == *release)
            && record.situation.env_state.running.as_ref() != Some(release);
        Self {
            tiles: match is_pending && state.pipeline.removed.contains(environment) {
                true => vec![consequences::removal()],
                false => consequences::tiles(context, record, plan),
            },
            warnings: warnings.iter().map(|it| context.text(it)).collect(),
            access: (0..access.len().min(MAX_ROWS))
                .map(|at| access_row(context, &access[at], access[..at].last()))
                .collect(),
            fields: fields
                .iter()
                .take(MAX_ROWS)
                .map(|it| FieldDiff::new(&state.redactor, &it.path, [&it.before, &it.after]))
                .collect(),
            items: items
                .iter()
                .take(MAX_ROWS)
                .map(|it| settings_item(context, state, it))
                .collect(),
            fixed: names(found.map(|it| &it.fixed)),
            introduced: names(found.map(|it| &it.brought)),
            verdicts: plan.verdicts.iter().map(|it| context.text(it)).collect(),
            complete: is_pending.then(|| {
                let digest = plan
                    .plan_digest
                    .as_ref()
                    .map(|it| format!(" {}", it.short()))
                    .unwrap_or_default();
                context.advice(
                    &format!(
                        "The complete plan{digest}, with all values except secrets: {command}"
                    ),
                    None,
                )
            }),
        }
    }
}

fn warnings(plan: &Plan) -> Vec<String> {
    let in_table = BTreeSet::from_iter(
        plan.settings.iter().flat_map(|it| &it.access).map(ToString::to_string),
    );
    let risks = plan.risks.iter().filter(|it| !in_table.contains(&it.message));
    let mut all = Vec::from_iter(risks.map(|it| format!("{}: {}", it.kind.heading(), it.message)));
    all.extend(plan.not_compared.iter().map(|it| format!("The plan may be incomplete: {it}")));
    all.extend(plan.review.notes.iter().map(|note| format!("This release {note}")));
    all.extend(
        plan.review
            .authors_incomplete
            .then(|| "The Git history was too shallow to show all authors".to_owned()),
    );
    all.extend(
        plan.vulnerabilities
            .iter()
            .filter_map(|it| Some(format!("Current image policy: {}", it.refused.as_ref()?))),
    );
    all.extend(
        plan.vulnerabilities.iter().filter_map(|it| {
            Some(format!("Vulnerabilities not checked: {}", it.unknown.as_ref()?))
        }),
    );
    if let Some(settings) = &plan.settings {
        all.extend(
            settings
                .kept
                .iter()
                .map(|it| format!("No longer declared, but kept because it holds data: {it}")),
        );
        all.extend(
            settings.access.iter().filter(|it| it.makes_administrator()).map(ToString::to_string),
        );
        all.extend(settings.released.iter().map(|it| format!("No longer managed: {it}")));
        all.extend(settings.warnings.iter().cloned());
    }
    all
}

fn access_row(
    context: &Context<'_>,
    change: &AccessChange,
    previous: Option<&AccessChange>,
) -> AccessRow {
    let list = |plain: &[String], unconstrained: &[String]| {
        plain
            .iter()
            .cloned()
            .chain(unconstrained.iter().map(|it| format!("unconstrained {it}")))
            .collect()
    };
    AccessRow {
        is_continued: previous.is_some_and(|it| it.principal == change.principal),
        principal: context.name(&change.principal),
        pattern: context.name(&change.pattern),
        gains: list(&change.gains, &change.unconstrained),
        loses: list(&change.loses, &change.constrained),
    }
}

fn settings_item(context: &Context<'_>, state: &PipelineState, change: &Change) -> SettingsItem {
    let from = change.from.iter().map(|it| format!("moved from {it}"));
    let notes: Vec<_> =
        from.chain(change.note.clone()).chain(change.consequences.clone()).collect();
    SettingsItem {
        action: match change.action {
            Action::Create => "create",
            Action::Update => "update",
            Action::Delete => "delete",
            Action::Run => "run",
            Action::Move => "move",
        },
        path: context.name(&change.path),
        note: (!notes.is_empty()).then(|| context.text(notes.join("; "))),
        fields: change
            .fields
            .iter()
            .map(|it| FieldDiff::new(&state.redactor, &it.name, [&it.before, &it.after]))
            .collect(),
    }
}
