//! Validation rules for `spec.servers.storage`.

use vaultyard_model::cluster::Store;

use super::{Rule, Rules};
use crate::cluster;
use crate::document::{Software, VaultCluster};

const BUCKET: &str = "spec.servers.storage.googleStorage";

impl Rules<'_, '_> {
    /// Checks the constraints of bucket storage.
    pub(super) fn storage(&mut self, document: &VaultCluster) {
        let spec = &document.spec;
        let Some(bucket) = spec.servers.bucket() else { return };
        if matches!(spec.servers.software, Software::Openbao) {
            let hint = "use raft, or software: vault";
            return self.broken(Rule::NoBucketOfOpenBao, &[BUCKET, "spec.servers.software"], hint);
        }
        if spec.snapshots.interval.is_some() {
            let hint =
                "remove spec.snapshots.interval, and turn on object versioning for the bucket";
            self.broken(Rule::NoSnapshotsOfBucket, &["spec.snapshots.interval", BUCKET], hint);
        }
        if spec.snapshots.restore_test.is_some() {
            let (field, hint) = ("spec.snapshots.restoreTest", "remove spec.snapshots.restoreTest");
            self.broken(Rule::NoSnapshotsOfBucket, &[field, BUCKET], hint);
        }
        // Parse errors have already been reported.
        let (Ok(bucket), Ok(name)) = (bucket.value(), document.metadata.name.value()) else {
            return;
        };
        let Ok([keys, _]) = cluster::stores(spec, &name) else { return };
        if matches!(keys, Store::GoogleStorage { bucket: of_keys, .. } if of_keys == bucket) {
            let hint = "use another bucket for the keys: emptying or restoring this one would also affect them";
            let rule = Rule::AmongData { bucket: bucket.to_string() };
            self.broken(rule, &["spec.keys.store.googleStorage.bucket", BUCKET], hint);
        }
    }
}
