//! `support-bundle` collects from every pod, and leaves the cluster's secrets out.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::json;
use vaultyard_e2e::bundle::{
    Bundle, IN_A_DOCUMENT, MARKER, PASSWORD, Planted, URL, exported_share, private_keys,
};
use vaultyard_e2e::kubernetes::{Container, Kube};

pub(crate) fn has_every_pod_and_no_secret(cluster: &Kube) {
    let (name, server) = (cluster.name(), cluster.server(0));
    let planted = plant(cluster, &server);
    let _ = cluster.wait_for("measured", |status| status.is_measured());
    let bundle = Bundle::written_by(|words| cluster.vaultyard(words));
    planted.expect_none_in(&bundle);
    assert_eq!(bundle.missing(), [""; 0]);
    bundle.expect("status.json", "reclaimableBytes");
    bundle.expect("versions.json", "@sha256:");
    bundle.expect("documents/cluster.json", "example.test/note");
    bundle.expect(&format!("events/{name}.json"), MARKER);
    bundle.expect(&format!("objects/{name}/pods.json"), "example.test/hook");
    bundle.expect(&format!("objects/{}/pods.json", cluster.operations()), "cluster-controller");
    bundle.expect(&format!("logs/{server}/server.log"), MARKER);
    bundle.expect(&format!("metrics/{server}/server.txt"), "vault_core_unsealed");
    bundle.expect(&format!("metrics/{server}/vaultyard.txt"), "vaultyard_server_volume_free_bytes");
}

/// Puts passwords, a token and the cluster's real keys in annotations, an event and a server's log.
fn plant(cluster: &Kube, server: &str) -> Planted {
    let name = cluster.name();
    let secrets =
        [name, &cluster.operations()].map(|it| cluster.object_in(it, &["secrets"]).unwrap());
    let secrets = secrets.iter().flat_map(|list| list["items"].as_array().unwrap());
    let files = secrets.filter_map(|it| it["data"].as_object()).flat_map(|data| data.values());
    let keys = private_keys(files.map(|file| STANDARD.decode(file.as_str().unwrap()).unwrap()));
    let token = cluster.vaultyard(&["login", "--print"]).done();
    let planted = Planted::new(&token, &exported_share(|words| cluster.vaultyard(words)), &keys);

    let note = format!("example.test/note={IN_A_DOCUMENT}");
    let _ = cluster.kubectl(&["annotate", "vaultcluster", name, &note]);
    let [hook, password] = [format!("example.test/hook={URL}"), format!("plain={PASSWORD}")];
    let _ = cluster.kubectl(&["annotate", "pod", server, &hook, &password]);
    let event = json!({
        "apiVersion": "v1", "kind": "Event", "metadata": {"name": "planted"}, "message": planted.lines,
        "involvedObject": {"kind": "Pod", "namespace": name, "name": server},
    });
    let _ = cluster.kubectl(&["create", "-f", &cluster.write("event.json", &event.to_string())]);
    let stdout = cluster.files_of(server, Container::Server).with_file_name("fd/1");
    std::fs::write(stdout, &planted.lines).unwrap();
    planted
}

/// Expects a cluster that `down` has stopped.
pub(crate) fn is_written_without_servers(cluster: &Kube) {
    let bundle = Bundle::written_by(|words| cluster.vaultyard(words));
    bundle.expect("status.json", "the cluster is stopped");
    bundle.expect(&format!("objects/{}/persistentvolumeclaims.json", cluster.name()), "Bound");
}
