//! Applies the settings of a release to an environment, and compares them with its cluster.

use vaultyard_delivery::log::Event;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_settings::{Options, Plan, Secrets, Settings};

use crate::cluster::Cluster;
use crate::documents::original;
use crate::plan::Scope;

/// The maximum number of drifted items to list in the log.
const MAX_NAMED: usize = 10;
/// The options for reapplying earlier settings, whose `remove` list may name items that now hold new data.
pub(crate) const RETURN: Options = Options { rehearsal: false, rollback: true, keep_drift: false };
/// The options for a rollback, which undoes only what the release did.
pub(crate) const ROLLBACK: Options = Options { keep_drift: true, ..RETURN };
/// The options for a rehearsal copy.
pub(crate) const REHEARSAL: Options =
    Options { rehearsal: true, rollback: false, keep_drift: false };

impl Cluster<'_> {
    /// Applies the release's settings, unless that would exceed `limit`.
    pub(crate) async fn apply_settings(
        &self,
        options: Options,
        limit: Option<&Scope>,
    ) -> Result<(), Failure> {
        self.with_retries(async || {
            let Some((plan, secrets)) = self.plan_settings(options).await? else { return Ok(()) };
            if let Some(effect) =
                limit.and_then(|it| plan.summary.effects.beyond(&it.settings).next())
            {
                return Err(Failure::text(
                    Kind::Refused,
                    format!("cannot apply the settings: the plan did not show that {effect}"),
                ));
            }
            plan.summary
                .warnings
                .iter()
                .for_each(|it| self.progress.warn(format!("warning: {it}")));
            self.admin.apply_settings(plan, &secrets, &self.progress).await.map(drop)
        })
        .await
    }

    /// Describes how the cluster differs from the release's settings.
    pub(crate) async fn settings_drift(&self) -> Result<Option<String>, Failure> {
        let Some((plan, _)) = self.plan_settings(RETURN).await? else { return Ok(None) };
        if !plan.has_changes() {
            plan.summary
                .warnings
                .iter()
                .for_each(|it| self.progress.warn(format!("warning: {it}")));
        }
        let changes = &plan.summary.changes;
        let paths: Vec<_> = changes.iter().take(MAX_NAMED).map(|it| it.path.as_str()).collect();
        let more = match changes.len() - paths.len() {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        Ok(plan.has_changes().then(|| format!("drift in {}{more}", paths.join(", "))))
    }

    /// Returns `None` if the pipeline does not manage this cluster's settings.
    pub(crate) async fn plan_settings(
        &self,
        options: Options,
    ) -> Result<Option<(Plan, Secrets)>, Failure> {
        let original = original(self.context.pipeline, self.environment);
        let settings = match self.release.settings_of(original.as_str()) {
            Some(digest) => self.context.folder.settings(digest)?,
            None if self.may_have_settings(original)? => Settings::default(),
            None => return Ok(None),
        };
        // A rehearsal uses the secrets of its original, which need not exist yet.
        let Cluster { admin, request, .. } = self.context.cluster(original, &self.release)?;
        let secrets = admin.settings_secrets(&request.document.cluster, &settings).await?;
        Ok(Some((self.admin.plan_settings(&settings, &secrets, options).await?, secrets)))
    }

    /// Returns whether the last applied release had settings, or one that was partly applied after it.
    fn may_have_settings(&self, environment: &ClusterName) -> Result<bool, Failure> {
        let folder = self.context.folder;
        for entry in folder.history(environment)?.iter().rev() {
            match (&entry.event, &entry.release) {
                (Event::Moved(_), _) => break,
                (event @ (Event::Began | Event::Applied), Some(release)) => {
                    let had = folder.release(release)?.settings_of(environment.as_str()).is_some();
                    if had || *event == Event::Applied {
                        return Ok(had);
                    }
                }
                _ => {}
            }
        }
        Ok(false)
    }
}
