//! The repositories that `init` writes for EKS, AKS and OpenShift, with emulators in place of the clouds.

use std::net::Ipv4Addr;

use vaultyard_e2e::block_on;
use vaultyard_e2e::kubernetes::{Aws, Azure, Kube, Machines};
use vaultyard_emulators::azure_identity::CLIENT;
use vaultyard_emulators::moto::{BUCKET, REGION};
use vaultyard_emulators::pebble::Pebble;

/// Runs `init` and edits its files with a sed script. Asserts that they pass `check` and `deliver --dry-run`, and that
/// production's key, key store and snapshot store work if they are in a cloud.
#[track_caller]
fn passes(flags: &str, environment: Vec<(String, String)>, edits: &str) {
    let services = if environment.is_empty() { 0 } else { 3 };
    let kube = Kube::declared("").with_environment(environment);
    let _ =
        kube.write("edits", &format!("{edits}\ns/namespace: vault/namespace: {}/", kube.name()));
    if flags.contains("aks") {
        kube.define_all_kinds();
    }
    let run = |line: &str| {
        kube.shell(&format!("unset VAULTYARD_TARGET; mkdir -p ~/vault; cd ~/vault; {line} 2>&1"))
            .done()
    };
    let images = "--image $VAULTYARD_IMAGE --server-image $VAULTYARD_SERVER_IMAGE";
    run(&format!(
        "vaultyard init --domain example.test {images} {flags}; sed -E -i -f ~/edits *.yaml"
    ));
    run("vaultyard check --environment acceptance");
    let checked = run("vaultyard check --environment production");
    assert_eq!(checked.matches("works with your credentials").count(), services, "{checked}");
    let planned = run("vaultyard deliver --dry-run");
    assert!(
        ["acceptance", "rehearsal", "production"].iter().all(|it| planned.contains(it)),
        "{planned}"
    );
}

#[test]
fn the_repository_for_eks_passes_a_dry_run() {
    let (_machines, aws) = (Machines::shared(), Aws::start());
    let flags = format!(
        "--platform eks --account 123456789012 --region {REGION} --hosted-zone /hostedzone/Z0"
    );
    let edits = format!(
        "s/bucket: /bucket: {BUCKET}, prefix: /
         s|alias/[a-z-]+|'{}'|
         s/hostedZoneId: Z0/visibility: private, hostedZoneId: {}/",
        aws.key(),
        aws.zone
    );
    passes(&flags, aws.environment(), &edits);
}

#[test]
fn the_repository_for_aks_passes_a_dry_run() {
    let (_machines, azure) = (Machines::shared(), Azure::start());
    let pebble = block_on(Pebble::credulous(Ipv4Addr::LOCALHOST.into()));
    let flags = format!(
        "--platform aks --subscription {CLIENT} --resource-group g --email ops@example.test"
    );
    let Azure { container, key, zone, .. } = &azure;
    let edits = format!(
        "s|account: [a-z0-9]+, container:|{container}, prefix:|
         s|vaultUrl: [^}}]+|{key}|
         /subscriptionId/,/zone:/d
         s|azureDns:|& {{{zone}}}|
         s|directory: .*|directory: {}|
         s/CLIENT_ID/{CLIENT}/",
        pebble.directory
    );
    passes(&flags, azure.environment(), &edits);
}

#[test]
fn the_repository_for_openshift_passes_a_dry_run() {
    let _machines = Machines::shared();
    passes("--platform openshift", Vec::new(), "");
}
