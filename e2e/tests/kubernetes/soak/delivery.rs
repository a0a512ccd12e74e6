//! Releases that fail or are killed, and a pipeline that runs unattended.

use std::process::Command;
use std::time::Duration;

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{BRIDGE, Machines, OtherCluster, image, own_image, server_image};
use vaultyard_e2e::{Outside, package, wait};
use vaultyard_emulators::port::reserve;

use crate::delivery::{Written, version};
use crate::key_stores::hand_in;

/// Returns a check that expects `status` for a request without a token. The real status is 403.
fn expects(status: u16, environment: &str) -> Value {
    json!({"environments": [environment], "inRehearsal": false, "request": {"path": "sys/mounts", "expect": {"status": status}}})
}

#[test]
fn a_rehearsal_stops_one_release_and_production_takes_another_one_back() {
    let _machines = Machines::shared();
    let written = Written::new();
    // The servers of the copy must still reach each other.
    let three = json!({"metadata": {"name": written.production.name()}, "spec": {"servers": {"replicas": 3}}});
    let _ = written.acceptance.write("production.yaml", &three.to_string());
    written.declare("2.7.1", expects(403, "production"));
    written.approve(&written.deliver(5).0);
    let (good, _) = written.deliver(0);

    written.declare("2.7.1", expects(404, "copy"));
    let (_, said) = written.deliver(1);
    assert!(said.contains("in copy: the check") && said.contains("copy is destroyed"), "{said}");

    written.declare("2.7.2", expects(404, "production"));
    written.approve(&written.deliver(5).0);
    let (_, said) = written.deliver(1);
    assert!(said.contains(&format!("production is rolled back to {good}")), "{said}");
    assert_eq!(version(&written.production), "2.7.1");
}

/// The database listens on the API server's address, at the port that the unsealer needs for the API server.
#[test]
fn where_policies_are_enforced_a_copy_reaches_the_seal_and_not_the_database_of_production() {
    let machines = Machines::own();
    let _enforced = machines.enforce_policies();
    let written = Written::new();
    let Written { production, folder, .. } = &written;
    let name = production.name();
    let other = OtherCluster::start();
    let seal = json!({"transit": {"address": other.address(), "keyName": "unseal", "tokenFile": "/token", "tlsCaCert": "/ca.pem"}});
    let three =
        json!({"metadata": {"name": name}, "spec": {"servers": {"replicas": 3}, "seal": seal}});
    let _ = written.acceptance.write("production.yaml", &three.to_string());
    production.declare(&format!("  servers: {{replicas: 3, version: 2.7.1}}\n  seal: {seal}\n"));
    production.make_namespaces();
    hand_in(production, &format!("{name}-key-files"), &[&other.authority(), &other.token()]);
    let _ = production.up(&["--server-image", &server_image("openbao", "2.7.1")]).done();
    let set_up = format!(
        r#"eval "$(vaultyard env -n {name})"; vaultyard login -n {name}
           bao secrets enable database; echo 'path "database/*" {{capabilities = ["create"]}}' | bao policy write smoke -
           umask 077; bao token create -orphan -policy=smoke -field=token > {folder}/token"#
    );
    let _ = production.shell(&set_up).done();
    let (outside, login) =
        (Outside::at(BRIDGE.into(), 443), json!({"tokenFile": format!("{folder}/token")}));
    let request = outside.request_without_http();
    written.declare(
        "2.7.2",
        json!({"environments": ["copy", "production"], "login": login, "request": request}),
    );

    let (release, said) = written.deliver(5);
    assert!(said.contains("was rehearsed") && !outside.was_reached(), "{said}");
    written.approve(&release);
    written.deliver(0);
    assert!(outside.was_reached(), "production does have that way");
}

#[test]
fn a_delivery_that_dies_at_each_step_applies_nothing_twice_and_leaves_no_copy() {
    const DELIVER: &str = "$vaultyard deliver --author ann@example.com";
    let _machines = Machines::shared();
    let written = Written::new();
    let dies_at = |environment: &str, events: &[&str]| {
        for point in events
            .iter()
            .flat_map(|it| ["before", "after"].map(|when| format!("{environment}/{it}/{when}")))
        {
            let died = written.shell(&format!("VAULTYARD_FAULT=delivery/{point} exec {DELIVER}"));
            assert_eq!(died.code, None, "{point}: {died:#?}");
        }
    };
    written.declare("2.7.1", expects(403, "production"));
    written.approve(&written.deliver(5).0);
    written.deliver(0);

    let (steps, copy) = (
        ["accepted", "began", "applied", "verified"],
        format!("{}-copy", written.production.name()),
    );
    written.declare("2.7.2", expects(403, "production"));
    dies_at("acceptance", &steps);
    dies_at("copy", &["began"]);
    // Kill `deliver` and its child command while the copy has keys but no data.
    let has_a_pod = format!("kubectl -n {copy} get pod {}", written.production.server(0));
    let _ = written
        .shell(&format!(
            "setsid {DELIVER} & until {has_a_pod} || ! kill -0 $!; do sleep 0.2; done; kill -9 -$!"
        ))
        .done();
    dies_at("copy", &["rehearsed", "destroyed"]);
    written.approve(&written.deliver(5).0);
    dies_at("production", &steps);
    written.deliver(0);

    assert_eq!(written.vaultyard("history --output json").done().matches("\"applied\"").count(), 4);
    assert_eq!(written.production.object(&["namespace", &copy]), None);
    assert_eq!(version(&written.production), "2.7.2");
}

