use super::*;

fn status() -> Status {
    let status = serde_json::json!({
        "name": "vault", "target": "local", "phase": "Ready", "reason": "", "address": "",
        "servers": [], "controllers": [], "conditions": [],
    });
    serde_json::from_value(status).unwrap()
}

#[test]
fn documents_stand_apart() {
    let status = status();
    let text = |format| document(format, &status, Timestamp::UNIX_EPOCH).ok().unwrap();
    assert_eq!(text(Format::Json).lines().count(), 1);
    assert!(text(Format::Yaml).starts_with("---\nname: "));
}

#[test]
fn one_more_success_is_no_reason_for_a_document() {
    let mut before = status();
    before.controllers = vec![vaultyard_api::Controller {
        name: "proxy".to_owned(),
        ready: true,
        last_success: None,
        last_error: None,
    }];
    let mut later = before.clone();
    later.controllers[0].last_success = Some(Timestamp::UNIX_EPOCH.to_string());
    assert_eq!(substance(&later), substance(&before));
    later.controllers[0].ready = false;
    assert_ne!(substance(&later), substance(&before));
}
