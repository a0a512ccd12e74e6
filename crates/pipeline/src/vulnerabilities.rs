//! Scans a release against the advisories: whether the policy allows it, and which vulnerabilities it fixes or
//! introduces.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vaultyard_daemon::program::{self, Program};
use vaultyard_delivery::release::{self, Release};
use vaultyard_images::advisories::Database;
use vaultyard_images::gate::{Exemption, Refusal, Verdict};
use vaultyard_model::cluster::Severity;
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_registry::ImageName;
use vaultyard_registry::store::Image;
use vaultyard_runtime::failure::{Failure, Kind, bad_input, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::images::gate::{Gate, Inventories};
use vaultyard_runtime::images::remedies::{update_hint, warnings};
use vaultyard_runtime::reconcilers::image_policy::judge_program;

use crate::DeliveryContext;
use crate::documents::{declared, original};

/// The difference in vulnerabilities between two releases. Each entry has an ID and a severity.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Vulnerabilities {
    /// The vulnerabilities that only the running release has.
    pub fixed: Vec<String>,
    /// The vulnerabilities that only the new release has.
    pub brought: Vec<String>,
    /// Why the lists may be incomplete.
    pub unknown: Option<String>,
    /// Why the environment's policy refuses the new one.
    pub refused: Option<String>,
}

/// The scan result for an image or a binary.
struct Judged {
    name: String,
    verdict: Verdict,
    /// The reason why the policy refuses it.
    refused: Option<String>,
}

impl Judged {
    /// Returns the ID and severity of each vulnerability.
    fn found(&self) -> BTreeSet<(&str, Severity)> {
        let refusing = self.verdict.refusals.iter().filter_map(|refusal| match refusal {
            Refusal::Vulnerable { finding, .. } => Some(&**finding),
            _ => None,
        });
        let passed = self.verdict.passed.iter().filter(|it| it.why != Exemption::NotInProgram);
        refusing
            .chain(passed.map(|it| &it.finding))
            // The version table changes with Vaultyard, which must not change an approved plan.
            .filter(|it| !it.is_only_built_in())
            .map(|it| (it.id.as_str(), it.severity))
            .collect()
    }
}

/// Evaluates this cluster's policy for the release, with the current advisories.
pub(crate) async fn verdicts(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    cluster: &Cluster,
    inventories: &mut Inventories,
) -> Result<Vec<release::Verdict>, Failure> {
    let short = |judged: Judged| {
        let mut vulnerabilities = BTreeMap::new();
        for (_, severity) in judged.found() {
            *vulnerabilities.entry(severity.to_string()).or_default() += 1;
        }
        release::Verdict { of: judged.name, refused: judged.refused, vulnerabilities }
    };
    Ok(judge(context, context.release.1.images_of(environment.as_str()), cluster, inventories)
        .await?
        .into_iter()
        .map(short)
        .collect())
}

/// Refuses a release that the environment's policy does not allow, before any step starts.
pub(crate) async fn refuse(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    inventories: &mut Inventories,
) -> Result<(), Failure> {
    let environment = original(context.pipeline, environment);
    let cluster = declared(&context.release.1, environment)?;
    if cluster.images.policy.is_none() {
        return Ok(());
    }
    let images = context.release.1.images_of(environment.as_str());
    let folder = advisories(context.images.advisories.as_deref())?;
    for Judged { verdict, refused, .. } in judge(context, images, &cluster, inventories).await? {
        warnings(&verdict, &folder).iter().for_each(|line| context.progress.warn(line));
        let Some(why) = refused else { continue };
        let refusal = Failure::text(Kind::Refused, format!("{environment}: {why}"));
        return Err(match update_hint(&verdict, &folder) {
            Some(hint) if verdict.refusals.iter().any(Refusal::is_about_advisories) => {
                refusal.hint(hint)
            }
            _ => refusal,
        });
    }
    Ok(())
}

