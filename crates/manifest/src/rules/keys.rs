//! Validation rules for `spec.keys`.

use std::collections::BTreeMap;

use vaultyard_model::cluster::KeyFile;

use super::{Rule, Rules};
use crate::cluster;
use crate::document::{Keys, Spec};

impl Rules<'_, '_> {
    pub(super) fn keys(&mut self, keys: &Keys) {
        let (shares, threshold) = (keys.shares, keys.threshold);
        let involved = ["spec.keys.threshold", "spec.keys.shares"];
        if threshold > shares {
            let hint = "lower the threshold, or raise the number of shares";
            self.broken(Rule::ThresholdAboveShares { threshold, shares }, &involved, hint);
        } else if threshold == 1 && shares > 1 {
            let hint = "set threshold to at least 2, or shares to 1";
            self.broken(Rule::ThresholdOfOne { shares }, &involved, hint);
        }
        for (field, encryption) in keys.encryptions() {
            let transit = encryption.transit.as_ref();
            let address = transit.and_then(|transit| transit.address.value().ok());
            if address.is_some_and(|address| !address.tls()) {
                let involved = format!("spec.keys.{field}.transit.address");
                self.broken(Rule::TransitInTheClear, &[&involved], "use an https:// address");
            }
            if encryption.age.as_ref().is_some_and(|age| age.recipients.is_empty()) {
                let involved = format!("spec.keys.{field}.age.recipients");
                let hint =
                    "list the public key of the identity in identityFile, and any other recipients";
                self.broken(Rule::NoRecipients, &[&involved], hint);
            }
        }
    }

    /// Checks the key file names. On Kubernetes they are the keys of a single Secret.
    pub(super) fn key_files(&mut self, spec: &Spec) {
        // Parse errors have already been reported.
        let encryptions = spec.keys.encryptions().filter_map(|(field, it)| {
            Some((format!("keys.{field}"), cluster::encryption(it).ok()?))
        });
        let seals = [("seal", &spec.seal), ("formerSeal", &spec.former_seal)];
        let seals = seals
            .into_iter()
            .filter_map(|(field, it)| Some((field.to_owned(), cluster::seal(it.as_ref()?).ok()??)));
        let (encryptions, seals): (Vec<_>, Vec<_>) = (encryptions.collect(), seals.collect());
        let of_keys = encryptions
            .iter()
            .flat_map(|(field, it)| it.files().into_iter().map(move |file| (field, file)));
        let of_seals = seals
            .iter()
            .flat_map(|(field, it)| it.files().into_iter().map(move |file| (field, file)));
        let stores = [("keys", &spec.keys.store.s3), ("snapshots", &spec.snapshots.store.s3)];
        let stores = Vec::from_iter(stores.into_iter().filter_map(|(field, it)| {
            Some((format!("{field}.store"), it.as_ref()?.credentials_file.as_ref()?.value().ok()?))
        }));
        let of_stores = stores
            .iter()
            .map(|(field, path)| (field, KeyFile { field: "s3.credentialsFile", path }));
        let mut entries = BTreeMap::new();
        for (field, file) in of_keys.chain(of_seals).chain(of_stores) {
            let involved = format!("spec.{field}.{}", file.field);
            let Some(entry) = file.entry() else {
                let name = file.path.file_name().unwrap_or(file.path.as_os_str());
                let name = name.to_string_lossy().into_owned();
                let hint = "use only letters, digits, -, _ and .";
                self.broken(Rule::NotAnEntry { name }, &[&involved], hint);
                continue;
            };
            // The current and former encryption may share a credentials file.
            let name = entry.to_owned();
            let other = entries.insert(name.clone(), file.path.to_owned());
            if other.is_some_and(|other| other != file.path) {
                let hint = "rename one of them";
                self.broken(Rule::SameEntry { name }, &[&involved], hint);
            }
        }
    }
}
