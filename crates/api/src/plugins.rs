//! `vaultyard plugins --output json`

use std::collections::BTreeMap;

use serde::Serialize;
use vaultyard_model::cluster::{Plugin, PluginKind, Registered};
use vaultyard_plan::plugins::Seen;

/// One version of a plugin.
#[derive(Debug, Serialize)]
pub struct ListedPlugin {
    /// `auth`, `secret`, `database` or `kms`.
    pub r#type: String,
    /// The plugin name.
    pub name: String,
    /// The plugin version.
    pub version: String,
    /// The checksum of its binary.
    pub sha256sum: String,
    /// Whether the document declares it.
    pub declared: bool,
    /// Whether it is in the catalog; `None` for a seal plugin, which is never registered.
    pub registered: Option<bool>,
    /// The servers that were started with it.
    pub servers: Vec<String>,
    /// The mounts for which the leader runs it, each with its namespace.
    pub mounts: Vec<String>,
}

impl ListedPlugin {
    /// Lists all declared or registered plugins. `servers` has the files that each server was started with.
    pub fn all(
        declared: &[Plugin],
        seen: &Seen,
        servers: &BTreeMap<String, Vec<String>>,
    ) -> Vec<Self> {
        let checksums = seen.registered.iter().map(|it| (it.file.clone(), it.checksum.clone()));
        let checksums = checksums.collect();
        let declared: Vec<_> =
            declared.iter().map(|it| it.completed(&checksums).registered()).collect();
        let listed = |entry: &Registered| {
            let servers = servers.iter().filter(|(_, files)| files.contains(&entry.file));
            Self {
                r#type: entry.kind.to_string(),
                name: entry.name.clone(),
                version: entry.version.clone(),
                sha256sum: entry.checksum.clone(),
                declared: declared.contains(entry),
                registered: (entry.kind != PluginKind::Kms)
                    .then(|| seen.registered.contains(entry)),
                servers: servers.map(|(name, _)| name.clone()).collect(),
                mounts: seen.running(entry).map(|it| it.namespace.clone() + &it.route()).collect(),
            }
        };
        let others = seen.registered.iter().filter(|entry| !declared.contains(entry));
        declared.iter().chain(others).map(listed).collect()
    }
}
