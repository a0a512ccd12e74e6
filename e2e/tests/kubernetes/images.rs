//! Images that are pulled from a mirror and checked against a policy.

use serde_json::json;
use vaultyard_e2e::kubernetes::{Files, Kube, Machines, server_image};

/// Writes an advisory that OpenBao fixes in version `fixed`, in the format of the Go database
/// (<https://go.dev/doc/security/vuln/database>). It has no modification date, so it counts as current.
pub(crate) fn write_advisory(cluster: &Kube, fixed: &str) -> String {
    let range = json!({"type": "ECOSYSTEM", "events": [{"introduced": "0"}, {"fixed": fixed}]});
    let advisory = json!({
        "schema_version": "1.3.1",
        "id": "GO-2026-90001",
        "modified": "0001-01-01T00:00:00Z",
        "published": "2026-01-01T00:00:00Z",
        "aliases": ["CVE-2026-90001"],
        "summary": "A flaw that was made up for a test",
        "affected": [{
            "package": {"ecosystem": "Go", "name": "github.com/openbao/openbao"},
            "ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}]}],
            "ecosystem_specific": {"custom_ranges": [range]},
        }],
    });
    cluster.write("GO-2026-90001.json", &advisory.to_string())
}

/// Writes an advisory for an unused crate. Vaultyard's own image contains crates, so it needs advisories for them.
pub(crate) fn write_advisory_of_crates(cluster: &Kube) -> String {
    let advisory = json!({
        "schema_version": "1.3.1",
        "id": "RUSTSEC-2026-9001",
        "modified": "0001-01-01T00:00:00Z",
        "affected": [{
            "package": {"ecosystem": "crates.io", "name": "made-up-for-a-test"},
            "ranges": [{"type": "SEMVER", "events": [{"introduced": "0.0.0-0"}]}],
        }],
    });
    cluster.write("RUSTSEC-2026-9001.json", &advisory.to_string())
}

#[test]
fn servers_run_from_the_mirror_and_a_vulnerable_image_is_refused() {
    let _machines = Machines::shared();
    let (old, new) = (server_image("openbao", "2.6.2"), server_image("openbao", "2.7.2"));
    let host = new.split('/').next().unwrap();
    let spec = |version: &str, path: &str| {
        format!(
            "  servers: {{replicas: 1, version: {version}}}\n  images: {{mirror: \"{host}/{path}\", policy: {{}}}}\n"
        )
    };
    let cluster = Kube::declared("");
    let mirror = format!("mirror-{}", cluster.name());
    let advisories = cluster.write("advisories", "").replace("advisories", "known");
    let cluster = cluster.with_environment(vec![("VAULTYARD_ADVISORIES".to_owned(), advisories)]);
    let plain = ["--plain-http", host];

    // Without advisories, no image is allowed.
    cluster.declare(&spec("2.6.2", &mirror));
    let words = |image| [&plain[..], &["--server-image", image]].concat();
    let refused = cluster.up(&words(&old));
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    assert!(refused.stderr.contains("vaultyard images advisories update"), "{refused:#?}");

    for file in [write_advisory(&cluster, "2.7.0"), write_advisory_of_crates(&cluster)] {
        let _ = cluster.vaultyard(&["images", "advisories", "import", &file]).done();
    }
    let refused = cluster.up(&words(&old));
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    for told in ["CVE-2026-90001", "2.7.0", new.rsplit('@').next().unwrap()] {
        assert!(refused.stderr.contains(told), "{refused:#?}");
    }
    assert_eq!(cluster.object(&["namespace", cluster.name()]), None, "nothing was created");

    cluster.declare(&spec("2.7.2", &mirror));
    let up = cluster.up(&words(&new));
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let pod = cluster.object(&["pod", &cluster.server(0)]).unwrap();
    for container in pod["spec"]["containers"].as_array().unwrap() {
        let image = container["image"].as_str().unwrap();
        assert!(image.starts_with(&format!("{host}/{mirror}/")), "{image}");
        assert!(image.contains("@sha256:"), "{image}");
    }

    // Running images are checked again against new advisories.
    let running = || cluster.vaultyard(&["images", "running", "--plain-http", host]);
    let allowed = running().done();
    assert!(allowed.contains(&format!("allowed: {host}/{mirror}/")), "{allowed}");
    let file = write_advisory(&cluster, "2.99.0");
    let _ = cluster.vaultyard(&["images", "advisories", "import", &file]).done();
    let refused = running();
    assert_eq!(refused.code, Some(5), "{refused:#?}");
    assert!(refused.stderr.contains("2.99.0"), "{refused:#?}");
}

#[test]
fn a_new_advisory_for_a_running_image_is_reported_with_the_fixed_image() {
    let _machines = Machines::shared();
    let (old, new) = (server_image("openbao", "2.7.1"), server_image("openbao", "2.7.2"));
    let (cluster, files) = (Kube::declared(""), Files::serve());
    let publish = |fixed: &str| {
        let known = format!("--advisories={}", files.path("known"));
        let advisories = |act, file: &str| {
            cluster.vaultyard(&["images", "advisories", act, file, &known]).done()
        };
        advisories("import", &write_advisory(&cluster, fixed));
        advisories("import", &write_advisory_of_crates(&cluster));
        advisories("export", &files.path("advisories.tar"));
    };
    let told = |reason: &str, words: &str| {
        let _ = cluster.wait_for(words, |status| {
            let mut all = status.conditions.iter().filter(|it| it.kind == "ImagesAllowed");
            status.is_ready() && all.any(|it| it.reason == reason && it.message.contains(words))
        });
    };
    let operations = cluster.operations();
    let (name, authority) = (format!("{}-image-files", cluster.name()), files.path("ca.crt"));
    let _ = cluster.kubectl(&["create", "namespace", &operations]);
    let _ =
        cluster.kubectl_in(&operations, &["create", "configmap", &name, "--from-file", &authority]);
    let servers = "  servers: {replicas: 1, version: 2.7.1}\n";
    let watch =
        format!("interval: 5s, plainHttp: true, advisories: \"{}/advisories.tar\"", files.url);
    cluster.declare(&format!("{servers}  images: {{watch: {{{watch}}}}}\n"));
    let _ = cluster.up(&["--server-image", &old]).done();

    told("NotKnown", "the server returned 404");
    publish("2.7.0");
    told("Allowed", "the policy allows");
    publish("2.7.2");
    told("Refused", "`vaultyard upgrade --to 2.7.2 ");
    told("Refused", new.rsplit('@').next().unwrap());

    cluster.declare(servers);
    let _ = cluster.up(&["--server-image", &old]).done();
    let controller = format!("{}-images-controller", cluster.name());
    assert_eq!(cluster.object_in(&operations, &["deployment", &controller]), None);
    assert_eq!(cluster.object(&["rolebinding", &controller]), None);
}
