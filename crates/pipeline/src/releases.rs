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

/// The kinds of attachments, which are stored next to the releases.
const SETTINGS: &str = "settings";
const SCRIPT: &str = "script";
/// The size limit of a script whose text a plan shows, in bytes.
const MAX_SCRIPT: u64 = 64 << 10;

fn attachment_name(kind: &str, digest: &Digest) -> String {
    format!("{kind}-{}.json", digest.short())
}

impl Folder {
    fn release_names(&self) -> Result<impl Iterator<Item = String>, Failure> {
        Ok(self.names(RELEASES)?.into_iter().filter(|name| !name.contains('-')))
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
        for text in self.checkout_settings.values() {
            self.attach(SETTINGS, text).await?;
        }
        for text in release.scripts.iter().filter_map(|(file, digest)| self.script(file, digest)) {
            self.attach(SCRIPT, &text).await?;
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
        let text = self
            .checkout_settings
            .get(digest)
            .cloned()
            .map_or_else(|| self.attachment(SETTINGS, digest), Ok)?;
        serde_json::from_str(&text).map_err(cannot("read", attachment_name(SETTINGS, digest)))
    }

    /// Returns the text of a script, if it is stored or the checkout has it.
    pub(crate) fn script(&self, file: &str, digest: &Digest) -> Option<String> {
        self.attachment(SCRIPT, digest).ok().or_else(|| {
            let file = Some(self.checkout.join(file))
                .filter(|it| it.metadata().is_ok_and(|it| it.len() <= MAX_SCRIPT))?;
            std::fs::read_to_string(file)
                .ok()
                .filter(|it| Digest::compute(it.as_bytes()) == *digest)
        })
    }

    /// Stores a text that a release, a log or an approval refers to by its digest.
    pub(crate) async fn attach(&self, kind: &str, text: &str) -> Result<Digest, Failure> {
        let digest = Digest::compute(text.as_bytes());
        self.create(RELEASES, &attachment_name(kind, &digest), text.as_bytes())
            .await
            .map(|()| digest)
    }

    pub(crate) fn attachment(&self, kind: &str, digest: &Digest) -> Result<String, Failure> {
        let file = self.root().join(RELEASES).join(attachment_name(kind, digest));
        let text = std::fs::read_to_string(&file).map_err(cannot("read", &file))?;
        if Digest::compute(text.as_bytes()) != *digest {
            let why = format!("its content is not the {kind} of the release; restore the file");
            return Err(PipelineError::Unreadable { file, why }.failed());
        }
        Ok(text)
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
