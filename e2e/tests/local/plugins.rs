//! Plugins on real servers (OpenBao, "Declarative plugins" and "Upgrading plugins").

use std::net::Ipv4Addr;

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::plugins::{self, BUILT_IN, MOUNT, Radius, ask, asked_for, checksum, logging_in};
use vaultyard_e2e::{Cluster, Home, SERVERS, Said};

use crate::rollout::versions;

pub(crate) const FILE: [&str; 2] = ["-f", "cluster.yaml"];

pub(crate) fn declare(home: &Home, servers: &str, plugins: &[&str], seal: &str) {
    let text = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec:\n  servers: {{{servers}, plugins: [{}]}}\n  {seal}\n",
        plugins.join(", ")
    );
    home.write(FILE[1], &text);
}

fn run(home: &Home, words: &str) -> Said {
    home.run(&words.split(' ').chain(FILE).collect::<Vec<_>>())
}

/// Returns a plugin entry whose binary is a local file.
pub(crate) fn backend(kind: &str, name: &str, version: &str, fails: &str) -> String {
    json!({
        "type": kind, "name": name, "version": version, "file": plugins::program("backend"), "sha256sum": checksum("backend"),
        "args": [kind], "env": [format!("VERSION={version}"), format!("FAIL={fails}")],
    }).to_string()
}

/// Returns these fields of each row of `vaultyard plugins`.
fn listed(home: &Home, fields: &[&str]) -> Value {
    let rows: Vec<Value> =
        serde_json::from_str(&home.run(&["plugins", "-o", "json"]).done()).unwrap();
    rows.iter().map(|row| fields.iter().map(|it| row[it].clone()).collect::<Value>()).collect()
}

/// Counts the plugin processes of this home.
fn processes(home: &Home) -> usize {
    let all = std::fs::read_dir("/proc").unwrap().flatten();
    let programs = all.filter_map(|it| it.path().join("exe").read_link().ok());
    programs.filter(|it| it.starts_with(home.state().join("binaries/plugins"))).count()
}

#[track_caller]
fn refused(said: &Said, code: i32, words: &str) {
    assert!(said.code == Some(code) && said.stderr.contains(words), "{said:#?}");
}

#[test]
fn a_seal_and_an_auth_method_become_plugins_in_2_7_and_no_login_fails() {
    let ip = Ipv4Addr::LOCALHOST.into();
    let (registry, radius, home) = (plugins::registry(ip), Radius::start(ip), Home::new());
    let logins = home.write("auth.json", &plugins::login_at(&registry)).display().to_string();
    let home = home.with_environment(vec![("REGISTRY_AUTH_FILE".to_owned(), logins)]);
    home.has_fetched("2.6.2");
    let key = home.write("key", "no credentials of anybody");
    let seal = format!(
        "seal: {{gcpckms: {{project: p, region: global, keyRing: r, cryptoKey: k, credentials: {key:?}}}}}"
    );
    declare(&home, "version: 2.7.2", &[], &seal);
    let kms = asked_for(&run(&home, "check"), &registry, "seal", "args: [gcpckms]");
    let kms = plugins::pinned_by_digest(&kms, &registry, "seal");
    declare(&home, "version: 2.6.2", &[&kms], &seal);
    let mut cluster = Cluster::from_parts(home, &FILE);
    let (home, access) = (cluster.home(), cluster.access());
    radius.mount(&access);

    let upgrade = || run(home, "upgrade --to 2.7.2 --yes");
    let refusal = upgrade();
    refused(&refusal, 5, MOUNT);
    let auth = asked_for(&refusal, &registry, "backend", "env: [VERSION=v1.0.0]");
    let servers = home.processes().servers();
    let mistaken = auth.replace(&checksum("backend"), &checksum("seal"));
    declare(home, "version: 2.6.2", &[&kms, &mistaken], &seal);
    refused(&upgrade(), 2, &format!("\"backend\" has {}", checksum("backend")));
    assert_eq!(home.processes().servers(), servers);

    declare(home, "version: 2.6.2", &[&kms, &auth], &seal);
    let (upgraded, answers) = logging_in(&access, upgrade);
    assert_eq!(upgraded.code, Some(0), "{upgraded:#?}");
    assert_eq!(answers, [BUILT_IN, "v1.0.0"]);
    assert_eq!(
        listed(home, &["name", "registered", "servers", "mounts"]),
        json!([["radius", true, SERVERS, [MOUNT]], ["gcpckms", null, SERVERS, []]])
    );

    assert!(home.run(&["status"]).done().contains("Plugin   auth/radius v1.0.0"));

    drop(registry);
    let status = cluster.recovers_from(&SERVERS, |cluster| cluster.kill(&SERVERS));
    assert_eq!(versions(&status), ["2.7.2"; 3]);
    let cluster = Cluster::from_parts(cluster.crash(), &FILE);
    assert_eq!(logging_in(&access, || ()).1, ["v1.0.0"]);
    assert_eq!(processes(&cluster.stop()), 0, "plugins of killed servers go on");
}

