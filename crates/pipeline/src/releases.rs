//! Stores and looks up releases and their settings by digest.

use std::path::PathBuf;

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::Release;
use vaultyard_durable as durable;
use vaultyard_model::ClusterName;
use vaultyard_runtime::failure::{Advice, Failure, bad_input, cannot};
use vaultyard_settings::Settings;

use crate::folder::RELEASES;
use crate::{Folder, PipelineError};

/// The file name prefix that distinguishes settings from releases in the same directory.
const SETTINGS_PREFIX: &str = "settings-";

fn settings_name(digest: &Digest) -> String {
    format!("{SETTINGS_PREFIX}{}.json", digest.short())
}

impl Folder {
    fn release_names(&self) -> Result<impl Iterator<Item = String>, Failure> {
        Ok(self.names(RELEASES)?.into_iter().filter(|name| !name.starts_with(SETTINGS_PREFIX)))
    }

    fn release_file(&self, digest: &Digest) -> PathBuf {
        self.root().join(RELEASES).join(format!("{}.json", digest.short()))
    }

    /// Stores a release of the checkout and its settings, unless they already exist.
    pub(crate) async fn keep(&self, (digest, release): &(Digest, Release)) -> Result<(), Failure> {
        let text = release.text().map_err(bad_input)?;
        if let Some(preview) = self.preview.borrow_mut().as_mut() {
            preview.release = Some((digest.clone(), release.clone()));
            return Ok(());
        }
        for (digest, text) in &self.checkout_settings {
            self.create(RELEASES, &settings_name(digest), text.as_bytes()).await?;
        }
        self.create(RELEASES, &format!("{}.json", digest.short()), text.as_bytes()).await
    }

    /// Returns the release that an environment is running or deploying.
    ///
    /// # Errors
    /// Fails if the environment has no release.
    pub fn running(&self, environment: &ClusterName) -> Result<(Digest, Release), Failure> {
        let env_state = self.state(environment)?;
        let digest = env_state.interrupted.map(|it| it.release).or(env_state.running);
        let digest =
            digest.ok_or_else(|| PipelineError::NothingRuns(environment.clone()).bad_input())?;
        self.release(&digest).map(|release| (digest, release))
    }

    /// Reads a release, with each environment also under the names that it got later.
    pub(crate) fn release(&self, digest: &Digest) -> Result<Release, Failure> {
        let mut release = self.stored(digest)?;
        for name in self.renames.keys() {
            let mut names = self.lineage(name).into_iter();
            let content = names.find_map(|name| release.environments.get(name.as_str())).cloned();
            release.environments.extend(content.map(|content| (name.to_string(), content)));
        }
        Ok(release)
    }

    /// Reads a release exactly as it was approved.
    pub(crate) fn stored(&self, digest: &Digest) -> Result<Release, Failure> {
        let previewed = self.preview.borrow().as_ref().and_then(|it| it.release.clone());
        if let Some((_, release)) = previewed.filter(|(previewed, _)| previewed == digest) {
            return Ok(release);
        }
        let path = self.release_file(digest);
        let bytes = durable::read(&path).map_err(cannot("read", &path))?;
        let missing = || PipelineError::NoRelease(digest.short().to_owned()).failed();
        let text = String::from_utf8(bytes.ok_or_else(missing)?);
        let unreadable = |why: String| PipelineError::Unreadable { file: path.clone(), why };
        let text = text.map_err(|error| unreadable(error.to_string()).failed())?;
        let (release, found) =
            Release::read(&text).map_err(|error| unreadable(error.to_string()).failed())?;
        if found != *digest {
            return Err(unreadable(format!("it contains the release {found} instead")).failed());
        }
        Ok(release)
    }

    /// Reads the settings that a release refers to.
    pub(crate) fn settings(&self, digest: &Digest) -> Result<Settings, Failure> {
        let file = self.root().join(RELEASES).join(settings_name(digest));
        let text = match self.checkout_settings.get(digest) {
            Some(text) => text.clone(),
            None => std::fs::read_to_string(&file).map_err(cannot("read", &file))?,
        };
        if Digest::compute(text.as_bytes()) != *digest {
            let why = "these are not the settings of the release; restore the file".to_owned();
            return Err(PipelineError::Unreadable { file, why }.failed());
        }
        serde_json::from_str(&text).map_err(cannot("read", &file))
    }

    /// Returns all stored releases. A corrupt one is skipped here, and refused where it is used.
    pub(crate) fn releases(&self) -> Result<impl Iterator<Item = (Digest, Release)>, Failure> {
        Ok(self.release_names()?.filter_map(|name| self.release_in(&name).ok()))
    }

    /// Finds a release by its name, its digest, or a prefix of its digest.
    ///
    /// # Errors
    /// No release or more than one matches.
    pub fn named(&self, text: &str) -> Result<(Digest, Release), Failure> {
        let digits = text.strip_prefix("sha256:").unwrap_or(text);
        let given = digits.rsplit('-').next().unwrap_or_default();
        let digits = given.get(..12).unwrap_or(given);
        let names = self.release_names()?;
        let mut meant = names.filter(|name| !digits.is_empty() && name.starts_with(digits));
        let none = || PipelineError::NoRelease(text.to_owned()).bad_input();
        let name = meant.next().ok_or_else(none)?;
        if meant.next().is_some() {
            return Err(PipelineError::Ambiguous(text.to_owned()).bad_input());
        }
        // File names have only the first digits of the digest.
        let digest = Some(self.release_in(&name)?.0).filter(|it| it.as_str().contains(given));
        let digest = digest.ok_or_else(none)?;
        self.release(&digest).map(|release| (digest, release))
    }

    fn release_in(&self, file: &str) -> Result<(Digest, Release), Failure> {
        let path = self.root().join(RELEASES).join(file);
        let content = std::fs::read(&path).map_err(cannot("read", &path))?;
        let digest = Digest::compute(&content);
        Ok((digest.clone(), self.stored(&digest)?))
    }
}
