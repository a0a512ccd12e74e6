//! Installing without the `vaultyard` CLI: the Helm chart, and the manifest for kubectl.

use std::process::Command;

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE, another_digest, own_image, server_image};
use vaultyard_e2e::{Said, package, wait};
use vaultyard_testkit::parts;

const TIMEOUT: std::time::Duration = std::time::Duration::from_secs(170);

fn helm(cluster: &Kube, words: &[&str]) -> Said {
    let program = parts::path("helm", "helm/helm");
    let name = cluster.name();
    Said::from_command(Command::new(program).args(words).args(["--namespace", name]))
}

/// Returns only the repository, because the chart and the manifest contain the image digest.
fn repository() -> String {
    own_image().split('@').next().unwrap().to_owned()
}

#[track_caller]
fn no_account_keeps_administrator_permissions(cluster: &Kube, binding: &str) {
    assert_eq!(cluster.object(&["clusterrolebinding", binding]), None);
}

#[test]
fn helm_installs_changes_and_removes_a_cluster_and_its_data_stay() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    let (name, chart) = (cluster.name(), package(".tgz").display().to_string());
    let binding = format!("{name}-{name}-helm");
    let images = format!("image={},serverImage={}", repository(), server_image("openbao", "2.7.2"));
    let later = format!("image={}", another_digest(&own_image()));
    let install = |words: &[&str]| {
        let all = ["upgrade", "--install", name, &chart, "--create-namespace", "--set", &images];
        helm(&cluster, &[&all, words].concat())
    };

    let refused = install(&["--set", "servers.replica=1"]);
    assert_ne!(refused.code, Some(0), "{refused:#?}");
    let said = refused.stdout + &refused.stderr;
    assert!(said.contains("spec.servers.replica") && said.contains("replicas"), "{said}");
    no_account_keeps_administrator_permissions(&cluster, &binding);

    let one = ["--set", "servers.replicas=1"];
    let installed = install(&one);
    assert_eq!(installed.code, Some(0), "{installed:#?}\n{}", cluster.all_there_is());
    no_account_keeps_administrator_permissions(&cluster, &binding);
    let _ = cluster.wait_until_ready();
    let writing = cluster.start_writing();
    writing.wait_for(20);

    let changed =
        install(&[&one[..], &["--set", &later, "--set", "snapshots.interval=30m"]].concat());
    assert_eq!(changed.code, Some(0), "{changed:#?}\n{}", cluster.all_there_is());
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();

    let removed = helm(&cluster, &["uninstall", name]);
    assert_eq!(removed.code, Some(0), "{removed:#?}");
    let kept = "The servers' volumes, the unseal keys and the certificate authority are kept";
    assert!((removed.stdout.clone() + &removed.stderr).contains(kept), "{removed:#?}");
    assert_eq!(cluster.pods(), Some(Vec::new()));
    no_account_keeps_administrator_permissions(&cluster, &binding);

    let again = install(&one);
    assert_eq!(again.code, Some(0), "{again:#?}\n{}", cluster.all_there_is());
    assert_eq!(cluster.faults_of(&journal), []);
}

#[test]
fn one_manifest_installs_a_cluster_and_then_drops_its_permissions() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(SINGLE);
    let name = cluster.name();
    let manifest = std::fs::read_to_string(package("-install.yaml")).unwrap();
    let manifest = manifest
        .replace("REPOSITORY@", &format!("{}@", repository()))
        .replace("value: SERVERS", &format!("value: {}", server_image("openbao", "2.7.2")))
        .replace("{name: vault, namespace: vault}", &format!("{{name: {name}, namespace: {name}}}"))
        .replace("{replicas: 3}", "{replicas: 1}");
    let file = cluster.write("install.yaml", &manifest);
    let apply = || {
        let _ = cluster.kubectl_in("vaultyard-installer", &["apply", "-f", &file]);
        wait("the job is done and gone", TIMEOUT, || {
            let job = cluster.object_in("vaultyard-installer", &["job", "vaultyard"]);
            job.is_none().then_some(())
        });
        no_account_keeps_administrator_permissions(&cluster, "vaultyard-installer");
    };
    apply();
    let _ = cluster.wait_until_ready();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    apply();
    writing.wait_for(20);
    writing.stop().expect_no_failure();
    let words = ["delete", "--ignore-not-found", "-f", &file];
    let _ = cluster.kubectl_in("vaultyard-installer", &words);
    assert!(cluster.wait_until_ready().is_ready(), "the installer alone goes");
}
