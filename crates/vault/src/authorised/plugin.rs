//! The plugin catalog and the plugin versions of mounts (OpenBao's "/sys/plugins/catalog" and "Upgrading plugins").

use std::time::Duration;

use http::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde_json::json;
use vaultyard_model::cluster::{Plugin, PluginKind, Registered};
use vaultyard_model::mount::Mount;
use vaultyard_model::port::server::CallError;

use super::Authorised;
use crate::call::Call;

/// The timeout for calls that start a plugin. The server waits a minute for each of two protocols.
const STARTS: Duration = Duration::from_secs(150);
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.');

#[derive(Deserialize)]
struct Catalog {
    #[serde(default)]
    detailed: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    r#type: String,
    name: String,
    version: String,
    builtin: bool,
}

#[derive(Deserialize)]
struct Entry {
    command: String,
    sha256: String,
}

impl Authorised<'_> {
    /// Returns all external plugins.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn plugins(&self) -> Result<Vec<Registered>, CallError> {
        let catalog: Catalog = self.ask(Call::get("sys/plugins/catalog")).await?.data()?;
        let mut all = Vec::new();
        for Listed { r#type, name, version, builtin } in catalog.detailed {
            let kind = PluginKind::REGISTERED.into_iter().find(|kind| kind.to_string() == r#type);
            let Some(kind) = kind.filter(|_| !builtin) else { continue };
            let Entry { command, sha256 } =
                match self.ask(Call::get(entry(kind, &name, &version))).await {
                    // A server without a plugin directory lists plugins but cannot read their entries.
                    Err(CallError::Refused { status: 404, .. }) => continue,
                    answer => answer?.data()?,
                };
            all.push(Registered { kind, name, version, checksum: sha256, file: command });
        }
        Ok(all)
    }

    /// Registers a plugin in the catalog under this name.
    ///
    /// # Errors
    /// [`CallError`] if the request fails. The server returns 400 when the binary reports a different version.
    pub async fn register(&self, name: &str, plugin: &Plugin) -> Result<(), CallError> {
        let body = json!({
            "command": plugin.file(),
            "sha256": plugin.registered().checksum,
            "version": plugin.tag(),
            "args": plugin.arguments,
            "env": plugin.environment,
        });
        let call = Call::put(format!("sys/plugins/catalog/{}/{name}", plugin.kind));
        self.ask(call.within(STARTS).json(&body)?).await.map(drop)
    }

    /// Removes a plugin from the catalog, even if it is in use.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn deregister(&self, plugin: &Registered) -> Result<(), CallError> {
        let path = entry(plugin.kind, &plugin.name, &plugin.version);
        self.ask(Call::new(Method::DELETE, path)).await.map(drop)
    }

    /// Mounts an auth method or secrets engine at a path equal to its name.
    ///
    /// # Errors
    /// [`CallError`], including when the plugin fails to start.
    pub async fn mount_plugin(&self, plugin: &Registered) -> Result<(), CallError> {
        let body = json!({"type": plugin.name, "config": {"plugin_version": plugin.version}});
        self.ask(Call::put(own_mount(plugin)).within(STARTS).json(&body)?).await.map(drop)
    }

    /// Removes the mount created by `mount_plugin` and its data, if it exists.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn unmount_plugin(&self, plugin: &Registered) -> Result<(), CallError> {
        self.ask(Call::new(Method::DELETE, own_mount(plugin)).within(STARTS)).await.map(drop)
    }

    /// Sets the plugin version of a mount. It takes effect at the next reload.
    ///
    /// # Errors
    /// [`CallError`] if the request fails or the server rejects it.
    pub async fn tune(&self, mount: &Mount, version: &str) -> Result<(), CallError> {
        let (namespace, route) = (escaped(&mount.namespace), escaped(&mount.route()));
        let tune = Call::put(format!("{namespace}sys/mounts/{route}/tune"));
        self.ask(tune.json(&json!({"plugin_version": version}))?).await.map(drop)
    }

    /// Reloads a mount's plugin and checks that it responds. This stops the process that all mounts of the plugin
    /// share, so their requests can fail meanwhile.
    ///
    /// # Errors
    /// [`CallError`]. The mount may be broken afterwards.
    pub async fn reload(&self, mount: &Mount) -> Result<(), CallError> {
        let (namespace, route) = (escaped(&mount.namespace), escaped(&mount.route()));
        let reload = Call::put(format!("{namespace}sys/plugins/reload/backend")).within(STARTS);
        self.ask(reload.json(&json!({"mounts": [mount.route()]}))?).await?;
        // The only request that every plugin supports and that has no side effects.
        self.ask(Call::get(format!("{namespace}{route}/?help=1"))).await.map(drop)
    }
}

fn entry(kind: PluginKind, name: &str, version: &str) -> String {
    format!("sys/plugins/catalog/{kind}/{}?version={}", escaped(name), escaped(version))
}

fn own_mount(plugin: &Registered) -> String {
    let table = if plugin.kind == PluginKind::Auth { "auth" } else { "mounts" };
    format!("sys/{table}/{}", escaped(&plugin.name))
}

fn escaped(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).to_string()
}
