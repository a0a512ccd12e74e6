//! Runs the checks of a release against a cluster, as a client.

use std::path::PathBuf;
use std::time::Duration;

use vaultyard_admin::{Activity, Endpoint};
use vaultyard_keys::encryption::read_private;
use vaultyard_model::ClusterName;
use vaultyard_model::cluster::SecretSource;
use vaultyard_model::verification::{Check, ExpectedAnswer, Probe, Verification};
use vaultyard_runtime::failure::{Failure, Kind};

use crate::cluster::Cluster;
use crate::clusters::login_files;
use crate::documents::rehearsal_of;
use crate::files::checks;
use crate::obstacles::outage;
use crate::{Clusters, executables};

/// How long to wait for the first response.
pub(crate) const SERVED: Duration = Duration::from_secs(120);

/// A cluster, and the checks that a release has for it.
pub(crate) struct Client<'a> {
    clusters: &'a dyn Clusters,
    environment: &'a ClusterName,
    pub(crate) endpoint: Endpoint,
    verification: Verification,
    /// The scripts of the checks that have Windows line endings.
    crlf_scripts: Vec<String>,
    /// The files of `spec.settingsSecrets`, which a script can read and print.
    secret_files: Vec<PathBuf>,
}

impl<'a> Client<'a> {
    pub(crate) async fn new(cluster: &Cluster<'a>) -> Result<Self, Failure> {
        let release = &cluster.release;
        let (context, environment, declared) =
            (cluster.context, cluster.environment, declared(cluster)?);
        // Requests may still be held after a change. That must not count against the declared checks.
        let checks =
            std::iter::once(answers()).chain(declared.into_iter().flat_map(|it| it.checks));
        // An earlier release's script may have been replaced by one that is broken or not approved.
        let replaced = executables::changed(&release.scripts, &context.folder.checkout);
        let may_run = |check: &Check| {
            let Probe::Command(words) = &check.probe else { return true };
            let script = words.iter().find(|word| replaced.contains(word));
            let skipped = |script| {
                format!(
                    "skipping the check {:?}: {script} has changed since that release",
                    check.name
                )
            };
            script.inspect(|script| cluster.progress.warn(skipped(*script))).is_none()
        };
        let verification = Verification { checks: checks.filter(may_run).collect() };
        let endpoint = cluster.admin.endpoint().await?;
        let has_crlf = |it: &&String| executables::has_crlf(&context.folder.checkout.join(it));
        let crlf_scripts = release.scripts.keys().filter(has_crlf).cloned().collect();
        let sources = cluster.request.document.cluster.settings.secrets.values();
        let secret_files = sources.filter_map(|source| match source {
            SecretSource::File(path) => Some(path.clone()),
            SecretSource::Kubernetes { .. } => None,
        });
        let secret_files = secret_files.collect();
        Ok(Self {
            clusters: context.clusters,
            environment,
            endpoint,
            verification,
            crlf_scripts,
            secret_files,
        })
    }

    /// Runs the checks, and returns how many passed or a description of the failures.
    pub(crate) async fn verify(&self) -> Result<u32, String> {
        let outcomes = self
            .clusters
            .check(&self.endpoint, &self.verification, self.environment, &self.secret_files)
            .await
            .map_err(|why| why.to_string())?;
        let failed = outcomes.iter().zip(&self.verification.checks).filter_map(|(it, check)| {
            let note = self.line_ending_note(check).unwrap_or_default();
            // A colon after a name such as "reads a secret" would make redaction hide the next word.
            Some(format!("the check {:?} failed: {}{note}", it.name, it.failed.as_ref()?))
        });
        let failed: Vec<_> = failed.collect();
        if failed.is_empty() {
            Ok(u32::try_from(outcomes.len()).unwrap_or(u32::MAX))
        } else {
            Err(failed.join("; "))
        }
    }

    /// Names the likely cause of a failure that the system reports as a missing file or a syntax error.
    fn line_ending_note(&self, check: &Check) -> Option<String> {
        let Probe::Command(words) = &check.probe else { return None };
        let script = words.iter().find(|word| self.crlf_scripts.contains(word))?;
        Some(format!(
            " ({script} has Windows line endings; convert it to LF, and set eol=lf in .gitattributes)"
        ))
    }

