//! A minimal server configuration for validating a document's settings.

use std::collections::BTreeMap;

use serde_json::{Map, json};
use vaultyard_model::{Software, Value};

use super::{defaults, to_json, written};

/// Renders these settings for a server that has no listeners, contacts nothing, and stores its data in `data`.
pub fn configuration_to_try(
    software: Software,
    settings: &BTreeMap<String, Value>,
    data: &str,
) -> String {
    let mut all = Map::new();
    all.insert("api_addr".to_owned(), json!("https://127.0.0.1:8200"));
    all.insert("cluster_addr".to_owned(), json!("https://127.0.0.1:8201"));
    all.insert("storage".to_owned(), json!({"raft": {"path": data, "node_id": "trial"}}));
    all.extend(defaults(software).map(|(key, value)| (key.to_owned(), value)));
    let is = |key: &str, name: &str| key.eq_ignore_ascii_case(name);
    // A server with automatic plugin download fetches plugins before anything else.
    let fetches = settings.keys().any(|key| is(key, "plugin_auto_download"));
    for (key, value) in settings.iter().filter(|(key, _)| !(fetches && is(key, "plugin"))) {
        // If two keys differ only in case, servers use the later one.
        all.retain(|other, _| !is(other, key));
        all.insert(key.clone(), to_json(value));
    }
    written(all)
}

#[cfg(test)]
mod tests {
    use serde_json::Value as Json;

    use super::*;

    fn tried(settings: &[&str]) -> Json {
        let text = |key: &&str| ((*key).to_owned(), Value::Text("mine".to_owned()));
        let settings = settings.iter().map(text).collect();
        let text = configuration_to_try(Software::OpenBao, &settings, "/data");
        serde_json::from_str(&text).unwrap()
    }

    #[test]
    fn a_server_that_only_validates_settings_has_no_listener() {
        let all = tried(&["cache_size", "Log_Level", "plugin"]);
        assert_eq!(all.get("listener"), None);
        assert_eq!((&all["cache_size"], &all["plugin"]), (&json!("mine"), &json!("mine")));
        assert_eq!((all.get("log_level"), &all["Log_Level"]), (None, &json!("mine")));
    }

    #[test]
    fn no_plugin_is_fetched_to_try_settings() {
        assert_eq!(tried(&["plugin", "plugin_auto_download"]).get("plugin"), None);
    }
}
