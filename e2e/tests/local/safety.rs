//! No command loses data, deletes what belongs to another cluster, or locks people out.

mod lock_outs;
mod ownership;
pub(crate) mod rollback;
pub(crate) mod watchdog;

use vaultyard_e2e::{Home, Said};

/// Writes `vaultyard.yaml` for one server; `more` are further fields of its `spec`.
pub(crate) fn declare_one(home: &Home, more: &str) {
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
         spec: {{servers: {{replicas: 1}}, {more}}}\n"
    );
    let _ = home.write("vaultyard.yaml", &document);
}

/// Runs a shell command with the administrator's token.
fn as_administrator(home: &Home, line: &str) -> Said {
    home.shell(&format!("eval \"$(vaultyard env)\"; vaultyard login -q; {line}"))
}

/// Asserts that a command failed with a message that contains `words`.
#[track_caller]
fn assert_refused(said: &Said, words: &str) {
    assert!(said.code != Some(0) && said.stderr.contains(words), "{said:#?}");
}
