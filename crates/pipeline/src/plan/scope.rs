//! The limit that an approved plan sets for a later one.

use serde::{Deserialize, Serialize};
use vaultyard_api::plan as api;
use vaultyard_settings::Effects;

use super::{Plan, Restart, safeguards};

const ROLLING: &str = "the servers restart";

/// The effects of a plan.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Scope {
    /// The effects on the document, the servers and the safeguards.
    pub(super) cluster: Effects,
    /// The deletions of Kubernetes objects; `None` if they are unknown.
    objects: Option<Effects>,
    pub(crate) settings: Effects,
    /// Whether the cluster does not exist yet, so that its settings could only be derived from the release.
    pub(crate) is_new_cluster: bool,
}

impl Scope {
    pub(super) fn new(plan: &Plan, is_new_cluster: bool) -> Self {
        let fields = plan
            .changes
            .iter()
            .filter(|it| it.path.starts_with("spec.") || it.path.starts_with("images."));
        let mut cluster = Effects::default();
        cluster.planned.extend(
            fields
                .map(|it| format!("{} changes", it.path))
                .chain(safeguards::weakened(&plan.changes)),
        );
        match plan.impact.map_or(Restart::None, |it| it.restart) {
            Restart::None => {}
            Restart::Rolling | Restart::Possible => cluster.planned.extend([ROLLING.to_owned()]),
            Restart::Full => {
                cluster.planned.insert("the whole cluster restarts".to_owned());
                cluster.implied.insert(ROLLING.to_owned());
            }
        }
        let objects = plan.cluster_plan.as_ref().and_then(|plan| {
            let api::Plan::Kubernetes(plan) = plan else { return None };
            let deleted = plan.changes.iter().filter(|it| it.action == api::Action::Delete);
            Some(Effects {
                planned: deleted
                    .map(|it| format!("the {} {} is deleted", it.kind, it.name))
                    .collect(),
                ..Effects::default()
            })
        });
        let settings = plan.settings.as_ref().map(|it| it.effects.clone()).unwrap_or_default();
        Self { cluster, objects, settings, is_new_cluster }
    }

    /// Returns the first effect that an approval of `approved` does not cover.
    pub(crate) fn beyond(&self, approved: &Self) -> Option<String> {
        let objects = self.objects.as_ref().zip(approved.objects.as_ref());
        let parts = [(&self.settings, &approved.settings), (&self.cluster, &approved.cluster)];
        parts
            .into_iter()
            .chain(objects)
            .find_map(|(own, approved)| own.beyond(approved).next().cloned())
    }
}
