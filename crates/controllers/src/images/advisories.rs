//! Updates the advisories of the images controller.

use std::collections::BTreeSet;
use std::path::Path;

use jiff::Timestamp;
use vaultyard_images::advisories::{Source, UpdateError, update, update_from_export};
use vaultyard_model::cluster::{ImageWatch, Page};
use vaultyard_render::kubernetes::controllers::images::ADVISORIES_FOLDER;

/// The update state of the advisories.
#[derive(Default)]
pub(super) struct Advisories {
    /// The last fetched export and its version tag.
    export: Option<(Page, String)>,
}

impl Advisories {
    /// Fetches updates from these sources. A failing source does not stop the others.
    pub(super) async fn update(
        &mut self,
        watch: &ImageWatch,
        sources: BTreeSet<Source>,
        now: Timestamp,
    ) -> Result<(), UpdateError> {
        let folder = Path::new(ADVISORIES_FOLDER);
        let Some(export) = &watch.advisories else {
            let feeds: Vec<_> =
                sources.into_iter().chain([Source::Exploited]).map(Source::feed).collect();
            let all = update(folder, &feeds, now).await?;
            return all.into_iter().try_for_each(|(_, updated)| updated.map(drop));
        };
        let known = self.export.take().filter(|(cached, _)| cached == export).map(|(_, tag)| tag);
        let tag = update_from_export(folder, export.as_str(), known, now).await?;
        self.export = tag.map(|tag| (export.clone(), tag));
        Ok(())
    }
}
