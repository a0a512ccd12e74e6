//! Tests merging an overlay into a base.

use serde_json::json;
use vaultyard_manifest::{
    BUILT_IN, Encoding, Overlaid, Target, overlaid, parse, with_namespace, with_version,
};
use vaultyard_model::cluster::{Encryption, SecretSource};
use vaultyard_model::{Namespace, Version};

use crate::check_refusals;

const BASE: &str = include_str!("overlays/base.yaml");

fn with(overlay: &str) -> Overlaid {
    let overlay = Some(("overlay.yaml", overlay.as_bytes()));
    overlaid(("base.yaml", BASE.as_bytes()), overlay, Target::Local)
        .unwrap_or_else(|findings| panic!("{findings}"))
}

#[test]
fn bad_overlays_are_refused_with_the_expected_words() {
    check_refusals("overlays/bad", |name, content| {
        overlaid(("base.yaml", BASE.as_bytes()), Some((name, content)), Target::Local)
    });
}

#[test]
fn without_an_overlay_the_base_is_what_it_is() {
    let base = overlaid(("base.yaml", BASE.as_bytes()), None, Target::Local).unwrap();
    assert_eq!(base.cluster, parse("base.yaml", BASE, Target::Local).unwrap());
    assert_eq!(base, with("{}"));
    assert_eq!(base.document["spec"]["servers"]["replicas"], 3);
    assert_eq!(base.document["spec"]["dns"], json!(null), "what was not written is not there");
}

#[test]
fn the_source_of_a_secret_replaces_that_of_the_base() {
    let base = format!("{BUILT_IN}spec: {{settingsSecrets: {{a: {{file: /a}}, b: {{file: /b}}}}}}");
    let overlay = b"spec: {settingsSecrets: {a: {secretKeyRef: {name: pg, key: password}}}}";
    let merged =
        overlaid(("base", base.as_bytes()), Some(("overlay", overlay)), Target::Kubernetes);
    let entry = SecretSource::Kubernetes { name: "pg".into(), key: "password".into() };
    let sources: Vec<_> = merged.unwrap().cluster.settings.secrets.into_values().collect();
    assert_eq!(sources, [entry, SecretSource::File("/b".into())]);
}

#[test]
fn maps_are_merged_and_all_else_is_replaced() {
    let merged = with(
        "spec: {servers: {replicas: 5, zones: [d], configuration: {ui: null, x: {y: 1, z: null}}}}",
    );
    let servers = json!({
        "replicas": 5, "zones": ["d"], "configuration": {"max_lease_ttl": "87600h", "x": {"y": 1}}
    });
    assert_eq!(merged.document["spec"]["servers"], servers);
    assert_eq!(merged.document["metadata"]["labels"], json!({"team": "platform"}));
}

#[test]
fn another_choice_replaces_that_of_the_base_and_the_same_one_is_merged() {
    let merged = with("spec: {keys: {encryption: {local: {}}}}");
    assert_eq!(merged.cluster.keys.encryption, Encryption::Local);
    assert_eq!(merged.document["spec"]["keys"]["encryption"], json!({"local": {}}));

    let merged = with("spec: {keys: {encryption: {googleKms: {}}}}");
    assert!(matches!(merged.cluster.keys.encryption, Encryption::GoogleKms { .. }));
    let merged = with("spec: {keys: {encryption: null}}");
    assert_eq!(merged.cluster.keys.encryption, Encryption::Local, "it is the default");
}

#[test]
fn the_text_declares_the_same_and_stays_what_it_is() {
    let merged = with(
        "{metadata: {annotations: {\"a.b/c\": \"tab\\tand \\x7f\", \"no\": \"007\"}}, \
         spec: {servers: {configuration: {list: [[1, {a: 2.5}], [], {}], yes: \"on\"}}}}",
    );
    assert_eq!(parse("text", &merged.text, Target::Local).unwrap(), merged.cluster);
    let again = overlaid(("text", merged.text.as_bytes()), None, Target::Local).unwrap();
    assert_eq!(again, merged);
}

#[test]
fn the_layout_of_the_files_changes_nothing() {
    let one = with("spec:\n  servers:\n    replicas: 5 # more\n    version: 2.7.1\n");
    let other = "{\"spec\": {\"servers\": {\"version\": \"2.7.1\", \"replicas\": 5}}}";
    assert_eq!(one.text, with(other).text);
    let windows = Encoding::Utf16 { big_endian: false, mark: true };
    let base = BASE.replace('\n', "\r\n");
    let (base, other) = (windows.encode(&base), windows.encode(other));
    let other = overlaid(("base.yaml", &base), Some(("other", &other)), Target::Local).unwrap();
    assert_eq!(one, other);
}

#[test]
fn what_only_the_overlay_says_need_not_stand_in_the_base() {
    let base = BASE.replace("  name: vault\n", "");
    let overlay = Some(("overlay.yaml", "metadata: {name: trial}".as_bytes()));
    let merged = overlaid(("base.yaml", base.as_bytes()), overlay, Target::Local).unwrap();
    assert_eq!(merged.cluster.name.as_str(), "trial");
}

#[test]
fn the_text_can_be_brought_to_another_version_and_namespace() {
    let text = with("{}").text;
    let version = Version::new("2.7.1").unwrap();
    let text = with_version("text", &text, &version, Target::Local).unwrap();
    let team = Namespace::new("team").unwrap();
    let text = with_namespace("text", &text, &team, Target::Kubernetes).unwrap();
    let cluster = parse("text", text, Target::Kubernetes).unwrap();
    assert_eq!((cluster.servers.version, cluster.namespace), (version, team));
}
