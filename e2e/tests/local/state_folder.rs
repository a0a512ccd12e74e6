//! An unusable state directory is refused with the reason, and left unchanged.

use std::fs;
use std::time::Duration;

use vaultyard_e2e::{Home, contents};

/// Asserts that `up` refuses a state directory with this file, with a message that contains each of `words`.
#[track_caller]
fn refuses(file: &str, text: &str, words: &[&str]) {
    let home = Home::new();
    fs::create_dir(home.state()).unwrap();
    fs::write(home.state().join(file), text).unwrap();
    let before = contents(&home.state());

    let mut up = home.up(&[]);
    let code = up.wait(Duration::from_secs(10)).code();
    let said = up.said();
    assert_eq!(code, Some(2), "{said}");
    for word in words.iter().chain(&[home.state().display().to_string().as_str()]) {
        assert!(said.contains(word), "{word:?} is missing:\n{said}");
    }
    assert_eq!(contents(&home.state()), before, "something was changed");
    assert!(home.processes().servers().is_empty());
}

#[test]
fn a_state_directory_with_foreign_files() {
    refuses("letter.txt", "dear", &["letter.txt"]);
}

#[test]
fn a_state_directory_of_a_newer_vaultyard() {
    refuses("state.json", r#"{"format": 99, "vaultyard": "7.0.0"}"#, &["7.0.0", "99"]);
}

#[test]
fn a_state_directory_with_a_damaged_record() {
    refuses("state.json", r#"{"format": 1, "clus"#, &["state.json", "damaged"]);
}

#[test]
fn a_state_directory_of_another_cluster() {
    let record = r#"{"format": 1, "cluster": "other", "created": "2026-01-01T00:00:00Z",
                     "vaultyard": "0.1.0"}"#;
    refuses("state.json", record, &["other", "vault"]);
}

#[test]
fn unwritable_state_directories() {
    let home = Home::new();
    let file = home.write("file", "").display().to_string();
    for place in [format!("{file}/state"), file, "/proc/vaultyard-state".to_owned()] {
        let mut up = home.up(&["--state", &place]);
        let code = up.wait(Duration::from_secs(10)).code();
        assert_eq!(code, Some(2), "{place}: {}", up.said());
        assert!(up.said().contains(&place), "{place}: {}", up.said());
        assert!(!up.said().contains("panicked"), "{}", up.said());
    }
}
