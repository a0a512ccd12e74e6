//! The unsealer dies during a plugin rollout while its server keeps running.

use serde_json::json;
use vaultyard_e2e::kubernetes::{BRIDGE, Container, Kube, Machines};
use vaultyard_e2e::plugins::{self, KILLED, Radius, checksum, settles_at};

use super::AS_CONTROLLER;
use crate::plugins::give_login;

#[test]
fn the_next_controller_finishes_or_rolls_back_a_plugin_rollout() {
    let _machines = Machines::shared();
    let (registry, radius) = (plugins::registry(BRIDGE.into()), Radius::start(BRIDGE.into()));
    let spec = |version: &str, fails: &str| {
        let plugin = json!({
            "type": "auth", "name": "radius", "version": version, "sha256sum": checksum("backend"),
            "image": format!("{}/backend:v1.0.0", registry.address), "plainHttp": true,
            "env": [format!("VERSION={version}"), format!("FAIL={fails}")],
        });
        format!(
            "  servers: {{replicas: 1, plugins: [{plugin}]}}\n  kubernetes: {{imagePullSecrets: [{{name: registry}}]}}\n"
        )
    };
    let cluster = Kube::declared(&spec("v1.0.0", ""));
    give_login(&cluster, &registry);
    let _ = cluster.up(&[]).done();
    let (access, server) = (cluster.access(), cluster.server(0));
    radius.mount(&access);
    for [point, version, fails, answers] in KILLED {
        let (document, fault) =
            (format!("{}-document", cluster.name()), json!({"data": {"fault": point}}));
        cluster.kubectl(&[
            "patch",
            "configmap",
            &document,
            "-p",
            &fault.to_string(),
            AS_CONTROLLER,
        ]);
        cluster.declare(&spec(version, fails));
        let applied = cluster.apply(&["--yes"]);
        assert_eq!(applied.code, Some(i32::from(version != answers)), "{point}: {applied:#?}");
        settles_at(&access, answers);
        let happened =
            cluster.files_of(&server, Container::Server).join("vaultyard/data/fault-happened");
        assert_eq!(std::fs::read_to_string(&happened).unwrap(), point);
        std::fs::remove_file(happened).unwrap();
    }
}
