//! Stores plans by digest, and decides when a stored plan must be replaced and which approvals cover it.

use serde::{Deserialize, Serialize};
use serde_json::json;
use vaultyard_delivery::approval::{Signed, Statement};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{EnvironmentState, Event};
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::images::gate::Inventories;

use super::{Impact, Plan, Scope, live};
use crate::{DeliveryContext, Folder};

/// The kind of attachment.
pub(crate) const PLAN: &str = "plan";

/// A plan with the parts that `--output json` omits.
#[derive(Serialize, Deserialize)]
struct SavedPlan {
    plan: Plan,
    impact: Option<Impact>,
    scope: Scope,
}

impl Plan {
    /// Returns the stored form.
    pub(crate) fn text(&self) -> String {
        json!(SavedPlan { plan: self.clone(), impact: self.impact, scope: self.scope.clone() })
            .to_string()
    }
}

impl Folder {
    pub(crate) fn saved_plan(&self, digest: &Digest) -> Result<Plan, Failure> {
        let SavedPlan { plan, impact, scope } =
            serde_json::from_str(&self.attachment(PLAN, digest)?).map_err(failed)?;
        Ok(Plan { plan_digest: Some(digest.clone()), impact, scope, ..plan })
    }

    /// Returns an effect of the release's stored plan that this approval does not cover.
    pub(crate) fn uncovered(
        &self,
        approval: &Signed,
        state: &EnvironmentState,
        release: &(Digest, Release),
        environment: &ClusterName,
    ) -> Result<Option<String>, Failure> {
        let (Some(current), Ok(statement)) =
            (state.change.plan_of(&release.0), Statement::read(&approval.statement))
        else {
            return Ok(None);
        };
        let approved = match statement.reason_and_plan().1 {
            Some(signed) if signed == *current => return Ok(None),
            Some(signed) => match self.saved_plan(&signed) {
                Ok(plan) => plan.scope,
                Err(failure) => return Ok(Some(failure.to_string())),
            },
            None => self.unsaved_scope(state, release, environment)?,
        };
        Ok(self.saved_plan(current)?.scope.beyond(&approved))
    }

    /// Returns the limit for applying the accepted release. A cluster that this release has created has none, until a
    /// maintenance may have put data into it.
    pub(crate) fn limit(&self, environment: &ClusterName) -> Result<Option<Scope>, Failure> {
        let state = self.state(environment)?;
        let approved = state.approved_plan.as_ref().map(|it| self.saved_plan(it)).transpose()?;
        let history = self.history(environment)?;
        let mut since =
            history.iter().rev().take_while(|it| !matches!(it.event, Event::Planned { .. }));
        let was_maintained = since.any(|it| matches!(it.event, Event::Maintenance { .. }));
        Ok(approved.map(|it| it.scope).filter(|it| !it.is_new_cluster || was_maintained))
    }
}

/// Plans `context.release` again, and stores the result unless the stored plan still holds. Returns whether it did.
pub(crate) async fn refresh(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    inventories: &mut Inventories,
) -> Result<bool, Failure> {
    let DeliveryContext { folder, release, .. } = context;
    let state = folder.state(environment)?;
    let saved = state.change.plan_of(&release.0).map(|it| folder.saved_plan(it)).transpose()?;
    if saved.is_some() && state.change.is_accepted && folder.limit(environment)?.is_none() {
        return Ok(false);
    }
    let fresh = live::plan(context, environment, inventories).await?;
    let is_signed = state.change.is_accepted
        || !folder.tally(environment, release, context.clock.now())?.given.is_empty();
    if saved.is_some_and(|saved| holds(&saved, &fresh, is_signed)) {
        return Ok(false);
    }
    let plan = folder.attach(PLAN, &fresh.text()).await?;
    context.note(environment, &release.0, Event::Planned { plan }).await.map(|()| true)
}

fn holds(saved: &Plan, fresh: &Plan, is_signed: bool) -> bool {
    if !fresh.has_live_settings() {
        // An outage must not cost an approval. The settings are compared again before they are applied.
        let has_appeared = saved.scope.is_new_cluster && fresh.steps.is_some();
        !has_appeared && fresh.scope.cluster.beyond(&saved.scope.cluster).next().is_none()
    } else if is_signed {
        fresh.scope.beyond(&saved.scope).is_none()
            && fresh.scope.is_new_cluster == saved.scope.is_new_cluster
    } else {
        saved.scope == fresh.scope
            && saved.vulnerabilities == fresh.vulnerabilities
            && saved.not_compared.len() <= fresh.not_compared.len()
    }
}
