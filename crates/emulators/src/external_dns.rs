//! Runs external-dns's own registry, planner and BIND client.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::Value;
use vaultyard_testkit::parts;

use crate::bind::Bind;

/// Reconciles these records (JSON, as for `vaultyard dns plan`) into a server's zone, with extra external-dns flags.
/// Returns the changes.
///
/// # Panics
/// If external-dns fails.
pub fn round(
    bind: &Bind,
    zone: &str,
    desired: &Value,
    flags: &[&str],
) -> BTreeMap<String, Vec<String>> {
    let program = parts::path("external-dns", "external-dns-0.21.0/test-external-dns");
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), desired.to_string()).unwrap();
    let key = std::fs::read_to_string(bind.key_file()).unwrap();
    let secret = key.split('"').nth(3).unwrap();
    let mut command = Command::new(program);
    command.arg(file.path()).args(["--source=fake", "--provider=rfc2136", "--policy=sync"]);
    command.arg(format!("--rfc2136-host={}", bind.address.ip()));
    command.arg(format!("--rfc2136-port={}", bind.address.port()));
    command.arg(format!("--rfc2136-zone={zone}")).arg("--rfc2136-tsig-axfr");
    command.arg("--rfc2136-tsig-keyname=vaultyard").arg(format!("--rfc2136-tsig-secret={secret}"));
    command.arg("--rfc2136-tsig-secret-alg=hmac-sha256").args(flags);
    let said = command.output().unwrap();
    assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stderr));
    serde_json::from_slice(&said.stdout).unwrap()
}
