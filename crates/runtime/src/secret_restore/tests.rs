use serde_json::{Value, json};
use vaultyard_model::Secret;
use vaultyard_model::mount::{Mount, Purpose};

use super::SecretRestorePlan;
use super::kv::{KvMount, KvSecret};
use super::plan::SecretAction::{Create, Overwrite, Skip, Unchanged};
use super::plan::{PathError, SecretChange, check, is_mounted, locate, settings_to_restore};

fn mount(namespace: &str, path: &str, kind: &str) -> Mount {
    let [namespace, path, kind] = [namespace, path, kind].map(str::to_owned);
    let [version, running_version, running_checksum, uuid] = Default::default();
    let purpose = Purpose::Secrets;
    Mount { namespace, path, purpose, kind, version, running_version, running_checksum, uuid }
}

/// Returns a version 2 secret with the server's default metadata, except for `fields`.
fn secret(data: Option<&str>, fields: Value) -> KvSecret {
    let mut metadata = json!({
        "current_version": 3, "current_metadata_version": 2, "custom_metadata": null, "oldest_version": 1,
        "max_versions": 0, "cas_required": false, "delete_version_after": "0s",
    });
    metadata.as_object_mut().unwrap().extend(fields.as_object().cloned().unwrap_or_default());
    let data = data.map(|it| Secret::from(it.to_owned()));
    KvSecret { data, metadata: serde_json::from_value(metadata).unwrap() }
}

fn plain(data: Option<&str>) -> KvSecret {
    secret(data, Value::Null)
}

fn change(wanted: KvSecret, current: KvSecret) -> SecretChange {
    SecretChange::new("a\nb".to_owned(), wanted, current, true)
}

#[test]
fn a_path_is_split_at_its_mount_in_any_namespace() {
    let mounts = [
        mount("", "team/a", "kv"),
        mount("", "team/ab", "kv"),
        mount("eu/", "vaultyard", "kv"),
        mount("", "vaultyard", "kv"),
        mount("", "pki", "pki"),
    ];
    let split = |path| locate(&mounts, path).map(|(mount, key)| (mount.path.as_str(), key));
    assert_eq!(split("team/ab/x/y"), Ok(("team/ab", "x/y")));
    assert_eq!(split("/team/a"), Ok(("team/a", "")));
    assert_eq!(split("eu/vaultyard/x/"), Ok(("vaultyard", "x/")));
    assert!(matches!(split("vaultyard/rekey"), Err(PathError::OwnMount(_))));
    assert!(matches!(split("pki/x"), Err(PathError::NotKv(..))));
    for (path, is_valid) in [
        ("/a/b/", true),
        ("a", true),
        ("", false),
        ("/", false),
        ("a//b", false),
        ("a/../b", false),
    ] {
        assert_eq!(check(path).is_ok(), is_valid, "{path}");
    }
    for path in ["team", ""] {
        let error = split(path).unwrap_err().to_string();
        assert!(error.ends_with("(team/a/, team/ab/, eu/vaultyard/)"), "{error}");
    }
}

#[test]
fn a_mount_is_reused_or_created_but_never_replaced() {
    let wanted = mount("", "team/a", "kv");
    assert_eq!(is_mounted(&[mount("", "team/a", "kv")], &wanted), Ok(true));
    assert_eq!(is_mounted(&[mount("", "team/ab", "kv")], &wanted), Ok(false));
    for (path, kind) in [("team/a", "pki"), ("team", "kv"), ("team/a/b", "kv")] {
        let found = is_mounted(&[mount("", path, kind)], &wanted);
        assert!(matches!(found, Err(PathError::Overlap { .. })), "{path}");
    }
    let found = is_mounted(&[wanted], &mount("eu/", "kv", "kv"));
    assert_eq!(found, Err(PathError::NoNamespace("eu/".to_owned())));
}

#[test]
fn only_a_value_that_differs_is_written_and_nothing_is_deleted() {
    for (wanted, current, action, writes) in [
        (Some("1"), KvSecret::default(), Create, true),
        (Some("1"), plain(None), Create, true),
        (Some("1"), plain(Some("2")), Overwrite, true),
        (Some("1"), plain(Some("1")), Unchanged, false),
        (None, plain(Some("2")), Skip, false),
    ] {
        let change = change(plain(wanted), current);
        assert_eq!((change.action, change.writes()), (action, writes));
    }
}

#[test]
fn a_missing_secret_gets_its_settings_and_an_existing_one_only_its_custom_metadata() {
    let fields = json!({"max_versions": 1, "cas_required": true, "custom_metadata": {"a": "b"}});
    let request =
        |current| change(secret(Some("1"), fields.clone()), current).metadata.map(Value::from);
    let all = json!({"max_versions": 1, "cas_required": true, "custom_metadata": {"a": "b"}, "metadata_cas": 0});
    assert_eq!(request(KvSecret::default()), Some(all));
    let custom = json!({"custom_metadata": {"a": "b"}, "metadata_cas": 2});
    assert_eq!(request(plain(Some("1"))), Some(custom));
    // An interrupted restore has written the metadata.
    assert_eq!(request(secret(None, fields.clone())), None);
    let into_version_1 =
        SecretChange::new(String::new(), secret(Some("1"), fields), KvSecret::default(), false);
    assert!(into_version_1.metadata.is_none());
}

#[test]
fn the_settings_of_a_mount_replace_only_the_defaults() {
    let [default, five, nine] =
        [0, 5, 9].map(|it| json!({"max_versions": it}).as_object().cloned().unwrap());
    assert_eq!(settings_to_restore(Some(&five), None), Some(&five));
    assert_eq!(settings_to_restore(Some(&five), Some(&default)), Some(&five));
    assert_eq!(settings_to_restore(Some(&five), Some(&nine)), None);
    assert_eq!(settings_to_restore(Some(&default), Some(&default)), None);
}

#[test]
fn a_plan_shows_escaped_paths_and_no_values() {
    let (namespace, path) = (String::new(), "kv".to_owned());
    let plan = SecretRestorePlan {
        cluster: "vault".to_owned(),
        taken: jiff::Timestamp::UNIX_EPOCH,
        mount: KvMount { namespace, path, definition: Default::default(), settings: None },
        creates_mount: false,
        settings: None,
        changes: vec![change(plain(Some("old")), plain(Some("new")))],
    };
    let text = "overwrite  kv/a\\nb\n\n0 to create, 1 to overwrite, 0 unchanged, 0 skipped.";
    assert_eq!(plan.to_string(), text);
    assert!(plan.warning().contains("Overwritten values are lost"));
}
