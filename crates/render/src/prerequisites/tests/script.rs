//! Runs the printed script against a fake `gcloud`.

use std::path::Path;
use std::process::Command;

use super::cases;
use crate::prerequisites::gcloud;

/// A fake `gcloud` that remembers what it has created, and logs one line per call.
const GCLOUD: &str = r#"
gcloud() {
  printf '%s ' "$@" | tr '\n' ' ' >> "$CALLS"; echo >> "$CALLS"
  case "$*" in
    "projects describe "*) echo 123456 ;;
    "kms keys describe "*rotationPeriod*) ! grep -q "^kms keys update $4 $5 $6 $7 " "$CALLS" || echo 7776000s ;;
    "iam service-accounts describe "*) grep -q "^iam service-accounts create ${4%@*} " "$CALLS" ;;
    *" describe "*) grep -q "^$(echo "$*" | sed 's/ describe / create /; s/ --.*//') " "$CALLS" ;;
  esac
}
jq() { cat; }
"#;

/// Runs the script in this directory, stopping at the first failure, and returns its `gcloud` calls.
fn calls(folder: &Path, script: &str) -> Vec<String> {
    let file = folder.join("calls");
    let read = || std::fs::read_to_string(&file).unwrap_or_default();
    let before = read().lines().count();
    let environment = [
        ("PROJECT", "shop"),
        ("REGION", "europe-west4"),
        ("SUBNET", "nodes"),
        ("DELIVERERS", "user:a@example.com group:b@example.com"),
    ];
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(format!("{GCLOUD}{script}")).env("CALLS", &file).envs(environment);
    let ran = shell.output().unwrap();
    assert!(ran.status.success(), "{}\n{script}", String::from_utf8_lossy(&ran.stderr));
    read().lines().skip(before).map(str::to_owned).collect()
}

/// The script is idempotent: existing resources are not created again, and no rotation is postponed.
#[test]
fn the_printed_script_runs_to_completion_twice() {
    for (name, all) in cases::all() {
        let (folder, script) = (tempfile::tempdir().unwrap(), gcloud(&all));
        let created = |calls: &[String]| {
            calls
                .iter()
                .filter(|call| call.contains(" create ") || call.contains("--next-rotation-time"))
                .cloned()
                .collect::<Vec<_>>()
        };
        let first = calls(folder.path(), &script);
        let second = calls(folder.path(), &script);
        assert_eq!(first.is_empty(), name == "nothing", "{name}: {first:#?}");
        assert_eq!(created(&second), Vec::<String>::new(), "{name}");
        for call in first.iter().chain(&second) {
            assert!(!call.contains('$') && !call.contains("  "), "{name}: {call:?}");
        }
    }
}

/// The workload identity pool is created with the first cluster (terraform-google-kubernetes-engine#916).
#[test]
fn the_cluster_is_created_before_any_grant_to_a_workload() {
    let folder = tempfile::tempdir().unwrap();
    let calls = calls(folder.path(), &gcloud(&cases::pipeline(&cases::environments())));
    let first = |text: &str| calls.iter().position(|call| call.contains(text)).unwrap();
    assert!(first("services enable") < first(" create "));
    assert!(first("container clusters create") < first("principal://"));
    let writers = calls.iter().filter(|call| call.contains("artifactregistry.writer"));
    assert_eq!(writers.count(), 2, "one for each deliverer");
}
