//! Reads the state of a pipeline repeatedly, and verifies only the logs that have changed.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};
use vaultyard_admin::KubernetesLocation;
use vaultyard_admin::images::ImageOptions;
use vaultyard_delivery::approval::{MissingApprovals, Tally};
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::log::{EnvironmentState, Event};
use vaultyard_delivery::next_steps::Situation;
use vaultyard_delivery::release::Release;
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::Pipeline;
use vaultyard_runtime::failure::Failure;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::redact::Redactor;
use vaultyard_runtime::system::SystemClock;

use crate::documents::rehearsal_of;
use crate::folder::APPROVALS;
use crate::logs::{LogCache, Stamp};
use crate::{
    DeliveryContext, EnvironmentRecord, Expectation, Folder, PipelineState, RealClusters,
    ReleaseRecord, VerifiedLog, pipeline_of,
};

/// How long a state is reused while no file changes. Approvals expire as time passes.
const MAX_AGE: SignedDuration = SignedDuration::from_secs(10);
/// The number of recent releases whose free-form values are redacted from messages.
const REDACTED_RELEASES: usize = 20;

/// Reads a pipeline without changing it.
pub struct PipelineReader {
    file: PathBuf,
    directory: Option<PathBuf>,
    kubernetes: KubernetesLocation,
    logs: LogCache,
    /// The last head of each log that continued its earlier heads.
    heads: BTreeMap<ClusterName, Digest>,
    last: Option<(Timestamp, Vec<Option<Stamp>>, Arc<PipelineState>)>,
}

impl PipelineReader {
    /// Creates a reader for the pipeline in `file`, with the given or the default state directory.
    pub fn new(file: PathBuf, directory: Option<PathBuf>, kubernetes: KubernetesLocation) -> Self {
        Self {
            file,
            directory,
            kubernetes,
            logs: LogCache::default(),
            heads: BTreeMap::new(),
            last: None,
        }
    }

    /// Returns the current state, after fetching what is new in the pipeline's bucket.
    ///
    /// # Errors
    /// A file or the bucket is unreadable, or a log fails its verification.
    pub async fn read(&mut self, now: Timestamp) -> Result<Arc<PipelineState>, Failure> {
        if let Some((at, stamps, state)) = &self.last
            && now.duration_since(*at).abs() < MAX_AGE
        {
            let folder = state.folder();
            folder.synchronise().await?;
            if self.stamps(&folder)? == *stamps && folder.is_idle() == state.is_idle {
                return Ok(Arc::clone(state));
            }
        }
        let declared = crate::pipeline(&self.file)?;
        let folder = Folder::open_with(
            self.directory.as_deref(),
            &declared,
            &self.file,
            Arc::clone(&self.logs),
        )
        .await?;
        let stamps = self.stamps(&folder)?;
        let state = Arc::new(self.state(folder, declared, now)?);
        self.last = Some((now, stamps, Arc::clone(&state)));
        Ok(state)
    }

    /// Returns the versions of the files that a state is derived from.
    fn stamps(&self, folder: &Folder) -> Result<Vec<Option<Stamp>>, Failure> {
        let approvals = folder
            .names(APPROVALS)?
            .into_iter()
            .map(|name| folder.root().join(APPROVALS).join(name));
        let mut paths = Vec::from_iter(approvals.chain([self.file.clone()]));
        for name in folder.environments()? {
            paths.push(folder.environment_file(&name, "log"));
        }
        Ok(paths.iter().map(|path| Stamp::of(path)).collect())
    }

    fn state(
        &mut self,
        folder: Folder,
        declared: Pipeline,
        now: Timestamp,
    ) -> Result<PipelineState, Failure> {
        let was_idle = folder.is_idle();
        let (logs, newest) = (self.verified_logs(&folder)?, folder.newest(&declared)?);
        let pipeline = match &newest {
            Some((_, release)) => pipeline_of(release, declared)?,
            None => declared,
        };
        let releases = releases(&logs, newest.as_ref().map(|(digest, _)| digest));
        let names = pipeline
            .environments
            .iter()
            .map(|it| it.name.clone())
            .chain(folder.to_remove(&pipeline)?);
        let environments =
            names.map(|name| self.environment(&folder, &pipeline, name, newest.as_ref(), now));
        let environments: Vec<_> = environments.collect::<Result<_, _>>()?;
        let running = environments.iter().filter_map(|it| it.situation.env_state.running.as_ref());
        let mut recent = Vec::from_iter(
            releases.iter().take(REDACTED_RELEASES).map(|it| &it.digest).chain(running),
        );
        recent.sort_unstable();
        recent.dedup();
        let recent =
            Vec::from_iter(recent.into_iter().filter_map(|digest| folder.stored(digest).ok()));
        let redactor = Redactor::for_documents(
            recent.iter().flat_map(|it| it.environments.values()).map(|it| &it.document),
        );
        Ok(PipelineState {
            pipeline,
            releases,
            environments,
            logs,
            redactor,
            // A delivery may have started or finished while the logs were read.
            is_idle: was_idle && folder.is_idle(),
            folder: folder.into(),
            plans: Default::default(),
        })
    }

