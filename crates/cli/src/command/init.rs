//! `vaultyard init`: writes a repository that `deliver` can deploy.

mod approvers;
mod backup;
mod cloud;
mod directory;
mod files;
mod flags;
mod next_steps;
#[cfg(test)]
mod tests;
mod values;

use std::io::IsTerminal;
use std::process::ExitCode;

use vaultyard_model::Secret;
use vaultyard_model::port::clock::Random;
use vaultyard_pipeline::PipelineFiles;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::system::{self, SystemRandom};

use self::files::{File, PASSWORD};
use self::flags::Prompt;
use self::values::Values;
use super::delivery::git;
use crate::arguments::{Common, Init, PIPELINE, Platform, Target};
use crate::output;

pub(crate) fn run(common: &Common, arguments: &Init) -> Result<ExitCode, Failure> {
    let platform = arguments.platform.unwrap_or(match common.target {
        Target::Local => Platform::Local,
        Target::Kubernetes => Platform::Kubernetes,
    });
    let (existing, root) = directory::resolve(&arguments.directory)?;
    directory::refuse_existing(&root, files::paths(platform))?;

    let prompt: Prompt<'_> = std::io::stdin().is_terminal().then_some(&output::ask::typed);
    let mut values = Values::new(arguments, platform, &root, prompt)?;
    let git_user = git::output(&existing, &["config", "user.email"], &[]);
    if !values.requires_approval {
        let own = git_user.as_deref().zip(system::home());
        values.approvers.extend(own.and_then(|(email, home)| approvers::own(email, &home)));
    }

    let mut files = files::generate(&values);
    validate(&files, platform)?;
    files.push(File { path: PASSWORD, content: password()? });
    files.extend(values.backup.as_ref().map(backup::Backup::identity_file));
    directory::create(&root, &files)?;
    output::note(common, next_steps::describe(&values, &arguments.directory, git_user.is_some()))
}

/// Reads the files as `deliver` does, from a temporary directory. That also runs the access tests.
fn validate(files: &[File], platform: Platform) -> Result<PipelineFiles, Failure> {
    let staging = tempfile::tempdir().map_err(cannot("create", "a temporary directory"))?;
    directory::create(staging.path(), files)?;
    let file = staging.path().join(PIPELINE);
    let on_kubernetes = vaultyard_pipeline::pipeline(&file)?.environments.into_iter();
    let on_kubernetes = on_kubernetes.filter(|_| platform != Platform::Local).map(|it| it.name);
    // On GKE, the images may not be known until the registry exists.
    let image = Some(format!("image@sha256:{:064}", 0));
    PipelineFiles::read(&file, &on_kubernetes.collect(), [image.clone(), image])
}

/// Generates the password of the checks' user.
fn password() -> Result<Secret, Failure> {
    // 32 characters divide a byte evenly, so each character carries five random bits.
    const ALPHABET: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
    let mut bytes = vec![0; 32];
    SystemRandom
        .fill(&mut bytes)
        .map_err(|why| Failure::text(Kind::Failed, format!("cannot generate a password: {why}")))?;
    bytes.iter_mut().for_each(|byte| *byte = ALPHABET[usize::from(*byte) % ALPHABET.len()]);
    Ok(Secret::new(bytes))
}
