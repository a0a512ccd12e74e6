//! Plugins in pods are fetched with a pull secret and cached on the volume.

use serde_json::{Value, json};
use vaultyard_e2e::Server;
use vaultyard_e2e::kubernetes::{BRIDGE, Kube, Machines, image};
use vaultyard_e2e::plugins::{self, BUILT_IN, MOUNT, Radius, asked_for, logging_in};
use vaultyard_emulators::registry::Registry;

/// Creates the cluster's namespaces with the pull secret `registry`.
pub(crate) fn give_login(cluster: &Kube, registry: &Registry) {
    cluster.make_namespaces();
    let login = format!(
        "--from-file=.dockerconfigjson={}",
        cluster.write("login", &plugins::login_at(registry))
    );
    for namespace in [cluster.name(), &cluster.operations()] {
        cluster.kubectl_in(namespace, &["create", "secret", "docker-registry", "registry", &login]);
    }
}

#[test]
fn a_seal_and_an_auth_method_become_plugins_in_2_7() {
    after_the_upgrade(|_, _, _| ());
}

/// Upgrades a cluster to plugins, then calls `then` with the registry and the auth plugin's declaration.
fn after_the_upgrade(then: impl FnOnce(&Kube, Registry, &str)) {
    let _machines = Machines::shared();
    let (registry, radius) = (plugins::registry(BRIDGE.into()), Radius::start(BRIDGE.into()));
    let spec = |plugins: &str| {
        format!(
            "  servers: {{version: 2.6.2, storage: {{raft: {{performanceMultiplier: 3}}}}, plugins: [{plugins}]}}
  seal: {{pkcs11: {{lib: /none.so, tokenLabel: t, keyLabel: k, pinFile: /pin}}}}
  keys: {{filesSecret: files}}
  kubernetes:
    imagePullSecrets: [{{name: registry}}]
    egress: [{{ports: [{{protocol: UDP, port: {}}}]}}]
",
            radius.port
        )
    };
    let cluster = Kube::declared(&spec(""));
    let kms = asked_for(&cluster.check(&[]), &registry, "seal", "args: [pkcs11]");
    let kms = plugins::pinned_by_digest(&kms, &registry, "seal");
    cluster.declare(&spec(&kms));
    give_login(&cluster, &registry);
    cluster.kubectl(&["create", "secret", "generic", "files", "--from-literal=pin=1234"]);
    let up = cluster.up(&["--server-image", &image("openbao-2.6.2")]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    assert!(up.stderr.contains("the pods will try with their own registry credentials"), "{up:#?}");
    let access = cluster.access();
    radius.mount(&access);

    let upgrade = || cluster.upgrade(&["--to", "2.7.2", "--yes"]);
    let refused = upgrade();
    assert!(refused.code == Some(5) && refused.stderr.contains(MOUNT), "{refused:#?}");
    let auth = asked_for(&refused, &registry, "backend", "env: [VERSION=v1.0.0]");
    let auth = plugins::pinned_by_digest(&auth, &registry, "backend");
    cluster.declare(&spec(&format!("{kms}, {auth}")));
    let (upgraded, answers) = logging_in(&access, upgrade);
    assert_eq!(upgraded.code, Some(0), "{upgraded:#?}\n{}", cluster.all_there_is());
    assert_eq!(answers, [BUILT_IN, "v1.0.0"]);
    then(&cluster, registry, &auth);
}

pub(crate) fn plugins_need_their_registry_once() {
    after_the_upgrade(without_the_registry);
}

fn without_the_registry(cluster: &Kube, registry: Registry, auth: &str) {
    let access = cluster.access();
    drop(registry);
    let servers = [0, 1, 2].map(|ordinal| cluster.server(ordinal));
    let servers = servers.each_ref().map(String::as_str);
    cluster.delete_pods(&servers);
    let status = cluster.wait_until_ready();
    assert!(status.servers.iter().all(|it| it.version.as_deref() == Some("2.7.2")), "{status:#?}");
    assert_eq!(status.holds("PluginsRunning"), Some(true));
    assert_eq!(logging_in(&access, || ()).1, ["v1.0.0"]);
    let listed: Value =
        serde_json::from_str(&cluster.vaultyard(&["plugins", "-o", "json"]).done()).unwrap();
    assert_eq!((&listed[0]["servers"], &listed[0]["mounts"]), (&json!(servers), &json!([MOUNT])));

    // The plugin also unseals the temporary server.
    let snapshot = cluster.vaultyard(&["snapshot", "take"]).done();
    let _ = cluster.vaultyard(&["snapshot", "verify", "--restore", snapshot.trim()]).done();

    // A version that cannot be fetched takes down only one pod.
    let mut declared = std::fs::read_to_string(cluster.document()).unwrap();
    declared = declared.replace(auth, &auth.replace("v1.0.0", "v2.0.0"));
    std::fs::write(cluster.document(), declared).unwrap();
    assert_eq!(cluster.apply_within("1s", &["--yes"]).code, Some(4));
    let ((), answers) = logging_in(&access, || {
        let tells =
            |it: &Server| it.why.iter().any(|why| why.contains("the plugin auth/radius v2.0.0"));
        let _ = cluster.wait_for("reporting the reason", |status| status.servers.iter().any(tells));
        let _ = cluster.vaultyard(&["rollback", "--yes"]).done();
    });
    assert_eq!(answers, ["v1.0.0"]);
}
