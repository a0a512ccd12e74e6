//! The plan of a release for one environment, which approvers review.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vaultyard_api::plan as api;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::course::{Next, Stage, Why};
use vaultyard_delivery::difference::{Difference, differences};
use vaultyard_delivery::release::{Release, Verdict};
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Failure, cannot, failed};
use vaultyard_runtime::images::gate::Inventories;

use crate::{DeliveryContext, Folder, Vulnerabilities, failed_release, vulnerabilities};

/// How long the results from the cluster and the images are cached.
const FRESH: SignedDuration = SignedDuration::from_mins(15);

/// The plan of a release. For an environment without a release, it has only the verdicts.
#[derive(Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    /// The differences from the running release: document, pipeline, approvers, checks and images.
    pub changes: Vec<Difference>,
    /// What a rollback would require: `reload`, `restart`, `restore` or `none`.
    pub rollback_class: Option<&'static str>,
    /// A description of the rollback.
    pub rollback: Option<String>,
    /// The output of `vaultyard plan`: objects, servers and restarts.
    pub steps: Option<String>,
    /// The same as data, like `vaultyard plan --output json`.
    pub cluster_plan: Option<api::Plan>,
    /// The vulnerabilities that it fixes and introduces; `None` if the software does not change.
    pub vulnerabilities: Option<Vulnerabilities>,
    /// The release's verdicts for this environment.
    pub verdicts: Vec<Verdict>,
}

/// The cached part of a plan. It requires the cluster, registries and advisories, which an approver may not reach.
#[derive(Serialize, Deserialize)]
struct CachedPlan {
    between: [Digest; 2],
    at: Timestamp,
    steps: String,
    #[serde(default)]
    cluster_plan: Option<api::Plan>,
    vulnerabilities: Option<Vulnerabilities>,
}

/// Returns the plan for a stage. The cluster and images are queried only if it is waiting for a person.
pub(crate) async fn for_stage(
    context: &DeliveryContext<'_>,
    stage: &Stage,
    inventories: &mut Inventories,
) -> Result<Plan, Failure> {
    let (DeliveryContext { folder, release: (digest, release), .. }, environment) =
        (context, &stage.environment);
    let (running, at) =
        (folder.history(environment)?.environment_state().running, context.clock.now());
    if let (Some(running), Next::Wait(Why::Approvals(_) | Why::Promotion)) = (running, &stage.next)
    {
        let between = [running, digest.clone()];
        if folder
            .found(environment, &between)
            .is_none_or(|it| at.duration_since(it.at).abs() > FRESH)
        {
            let (steps, cluster_plan) = context.cluster(environment, release)?.plan().await;
            let releases = [&folder.release(&between[0])?, release];
            let vulnerabilities =
                vulnerabilities::between(context, environment, releases, inventories).await?;
            let text = serde_json::to_vec(&CachedPlan {
                between,
                at,
                steps,
                cluster_plan,
                vulnerabilities,
            })
            .map_err(failed)?;
            let file = folder.environment_file(environment, "plan");
            durable::replace(&file, &text, 0o600).map_err(cannot("write", &file))?;
        }
    }
    folder.plan(&context.release, environment)
}

impl Folder {
    /// Returns the plan derived from the releases, plus any results that a delivery has cached in this directory.
    ///
    /// # Errors
    /// The running release or the log cannot be read.
    pub fn plan(
        &self,
        (digest, release): &(Digest, Release),
        environment: &ClusterName,
    ) -> Result<Plan, Failure> {
        let running = self.history(environment)?.environment_state().running;
        if running.as_ref() == Some(digest) {
            return Ok(Plan::default());
        }
        let verdicts = release
            .environments
            .get(environment.as_str())
            .map(|it| it.verdicts.clone())
            .unwrap_or_default();
        let Some(running) = running else { return Ok(Plan { verdicts, ..Plan::default() }) };
        let before = self.release(&running)?;
        let back = failed_release::between([&before, release], environment)?;
        let found = self.found(environment, &[running, digest.clone()]);
        let cluster_plan = found.as_ref().and_then(|it| it.cluster_plan.clone());
        let (steps, vulnerabilities) = found.map(|it| (it.steps, it.vulnerabilities)).unzip();
        Ok(Plan {
            changes: differences(&content(&before, environment), &content(release, environment)),
            rollback_class: Some(back.class()),
            rollback: Some(back.to_string()),
            steps,
            cluster_plan,
            vulnerabilities: vulnerabilities.flatten(),
            verdicts,
        })
    }

    fn found(&self, environment: &ClusterName, between: &[Digest; 2]) -> Option<CachedPlan> {
        let text = std::fs::read(self.environment_file(environment, "plan")).ok()?;
        serde_json::from_slice::<CachedPlan>(&text).ok().filter(|it| it.between == *between)
    }
}

/// Converts a list of named entries to a map, because a list is compared as a single value.
fn by_name(mut spec: Value, list: &str) -> Value {
    let named = |it: &Value| (it["name"].as_str().unwrap_or_default().to_owned(), it.clone());
    spec[list] = spec[list].as_array().into_iter().flatten().map(named).collect();
    spec
}

fn content(release: &Release, environment: &ClusterName) -> Value {
    let Some(content) = release.environments.get(environment.as_str()) else { return Value::Null };
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
    let mut shown = content.document.clone();
    if let Some(fields) = shown.as_object_mut() {
        if let Some(policy) = &content.policy {
            let approvers = lines(&policy.approvers);
            let approvals = json!({"required": policy.required, "approvers": approvers});
            fields.insert("approvals".to_owned(), approvals);
        }
        if let Some(checks) = &release.verification {
            let checks = serde_saphyr::from_str::<Value>(checks)
                .map(|it| by_name(it["spec"].clone(), "checks"))
                .unwrap_or_else(|_| json!(lines(checks)));
            fields.insert("verification".to_owned(), checks);
        }
        if let Some(definition) = &release.definition {
            let mut pipeline = by_name(definition["spec"].clone(), "environments");
            // The images are added below, wherever they were specified.
            pipeline["images"] = Value::Null;
            fields.insert("pipeline".to_owned(), pipeline);
        }
        if let Some(images) = &release.images {
            fields.insert("images".to_owned(), json!(images));
        }
    }
    shown
}