pub(crate) fn a_plugin_version_is_rolled_out_or_back_and_an_unused_one_is_removed() {
    let (home, radius) = (Home::new(), Radius::start(Ipv4Addr::LOCALHOST.into()));
    home.has_fetched("2.6.2");
    let engine = backend("secret", "notes", "v1.0.0", "");
    declare(&home, "version: 2.6.2, replicas: 1", &[&engine], "");
    let mut cluster = Cluster::from_parts(home, &FILE);
    let (home, access) = (cluster.home(), cluster.access());
    radius.mount(&access);
    let _ = ask(&access, Method::POST, "sys/mounts/notes", &json!({"type": "notes"}));
    let apply = |version: &str, plugins: &[&str]| {
        declare(home, &format!("version: {version}, replicas: 1"), plugins, "");
        logging_in(&access, || run(home, "apply --yes"))
    };
    let login = |version, fails| backend("auth", "radius", version, fails);
    let notes =
        || ask(&access, Method::GET, "notes/version", &Value::Null)["data"]["plugin"].take();

    let (said, _) = apply("2.7.2", &[&engine, &login("v0.9.0", "with-data")]);
    refused(&said, 1, "has no earlier version to roll back to");
    assert_eq!(versions(&cluster.status().unwrap()), ["2.6.2"]);
    let _ = apply("2.7.2", &[&engine, &login("v1.0.0", "")]).0.done();
    // Reloading this mount stops the process that it shares with the mount that clients use.
    let _ = ask(&access, Method::POST, "sys/auth/another", &json!({"type": "radius"}));

    let (said, answers) = apply("2.7.2", &[&engine, &login("v1.0.1", "with-data")]);
    refused(&said, 1, "fails at team/auth/corp (radius auth), and was rolled back");
    assert_eq!(answers.last().unwrap(), "v1.0.0");

    let engine = backend("secret", "notes", "v2.0.0", "");
    let (said, answers) = apply("2.7.2", &[&engine, &login("v1.1.0", "at-once")]);
    refused(&said, 1, "auth/radius v1.1.0 does not start");
    assert_eq!((answers, notes()), (vec!["v1.0.0".to_owned()], json!("v2.0.0")));
    assert_eq!(cluster.status().unwrap().holds("PluginsRunning"), Some(false));

    let (said, answers) = apply("2.7.2", &[&login("v1.2.0", "")]);
    assert!(said.done().contains("- plugin secret/notes v2.0.0, once no mount uses it"));
    assert_eq!(answers, ["v1.0.0", "v1.2.0"]);
    assert_eq!(
        listed(home, &["version", "declared"]),
        json!([["v1.2.0", true], ["v2.0.0", false]])
    );
    assert_eq!(notes(), "v2.0.0");

    let _ = ask(&access, Method::DELETE, "sys/mounts/notes", &Value::Null);
    let (said, answers) = apply("2.7.2", &[]);
    assert_eq!((said.code, answers), (Some(0), vec!["v1.2.0".to_owned()]), "{said:#?}");
    cluster.wait_for("without notes", |home, _| listed(home, &["name"]) == json!([["radius"]]));
}

pub(crate) fn a_seal_whose_new_plugin_does_not_start_costs_one_server_until_it_is_rolled_back() {
    let home = Home::new();
    // The test plugin does not load the library, but `check` requires it to exist.
    let (pin, library) = (home.write("pin", "1234\n"), home.write("module.so", ""));
    let seal = format!(
        "seal: {{pkcs11: {{lib: {library:?}, tokenLabel: t, keyLabel: k, pinFile: {pin:?}}}}}"
    );
    let kms = |version: &str, program: &str| {
        let (file, sum) = (plugins::program(program), checksum(program));
        format!(
            "{{type: kms, name: pkcs11, version: {version}, file: {file:?}, sha256sum: {sum}, args: [pkcs11]}}"
        )
    };
    declare(&home, "replicas: 3", &[&kms("v1.0.0", "seal")], &seal);
    refused(&run(&home, "check"), 2, "ends with a line break");
    home.write("pin", "1234");
    let mut cluster = Cluster::from_parts(home, &FILE);
    let (home, before) = (cluster.home(), cluster.home().processes().servers());
    declare(home, "replicas: 3", &[&kms("v2.0.0", "backend")], &seal);
    refused(&run(home, "apply --yes --timeout 1s"), 4, "the rollout continues");
    cluster.wait_for("reporting the reason", |_, status| {
        SERVERS.iter().filter_map(|it| status.last_end(it)).any(|it| it.reason.contains("plugin"))
    });
    let home = cluster.home();
    assert_eq!(before.iter().filter(|id| home.processes().lives(**id)).count(), 2);
    let _ = run(home, "rollback --yes").done();
    cluster.wait_until_ready();
}

/// OpenBao, "static seal", "Key rotation".
#[test]
fn the_key_of_a_static_seal_is_rotated() {
    let home = Home::new();
    let [first, second] =
        ["a", "b"].map(|id| format!("{{id: {id}, file: {:?}}}", home.write(id, &id.repeat(64))));
    let seal = |home: &Home, keys: String| {
        declare(home, "replicas: 1", &[], &format!("seal: {{static: {{{keys}}}}}"))
    };
    seal(&home, format!("current: {first}"));
    let home = Cluster::from_parts(home, &FILE).stop();
    seal(&home, format!("current: {second}"));
    refused(&run(&home, "check"), 2, "from static by a to static by b");
    seal(&home, format!("current: {second}, previous: {first}"));
    let home = Cluster::from_parts(home, &FILE).stop();
    seal(&home, format!("current: {second}"));
    let home = Cluster::from_parts(home, &FILE).stop();
    std::fs::remove_file(home.folder().join("a")).unwrap();
    Cluster::from_parts(home, &FILE).keys_verify();
}