/// Compares two releases. Returns `None` if they run the same software.
pub(crate) async fn between(
    context: &DeliveryContext<'_>,
    environment: &ClusterName,
    [old, new]: [&Release; 2],
    inventories: &mut Inventories,
) -> Result<Option<Vulnerabilities>, Failure> {
    let (mut before, after) = (declared(old, environment)?, declared(new, environment)?);
    let [old, new] = [old, new].map(|release| release.images_of(environment.as_str()));
    if old == new && before.servers.version == after.servers.version {
        return Ok(None);
    }
    // Do not refuse what is already running.
    before.images.policy = None;
    let both = async {
        let folder = advisories(context.images.advisories.as_deref())?;
        if Database::at(&folder).sources().map_err(failed)?.is_empty() {
            return Err(Failure::text(
                Kind::Failed,
                format!("there are no advisories in {}", folder.display()),
            ));
        }
        Ok((
            judge(context, old, &before, inventories).await?,
            judge(context, new, &after, inventories).await?,
        ))
    };
    let (before, after) = match both.await {
        Ok(both) => both,
        Err(why) => {
            return Ok(Some(Vulnerabilities {
                unknown: Some(why.message().to_owned()),
                ..Default::default()
            }));
        }
    };
    let (had, has) = (names(&before), names(&after));
    let mut refusals = after.iter().flat_map(|it| &it.verdict.refusals);
    let inconclusive = refusals.find(|it| it.is_inconclusive()).map(ToString::to_string);
    let unscanned = after.iter().flat_map(|it| it.verdict.scan_warnings()).next();
    Ok(Some(Vulnerabilities {
        fixed: had.difference(&has).cloned().collect(),
        brought: has.difference(&had).cloned().collect(),
        unknown: inconclusive.or(unscanned.map(ToString::to_string)),
        refused: after.iter().find_map(|it| it.refused.clone()),
    }))
}

fn names(all: &[Judged]) -> BTreeSet<String> {
    all.iter().flat_map(Judged::found).map(|(id, severity)| format!("{id} ({severity})")).collect()
}

/// Scans both images, or the server binary of a local cluster. Without a policy, nothing is refused.
async fn judge(
    context: &DeliveryContext<'_>,
    images: Option<&release::Images>,
    cluster: &Cluster,
    inventories: &mut Inventories,
) -> Result<Vec<Judged>, Failure> {
    let (DeliveryContext { images: options, progress, .. }, now) = (context, context.clock.now());
    let folder = advisories(options.advisories.as_deref())?;
    let policy = cluster.images.policy.clone().unwrap_or_default();
    let refusal =
        |verdict: &Verdict, name: &str| cluster.images.policy.as_ref().and(verdict.sentence(name));
    let Some(images) = images else {
        let (servers, binaries) = (&cluster.servers, context.folder.binaries());
        let path = match program::look(cluster, &binaries).await? {
            Program::Here(path) => path,
            Program::Fetch => {
                program::fetch(servers.software, &servers.version, &binaries, progress).await?
            }
        };
        let verdict = judge_program(&path, &servers.version, &policy, &Database::at(&folder), now)?;
        let name = format!("{} {}", servers.software, servers.version);
        return Ok(vec![Judged { refused: refusal(&verdict, &name), name, verdict }]);
    };
    let gate = Gate::open(&policy, &folder, now, progress)?;
    let registries = options.registries()?;
    let mut all = Vec::new();
    for name in [&images.server, &images.vaultyard] {
        progress.waiting(format!("checking the image {name}"));
        let image = Image::new(&name.parse::<ImageName>().map_err(bad_input)?, &registries)
            .await
            .map_err(failed)?;
        let listed = inventories.inventory_for(&image).await?;
        let verdict = gate.judge(&listed, &image.store, &image.store).await?;
        verdict.scan_warnings().for_each(|note| progress.warn(format!("warning: {note}")));
        let mut refused = refusal(&verdict, name);
        if let Some(refused) = &mut refused
            && let Some(fixed) = gate.fixed((&listed, &verdict), &[&image.store], inventories).await
        {
            *refused += &format!("; {fixed}");
        }
        all.push(Judged { name: name.clone(), verdict, refused });
    }
    Ok(all)
}
