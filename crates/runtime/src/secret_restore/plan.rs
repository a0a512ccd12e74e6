//! Decides what a restore of KV secrets writes. The functions are pure.

use std::fmt;

use jiff::Timestamp;
use serde_json::{Value, json};
use vaultyard_model::Secret;
use vaultyard_model::access::OWN_MOUNT;
use vaultyard_model::mount::Mount;

use super::kv::{KvMetadata, KvMount, KvSecret, KvSettings};

/// The settings that a version 2 mount and each of its secrets have.
const SETTINGS: [&str; 4] =
    ["max_versions", "cas_required", "delete_version_after", "metadata_cas_required"];

/// Why a path cannot be restored.
#[derive(Debug, PartialEq, thiserror::Error)]
pub(super) enum PathError {
    #[error("cannot restore {0:?}: a path needs a mount, and no segment may be empty, `.` or `..`")]
    Malformed(String),
    #[error(
        "cannot restore {0:?}: it is in a {1} engine, and only KV secrets can be restored by path"
    )]
    NotKv(String, String),
    #[error("cannot restore {path:?}: it is in none of the snapshot's KV mounts ({})", if known.is_empty() { "there are none".to_owned() } else { known.join(", ") })]
    NoMount { path: String, known: Vec<String> },
    #[error("cannot restore {0:?}: Vaultyard stores its own state in that mount")]
    OwnMount(String),
    #[error("cannot restore {0:?}: the snapshot has no secret at or below that path")]
    NoSecret(String),
    #[error("cannot restore {0:?}: it was already deleted when the snapshot was taken")]
    Deleted(String),
    #[error("cannot restore the mount {mount}: the cluster now has {other} at an overlapping path")]
    Overlap { mount: String, other: String },
    #[error(
        "cannot restore into the namespace {0}: it is missing, sealed or locked in the cluster"
    )]
    NoNamespace(String),
}

impl crate::failure::Advice for PathError {
    fn advice(&self) -> Option<String> {
        let advice = match self {
            Self::NotKv(..) => {
                "restore the whole snapshot, or read from it with `vaultyard snapshot open`"
            }
            Self::Malformed(_) | Self::NoMount { .. } | Self::OwnMount(_) | Self::NoSecret(_) => {
                "give the path as for `bao kv get`, with the mount and without `data/`; \
                 `vaultyard snapshot open` shows what a snapshot contains"
            }
            Self::Deleted(_) => "choose an older snapshot from `vaultyard snapshot list`",
            Self::Overlap { .. } => "move that mount with `bao secrets move`, and try again",
            Self::NoNamespace(_) => "create, unseal or unlock the namespace, and try again",
        };
        Some(advice.to_owned())
    }
}

fn prefix(mount: &Mount) -> String {
    format!("{}{}/", mount.namespace, mount.path)
}

fn is_kv(mount: &Mount) -> bool {
    ["kv", "generic"].contains(&mount.kind.as_str())
}

/// Rejects a path that no snapshot can contain. The server would redirect a request for it to another path.
pub(super) fn check(path: &str) -> Result<(), PathError> {
    let inner = path.trim_start_matches('/');
    let mut segments = inner.strip_suffix('/').unwrap_or(inner).split('/');
    match segments.any(|it| ["", ".", ".."].contains(&it)) {
        true => Err(PathError::Malformed(path.to_owned())),
        false => Ok(()),
    }
}

