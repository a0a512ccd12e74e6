//! The `plugin` stanzas (OpenBao, "Declarative plugins").

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use vaultyard_model::cluster::Plugin;

/// Returns the settings for these plugins, whose binaries are in `folder`. Automatic download and registration are off,
/// because each new leader would register its own versions and remove those that mounts still use.
pub(super) fn settings(
    folder: &str,
    plugins: &[Plugin],
    checksums: &BTreeMap<String, String>,
) -> Vec<(&'static str, Json)> {
    let mut all = vec![("plugin_directory", json!(folder))];
    if !plugins.is_empty() {
        all.push(("plugin_auto_download", json!(false)));
        all.push(("plugin_auto_register", json!(false)));
        all.push(("plugin", plugins.iter().map(|it| stanza(&it.completed(checksums))).collect()));
    }
    all
}

fn stanza(plugin: &Plugin) -> Json {
    // Servers require a checksum. That of a plugin that was not fetched yet matches no file.
    let checksum = plugin.checksum().map_or_else(|| "0".repeat(64), ToString::to_string);
    let mut fields = json!({
        "command": plugin.file(),
        "version": plugin.tag(),
        "sha256sum": checksum,
    });
    for (name, list) in [("args", &plugin.arguments), ("env", &plugin.environment)] {
        if !list.is_empty() {
            fields[name] = json!(list);
        }
    }
    json!({ plugin.kind.to_string(): { plugin.name.as_str(): fields } })
}

/// Returns the [files](Plugin::file) of the plugins in a server's configuration.
pub fn plugin_files(configuration: &str) -> Vec<String> {
    fn within(stanza: &Json) -> Option<&Json> {
        stanza.as_object()?.values().next()
    }
    let all: Json = serde_json::from_str(configuration).unwrap_or_default();
    let file = |stanza| within(within(stanza)?)?["command"].as_str().map(str::to_owned);
    all["plugin"].as_array().into_iter().flatten().filter_map(file).collect()
}
