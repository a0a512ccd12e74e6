//! Tests the schemas and `explain` output of the delivery documents.

use std::fs;
use std::path::Path;

use serde_json::Value;
use vaultyard_manifest::{explain, outline, pipeline_schema, verification_schema};

fn check(name: &str, generated: &str) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/delivery/explain");
    let path = folder.join(format!("{name}.txt"));
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::create_dir_all(folder).unwrap();
        fs::write(&path, generated).unwrap();
    }
    let written = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        written == generated,
        "{name}.txt is stale; regenerate it with UPDATE_GOLDEN=1 cargo test"
    );
}

#[test]
fn fields_are_explained() {
    for path in [
        "pipeline",
        "pipeline.spec.environments",
        "pipeline.spec.environments.approvals",
        "pipeline.spec.environments.windows.days",
        "verification.spec.checks",
        "verification.spec.checks.login",
        "verification.spec.checks.request.method",
    ] {
        check(path, &explain(path).unwrap().to_string());
    }
    for document in ["pipeline", "verification"] {
        check(&format!("{document}-outline"), &outline(document).unwrap());
    }
}

#[test]
fn a_path_may_hold_indices_and_a_wrong_one_is_answered_with_the_right_one() {
    let plain = explain("pipeline.spec.environments.soak").unwrap();
    assert_eq!(explain("Pipeline.spec.environments[1].soak").unwrap(), plain);
    let wrong = explain("pipeline.spec.environments.aproval").unwrap_err();
    assert_eq!(wrong.hint, "did you mean \"approvals\"?");
    assert_eq!(explain("pipeline.colour").unwrap_err().parent, "Pipeline");
}

#[test]
fn schemas_have_every_field_and_say_which_are_needed() {
    let schema: Value = serde_json::from_str(&pipeline_schema()).unwrap();
    assert_eq!(schema["title"], "Pipeline");
    let environment = &schema["properties"]["spec"]["properties"]["environments"]["items"];
    assert_eq!(environment["required"], serde_json::json!(["name"]));
    assert_eq!(environment["properties"]["soak"]["default"], "0s");
    let schema: Value = serde_json::from_str(&verification_schema()).unwrap();
    let check = &schema["properties"]["spec"]["properties"]["checks"]["items"];
    assert_eq!(check["properties"]["login"]["maxProperties"], 1);
}
