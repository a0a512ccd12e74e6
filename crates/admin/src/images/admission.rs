//! Image admission: copies an image to the mirror, if any, lists its packages in transit, and applies the policy.

use std::path::PathBuf;
use std::sync::Arc;

use vaultyard_images::examine::Passing;
use vaultyard_model::cluster::{self, Repository};
use vaultyard_model::port::clock::Clock;
use vaultyard_registry::ImageName;
use vaultyard_registry::client::Registries;
use vaultyard_registry::copy::{Options, copy};
use vaultyard_registry::store::{Image, Store};
use vaultyard_runtime::failure::{Failure, bad_input, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::images::gate::{Gate, Inventories, Listed};
use vaultyard_runtime::images::remedies::warnings;
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::system::SystemClock;

use super::ImageOptions;
use super::verdict::allowed;

use super::in_mirror;

/// The checks that every image must pass.
pub struct Admission<'a> {
    mirror: Option<&'a Repository>,
    registries: Registries,
    /// The policy, and the directory with its advisories.
    gate: Option<(Gate<'a>, PathBuf)>,
    inventories: Inventories,
    progress: &'a Progress,
}

impl<'a> Admission<'a> {
    /// Opens the registries and, if there is a policy, the advisories.
    pub fn open(
        options: &ImageOptions,
        wanted: &'a cluster::Images,
        progress: &'a Progress,
    ) -> Result<Self, Failure> {
        let gate = |policy| -> Result<_, Failure> {
            let folder = advisories(options.advisories.as_deref())?;
            Ok((Gate::open(policy, &folder, SystemClock.now(), progress)?, folder))
        };
        Ok(Self {
            mirror: wanted.mirror.as_ref(),
            gate: wanted.policy.as_ref().map(gate).transpose()?,
            registries: options.registries()?,
            inventories: Inventories::default(),
            progress,
        })
    }

    /// Returns the reference under which the image runs, or an error if the policy refuses it.
    pub async fn admit(&mut self, image: &str) -> Result<String, Failure> {
        let name: ImageName = image.parse().map_err(bad_input)?;
        let source = Image::new(&name, &self.registries).await.map_err(failed)?;
        let Some(mirror) = self.mirror else {
            if self.gate.is_some() {
                let listed = self.inventories.inventory_for(&source).await?;
                self.judge(image, &listed, [&source.store; 2]).await?;
            }
            return Ok(image.to_owned());
        };
        let there = in_mirror(image, mirror)?;
        let place = ImageName::Registry(there.clone());
        let target = Image::new(&place, &self.registries).await.map_err(failed)?;
        let passing = Arc::new(Passing::default());
        let listener = self.gate.is_some().then(|| passing.clone() as _);
        let options = Options { listener, ..Options::default() };
        copy(&source, &target, &options).await.map_err(failed)?;
        if self.gate.is_some() {
            let platforms = passing.finish(&target.store).await.map_err(failed)?.into();
            let digest = target.resolve().await.map_err(failed)?.0.digest;
            self.judge(image, &Listed { digest, platforms }, [&target.store, &source.store])
                .await?;
        }
        Ok(there.to_string())
    }

    /// Applies the policy. `stores` are the image's current location and its origin.
    async fn judge(
        &mut self,
        image: &str,
        listed: &Listed,
        stores: [&Store; 2],
    ) -> Result<(), Failure> {
        let Some((gate, folder)) = &self.gate else { return Ok(()) };
        let verdict = gate.judge(listed, stores[0], stores[1]).await?;
        verdict.scan_warnings().for_each(|note| self.progress.warn(format!("warning: {note}")));
        warnings(&verdict, folder).iter().for_each(|line| self.progress.warn(line));
        let fixed = gate.fixed((listed, &verdict), &stores, &mut self.inventories).await;
        let all = "run `vaultyard images check` to see all findings";
        allowed(&verdict, image, folder, fixed, Some(all))
    }
}
