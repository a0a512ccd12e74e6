//! A cluster changes and deletes only what it owns.

use std::net::Ipv4Addr;

use serde_json::json;
use vaultyard_e2e::{Authority, Cluster, Google, Home, contents};

use super::{assert_refused, declare_one};

#[test]
fn a_second_cluster_neither_uses_nor_deletes_the_stores_of_the_first() {
    let google = Google::start(Ipv4Addr::LOCALHOST.into());
    let [first, second] = [(); 2].map(|()| Home::new().with_environment(google.environment()));
    let shared = first.folder().join("keys");
    let keys = format!("keys: {{store: {{directory: {{path: {}}}}}}}", shared.display());
    let snapshots = format!("snapshots: {{store: {}}}", google.snapshots());
    declare_one(&first, &format!("{keys}, {snapshots}"));
    let owner = Cluster::from_parts(first, &[]);
    let _ = owner.home().run(&["snapshot", "take"]).done();
    let before = contents(&shared);

    for store in [keys, snapshots] {
        declare_one(&second, &store);
        let up = second.run(&["up", "--detach", "--address", "auto", "--timeout", "20s"]);
        assert_refused(&up, &owner.home().state().display().to_string());
        assert!(!up.stderr.contains("destroy"), "{up:#?}");
        let _ = second.run(&["destroy", "--yes", "vault"]);
    }
    let copy = "mkdir -m 700 copy; cp -p state/*.json state/*.yaml copy; vaultyard --state copy destroy --yes vault";
    let _ = owner.home().shell(copy).done();
    assert_eq!(contents(&shared), before);
    let _ = owner.home().run(&["snapshot", "verify"]).done();
    owner.keys_verify();
}

#[test]
fn a_pipeline_whose_environments_share_a_key_store_starts_nothing() {
    let home = Home::new();
    let keys = home.folder().join("keys");
    declare_one(&home, &format!("keys: {{store: {{directory: {{path: {}}}}}}}", keys.display()));
    let pipeline = "apiVersion: vaultyard.dev/v1alpha1\nkind: Pipeline\nmetadata: {name: vault}\nspec:\n  \
                    base: vaultyard.yaml\n  environments: [{name: acceptance}, {name: production}]\n";
    let _ = home.write("pipeline.yaml", pipeline);
    let said = crate::delivery::deliver(&home);
    assert_refused(&said, "spec.keys.store");
    assert!(!keys.exists() && !home.state().join("acceptance").exists(), "{said:#?}");
}

#[test]
fn clusters_with_the_same_name_keep_their_records_in_one_zone() {
    let Authority { bind, .. } = &Authority::start(Ipv4Addr::LOCALHOST.into());
    let published = |zone: &str| {
        let home = Home::new();
        let provider = bind.provider();
        declare_one(&home, &format!("dns: {{zone: {zone}, policy: sync, provider: {provider}}}"));
        let mut cluster = Cluster::from_parts(home, &[]);
        cluster.wait_for("published", |_, status| status.holds("NamesPublished") == Some(true));
        cluster
    };
    let (production, acceptance) = (published("prod.example.test"), published("acc.example.test"));
    let resolves = |cluster: &Cluster, zone: &str| {
        let (ip, port) = (bind.address.ip(), bind.address.port());
        let answer = cluster.home().shell(&format!("dig +short @{ip} -p {port} vault.{zone} A"));
        assert_eq!(answer.done().trim(), cluster.home().address().to_string(), "{zone}");
    };
    resolves(&production, "prod.example.test");
    resolves(&acceptance, "acc.example.test");
    let _ = acceptance.stop().run(&["destroy", "--yes", "vault"]).done();
    resolves(&production, "prod.example.test");
}

#[test]
fn an_imported_advisory_is_added_to_the_others() {
    let home = Home::new();
    declare_one(&home, "images: {policy: {}}");
    let import = |id: &str, module: &str| {
        let now = jiff::Timestamp::now().to_string();
        let advisory = json!({
            "id": id, "modified": now, "published": now, "summary": "made up for a test",
            "severity": [{"type": "CVSS_V3", "score": "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H"}],
            "affected": [{
                "package": {"ecosystem": "Go", "name": module},
                "ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}, {"fixed": "2.99.1"}]}],
            }],
        });
        let _ = home.write("advisory.json", &advisory.to_string());
        let _ = home.run(&["images", "advisories", "import", "advisory.json"]).done();
    };
    import("CVE-2026-99998", "github.com/openbao/openbao");
    import("CVE-2026-99999", "example.com/other");
    Cluster::from_parts(home, &[]).wait_for("refused", |_, status| {
        status.conditions.iter().any(|it| it.message.contains("CVE-2026-99998"))
    });
}
