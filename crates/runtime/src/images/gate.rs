//! Checks images against a policy, and finds an allowed replacement for a rejected one.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use vaultyard_images::advisories::{BuiltInAdvisory, Database};
use vaultyard_images::check::{Papers, check};
use vaultyard_images::examine::{Examined, examine_all};
use vaultyard_images::gate::{Verdict, fix};
use vaultyard_model::cluster::ImagePolicy;
use vaultyard_registry::Digest;
use vaultyard_registry::name::Version;
use vaultyard_registry::store::{Image, Store};

use super::google_scan::{Deadline, Query, Scan};
use super::version_table;
use crate::failure::{Failure, bad_input, failed};
use crate::progress::Progress;

/// The timeout for finding a replacement image.
const SEARCH: Duration = Duration::from_secs(120);

/// The inventory of an image.
#[derive(Clone)]
pub struct Listed {
    /// The resolved digest: that of the index for a multi-platform image.
    pub digest: Digest,
    /// The inventory of each platform.
    pub platforms: Arc<[Examined]>,
}

/// A cache of inventories by digest.
#[derive(Default)]
pub struct Inventories(BTreeMap<Digest, Arc<[Examined]>>);

impl Inventories {
    /// Returns the inventory of an image.
    ///
    /// # Errors
    /// Fails if the image cannot be read.
    pub async fn inventory_for(&mut self, image: &Image) -> Result<Listed, Failure> {
        let digest = match &image.version {
            Some(Version::Digest(digest) | Version::Tag(_, Some(digest))) => *digest,
            _ => image.resolve().await.map_err(failed)?.0.digest,
        };
        if let Some(known) = self.0.get(&digest) {
            return Ok(Listed { digest, platforms: known.clone() });
        }
        let exactly = Image { store: image.store.clone(), version: Some(Version::Digest(digest)) };
        let platforms: Arc<[_]> = examine_all(&exactly).await.map_err(failed)?.into();
        self.0.insert(digest, platforms.clone());
        Ok(Listed { digest, platforms })
    }
}

/// An allowed image that can replace a rejected one.
pub struct Fixed {
    /// The server version in the image.
    pub version: vaultyard_model::Version,
    /// The pinned image reference: `REPOSITORY@sha256:DIGEST`.
    pub image: String,
}

impl std::fmt::Display for Fixed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the policy allows version {}: {}", self.version, self.image)
    }
}

/// An image policy, with the advisories and the time at which it is evaluated.
pub struct Gate<'a> {
    policy: &'a ImagePolicy,
    papers: Papers,
    database: Database,
    built_in: Vec<BuiltInAdvisory>,
    now: Timestamp,
    progress: &'a Progress,
}

impl<'a> Gate<'a> {
    /// Loads the policy's files, and uses the advisories in this directory.
    ///
    /// # Errors
    /// Fails if a file that the policy refers to cannot be used.
    pub fn open(
        policy: &'a ImagePolicy,
        advisories: &Path,
        now: Timestamp,
        progress: &'a Progress,
    ) -> Result<Self, Failure> {
        let papers = Papers::read(policy).map_err(bad_input)?;
        let (database, built_in) = (Database::at(advisories), version_table::advisories());
        Ok(Self { policy, papers, database, built_in, now, progress })
    }

    /// Returns the verdict for the first rejected platform, or else the last: pods may run on any of them. The image
    /// and its signatures are in `store`. If that or its `origin` is one of Google's registries, this waits for Google's
    /// scan. Callers must show [`Verdict::scan_warnings`] and [`Verdict::advisory_warnings`].
    ///
    /// # Errors
    /// Fails if advisories or signatures cannot be read, or the image has no platform.
    pub async fn judge(
        &self,
        listed: &Listed,
        store: &Store,
        origin: &Store,
    ) -> Result<Verdict, Failure> {
        self.judge_by(Deadline::for_policy(self.policy), listed, store, origin).await
    }

    async fn judge_by(
        &self,
        deadline: Deadline,
        listed: &Listed,
        store: &Store,
        origin: &Store,
    ) -> Result<Verdict, Failure> {
        let mut places = vec![store.place(), origin.place()];
        places.dedup();
        let mut last: Option<Verdict> = None;
        // Of an index, Google promises to scan only amd64 (https://cloud.google.com/artifact-analysis/docs/scanning-types).
        // Waiting for that first gives the scans of the other platforms time to start.
        let is_expected = |it: &Examined| {
            it.image.digest == listed.digest
                || it.platform.as_ref().is_some_and(|it| it.architecture == "amd64")
        };
        let mut platforms: Vec<_> = listed.platforms.iter().collect();
        platforms.sort_by_key(|it| !is_expected(it));
        for examined in platforms {
            let (image, expected) = (examined.image.digest, is_expected(examined));
            let query = Query { image, expected, deadline, progress: self.progress };
            let Scan { findings, gap } = query.run(&places).await;
            let (rules, known) =
                ((self.policy, &self.papers), (&self.database, &*self.built_in, findings));
            let verdict = check(store, listed.digest, examined, rules, known, self.now).await;
            let mut verdict =
                verdict.map_err(failed)?.with_scan_gap(gap, self.policy.incomplete_scan);
            verdict.notes.extend(last.iter().flat_map(Verdict::scan_warnings).cloned());
            for note in last.iter().flat_map(Verdict::advisory_warnings) {
                if !verdict.notes.contains(note) {
                    verdict.notes.push(note.clone());
                }
            }
            if !last.insert(verdict).is_allowed() {
                break;
            }
        }
        last.map(version_table::with_upgrade)
            .ok_or_else(|| failed(NoPlatform(format!("{}@{}", store.place(), listed.digest))))
    }

    /// Searches the tags of these repositories for a release that the policy allows. Errors are ignored, because the
    /// image is rejected either way.
    pub async fn fixed(
        &self,
        (listed, verdict): (&Listed, &Verdict),
        stores: &[&Store],
        inventories: &mut Inventories,
    ) -> Option<Fixed> {
        let inventory = &listed.platforms.first()?.inventory;
        let least = fix::least(inventory, verdict)?;
        let search = async {
            for &store in stores {
                let Store::Registry(repository) = store else { continue };
                let mut tags = repository.tags().await.unwrap_or_default();
                tags.retain(|tag| !version_table::is_unreachable(inventory, tag));
                for (version, tag) in fix::candidates(tags, &least) {
                    self.progress.waiting(format!("checking the image {}:{tag}", store.place()));
                    let image =
                        Image { store: store.clone(), version: Some(Version::Tag(tag, None)) };
                    let Ok(other) = inventories.inventory_for(&image).await else { continue };
                    let verdict = self.judge_by(Deadline::now(), &other, store, store).await;
                    if verdict.is_ok_and(|it| it.is_allowed()) {
                        let image = format!("{}@{}", store.place(), other.digest);
                        return Some(Fixed { version, image });
                    }
                }
            }
            None
        };
        tokio::time::timeout(SEARCH, search).await.ok()?
    }
}

#[derive(Debug, thiserror::Error)]
#[error("cannot check {0}: it has no image for any platform")]
struct NoPlatform(String);
