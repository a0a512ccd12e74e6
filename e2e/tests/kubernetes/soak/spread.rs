//! Proxies that have gathered on one node are spread again.

use std::time::Duration;

use vaultyard_e2e::kubernetes::{Kube, Machines, Undo};
use vaultyard_e2e::wait;

use crate::changes::drains::fails_no_request;

#[test]
fn proxies_are_spread_again_without_a_failed_request() {
    let machines = Machines::own();
    let cluster = Kube::patient();
    let cordons = ["node-b", "node-c"].map(|node| {
        machines.cordon(node);
        Undo::new(&machines, &["uncordon", node])
    });
    cluster.kubectl(&["delete", "pods", "--selector=app.kubernetes.io/component=proxy"]);
    cluster.wait_for("the single node is reported", |it| {
        it.conditions.iter().any(|it| it.message.contains("failure tolerance is 0"))
    });
    fails_no_request(&cluster, |cluster| {
        drop(cordons);
        wait("each node has one proxy", Duration::from_mins(8), || {
            let nodes = cluster.kubectl(&[
                "get",
                "pods",
                "--selector=app.kubernetes.io/component=proxy",
                "--sort-by=.spec.nodeName",
                "-o",
                "jsonpath={.items[*].spec.nodeName}",
            ]);
            (nodes == "node-a node-b node-c").then_some(())
        });
        cluster.wait_for("the condition is gone", |it| it.holds("ProxiesSpread").is_none());
    });
}