    /// Retains the request checks that currently pass, and extends their timeouts to cover a rollout. Commands are
    /// left out, because they may not be safe to repeat.
    pub(crate) async fn keep_what_passes(&mut self) -> Result<(), Failure> {
        self.verification
            .checks
            .retain(|it| !matches!(it.probe, Probe::Dns(_) | Probe::Metric(_) | Probe::Command(_)));
        let mut before = self
            .clusters
            .check(&self.endpoint, &self.verification, self.environment, &self.secret_files)
            .await?
            .into_iter();
        self.verification.checks.retain(|_| before.next().is_some_and(|it| it.failed.is_none()));
        // A retry would hide a failed request.
        self.verification.checks.iter_mut().for_each(|it| (it.within, it.retries) = (SERVED, 0));
        Ok(())
    }
}

fn declared(
    Cluster { context, environment, release, .. }: &Cluster<'_>,
) -> Result<Option<Verification>, Failure> {
    let declared = release.verification.as_deref().map(|text| checks("verification", text));
    let original = rehearsal_of(context.pipeline, environment).map(|it| &it.of);
    Ok(declared.transpose()?.map(|it| it.for_environment(environment, original)))
}

/// Fails if this machine lacks a file that the checks run or log in with.
pub(crate) fn check_files(cluster: &Cluster<'_>) -> Result<(), Failure> {
    let (Some(checks), checkout) = (declared(cluster)?, &cluster.context.folder.checkout) else {
        return Ok(());
    };
    let replaced = executables::changed(&cluster.release.scripts, checkout);
    let programs = checks.checks.iter().filter_map(|check| match &check.probe {
        Probe::Command(words) => {
            words.first().filter(|it| !replaced.contains(it) && !executables::can_run(it, checkout))
        }
        _ => None,
    });
    // The replaced scripts of an earlier release are skipped.
    let scripts = replaced.iter().filter(|it| {
        cluster.context.release.1.scripts.get(**it) == cluster.release.scripts.get(**it)
            && !checkout.join(it).exists()
    });
    let missing = programs
        .chain(scripts.copied())
        .map(|it| format!("{it} or its interpreter is missing or not executable"));
    let unreadable =
        login_files(&checks).filter_map(|it| Some(read_private(it).err()?.to_string()));
    unreadable.chain(missing).next().map_or(Ok(()), |it| {
        Err(Failure::text(Kind::Failed, format!("cannot run the checks: {it}")))
    })
}

/// Runs the checks. `Ok(Err)` is evidence against the release, and `Err` is a failure that has another cause.
pub(crate) async fn verdict(cluster: &Cluster<'_>) -> Result<Result<u32, String>, Failure> {
    let mut is_repeated = false;
    loop {
        let started = cluster.context.clock.now();
        let result = Client::new(cluster).await?.verify().await;
        if result.is_ok() {
            return Ok(result);
        }
        check_files(cluster)?;
        let activity =
            cluster.observe().await.map_err(|it| Failure::text(Kind::Failed, it))?.activity;
        let unavailable =
            |reason| Failure::text(Kind::Failed, format!("cannot run the checks: {reason}"));
        match (&activity, outage(&activity)) {
            (_, Some(reason)) => return Err(unavailable(reason)),
            (Activity::Running { status, since }, _)
                if status.is_ready() && *since <= Some(started) =>
            {
                return Ok(result);
            }
            // A server has restarted or is missing. The first check waits for a leader.
            _ if !is_repeated => is_repeated = true,
            (Activity::Running { status, .. }, _) if status.leader().is_some() => {
                return Ok(result);
            }
            _ => return Err(unavailable("the cluster has no leader")),
        }
    }
}

/// Returns the health check that runs before all declared checks.
fn answers() -> Check {
    let expected = ExpectedAnswer {
        method: "GET".to_owned(),
        path: "sys/health".to_owned(),
        body: None,
        status: 200,
        error: None,
    };
    let (name, probe) = ("the leader answers".to_owned(), Probe::Request(expected));
    Check {
        name,
        login: None,
        probe,
        within: SERVED,
        environments: Vec::new(),
        retries: 0,
        in_rehearsal: true,
    }
}
