//! Settings as code, and the settings that only the server can validate: `spec.servers.configuration`.

mod access;
mod adoption;
mod catalog;
mod example;
mod identity;
pub(crate) mod judged;

use std::time::Duration;

use vaultyard_e2e::{Cluster, Home};

/// Returns a single-server document with these settings.
fn document(more: &str, settings: &str) -> String {
    format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{replicas: 1, {more}configuration: {settings}}}}}\n"
    )
}

const UNREADABLE: &str = "{cache_size: 32k, default_lease_ttl: 1h, ui: perhaps}";

#[test]
fn an_invalid_setting_is_refused_by_name_before_any_change() {
    let version = vaultyard_e2e::vault_version();
    let vault = &*format!("software: vault, version: {version}, ");
    for (more, settings, fields) in [
        ("", UNREADABLE, ["cache_size: ", "ui: "].as_slice()),
        ("", "{plugin_directory: /not/there}", &["plugin_directory: "]),
        (vault, UNREADABLE, &["cache_size: ", "ui: "]),
    ] {
        let home = Home::new();
        if more == vault {
            home.has_vault(&version);
        }
        let file = home.write("cluster.yaml", &document(more, settings)).display().to_string();
        let check = home.run(&["check", "-f", &file]);
        let mut up = home.up(&["-f", &file]);
        assert_eq!(up.wait(Duration::from_secs(60)).code(), Some(2), "{}", up.said());
        assert_eq!(check.code, Some(2), "{check:#?}");
        for field in fields {
            let field = format!("spec.servers.configuration.{field}");
            assert!(check.stderr.contains(&field), "{field} is missing: {check:#?}");
            assert!(up.said().contains(&field), "{field} is missing:\n{}", up.said());
        }
        assert!(!home.state().join("state.json").exists(), "something was changed");
    }
}

#[test]
fn check_recognises_a_running_cluster_and_invalid_settings_are_refused() {
    let cluster = Cluster::single_server();
    let home = cluster.home();
    let check = home.run(&["check", "-f", "vaultyard.yaml"]);
    assert_eq!(check.code, Some(0), "{check:#?}");
    assert!(check.stdout.contains("`vaultyard plan -f vaultyard.yaml`"), "{check:#?}");

    let servers = home.processes().servers();
    let file = home.write("other.yaml", &document("", UNREADABLE)).display().to_string();
    for words in [&["plan", "-f", &file][..], &["apply", "--yes", "-f", &file]] {
        let said = home.run(words);
        assert_eq!(said.code, Some(2), "{said:#?}");
        assert!(said.stderr.contains("spec.servers.configuration.cache_size"), "{said:#?}");
    }
    assert_eq!(home.processes().servers(), servers);
}
