//! Reads a pipeline from its files, and builds the release that they describe.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::Value;
use vaultyard_delivery::approvers::Approvers;
use vaultyard_delivery::release::{Content, FORMAT, Images, Policy, Release};
use vaultyard_manifest::{Encoding, Findings, Target, Verification};
use vaultyard_model::ClusterName;
use vaultyard_model::pipeline::{Approvals, Environment, Pipeline, Rehearsal};
use vaultyard_runtime::error::RuntimeError;
use vaultyard_runtime::failure::{Failure, bad_input};

use crate::documents::{declared, target};
use crate::{PipelineError, isolation};

/// A pipeline and the release built from its current files.
pub struct PipelineFiles {
    /// The pipeline.
    pub pipeline: Pipeline,
    /// The release, still without verdicts.
    pub release: Release,
}

/// Reads the pipeline in this file.
///
/// # Errors
/// It is unreadable or invalid.
pub fn pipeline(file: &Path) -> Result<Pipeline, Failure> {
    vaultyard_manifest::pipeline(&file.display().to_string(), read(file)?).map_err(wrong)
}

/// Returns the pipeline as it was approved with the release, plus the freezes that it has `now`.
///
/// # Errors
/// The release's pipeline can no longer be parsed.
pub fn pipeline_of(release: &Release, now: Pipeline) -> Result<Pipeline, Failure> {
    let Some(definition) = &release.definition else { return Ok(now) };
    let then =
        vaultyard_manifest::pipeline("the release", definition.to_string()).map_err(wrong)?;
    let mut environments = then.environments;
    for environment in &mut environments {
        let same = now.environments.iter().filter(|it| it.name == environment.name);
        environment.freezes.extend(same.flat_map(|it| it.freezes.clone()));
    }
    Ok(Pipeline { environments, ..now })
}

impl PipelineFiles {
    /// Reads the pipeline in this file and every file that it refers to. With `images`, the clusters run on Kubernetes,
    /// and a given Vaultyard or server image overrides the pipeline's.
    ///
    /// # Errors
    /// A file is missing or invalid, or approvals are required and there is no author.
    pub fn read(
        file: &Path,
        author: Option<String>,
        images: Option<[Option<String>; 2]>,
    ) -> Result<Self, Failure> {
        let written =
            vaultyard_manifest::written_pipeline(&file.display().to_string(), read(file)?);
        let (pipeline, definition) = written.map_err(wrong)?;
        let image = |given: Option<String>, which: usize| {
            let image = given.or_else(|| Some(pipeline.images.as_ref()?[which].clone()));
            image
                .filter(|it| it.contains("@sha256:"))
                .ok_or_else(|| bad_input(PipelineError::NoImages))
        };
        let images = match images {
            Some([own, server]) => {
                Some(Images { vaultyard: image(own, 0)?, server: image(server, 1)? })
            }
            None => None,
        };
        let target = target(images.as_ref());
        let beside = |named: &Path| beside(file, named);
        let base = beside(&pipeline.base);
        let content = |environment: &Environment| -> Result<Content, Failure> {
            let overlay = environment.overlay.as_deref().map(beside);
            let policy = environment.approvals.as_ref();
            Ok(Content {
                document: overlaid(&base, overlay, target)?,
                policy: policy.map(|it| self::policy(it, &beside(&it.approvers))).transpose()?,
                verdicts: Vec::new(),
            })
        };
        let lasting = pipeline.environments.iter().filter(|it| it.rehearsal.is_none());
        let environments = lasting.map(|it| Ok((it.name.as_str().to_owned(), content(it)?)));
        let environments: BTreeMap<_, _> = environments.collect::<Result<_, Failure>>()?;
        if author.is_none() && environments.values().any(|content| content.policy.is_some()) {
            return Err(bad_input(PipelineError::NoAuthor));
        }
        let verification = pipeline.verification.as_deref().map(beside).map(|file| {
            let text = text(&file)?;
            all_would_run(&pipeline, checks(&file.display().to_string(), &text)?).map(|()| text)
        });
        let release = Release {
            format: FORMAT,
            pipeline: pipeline.name.as_str().to_owned(),
            author,
            environments,
            verification: verification.transpose()?,
            images,
            definition: Some(definition),
        };
        can_be_copied(&pipeline, &release)?;
        isolation::check(&pipeline, &release)?;
        Ok(Self { pipeline, release })
    }
}

fn can_be_copied(pipeline: &Pipeline, release: &Release) -> Result<(), Failure> {
    for Rehearsal { of, .. } in pipeline.environments.iter().filter_map(|it| it.rehearsal.as_ref())
    {
        if declared(release, of)?.servers.bucket.is_some() {
            return Err(bad_input(PipelineError::NoCopy(of.clone())));
        }
    }
    Ok(())
}

fn all_would_run(pipeline: &Pipeline, verification: Verification) -> Result<(), Failure> {
    for check in verification.checks {
        let is_unknown =
            |name: &ClusterName| pipeline.environments.iter().all(|it| it.name != *name);
        if let Some(environment) = check.environments.into_iter().find(is_unknown) {
            return Err(bad_input(PipelineError::CheckOfNobody { check: check.name, environment }));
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
    let wrong = |why: String| bad_input(PipelineError::Unreadable { file: file.to_owned(), why });
    Ok((Approvers::read(&text).map_err(|why| wrong(why.to_string()))?, text))
}

/// Parses the checks in this text.
pub(crate) fn checks(name: &str, text: &str) -> Result<Verification, Failure> {
    vaultyard_manifest::verification(name, text).map_err(wrong)
}

fn overlaid(base: &Path, overlay: Option<PathBuf>, target: Target) -> Result<Value, Failure> {
    let bytes = read(base)?;
    let over = overlay.map(|file| read(&file).map(|bytes| (file, bytes))).transpose()?;
    let name = |file: &Path| file.display().to_string();
    let over = over.as_ref().map(|(file, bytes)| (name(file), bytes));
    let over = over.as_ref().map(|(name, bytes)| (name.as_str(), bytes.as_slice()));
    let merged = vaultyard_manifest::overlaid((&name(base), &bytes), over, target);
    Ok(merged.map_err(wrong)?.document)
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
    std::fs::read(file).map_err(|error| bad_input(unreadable(error)))
}

fn text(file: &Path) -> Result<String, Failure> {
    let bytes = read(file)?;
    let why = "not UTF-8 or UTF-16 text".to_owned();
    let text = Encoding::detect(&bytes).decode(&bytes).map(|it| it.replace("\r\n", "\n"));
    text.ok_or_else(|| bad_input(PipelineError::Unreadable { file: file.to_owned(), why }))
}

fn wrong(findings: Findings) -> Failure {
    bad_input(RuntimeError::Document(findings))
}