/// Uses the release's manifest, with only the permissions in docs/pipelines.md.
#[test]
fn a_commit_becomes_a_release_in_acceptance() {
    let _machines = Machines::shared();
    let written = Written::new();
    let Written { acceptance, production, folder } = &written;
    let commit = |version| {
        written.declare(version, expects(403, "acceptance"));
        let git = "git -c user.name=Ann -c user.email=ann@example.com";
        let line = format!(
            "cd {folder}; git init -qb main; git add *.yaml approvers; {git} commit -qm {version}"
        );
        let _ = acceptance.shell(&line).done();
    };
    commit("2.7.1");
    let port = reserve(BRIDGE).port();
    let mut git = Command::new("timeout");
    git.args([
        "900",
        "git",
        "daemon",
        "--export-all",
        &format!("--listen={BRIDGE}"),
        &format!("--port={port}"),
    ]);
    let mut git = git.arg(folder).spawn().unwrap();

    let home = format!("{}-pipeline", acceptance.name());
    let copy = format!("{}-copy", production.name());
    for (cluster, namespace) in
        [(acceptance, acceptance.name()), (production, production.name()), (production, &copy)]
    {
        let prepare = format!(
            "vaultyard render --definition | kubectl apply --server-side --force-conflicts -f -
             vaultyard render --prerequisites kubernetes -f {} -n {namespace} | kubectl apply --server-side -f -
             for it in {namespace} {namespace}-operations; do
                 kubectl -n $it create rolebinding pipeline --clusterrole=admin --serviceaccount={home}:vaultyard
             done",
            cluster.document()
        );
        let _ = cluster.shell(&prepare).done();
    }
    let may_look = format!(
        "kubectl create role {home} --verb=get,list --resource=services,endpointslices -n default
         kubectl create rolebinding {home} --role={home} --serviceaccount={home}:vaultyard -n default"
    );
    let manifest = std::fs::read_to_string(package("-pipeline.yaml"))
        .unwrap()
        .replace("vaultyard-pipeline", &home)
        .replace("REPOSITORY", own_image().split('@').next().unwrap())
        .replace("GIT_IMAGE", &image("git"))
        .replace("GIT_URL", &format!("\"git://{BRIDGE}:{port}{folder}\""));
    let _ = acceptance
        .kubectl_in(&home, &["apply", "-f", &acceptance.write("manifest.yml", &manifest)]);
    let log = || acceptance.shell(&format!("kubectl -n {home} logs deployment/vaultyard")).stdout;
    let has_said = |words: &str, times: usize| {
        wait(words, Duration::from_secs(300), || {
            let log = log();
            let blocked = [
                "waits for an operator",
                "waits for manual promotion",
                "until an operator resumes",
                "your missing permissions",
            ];
            assert!(!blocked.iter().any(|text| log.contains(text)), "{log}");
            (log.matches(words).count() >= times).then_some(())
        });
    };
    has_said("waits for approvals: 2 of 2 missing", 1);
    assert_eq!(log().matches("leaves HTTPS open").count(), 1, "{}", log());
    let _ = acceptance.shell(&may_look).done();
    commit("2.7.2");
    has_said("waits for approvals: 2 of 2 missing", 2);
    assert_eq!(log().matches("leaves HTTPS open").count(), 1, "{}", log());
    assert_eq!(version(acceptance), "2.7.2");
    let left =
        production.kubectl_in(&copy, &["get", "secrets,persistentvolumeclaims,pods", "-o", "name"]);
    assert_eq!(left, "");
    let _ = acceptance
        .shell(&format!(
            "kill {}; kubectl -n default delete role,rolebinding {home}
             kubectl delete namespace --wait=false {home} {copy} {copy}-operations",
            git.id()
        ))
        .done();
    git.wait().unwrap();
}