    fn verified_logs(
        &mut self,
        folder: &Folder,
    ) -> Result<BTreeMap<ClusterName, VerifiedLog>, Failure> {
        let (mut names, mut logs) = (folder.environments()?, BTreeMap::new());
        names.extend(self.heads.keys().cloned());
        for name in names {
            let log = folder.log(&name)?;
            let signer = folder.signer(&name, &log)?.map(str::to_owned);
            let lost_head = self.heads.get(&name).filter(|head| !log.holds(head)).cloned();
            self.heads.extend(
                log.head().filter(|_| lost_head.is_none()).map(|head| (name.clone(), head)),
            );
            logs.insert(name, VerifiedLog { log, signer, lost_head });
        }
        Ok(logs)
    }

    fn environment(
        &self,
        folder: &Folder,
        pipeline: &Pipeline,
        name: ClusterName,
        newest: Option<&(Digest, Release)>,
        now: Timestamp,
    ) -> Result<EnvironmentRecord, Failure> {
        let state = folder.state(&name)?;
        let policy = folder.policy(&name, &state, newest.map(|(_, release)| release))?;
        let votes = newest.map(|release| folder.tally(&name, release, now)).transpose();
        let unusable = |failure: Failure| {
            Some(Tally {
                approvals: Err(MissingApprovals::Pending(failure.to_string())),
                ..Tally::default()
            })
        };
        Ok(EnvironmentRecord {
            required: policy.map(|it| it.required.max(1)),
            rollback: folder.rollback_if_frozen(&name, &state)?,
            maintenance_until: state.maintenance_until,
            expectation: self.expectation(folder, pipeline, &name, &state)?,
            names: folder.lineage(&name).into_iter().rev().cloned().collect(),
            situation: Situation {
                env_state: state,
                votes: votes.unwrap_or_else(unusable).unwrap_or_default(),
                ..Situation::default()
            },
            name,
        })
    }

    fn expectation(
        &self,
        folder: &Folder,
        pipeline: &Pipeline,
        name: &ClusterName,
        state: &EnvironmentState,
    ) -> Result<Option<Expectation>, Failure> {
        if state.interrupted.is_none()
            && (state.running.is_none() || rehearsal_of(pipeline, name).is_some())
        {
            return Ok(None);
        }
        let release = folder.running(name)?;
        // Until a move has happened, the environment is where its running release declares it.
        let mut pipeline = match state.change.destination() {
            Some(_) => pipeline_of(&release.1, pipeline.clone())?,
            None => pipeline.clone(),
        };
        // A cluster's identity is verified, so it may be reached through another context.
        if self.kubernetes.context.is_some() {
            pipeline.environments.iter_mut().for_each(|it| it.kubernetes = None);
        }
        let context = DeliveryContext {
            folder,
            pipeline: &pipeline,
            clusters: &RealClusters { directory: folder.checkout.clone() },
            kubernetes: &self.kubernetes,
            images: &ImageOptions::default(),
            release,
            progress: &Progress::quiet(),
            clock: &SystemClock,
        };
        Expectation::new(&context, name, state.clone()).map(Some)
    }
}

/// Returns the releases in the logs, the newest first. Earlier versions logged no proposals.
fn releases(
    logs: &BTreeMap<ClusterName, VerifiedLog>,
    newest: Option<&Digest>,
) -> Vec<ReleaseRecord> {
    let mut all = BTreeMap::new();
    for entry in logs.values().flat_map(|it| it.log.entries()) {
        let Some(digest) = &entry.release else { continue };
        let (at, source) = all.entry(digest).or_insert((entry.at, None));
        match &entry.event {
            Event::Proposed(proposal) if source.is_none() || entry.at > *at => {
                (*at, *source) = (entry.at, Some(&proposal.source))
            }
            _ if source.is_none() => *at = entry.at.min(*at),
            _ => {}
        }
    }
    let record = |(digest, (at, source)): (&Digest, (_, Option<&_>))| ReleaseRecord {
        digest: digest.clone(),
        at,
        source: source.cloned(),
    };
    let mut all = Vec::from_iter(all.into_iter().map(record));
    all.sort_by_key(|it| Reverse((Some(&it.digest) == newest, it.at)));
    all
}
