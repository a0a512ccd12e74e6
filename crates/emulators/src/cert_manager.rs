//! Runs cert-manager's policies for reissuing a certificate that is stored in a Secret.

use std::process::Command;

use serde_json::Value;
use vaultyard_testkit::parts;

/// Returns why cert-manager would reissue the certificate in this Secret, or `None` if it would adopt it.
///
/// # Panics
/// If cert-manager cannot read the objects.
pub fn would_issue_again(certificate: &Value, secret: &Value) -> Option<String> {
    let program = parts::path("cert-manager", "cert-manager-1.21.3/vaultyard-test");
    let file = tempfile::NamedTempFile::new().unwrap();
    let both = serde_json::json!({"certificate": certificate, "secret": secret});
    std::fs::write(file.path(), both.to_string()).unwrap();
    let said = Command::new(program).arg(file.path()).output().unwrap();
    assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stderr));
    let why = String::from_utf8(said.stdout).unwrap().trim().to_owned();
    (!why.is_empty()).then_some(why)
}
