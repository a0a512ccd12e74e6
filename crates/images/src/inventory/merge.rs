//! Merges an image's layers into one inventory.

use super::build_info::{no_version, says_nothing};
use super::layer::Layer;
use super::{Inventory, Package};
use vaultyard_registry::digest::Digest;

/// The file that takes precedence if an image has both (`os-release(5)`).
const FIRST_RELEASE: &str = "etc/os-release";

impl Inventory {
    /// Merges these layers, base layer first. Omits files that a later layer replaced, deleted or hid.
    pub fn from_layers(image: Digest, layers: impl IntoIterator<Item = Layer>) -> Self {
        let layers: Vec<_> = layers.into_iter().collect();
        let mut found = Self { image: Some(image), ..Self::default() };
        let mut distributions = Vec::new();
        for (index, layer) in layers.iter().enumerate() {
            let above = layers.get(index + 1..).unwrap_or_default();
            let mut listed = vec![false; layer.files.len()];
            for (path, file) in &layer.names {
                let (Some(listed), Some(file)) = (listed.get_mut(*file), layer.files.get(*file))
                else {
                    continue;
                };
                // A hard-linked file is listed once, under its first remaining path.
                if *listed || (!path.is_empty() && above.iter().any(|it| it.covers(path))) {
                    continue;
                }
                *listed = true;
                if let Some(distribution) = &file.distribution {
                    distributions.push((path != FIRST_RELEASE, distribution.clone()));
                }
                found.unread.extend(file.unread.iter().map(|why| (path.clone(), why.clone())));
                found.packages.extend(file.packages.iter().cloned().map(|mut package| {
                    package.path.clone_from(path);
                    package
                }));
            }
        }
        found.distribution = distributions.into_iter().min().map(|(_, distribution)| distribution);
        found.packages.sort_unstable();
        found.packages.dedup();
        found.unread.sort_unstable();
        found.unread.dedup();
        found
    }

    /// Assigns the image's version label (`org.opencontainers.image.version`) to the binary that records no version,
    /// as in HashiCorp's builds of Vault. Does nothing if there are several, because the label is then ambiguous.
    pub fn take_version(&mut self, label: &str) {
        let number = label.strip_prefix('v').unwrap_or(label);
        // Ignore labels such as `latest`.
        if !number.starts_with(|it: char| it.is_ascii_digit()) {
            return;
        }
        let Self { packages, unread, .. } = self;
        let is_it = |package: &Package, unread: &[(String, String)]| {
            says_nothing(&package.version)
                && unread.contains(&(package.path.clone(), no_version(&package.name)))
        };
        let mut all = packages.iter_mut().filter(|it| is_it(it, unread));
        if let (Some(package), None) = (all.next(), all.next()) {
            let said = (package.path.clone(), no_version(&package.name));
            package.version = format!("v{number}");
            unread.retain(|it| *it != said);
            packages.sort_unstable();
        }
    }
}
