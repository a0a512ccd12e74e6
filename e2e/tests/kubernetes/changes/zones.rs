//! A zone is removed, and its server rejoins with a new volume in another zone.

use std::collections::BTreeSet;

use vaultyard_e2e::Status;
use vaultyard_e2e::kubernetes::Kube;

use super::rollouts::declared;

fn zones(status: &Status) -> BTreeSet<String> {
    status.servers.iter().filter_map(|server| server.zone.clone()).collect()
}

pub(crate) fn a_server_in_a_removed_zone_rejoins_in_another() {
    let spec = |zones: &str| declared(&format!("zones: [{zones}], "));
    let cluster = Kube::declared_up(&spec("local-a, local-b"));
    let writing = cluster.start_writing();
    writing.wait_for(30);
    assert_eq!(
        zones(&cluster.wait_until_ready()),
        ["local-a", "local-b"].map(str::to_owned).into()
    );
    cluster.declare(&spec("local-a, local-c"));
    let _ = cluster.apply_within("1s", &["--yes"]);
    let moved = |status: &Status| {
        status.is_ready() && zones(status) == ["local-a", "local-c"].map(str::to_owned).into()
    };
    loop {
        let status = cluster.wait_for("unschedulable, or done", |status| {
            moved(status) || status.reason.contains("its pod cannot be scheduled")
        });
        if moved(&status) {
            break;
        }
        let waits = status
            .servers
            .iter()
            .find(|it| it.why.join(" ").contains("its pod cannot be scheduled"));
        let server = &waits.unwrap().name;
        let said = cluster.vaultyard(&["replace", server, "--yes", cluster.name()]);
        assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    }
    let leader = cluster.leader();
    let replaced = cluster.vaultyard(&["replace", &leader, "--yes", cluster.name()]);
    assert!(replaced.code == Some(0) && replaced.stderr.contains("handed over"), "{replaced:#?}");
    writing.wait_for(30);
    let journal = writing.stop();
    journal.expect_no_failure();
    assert_eq!(cluster.faults_of(&journal), []);
}
