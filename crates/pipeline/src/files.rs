//! Reads a pipeline from its files, and builds the release that they describe.

mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde_json::Value;
use vaultyard_delivery::approvers::Approvers;
use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::{Content, FORMAT, Images, Policy, Release};
use vaultyard_manifest::{Encoding, Findings, Target, Verification};
use vaultyard_model::pipeline::{Approvals, Environment, Pipeline, Rehearsal};
use vaultyard_model::{Cluster, ClusterName};
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Advice, Failure};
use vaultyard_settings::Diagnostic;

use self::settings::SettingsFiles;
use crate::documents::declared;
use crate::{PipelineError, executables, isolation};

/// A pipeline and the release built from its current files.
pub struct PipelineFiles {
    /// The parsed pipeline definition.
    pub pipeline: Pipeline,
    /// The release, still without verdicts.
    pub release: Release,
    /// The canonical text of the settings that the release refers to, by digest.
    pub settings: BTreeMap<Digest, String>,
    /// The warnings about the settings.
    pub warnings: BTreeSet<Diagnostic>,
    /// The files that the release was built from, except those with approvers.
    pub documents: Vec<PathBuf>,
    /// The files with approvers and signers.
    pub approvers: Vec<PathBuf>,
}

/// Reads the pipeline in this file.
///
/// # Errors
/// Fails if the file is unreadable or invalid.
pub fn pipeline(file: &Path) -> Result<Pipeline, Failure> {
    vaultyard_manifest::pipeline(&file.display().to_string(), read(file)?).map_err(wrong)
}

/// Returns the pipeline as it was approved with the release, plus the freezes that it has `now`.
///
/// # Errors
/// The release's pipeline can no longer be parsed.
pub fn pipeline_of(release: &Release, now: Pipeline) -> Result<Pipeline, Failure> {
    let Some(definition) = crate::signers::definition(release) else { return Ok(now) };
    let then = vaultyard_manifest::pipeline("the release", definition).map_err(wrong)?;
    let mut environments = then.environments;
    for environment in &mut environments {
        let same = now.environments.iter().filter(|it| it.name == environment.name);
        environment.freezes.extend(same.flat_map(|it| it.freezes.clone()));
    }
    Ok(Pipeline { environments, removed: then.removed, ..now })
}

impl PipelineFiles {
    /// Reads the pipeline in this file and every file that it refers to. The environments in `on_kubernetes` run
    /// there, and a given Vaultyard or server image overrides the pipeline's.
    ///
    /// # Errors
    /// A file is missing or invalid.
    pub fn read(
        file: &Path,
        on_kubernetes: &BTreeSet<ClusterName>,
        [own, server]: [Option<String>; 2],
    ) -> Result<Self, Failure> {
        let written =
            vaultyard_manifest::written_pipeline(&file.display().to_string(), read(file)?);
        let (pipeline, definition) = written.map_err(wrong)?;
        let image = |given: Option<String>, which: usize| {
            let image = given.or_else(|| Some(pipeline.images.as_ref()?[which].clone()));
            image
                .filter(|it| it.contains("@sha256:"))
                .ok_or_else(|| PipelineError::NoImages.bad_input())
        };
        let images = match on_kubernetes.is_empty() {
            true => None,
            false => Some(Images { vaultyard: image(own, 0)?, server: image(server, 1)? }),
        };
        let permanent = || pipeline.environments.iter().filter(|it| it.rehearsal.is_none());
        let (mut environments, mut settings) = (BTreeMap::new(), SettingsFiles::default());
        for environment in permanent() {
            let is_local = !on_kubernetes.contains(&environment.name);
            let target = if is_local { Target::Local } else { Target::Kubernetes };
            let content = content(file, &pipeline, environment, target, &mut settings)?;
            let content = Content { local: is_local && images.is_some(), ..content };
            environments.insert(environment.name.to_string(), content);
        }
        let (mut verification, mut scripts) = (None, BTreeMap::new());
        if let Some(named) = &pipeline.verification {
            let path = beside(file, named);
            let checks = checks(&path.display().to_string(), verification.insert(text(&path)?))?;
            all_would_run(&pipeline, checks.clone())?;
            for Environment { name, rehearsal, .. } in &pipeline.environments {
                let own = checks.clone().for_environment(name, rehearsal.as_ref().map(|it| &it.of));
                scripts.extend(executables::for_checks(&own, &beside(file, Path::new("")))?);
            }
        }
        let overlays = permanent().filter_map(|it| it.overlay.as_deref());
        let named = [pipeline.base.as_path()].into_iter().chain(overlays);
        let named =
            named.chain(pipeline.verification.as_deref()).chain(scripts.keys().map(Path::new));
        let SettingsFiles { texts: settings, warnings, paths } = settings;
        let documents =
            named.map(|it| beside(file, it)).chain([file.to_owned()]).chain(paths).collect();
        let approvers = permanent().filter_map(|it| it.approvals.as_ref());
        let approvers = approvers
            .map(|it| &it.approvers)
            .chain(pipeline.signing.as_ref().map(|it| &it.signers));
        let approvers = approvers.map(|it| beside(file, it)).collect();
        let release = Release {
            format: FORMAT,
            pipeline: pipeline.name.as_str().to_owned(),
            author: None,
            environments,
            verification,
            scripts,
            images,
            definition: Some(definition),
        };
        can_be_copied(&pipeline, &release)?;
        isolation::check(&pipeline, &release)?;
        Ok(Self { pipeline, release, settings, warnings, documents, approvers })
    }
}

