//! Validation rules for `spec.servers.plugins`.

use super::environment::is_variable;
use super::{Rule, Rules};
use crate::document::Servers;
use crate::node::field;

const PATH: &str = "spec.servers.plugins";
/// The server settings that Vaultyard manages when plugins are declared.
const SETTINGS: [&str; 4] =
    ["plugin", "plugin_auto_download", "plugin_auto_register", "plugin_directory"];

impl Rules<'_, '_> {
    pub(super) fn plugins(&mut self, servers: &Servers) {
        if servers.plugins.is_empty() {
            return;
        }
        self.needs_openbao(servers, PATH, "2.6");
        let settings = servers.configuration.keys();
        for key in settings.filter(|key| SETTINGS.contains(&key.to_ascii_lowercase().as_str())) {
            let path = field("spec.servers.configuration", key);
            self.broken(Rule::SetForPlugins, &[&path], "remove it, and declare all plugins there");
        }
        for (number, plugin) in servers.plugins.iter().enumerate() {
            let mut before = servers.plugins.iter().take(number);
            let is_set = |it: &String| it.split_once('=').is_some_and(|it| is_variable(it.0));
            // An invalid reference has already been reported.
            let has_digest =
                plugin.image.as_ref().map(|it| it.value().map(|it| it.digest().is_some()));
            let is_pinned =
                plugin.sha256sum.is_some() || has_digest.is_some_and(|it| it.unwrap_or(true));
            let (why, hint) = if plugin.image.is_some() == plugin.file.is_some() {
                ("must have exactly one source", "set either image or file")
            } else if !is_pinned {
                ("must be pinned", "set sha256sum, or add @sha256:DIGEST to its image")
            } else if before.any(|it| (it.r#type, &it.name) == (plugin.r#type, &plugin.name)) {
                (
                    "can have only one version at a time",
                    "keep only the entry for the version to run",
                )
            } else if !plugin.env.iter().all(is_set) {
                ("accepts only variable assignments in env", "write each as NAME=value")
            } else {
                continue;
            };
            self.broken(Rule::NoPlugin { why }, &[&format!("{PATH}[{number}]")], hint);
        }
    }
}
