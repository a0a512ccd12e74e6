//! Benchmarks on the cluster of `cargo xtask cluster`. They run where its pods are reachable.

pub(crate) mod certificates;
pub(crate) mod idle;
pub(crate) mod memory;
pub(crate) mod names;
pub(crate) mod restart;
pub(crate) mod up;
pub(crate) mod versions;

mod counted;
mod plain;
mod pods;

use std::process::Command;
use std::time::Duration;

use vaultyard_e2e::wait;

/// The timeout for deleting namespaces and their contents.
const GONE: Duration = Duration::from_secs(180);

/// Runs `kubectl` and returns its output.
#[track_caller]
fn kubectl(words: &[&str]) -> String {
    let said = Command::new("kubectl").args(words).output().unwrap();
    let complaint = String::from_utf8_lossy(&said.stderr);
    assert!(said.status.success(), "kubectl {}: {complaint}", words.join(" "));
    String::from_utf8(said.stdout).unwrap()
}

/// Waits until these namespaces are deleted, so that their teardown does not slow the next measurement.
fn wait_until_gone(namespaces: &[&str]) {
    wait("the namespaces are gone", GONE, || {
        let words = [&["get", "namespace", "--ignore-not-found", "-o", "name"], namespaces];
        kubectl(&words.concat()).trim().is_empty().then_some(())
    });
}
