//! Compiles and tests the settings of a release's environments.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use vaultyard_delivery::canonical::Digest;
use vaultyard_delivery::release::exact_text;
use vaultyard_model::ClusterName;
use vaultyard_model::cluster::SettingsSpec;
use vaultyard_runtime::failure::{Advice, Failure, bad_input};
use vaultyard_runtime::settings::load;
use vaultyard_settings::{Diagnostic, check};

use crate::PipelineError;

/// The settings of all environments.
#[derive(Default)]
pub(super) struct SettingsFiles {
    /// The canonical texts, by digest.
    pub(super) texts: BTreeMap<Digest, String>,
    pub(super) warnings: BTreeSet<Diagnostic>,
    /// The files that were read, and the directories, whose history shows who deleted a file.
    pub(super) paths: BTreeSet<PathBuf>,
}

impl SettingsFiles {
    /// Adds an environment's settings, and returns their digest. Relative paths start at `directory`.
    pub(super) fn add(
        &mut self,
        environment: &ClusterName,
        spec: &SettingsSpec,
        directory: &Path,
    ) -> Result<Option<Digest>, Failure> {
        let Some(loaded) = load(spec, directory)? else { return Ok(None) };
        if let Some(name) =
            loaded.settings.secret_names().into_iter().find(|it| !spec.secrets.contains_key(*it))
        {
            return Err(
                PipelineError::UnlistedSecret(environment.clone(), name.to_owned()).bad_input()
            );
        }
        self.paths.extend(spec.files.iter().map(|it| directory.join(it)).chain(loaded.files));
        self.warnings.extend(loaded.warnings);
        let text = exact_text(&loaded.settings).map_err(bad_input)?;
        let digest = Digest::compute(text.as_bytes());
        if let Entry::Vacant(new) = self.texts.entry(digest.clone()) {
            self.warnings.extend(check(&loaded.settings).map_err(|errors| {
                PipelineError::Settings(environment.clone(), errors).bad_input()
            })?);
            new.insert(text);
        }
        Ok(Some(digest))
    }
}