/// Returns the KV mount that contains `path`, and the rest of the path.
pub(super) fn locate<'a>(
    mounts: &'a [Mount],
    path: &'a str,
) -> Result<(&'a Mount, &'a str), PathError> {
    let path = path.trim_start_matches('/');
    let directory = format!("{path}/");
    let kv = mounts.iter().filter(|it| is_kv(it));
    let is_own = |mount: &Mount| mount.namespace.is_empty() && mount.path == OWN_MOUNT;
    // Mounts cannot contain each other, so at most one matches.
    match kv.clone().find(|it| directory.starts_with(&prefix(it))) {
        Some(mount) if is_own(mount) => Err(PathError::OwnMount(path.to_owned())),
        Some(mount) => Ok((mount, path.strip_prefix(&prefix(mount)).unwrap_or_default())),
        None if let Some(other) = mounts.iter().find(|it| directory.starts_with(&prefix(it))) => {
            Err(PathError::NotKv(path.to_owned(), other.kind.clone()))
        }
        None => {
            let known = kv.filter(|it| !is_own(it)).map(prefix).collect();
            Err(PathError::NoMount { path: path.to_owned(), known })
        }
    }
}

/// Returns whether the cluster has a KV mount at the path of `wanted`. Fails if it has none and cannot get one.
pub(super) fn is_mounted(live: &[Mount], wanted: &Mount) -> Result<bool, PathError> {
    // Every namespace has built-in mounts.
    if live.iter().all(|it| it.namespace != wanted.namespace) {
        return Err(PathError::NoNamespace(wanted.namespace.clone()));
    }
    let mount = prefix(wanted);
    match live.iter().find(|it| prefix(it).starts_with(&mount) || mount.starts_with(&prefix(it))) {
        None => Ok(false),
        Some(other) if is_kv(other) && prefix(other) == mount => Ok(true),
        Some(other) => Err(PathError::Overlap { mount, other: other.to_string() }),
    }
}

/// Returns the settings among these fields that differ from the server's defaults.
fn customised(fields: &KvSettings) -> impl Iterator<Item = (String, Value)> {
    let is_default = |value: &Value| [json!(0), json!(false), json!("0s")].contains(value);
    let settings = fields.iter().filter(|(name, _)| SETTINGS.contains(&name.as_str()));
    settings.filter(move |(_, it)| !is_default(it)).map(|(name, it)| (name.clone(), it.clone()))
}

/// Returns the settings to give an empty mount. One that has the defaults may be from an interrupted restore.
pub(super) fn settings_to_restore<'a>(
    wanted: Option<&'a KvSettings>,
    current: Option<&KvSettings>,
) -> Option<&'a KvSettings> {
    let is_customised = |settings: &KvSettings| customised(settings).next().is_some();
    wanted.filter(|it| is_customised(it) && !current.is_some_and(is_customised))
}

/// The effect of a restore on one secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SecretAction {
    /// The cluster has no value, or a deleted one.
    Create,
    /// The value or the custom metadata differs.
    Overwrite,
    Unchanged,
    /// The snapshot has only a deleted or destroyed value.
    Skip,
}

/// The writes that restore one secret.
pub(super) struct SecretChange {
    /// The path within the mount.
    pub(super) key: String,
    pub(super) action: SecretAction,
    /// The state in the cluster when the plan was made.
    pub(super) current: KvSecret,
    /// The metadata to write.
    pub(super) metadata: Option<KvSettings>,
    /// The value to write.
    pub(super) data: Option<Secret>,
}

impl SecretChange {
    /// Compares a secret in the snapshot with the current one. `is_versioned` describes the cluster's mount.
    pub(super) fn new(
        key: String,
        wanted: KvSecret,
        current: KvSecret,
        is_versioned: bool,
    ) -> Self {
        let (is_deleted, is_same) = (wanted.data.is_none(), wanted.has_data_of(&current));
        let metadata = wanted.metadata.filter(|_| is_versioned && !is_deleted);
        let metadata = metadata.and_then(|it| metadata_to_write(it, current.metadata.as_ref()));
        let action = match current.data {
            _ if is_deleted => SecretAction::Skip,
            None => SecretAction::Create,
            Some(_) if is_same && metadata.is_none() => SecretAction::Unchanged,
            Some(_) => SecretAction::Overwrite,
        };
        Self { key, action, current, metadata, data: wanted.data.filter(|_| !is_same) }
    }

    pub(super) fn is_skipped(&self) -> bool {
        self.action == SecretAction::Skip
    }

