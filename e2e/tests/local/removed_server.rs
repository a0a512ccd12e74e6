//! A HashiCorp Vault server that was removed from raft records that permanently.

use crate::vault::cluster_of;

pub(crate) fn a_server_that_reports_itself_removed_is_reported_and_reset() {
    let version = vaultyard_e2e::vault_version();
    let (mut cluster, _) = cluster_of(&version);
    let standby = cluster.standby();
    let line = format!(
        "eval \"$(vaultyard env)\"; vaultyard login > /dev/null 2>&1
        \"$VAULTYARD_STATE\"/binaries/{version}/vault operator raft remove-peer {standby}
        \"$VAULTYARD_STATE\"/binaries/{version}/vault operator raft list-peers; vaultyard why {standby}"
    );
    // A server that has just joined may send a second join request and become a member again.
    let _ = cluster.wait_for("reported", |home, _| {
        let said = home.shell(&line);
        said.stdout.contains("considers itself removed")
    });
    let status = cluster.wait_until_ready();
    assert!(status.servers.iter().all(|server| server.voter == Some(true)), "{status:#?}");
}
