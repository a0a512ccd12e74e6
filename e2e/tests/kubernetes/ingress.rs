//! Requests through an Ingress. No ingress controller is available in the packages that tests use, so nginx stands in,
//! configured only from the objects in the cluster. Google's real load balancer is not tested.

use std::time::{Duration, Instant};

use vaultyard_e2e::journal::{self, Journal, Pace};
use vaultyard_e2e::kubernetes::{Front, Kube, Machines, NGINX_TIMEOUT, PATIENT};
use vaultyard_e2e::{Access, wait};

const PACE: Pace = Pace { writers: 4, every: Duration::from_millis(100) };
/// Timeout for servers to terminate.
const ENDED: Duration = Duration::from_secs(120);

/// The `spec` of a cluster behind an nginx Ingress, which holds requests for as long as nginx allows.
pub(crate) const OF_NGINX: &str = "  ingress:\n    className: nginx\n    proxy: {hold: 4m}\n";

/// Expects a cluster declared with [`PATIENT`] and [`OF_NGINX`], and leaves it with only the former.
pub(crate) fn requests_through_an_ingress_survive_leader_changes_and_nginx_timeouts(
    cluster: &Kube,
) {
    let front = cluster.front();
    let answer = front.unencrypted("/v1/sys/health");
    let elsewhere = format!("Location: https://{}/v1/sys/health", front.host());
    assert!(answer.starts_with("HTTP/1.1 308 ") && answer.contains(&elsewhere), "{answer}");

    let access = access(cluster, &front);
    journal::provide(&access);
    let writing = journal::start(&access, PACE);
    writing.wait_for(50);
    cluster.delete_pods(&[&cluster.leader()]);
    let _ = cluster.wait_until_ready();
    writing.wait_for(50);
    assert_whole(&access, &writing.stop());

    let journal = without_servers_for_longer_than_nginx_waits(cluster, &access);
    assert!(journal.longest_gap > NGINX_TIMEOUT, "{:?}", journal.longest_gap);
    assert_whole(&access, &journal);

    // Removing the Ingress from the document deletes it. Objects of other owners remain.
    let name = cluster.name();
    let dashboard = format!("{name}-dashboard");
    let _ = cluster.kubectl(&["create", "configmap", &dashboard]);
    cluster.declare(PATIENT);
    let said = cluster.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}");
    assert!(said.stderr.contains(&format!("deleted the Ingress {name}")), "{}", said.stderr);
    assert_eq!(cluster.object(&["ingress", name]), None);
    assert!(cluster.object(&["configmap", &dashboard]).is_some());
}

/// The controller may write GKE's Ingress, its related objects and Google's monitoring objects, and they route to the
/// proxies.
#[test]
fn google_resources_are_created_and_route_to_the_proxies() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(
        "  servers: {replicas: 1}\n  ingress: {className: gce}\n  \
         monitoring: {podMonitoring: {}, alerts: true, dashboard: true}\n",
    );
    cluster.define_all_kinds();
    let said = cluster.up(&[]);
    assert_eq!(said.code, Some(0), "{said:#?}\n{}", cluster.all_there_is());
    let front = cluster.front();
    let answer = front.check_health();
    assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
    let answer = front.unencrypted("/ui/");
    let elsewhere = format!("Location: https://{}/ui/", front.host());
    assert!(answer.starts_with("HTTP/1.1 308 ") && answer.contains(&elsewhere), "{answer}");

    let access = access(&cluster, &front);
    journal::provide(&access);
    let writing = journal::start(&access, PACE);
    writing.wait_for(50);
    assert_whole(&access, &writing.stop());

    let name = cluster.name();
    let operations = cluster.operations();
    for (namespace, kind, object) in [
        (name, "podmonitorings.monitoring.googleapis.com", name.to_owned()),
        (&operations, "podmonitorings.monitoring.googleapis.com", name.to_owned()),
        (name, "rules.monitoring.googleapis.com", name.to_owned()),
        (name, "configmaps", format!("{name}-dashboard")),
    ] {
        wait(&format!("there are {kind} in {namespace}"), ENDED, || {
            cluster.object_in(namespace, &[kind, &object])
        });
    }
}

/// Returns access through the host and root certificate that `env` prints.
#[track_caller]
fn access(cluster: &Kube, front: &Front) -> Access {
    let printed = cluster.vaultyard(&["env"]).done();
    let value = |name: &str| {
        let set = format!("export {name}=");
        let line = printed.lines().find_map(|line| line.strip_prefix(&set));
        line.unwrap_or_else(|| panic!("{name}: {printed}"))
    };
    assert_eq!(value("BAO_ADDR"), format!("https://{}", front.host()));
    let root = std::fs::read_to_string(value("BAO_CACERT")).unwrap();
    let token = cluster.vaultyard(&["login", "--print"]).done();
    front.access(&root, token.trim())
}

/// Asserts that every write was acknowledged and stored.
#[track_caller]
fn assert_whole(access: &Access, journal: &Journal) {
    journal.expect_no_failure();
    assert_eq!(journal.verdict(&journal::read_back(access, journal)), []);
}

/// Returns the journal of writes from when no server runs until they are back.
#[track_caller]
fn without_servers_for_longer_than_nginx_waits(cluster: &Kube, access: &Access) -> Journal {
    let (name, operations) = (cluster.name(), cluster.operations());
    let scale = |namespace: &str, what: &str, replicas: &str| {
        let _ = cluster.kubectl_in(namespace, &["scale", what, &format!("--replicas={replicas}")]);
    };
    let gone = |namespace: &str, part: &str| {
        let what = format!("no pod is left of {part}");
        wait(&what, ENDED, || cluster.pods_of(namespace, part).is_empty().then_some(()));
    };
    // Stop the controller first, or it would restore the servers.
    let controller = format!("deployment/{name}-cluster-controller");
    scale(&operations, &controller, "0");
    gone(&operations, "cluster-controller");
    scale(name, &format!("statefulset/{name}"), "0");
    gone(name, "server");
    let (writing, began) = (journal::start(access, PACE), Instant::now());
    wait("the default timeout of nginx has passed", NGINX_TIMEOUT * 2, || {
        (began.elapsed() > NGINX_TIMEOUT).then_some(())
    });
    scale(&operations, &controller, "2");
    let _ = cluster.wait_until_ready();
    writing.wait_for(50);
    writing.stop()
}