    pub(super) fn writes(&self) -> bool {
        self.metadata.is_some() || self.data.is_some()
    }
}

/// Returns the request that restores the metadata, if it differs. An existing secret keeps its settings, because a
/// lower `max_versions` would destroy versions.
fn metadata_to_write(wanted: KvMetadata, current: Option<&KvMetadata>) -> Option<KvSettings> {
    let mut request: KvSettings =
        customised(&wanted.fields).filter(|_| current.is_none()).collect();
    let custom = wanted.custom_metadata.unwrap_or_default();
    if custom != current.and_then(|it| it.custom_metadata.clone()).unwrap_or_default() {
        request.insert("custom_metadata".to_owned(), json!(custom));
    }
    if request.is_empty() {
        return None;
    }
    // A server without `metadata_cas` ignores it.
    let version = current.and_then(|it| it.current_metadata_version).unwrap_or_default();
    request.insert("metadata_cas".to_owned(), version.into());
    Some(request)
}

/// The changes that restore KV secrets from a snapshot. It holds their values, and displays only their paths.
pub struct SecretRestorePlan {
    /// The cluster's name.
    pub cluster: String,
    pub(super) taken: Timestamp,
    /// The mount in the cluster.
    pub(super) mount: KvMount,
    pub(super) creates_mount: bool,
    /// The settings to give the mount.
    pub(super) settings: Option<KvSettings>,
    pub(super) changes: Vec<SecretChange>,
}

impl SecretRestorePlan {
    /// Returns whether the cluster would change.
    pub fn has_changes(&self) -> bool {
        self.creates_mount || self.settings.is_some() || self.changes.iter().any(|it| it.writes())
    }

    /// Describes what is lost.
    pub fn warning(&self) -> String {
        let lost = match (self.count(SecretAction::Overwrite), self.mount.is_versioned()) {
            (0, _) => "No current value is overwritten.",
            (_, true) => {
                "An overwritten value remains as the previous version, within max_versions. Overwritten custom \
                 metadata is lost."
            }
            (_, false) => "Overwritten values are lost, because this mount has no versions.",
        };
        format!(
            "This writes the secrets of {} to the cluster \"{}\". {lost}",
            self.taken, self.cluster
        )
    }

    fn count(&self, action: SecretAction) -> usize {
        self.changes.iter().filter(|it| it.action == action).count()
    }
}

impl fmt::Display for SecretRestorePlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use SecretAction::{Create, Overwrite, Skip, Unchanged};

        let mut line = |action: &str, key: &str, note: &str| {
            writeln!(f, "{action:<10} {}{note}", self.mount.display(key))
        };
        match (self.creates_mount, self.mount.is_versioned()) {
            (true, true) => line("mount", "", " (KV version 2)")?,
            (true, false) => line("mount", "", " (KV version 1)")?,
            (false, _) if self.settings.is_some() => line("configure", "", "")?,
            (false, _) => {}
        }
        for SecretChange { key, action, data, metadata, .. } in &self.changes {
            let (action, note) = match (action, data, metadata) {
                (Create, ..) => ("create", ""),
                (Overwrite, None, _) => ("overwrite", " (custom metadata only)"),
                (Overwrite, _, Some(_)) => ("overwrite", " (value and custom metadata)"),
                (Overwrite, ..) => ("overwrite", ""),
                (Unchanged, ..) => ("unchanged", ""),
                (Skip, ..) => ("skip", " (deleted in the snapshot)"),
            };
            line(action, key, note)?;
        }
        let [create, overwrite, unchanged, skip] =
            [Create, Overwrite, Unchanged, Skip].map(|it| self.count(it));
        write!(
            f,
            "\n{create} to create, {overwrite} to overwrite, {unchanged} unchanged, {skip} skipped."
        )
    }
}

/// Formats a number of secrets.
pub(super) fn secrets(count: usize) -> String {
    format!("{count} secret{}", if count == 1 { "" } else { "s" })
}