/// Reads an environment's part of the release.
fn content(
    file: &Path,
    pipeline: &Pipeline,
    environment: &Environment,
    target: Target,
    settings: &mut SettingsFiles,
) -> Result<Content, Failure> {
    let (document, cluster) = merged(file, pipeline, environment, target)?;
    let base = beside(file, &pipeline.base);
    let files = match target {
        Target::Local => executables::for_servers(&cluster),
        Target::Kubernetes => BTreeMap::new(),
    };
    let approvals = environment.approvals.as_ref();
    Ok(Content {
        document,
        settings: settings.add(
            &environment.name,
            &cluster.settings,
            &beside(&base, Path::new("")),
        )?,
        policy: approvals.map(|it| policy(it, &beside(file, &it.approvers))).transpose()?,
        files,
        renamed_from: environment.renamed_from.as_ref().map(ToString::to_string),
        ..Content::default()
    })
}

/// Returns the base document with a permanent environment's overlay and namespace, as written and as parsed.
pub(crate) fn merged(
    file: &Path,
    pipeline: &Pipeline,
    environment: &Environment,
    target: Target,
) -> Result<(Value, Cluster), Failure> {
    let base = beside(file, &pipeline.base);
    let bytes = read(&base)?;
    let overlay = environment.overlay.as_deref().map(|overlay| beside(file, overlay));
    let overlay = overlay.map(|it| read(&it).map(|bytes| (it.display().to_string(), bytes)));
    let overlay = overlay.transpose()?;
    let overlay = overlay.as_ref().map(|(name, bytes)| (name.as_str(), bytes.as_slice()));
    let merged =
        vaultyard_manifest::overlaid((&base.display().to_string(), &bytes), overlay, target);
    let mut document = merged.map_err(wrong)?.document;
    if let Some(namespace) = environment.kubernetes.as_ref().and_then(|it| it.namespace.as_ref()) {
        document["metadata"]["namespace"] = namespace.as_str().into();
    }
    let cluster =
        vaultyard_manifest::parse(environment.name.as_str(), document.to_string(), target)
            .map_err(wrong)?;
    Ok((document, cluster))
}

fn can_be_copied(pipeline: &Pipeline, release: &Release) -> Result<(), Failure> {
    for Rehearsal { of, .. } in pipeline.environments.iter().filter_map(|it| it.rehearsal.as_ref())
    {
        if declared(release, of)?.servers.bucket.is_some() {
            return Err(PipelineError::NoCopy(of.clone()).bad_input());
        }
    }
    Ok(())
}

fn all_would_run(pipeline: &Pipeline, verification: Verification) -> Result<(), Failure> {
    for check in verification.checks {
        let is_unknown =
            |name: &ClusterName| pipeline.environments.iter().all(|it| it.name != *name);
        if let Some(environment) = check.environments.into_iter().find(is_unknown) {
            return Err(PipelineError::CheckOfNobody { check: check.name, environment }.bad_input());
        }
    }
    Ok(())
}

/// Resolves a path relative to the pipeline in `file`.
pub(crate) fn beside(file: &Path, named: &Path) -> PathBuf {
    file.parent().unwrap_or(Path::new("")).join(named)
}

/// Reads an allowed signers file, and returns its keys and its text.
pub(crate) fn signers(file: &Path) -> Result<(Approvers, String), Failure> {
    let text = text(file)?;
    let wrong = |why: String| PipelineError::Unreadable { file: file.to_owned(), why }.bad_input();
    Ok((Approvers::read(&text).map_err(|why| wrong(why.to_string()))?, text))
}

/// Parses the checks in this text.
pub(crate) fn checks(name: &str, text: &str) -> Result<Verification, Failure> {
    vaultyard_manifest::verification(name, text).map_err(wrong)
}

/// Reads the approval policy that the pipeline in `file` declares for an environment.
///
/// # Errors
/// It declares none, or the file with the approvers is invalid.
pub fn declared_policy(
    file: &Path,
    pipeline: &Pipeline,
    environment: &ClusterName,
) -> Result<Policy, Failure> {
    let approvals = pipeline
        .environments
        .iter()
        .find(|it| it.name == *environment)
        .and_then(|it| it.approvals.as_ref());
    let approvals =
        approvals.ok_or_else(|| PipelineError::NotProtected(environment.clone()).bad_input())?;
    policy(approvals, &beside(file, &approvals.approvers))
}

fn policy(approvals: &Approvals, approvers: &Path) -> Result<Policy, Failure> {
    Ok(Policy {
        required: approvals.required,
        valid_for_seconds: approvals.valid_for.as_secs(),
        approvers: signers(approvers)?.1,
    })
}

fn read(file: &Path) -> Result<Vec<u8>, Failure> {
    let unreadable = |error| RuntimeError::Unreadable { file: file.to_owned(), error };
    std::fs::read(file).map_err(|error| unreadable(error).bad_input())
}

fn text(file: &Path) -> Result<String, Failure> {
    let bytes = read(file)?;
    let why = "not UTF-8 or UTF-16 text".to_owned();
    let text = Encoding::detect(&bytes).decode(&bytes).map(|it| it.replace("\r\n", "\n"));
    text.ok_or_else(|| PipelineError::Unreadable { file: file.to_owned(), why }.bad_input())
}

pub(crate) fn wrong(findings: Findings) -> Failure {
    RuntimeError::Document(findings).bad_input()
}
