//! Compares the committed schemas, CRD and reference pages with freshly generated ones. `UPDATE_GOLDEN=1` regenerates
//! them.

#![allow(clippy::unwrap_used, reason = "helpers of tests are not marked as tests")]
#![allow(clippy::disallowed_methods, reason = "expected texts are files, and written on demand")]

use std::fs;
use std::path::Path;

use vaultyard_manifest::{crd, explain, outline, pipeline_schema, schema, verification_schema};

fn check(file: &str, generated: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, generated).unwrap();
    }
    let written = fs::read_to_string(&path).unwrap_or_default();
    assert!(written == generated, "{file} is stale; regenerate it with UPDATE_GOLDEN=1 cargo test");
}

#[test]
fn the_json_schemas_in_the_repository_are_fresh() {
    check("../../schema/vaultcluster.schema.json", &schema());
    check("../../schema/pipeline.schema.json", &pipeline_schema());
    check("../../schema/verification.schema.json", &verification_schema());
}

#[test]
fn the_resource_definition_in_the_repository_is_fresh() {
    check("../../schema/vaultcluster.crd.yaml", &crd());
}

#[test]
fn the_page_about_the_document_is_fresh() {
    let mut page = "# The document\n\nEvery field of a `VaultCluster`, with its default. Run `vaultyard explain FIELD` for details. `schema/` has the JSON schema \
                    and the CRD, generated from the same source. This page is generated.\n"
        .to_owned();
    let spec = explain("spec").unwrap();
    for part in spec.fields {
        let path = format!("spec.{}", part.name);
        page += &format!("\n## {path}\n\n{}\n\n", explain(&path).unwrap().description);
        let mut rows = String::new();
        add_rows(&path, "", &mut rows);
        if !rows.is_empty() {
            page += &format!("| field | type | default | |\n|---|---|---|---|\n{rows}");
        }
    }
    for (kind, path) in [("Pipeline", "pipeline.spec"), ("Verification", "verification.spec")] {
        let mut rows = String::new();
        add_rows(path, "", &mut rows);
        let about = explain(path).unwrap().description;
        page += &format!(
            "\n## {kind}: spec\n\n{about}\n\n| field | type | default | |\n|---|---|---|---|\n{rows}"
        );
    }
    check("../../docs/document.md", &page);
}

/// Adds a row for each field below `path`, labelled with the prefix `shown`.
fn add_rows(path: &str, shown: &str, rows: &mut String) {
    // Entries without a type are enum values.
    for field in explain(path).unwrap().fields.iter().filter(|field| !field.kind.is_empty()) {
        let (path, shown) = (format!("{path}.{}", field.name), format!("{shown}{}", field.name));
        let default = match explain(&path).unwrap().default {
            _ if field.required => "required".to_owned(),
            default => default.unwrap_or_default(),
        };
        let support = field.support.map(|support| format!(" ({support})")).unwrap_or_default();
        let cells = [field.kind.as_str(), &default, &format!("{}{support}", field.summary)];
        let cells = cells.map(|cell| cell.replace('|', "\\|").replace("\n\n", " ")).join(" | ");
        rows.push_str(&format!("| `{shown}` | {cells} |\n"));
        add_rows(&path, &format!("{shown}."), rows);
    }
}

/// Checks the rules for structural schemas that the generator could violate.
#[test]
fn the_resource_definition_is_structural() {
    let definition: serde_json::Value = serde_saphyr::from_str(&crd()).unwrap();
    let version = &definition["spec"]["versions"][0];
    assert_eq!(version["subresources"], serde_json::json!({"status": {}}));
    walk(&version["schema"]["openAPIV3Schema"], "");
}

fn walk(schema: &serde_json::Value, path: &str) {
    let schema = schema.as_object().unwrap();
    let int_or_string = schema.get("x-kubernetes-int-or-string").is_some();
    assert_ne!(schema.get("type").is_some_and(|kind| kind.is_string()), int_or_string, "{path}");
    for forbidden in ["$ref", "oneOf", "anyOf", "uniqueItems", "default", "definitions"] {
        assert!(!schema.contains_key(forbidden), "{path}: {forbidden}");
    }
    assert!(!schema.get("additionalProperties").is_some_and(|value| value.is_boolean()), "{path}");
    assert!(schema.keys().all(|key| !key.starts_with("x-vaultyard")), "{path}");
    let properties = schema.get("properties").and_then(|properties| properties.as_object());
    for (name, property) in properties.into_iter().flatten() {
        walk(property, &format!("{path}.{name}"));
    }
    schema.get("items").into_iter().for_each(|items| walk(items, &format!("{path}[]")));
}

#[test]
fn fields_are_explained() {
    for path in [
        "",
        "metadata",
        "metadata.name",
        "spec",
        "spec.servers",
        "spec.servers.software",
        "spec.servers.replicas",
        "spec.servers.storage.raft",
        "spec.servers.storage.raft.performanceMultiplier",
        "spec.servers.storage.raft.storageClassName",
        "spec.servers.configuration",
        "spec.servers.resources",
        "spec.servers.resources.requests",
        "spec.servers.resources.limits.cpu",
        "spec.servers.resources.limits.memory",
        "spec.servers.serviceAccount.annotations",
        "spec.seal",
        "spec.seal.gcpckms",
        "spec.seal.transit",
        "spec.seal.transit.tokenFile",
        "spec.keys",
        "spec.keys.encryption",
        "spec.keys.encryption.local",
        "spec.keys.encryption.googleKms",
        "spec.keys.encryption.transit",
        "spec.keys.encryption.transit.auth.kubernetes.tokenFile",
        "spec.keys.encryption.azureKeyVault",
        "spec.keys.store.directory.path",
        "spec.keys.store.googleStorage",
        "spec.keys.store.kubernetesSecret",
        "spec.keys.store.s3.prefix",
        "spec.certificates.public.privateCa.lifetime",
        "spec.dns.host",
        "spec.dns.policy",
        "spec.ingress",
        "spec.ingress.className",
        "spec.ingress.gatewayApi",
        "spec.ingress.gce",
        "spec.ingress.gce.connectionDraining",
        "spec.ingress.tls",
        "spec.ingress.proxy",
        "spec.ingress.proxy.maxInFlight",
        "spec.ingress.proxy.open",
        "spec.monitoring",
        "spec.monitoring.podMonitor",
        "spec.settings",
        "spec.snapshots",
    ] {
        let name = if path.is_empty() { "document" } else { path };
        check(&format!("tests/golden/explain/{name}.txt"), &explain(path).unwrap().to_string());
    }
    check("tests/golden/explain/outline.txt", &outline("").unwrap());
}

#[test]
fn a_path_may_begin_with_the_kind_and_may_hold_indices() {
    let plain = explain("spec.servers.zones").unwrap();
    assert_eq!(explain("vaultcluster.spec.servers.zones[0]").unwrap(), plain);
    assert_eq!(outline("spec.dns.provider.embedded").unwrap(), "");
}

#[test]
fn a_wrong_path_is_answered_with_the_right_one() {
    for (path, hint) in [
        ("spec.keys.treshold", "did you mean \"threshold\"?"),
        ("spec.replicas", "did you mean spec.servers.replicas?"),
        ("spec.keys.shares.many", "spec.keys.shares has no fields"),
        (
            "spec.ingress.colour",
            "valid fields: proxy, listenAddress, advertiseAddress, service, className, gatewayApi, tls, gce, annotations",
        ),
    ] {
        assert_eq!(explain(path).unwrap_err().hint, hint);
        assert_eq!(outline(path).unwrap_err().hint, hint);
    }
}
