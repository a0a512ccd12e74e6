//! The pages of the web console. `local/ui.rs` tests them in a browser.

use std::process::Command;

use vaultyard_e2e::kubernetes::Kube;
use vaultyard_e2e::{Console, binary};

use crate::delivery::Written;

pub(crate) fn shows_proxies_and_servers_by_zone(cluster: &Kube) {
    let console = Console::start(cluster.command(&binary(), &[]), &[]);
    let (page, proxy) = (console.pages(), format!("{}-proxy-", cluster.name()));
    let shown =
        page("/", &["<span>Yes</span>", "<span>1 server</span>", "<span>Readable</span>", &proxy]);
    let zones = Vec::from_iter(shown.split(r#"class="zone""#).skip(1));
    assert!(
        zones.len() == 3 && zones.iter().all(|zone| zone.contains("<span>Unsealed</span>")),
        "{shown}"
    );
    assert_eq!(zones.concat().matches(&proxy).count(), shown.matches(&proxy).count(), "{shown}");
    page("/access?q=sys/*", &["Who can use this path"]);
}

/// Expects the first release, an upgrade that waits for two approvals.
pub(crate) fn shows_a_waiting_release(written: &Written) {
    let mut vaultyard = Command::new(binary());
    vaultyard.current_dir(&written.folder).args(["--state", "pipeline"]);
    let console = Console::start(vaultyard, &[]);
    let page = console.pages();
    page("/", &["0 of 2 approvals", "<span>Not deployed</span>", "<span>2.7.2</span>"]);
    page(
        "/releases",
        &[
            "<span>Rehearsed</span>",
            "requests wait while the only server restarts",
            "Approve for production",
        ],
    );
}
