//! Secrets to plant, and the contents of a support bundle to search for them.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use vaultyard_testkit::parts;

use crate::{Said, contents};

/// Starts the planted log lines, to show that the log was collected.
pub const MARKER: &str = "planted-marker";
/// A password that only its place in a document or annotation identifies as one.
pub const IN_A_DOCUMENT: &str = "correct horse battery";
/// The password of [`URL`], of the planted log lines, and of secrets in the cluster.
pub const PASSWORD: &str = "tr0ub4dor";
/// A URL with credentials and a signature.
pub const URL: &str = "https://ann:tr0ub4dor@example.test/hook?sig=tr0ub4dor";

/// The secrets that must not be in a bundle.
#[derive(Debug)]
pub struct Planted {
    /// Lines for a log or an event that contain all of them, as text and as JSON.
    pub lines: String,
    needles: Vec<String>,
}

impl Planted {
    /// Takes a real token, a real key share in base64, and real PEM private keys.
    #[must_use]
    pub fn new(token: &str, share: &str, private_keys: &[String]) -> Self {
        let (token, share) = (token.trim(), share.trim());
        let hex: String =
            STANDARD.decode(share).unwrap().iter().map(|it| format!("{it:02x}")).collect();
        let key = private_keys.first().expect("a private key");
        let text = format!(
            "{MARKER} {token} {share} {hex} {URL} {IN_A_DOCUMENT}\n{key}\npassword={PASSWORD}"
        );
        let lines = format!("{text}\n{}\n", json!({"@message": text, "db_password": PASSWORD}));
        let bodies = private_keys.iter().flat_map(|key| key.lines()).filter(|it| it.len() > 16);
        let bodies = bodies.filter(|line| !line.starts_with("-----"));
        let needles = [token, share, &hex, PASSWORD, IN_A_DOCUMENT].into_iter().chain(bodies);
        Self { lines, needles: needles.map(str::to_owned).collect() }
    }

    /// Asserts that no file of the bundle contains any of the secrets.
    #[track_caller]
    pub fn expect_none_in(&self, bundle: &Bundle) {
        for (path, text) in &bundle.0 {
            for needle in &self.needles {
                assert!(!text.contains(needle), "{path} contains {needle}");
            }
        }
    }
}

/// The files of a support bundle, by path.
#[derive(Debug)]
pub struct Bundle(BTreeMap<String, String>);

impl Bundle {
    /// Runs `support-bundle` through `vaultyard`, and unpacks the archive with `tar`.
    #[must_use]
    #[track_caller]
    pub fn written_by(vaultyard: impl Fn(&[&str]) -> Said) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("bundle.tar.gz").display().to_string();
        assert_eq!(vaultyard(&["support-bundle", "--out", &file]).done().trim(), file);
        assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let _ = Said::from_command(Command::new("tar").args(["-xzf", &file]).current_dir(&folder))
            .done();
        let root = folder.path().join("vaultyard-support");
        let relative = |path: &Path| path.strip_prefix(&root).unwrap().display().to_string();
        let files = contents(&root).into_iter();
        Self(
            files
                .map(|(path, bytes)| (relative(&path), String::from_utf8(bytes).unwrap()))
                .collect(),
        )
    }

    /// Asserts that a file exists and contains `part`.
    #[track_caller]
    pub fn expect(&self, path: &str, part: &str) {
        let text =
            self.0.get(path).unwrap_or_else(|| panic!("no {path}: {}", self.0["manifest.json"]));
        assert!(text.contains(part), "{path} lacks {part}:\n{text}");
    }

    /// Returns the files that the manifest lists as missing.
    #[must_use]
    pub fn missing(&self) -> Vec<String> {
        let manifest: Value = serde_json::from_str(&self.0["manifest.json"]).unwrap();
        let missing = manifest["missing"].as_array().unwrap().iter();
        missing.map(|it| it["file"].as_str().unwrap().to_owned()).collect()
    }
}

/// Exports one of the cluster's key shares through `vaultyard`, and decrypts it with `age`.
#[must_use]
#[track_caller]
pub fn exported_share(vaultyard: impl Fn(&[&str]) -> Said) -> String {
    let folder = tempfile::tempdir().unwrap();
    let run = |program: &str, words: &[&str]| {
        Said::from_command(Command::new(program).args(words).current_dir(&folder)).done()
    };
    parts::require("age");
    let _ = run("age-keygen", &["-o", "identity"]);
    let recipient = run("age-keygen", &["-y", "identity"]);
    let exported =
        vaultyard(&["keys", "export", "--shares", "1", "--recipient", recipient.trim()]).done();
    let begin = exported.find("-----BEGIN AGE").unwrap_or_else(|| panic!("{exported}"));
    std::fs::write(folder.path().join("share.age"), &exported[begin..]).unwrap();
    run("age", &["--decrypt", "-i", "identity", "share.age"])
}

/// Returns the PEM private keys in these files.
pub fn private_keys(files: impl IntoIterator<Item = Vec<u8>>) -> Vec<String> {
    let key = |file: Vec<u8>| {
        let text = String::from_utf8(file).ok()?;
        let start = text[..text.find("PRIVATE KEY-----")?].rfind("-----BEGIN")?;
        Some(text[start..text.rfind("PRIVATE KEY-----")?].to_owned() + "PRIVATE KEY-----")
    };
    files.into_iter().filter_map(key).collect()
}
