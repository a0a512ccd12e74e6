//! Tests that the CRD describes the status that the controllers write, and accepts that of any other version.

#![allow(clippy::unwrap_used, reason = "helpers of tests are not marked as tests")]

use serde_json::Value;
use vaultyard_api::object::Field::Valid;
use vaultyard_api::object::{ClusterStatus, Frozen, Leaving, TimedCondition, VersionChangeStatus};
use vaultyard_api::operation::{Phase, Progress};
use vaultyard_api::{Answered, Certificate, Condition, Controller, LastEnd, Listed};
use vaultyard_api::{Published, Record, Server};

fn schema() -> Value {
    let mut crd: Value = serde_saphyr::from_str(&vaultyard_manifest::crd()).unwrap();
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"].take()
}

/// Returns a status with every field set. The struct literals are exhaustive, so a new field must be added here.
fn full_status() -> ClusterStatus {
    let text = || "text".to_owned();
    let time = jiff::Timestamp::UNIX_EPOCH;
    let server = Server {
        name: text(),
        zone: Some(text()),
        address: text(),
        version: Some(text()),
        initialized: Some(true),
        sealed: Some(false),
        role: serde_json::from_value("leader".into()).unwrap(),
        voter: Some(true),
        applied_index: Some(1),
        last_index: Some(1),
        damaged: true,
        available: Some(true),
        certificate: Some(Certificate { serial: text(), not_after: text() }),
        image: Some(text()),
        last_end: Some(LastEnd { at: text(), reason: text() }),
        storage: Some(vaultyard_api::Storage {
            size_bytes: Some(1),
            reclaimable_bytes: Some(1),
            leases: Some(1),
            tokens: Some(1),
        }),
        why: vec![text()],
    };
    let remedy =
        Some(vaultyard_api::SuggestedRemedy { action: text(), text: text(), command: text() });
    let condition =
        Condition { kind: text(), status: text(), reason: text(), message: text(), remedy };
    let answer = Answered { server: text(), values: vec![text()], error: Some(text()) };
    let published = Published { owner: Some(text()), servers: vec![answer], error: Some(text()) };
    ClusterStatus {
        name: Valid(text()),
        target: Valid(text()),
        phase: Valid(text()),
        reason: Valid(text()),
        address: Valid(text()),
        servers: Valid(vec![server]),
        controllers: Valid(vec![Controller {
            name: text(),
            ready: true,
            last_success: Some(text()),
            last_error: Some(text()),
        }]),
        conditions: Valid(vec![Valid(TimedCondition {
            condition,
            last_transition_time: Valid(text()),
        })]),
        observed_generation: Valid(1),
        frozen: Valid(Frozen { why: text(), resumed: Valid(text()) }),
        standing: Valid(3),
        coming: Valid(text()),
        leaving: Valid(Leaving { server: text(), generation: 1 }),
        version_change: Valid(VersionChangeStatus {
            from: vec![text()],
            towards: text(),
            snapshot: Valid(text()),
            without_snapshot: Valid(true),
            taken: time,
            led: true,
        }),
        snapshot_asked: Valid(text()),
        operation: Valid(Progress {
            asked: time,
            phase: Phase::Succeeded,
            server: text(),
            message: Some(text()),
            result: Some(serde_json::json!({})),
        }),
        snapshots: Valid(vec![Listed {
            name: text(),
            bytes: 1,
            fault: Some(text()),
            taken: Some(text()),
            server: Some(text()),
            version: Some(text()),
            scheduled: true,
            proven: Some(text()),
            bucket: Some(text()),
        }]),
        names: Valid(vec![Record {
            name: text(),
            ttl: 1,
            kind: text(),
            value: text(),
            published: Some(published),
        }]),
    }
}

/// Asserts that `schema` has exactly the fields and types of `value`, describes them, and constrains nothing else.
fn assert_describes(schema: &Value, value: &Value, path: &str) {
    const PRESERVE: &str = "x-kubernetes-preserve-unknown-fields";
    let allowed = ["type", "nullable", "description", "properties", "items", PRESERVE];
    assert!(schema.as_object().unwrap().keys().all(|key| allowed.contains(&&**key)), "{path}");
    assert_eq!(schema["nullable"], true, "{path}");
    let kind = match value {
        Value::Object(fields) => {
            assert_eq!(schema[PRESERVE], true, "{path}");
            for (name, value) in fields {
                let (schema, path) = (&schema["properties"][name], format!("{path}.{name}"));
                assert!(schema["description"].is_string(), "{path} has no description");
                assert_describes(schema, value, &path);
            }
            let described = schema["properties"].as_object().map_or(0, |all| all.len());
            assert_eq!(described, fields.len(), "{path} describes a field that is not written");
            "object"
        }
        Value::Array(items) => {
            assert_describes(&schema["items"], &items[0], &format!("{path}[]"));
            "array"
        }
        Value::String(_) => "string",
        Value::Number(_) => "integer",
        Value::Bool(_) => "boolean",
        Value::Null => "null",
    };
    assert_eq!(schema["type"], kind, "{path}");
}

#[test]
fn every_status_field_is_described_in_the_crd() {
    assert_describes(&schema(), &full_status().to_patch(), "status");
}

#[test]
fn a_status_is_read_as_it_was_written() {
    let status = full_status();
    assert_eq!(serde_json::from_value::<ClusterStatus>(status.to_patch()).unwrap(), status);
}
