//! Audit devices, on a cluster that starts while its collector is down.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::{Cluster, Collector, Home, journal, wait};

fn declare(home: &Home, audit: &str) {
    let head = "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}";
    home.write("vaultyard.yaml", &format!("{head}\nspec:\n  audit: {{{audit}}}\n"));
}

#[test]
fn entries_reach_every_device_and_no_request_depends_on_one() {
    let [socket, syslog, http] = [(); 3].map(|()| Collector::at(Ipv4Addr::LOCALHOST));
    let home = Home::new();
    declare(&home, &format!("socket: {{address: 'tcp://{}'}}", socket.address));
    let mut cluster = Cluster::from_parts(home, &[]);
    let access = cluster.access();
    journal::provide(&access);
    journal::write_once(&access, "during-the-outage", "plain-value");
    cluster
        .wait_for("reported", |_, it| it.is_ready() && it.holds("AuditDelivered") == Some(false));
    let status = cluster.home().run(&["status"]).done();
    assert!(
        status.contains(&format!("(tcp://{}): Connection refused", socket.address)),
        "{status}"
    );

    // The backlog of a server is delivered even if it is no longer the leader.
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));
    let (servers, writing) = (cluster.home().processes().servers(), cluster.start_writing());
    socket.start();
    assert!(!socket.wait_for("during-the-outage").contains("plain-value"));
    cluster.wait_for("delivered", |_, it| it.holds("AuditDelivered") == Some(true));

    syslog.start();
    http.start();
    let token = cluster.home().write("token", "Bearer for-the-collector\n");
    let devices = format!(
        "file: {{maxSize: 1Mi}}, stdout: {{}}, syslog: {{address: 'tcp://{}', facility: local1}}, \
         http: {{url: 'http://{}/in', headers: {{Authorization: {{file: {}}}}}}}",
        syslog.address,
        http.address,
        token.display()
    );
    declare(cluster.home(), &devices);
    let plan = cluster.home().run(&["plan"]).done();
    assert!(plan.contains("- spec.audit.socket"), "{plan}");
    let _ = cluster.home().run(&["apply", "--yes"]).done();
    journal::write_once(&access, "after-the-change", "plain-value");
    assert!(syslog.wait_for("after-the-change").starts_with("<142>1 20"));
    assert!(
        http.wait_for("after-the-change").contains("authorization: Bearer for-the-collector\r\n")
    );
    let printed = || cluster.up().said().contains("after-the-change").then_some(());
    wait("the entry is printed", Duration::from_secs(30), printed);

    let merged = cluster.home().run(&["logs", "--audit", "--tail", "1000000"]).done();
    let entries = merged.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let writers: BTreeSet<_> =
        entries.map(|it| it["server"].as_str().unwrap().to_owned()).collect();
    assert!(writers.contains(&leader) && writers.contains(&cluster.leader()), "{writers:?}");
    assert!(merged.find("during-the-outage").unwrap() < merged.find("after-the-change").unwrap());

    let objects = |cluster: &Cluster| {
        cluster
            .home()
            .run(&["check", "--production"])
            .stdout
            .contains("audit log stays on the volume")
    };
    assert!(!objects(&cluster));
    declare(cluster.home(), "");
    let _ = cluster.home().run(&["apply", "--yes"]).done();
    cluster.wait_for("removed", |_, it| it.holds("AuditDelivered").is_none());
    assert!(objects(&cluster));
    writing.stop().expect_no_failure();
    assert_eq!(cluster.home().processes().servers(), servers);
}
