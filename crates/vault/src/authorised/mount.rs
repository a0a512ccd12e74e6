//! Mounts of secrets engines and auth methods.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use vaultyard_model::mount::{Mount, Purpose};
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;

#[derive(Serialize)]
struct Enable<'a> {
    r#type: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    options: Option<Options<'a>>,
}

#[derive(Serialize)]
struct Options<'a> {
    version: &'a str,
}

/// The mounts of a namespace cannot be listed.
#[derive(Debug, thiserror::Error)]
#[error("cannot list the mounts in {}: the server {error}", namespace_said(namespace))]
pub struct Unseen {
    /// The namespace, with a trailing slash. Empty for the root namespace.
    namespace: String,
    error: CallError,
}

fn namespace_said(namespace: &str) -> String {
    match namespace.trim_end_matches('/') {
        "" => "the cluster".to_owned(),
        name => format!("the namespace {name}"),
    }
}

#[derive(Deserialize)]
struct Namespaces {
    keys: Vec<String>,
}

/// A mount as the API reports it.
#[derive(Deserialize)]
struct MountInfo {
    r#type: String,
    /// Set only for external plugins.
    #[serde(default)]
    running_sha256: String,
    #[serde(default)]
    plugin_version: String,
    #[serde(default)]
    running_plugin_version: String,
    uuid: String,
}

impl Authorised<'_> {
    /// Returns every auth method and secrets engine in all namespaces. Fails if a namespace is sealed or locked.
    ///
    /// # Errors
    /// [`Unseen`] if the mounts of any namespace cannot be listed.
    pub async fn every_mount(&self) -> Result<Vec<Mount>, Unseen> {
        let (all, unseen) = self.visible_mounts().await?;
        unseen.into_iter().next().map_or(Ok(all), Err)
    }

    /// Returns the mounts of all namespaces that can be listed, and an error for each other namespace.
    ///
    /// # Errors
    /// [`Unseen`] if the mounts of the root namespace cannot be listed.
    pub async fn visible_mounts(&self) -> Result<(Vec<Mount>, Vec<Unseen>), Unseen> {
        let (mut all, mut unseen) = (Vec::new(), Vec::new());
        let mut namespaces = vec![String::new()];
        while let Some(namespace) = namespaces.pop() {
            let listed = async {
                namespaces.extend(self.namespaces(&namespace).await?);
                self.mounts_in(&namespace).await
            };
            match listed.await {
                Ok(mounts) => all.extend(mounts),
                Err(error) if namespace.is_empty() => return Err(Unseen { namespace, error }),
                Err(error) => unseen.push(Unseen { namespace, error }),
            }
        }
        Ok((all, unseen))
    }

    async fn mounts_in(&self, namespace: &str) -> Result<Vec<Mount>, CallError> {
        let mut all = Vec::new();
        for (purpose, path) in [(Purpose::Login, "auth"), (Purpose::Secrets, "mounts")] {
            let mounts: BTreeMap<String, MountInfo> =
                self.ask(Call::get(format!("{namespace}sys/{path}"))).await?.data()?;
            all.extend(mounts.into_iter().map(|(path, seen)| Mount {
                namespace: namespace.to_owned(),
                path: path.trim_end_matches('/').to_owned(),
                purpose,
                kind: seen.r#type,
                version: seen.plugin_version,
                running_version: seen.running_plugin_version,
                running_checksum: seen.running_sha256,
                uuid: seen.uuid,
            }));
        }
        Ok(all)
    }

    /// Returns the full paths of the direct child namespaces (OpenBao's "/sys/namespaces"). A recursive list requires
    /// the `scan` capability, which the administrator's policy lacks.
    async fn namespaces(&self, within: &str) -> Result<Vec<String>, CallError> {
        match self.ask(Call::get(format!("{within}sys/namespaces?list=true"))).await {
            Ok(answer) => {
                let names = answer.data::<Namespaces>()?.keys;
                Ok(names.into_iter().map(|name| format!("{within}{name}")).collect())
            }
            // The server returns 404 for an empty list, and if it does not support namespaces.
            Err(CallError::Refused { status: 404, .. }) => Ok(Vec::new()),
            Err(error) => Err(error),
        }
    }

    /// Returns the paths of all secrets engines, without the trailing slash.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn mounts(&self) -> Result<BTreeSet<String>, CallError> {
        self.paths("sys/mounts").await
    }

    /// Returns the paths of all auth methods, without the trailing slash.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn login_methods(&self) -> Result<BTreeSet<String>, CallError> {
        self.paths("sys/auth").await
    }

    pub(super) async fn paths(&self, path: &str) -> Result<BTreeSet<String>, CallError> {
        let data: serde_json::Map<String, Value> = self.ask(Call::get(path)).await?.data()?;
        Ok(data.keys().map(|path| path.trim_end_matches('/').to_owned()).collect())
    }

    /// Mounts a KV version 2 secrets engine.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the path is in use.
    pub async fn mount_kv(&self, path: &str) -> Result<(), CallError> {
        let body = Enable { r#type: "kv", options: Some(Options { version: "2" }) };
        self.ask(Call::put(format!("sys/mounts/{path}")).json(&body)?).await.map(drop)
    }

    /// Enables an auth method of this type at `path`.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the path is in use.
    pub async fn enable_login(&self, kind: &str, path: &str) -> Result<(), CallError> {
        let body = Enable { r#type: kind, options: None };
        self.ask(Call::put(format!("sys/auth/{path}")).json(&body)?).await.map(drop)
    }
}
