//! The settings that a cluster's document lists, as part of `check`, `up`, `plan` and `apply`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::json;
use vaultyard_admin::{ClusterAdmin, Plan};
use vaultyard_model::Cluster;
use vaultyard_model::cluster::SettingsSpec;
use vaultyard_runtime::failure::{Failure, Kind, bad_input};
use vaultyard_runtime::progress::Progress;
use vaultyard_settings::{Options, Secrets, Settings, Summary, preview};

use crate::arguments::Common;

/// Loads settings files, and prints their warnings.
pub(super) fn load(spec: &SettingsSpec, directory: &Path) -> Result<Option<Settings>, Failure> {
    let loaded = vaultyard_runtime::settings::load(spec, directory)?;
    Ok(loaded.inspect(|loaded| super::warn(&loaded.warnings)).map(|loaded| loaded.settings))
}

/// Loads the settings of the document in `file` or in the default file. A stored document has none, because its paths
/// are relative to a file that is not known.
pub(crate) async fn for_cluster(
    common: &Common,
    file: Option<&Path>,
    cluster: &Cluster,
) -> Result<Option<Settings>, Failure> {
    if cluster.settings.files.is_empty() {
        return Ok(None);
    }
    let Some(file) = common.location().file(file).await? else {
        super::warn(&["spec.settings is skipped, because the cluster's stored document is used; \
             pass --environment NAME for an environment of a pipeline, or else --file"]);
        return Ok(None);
    };
    load(
        &cluster.settings,
        common.base_directory.as_deref().or(file.parent()).unwrap_or(Path::new("")),
    )
}

/// Settings whose secrets have been read.
pub(crate) struct Included {
    pub(crate) settings: Settings,
    secrets: Secrets,
    admin: Box<dyn ClusterAdmin>,
}

impl Included {
    /// Loads and validates a document's settings up front, so that an error is reported before anything changes.
    pub(crate) async fn read(
        common: &Common,
        file: Option<&Path>,
        cluster: &Cluster,
    ) -> Result<Option<Self>, Failure> {
        Self::new(common, for_cluster(common, file, cluster).await?, cluster).await
    }

    pub(crate) async fn new(
        common: &Common,
        settings: Option<Settings>,
        cluster: &Cluster,
    ) -> Result<Option<Self>, Failure> {
        let Some(settings) = settings else { return Ok(None) };
        vaultyard_settings::check(&settings).map_err(bad_input)?;
        let admin = common.admin_of(cluster);
        let secrets = admin.settings_secrets(cluster, &settings).await?;
        Ok(Some(Self { settings, secrets, admin }))
    }

    /// Adds the settings to the plan for the cluster. If that does not exist yet, all items are new.
    pub(crate) async fn add_to(
        &self,
        cluster: &Cluster,
        plan: &mut Plan,
    ) -> Result<Summary, Failure> {
        let summary = match self.admin.observe(cluster).await?.identity.exists() {
            true => {
                self.admin
                    .plan_settings(&self.settings, &self.secrets, Options::default())
                    .await?
                    .summary
            }
            false => preview(&Settings::default(), &self.settings),
        };
        plan.text = format!("{}\n\n{summary}", plan.text.trim_end());
        let changes: BTreeMap<_, _> = summary.changes.iter().map(|it| (&it.path, it)).collect();
        plan.fingerprint = json!({"cluster": plan.fingerprint, "settings": changes});
        Ok(summary)
    }

    /// Applies the settings. If a plan was confirmed, refuses to change any item that it does not list.
    pub(crate) async fn apply(
        &self,
        confirmed: Option<&Summary>,
        progress: &Progress,
    ) -> Result<(), Failure> {
        let plan =
            self.admin.plan_settings(&self.settings, &self.secrets, Options::default()).await?;
        match confirmed {
            None if plan.summary != Summary::default() => {
                // `up` lists the items, and leaves the details to `plan`.
                let mut brief = Summary { access: Vec::new(), ..plan.summary.clone() };
                brief.changes.iter_mut().for_each(|change| change.fields.clear());
                progress.say(brief);
            }
            None => {}
            Some(confirmed) => {
                let listed: BTreeSet<_> = confirmed.changes.iter().map(|it| &it.path).collect();
                if let Some(change) =
                    plan.summary.changes.iter().find(|it| !listed.contains(&it.path))
                {
                    let what = format!(
                        "cannot apply the settings: {} has changed since the plan was created",
                        change.path
                    );
                    return Err(
                        Failure::text(Kind::Refused, what).hint("run `vaultyard apply` again")
                    );
                }
            }
        }
        if !plan.is_empty() {
            self.admin.apply_settings(plan, &self.secrets, progress).await?;
        }
        Ok(())
    }
}
