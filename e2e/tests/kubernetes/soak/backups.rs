//! The runbooks for a lost Kubernetes cluster and a lost CA.

use std::time::Duration;

use vaultyard_e2e::kubernetes::{BRIDGE, Kube, Machines, SecondCluster, own_image, server_image};
use vaultyard_e2e::wait;
use vaultyard_emulators::seaweedfs::{CREDENTIALS, SeaweedFs};

#[test]
fn a_protected_production_is_rebuilt_on_another_kubernetes_cluster_from_an_s3_compatible_store() {
    let _machines = Machines::shared();
    let store = tokio::runtime::Runtime::new().unwrap().block_on(SeaweedFs::start(BRIDGE.into()));
    let (second, kube) = (SecondCluster::start(), Kube::declared(""));
    let (namespace, SeaweedFs { bucket, ca, .. }) = (kube.name(), &store);
    kube.write("kubeconfig", &std::fs::read_to_string(second.kubeconfig()).unwrap());
    let run = |line: &str| {
        let output = kube.shell(&format!(
            r#"cd; export KUBECONFIG=~/kubeconfig VAULTYARD_AUTHOR=ann@example.com; vy="vaultyard --environment production"
               approve() {{ vaultyard approve $1 --key bob --reason test; }}
               ship() {{ approve $(vaultyard deliver | sed -n 's/^release //p'); vaultyard deliver; }}
               {line}"#));
        println!("$ {line}\n{}{}", output.stderr, output.stdout);
        output
    };
    let secret = format!("kubectl create namespace {namespace}
         kubectl -n {namespace} create secret generic vault-key-files --from-file .secrets/age-identity --from-file .secrets/s3-credentials");
    let (image, server) = (own_image(), server_image("openbao", "2.7.2"));
    run(&format!("rm -f vaultyard.yaml; ssh-keygen -q -t ed25519 -N '' -f bob
         vaultyard init --image {image} --server-image {server} --server-version 2.7.2 --approver bob@example.com=bob.pub --s3-bucket {bucket} --s3-ca {ca}
         sed -i 's/replicas: 3/replicas: 1/' production.yaml
         sed -i '/name: acceptance/,/after: .acceptance/d; s/after: .rehearsal./withoutRehearsal: test/; s/namespace: vault/namespace: {namespace}/' pipeline.yaml")).done();
    kube.write(".secrets/s3-credentials", CREDENTIALS);
    run(&format!("{secret}; $vy check --services; ship")).done();

    // The client keeps its first CA and token.
    let client = r#"eval "$($vy env)"; [ -f token ] || { cp $BAO_CACERT client.pem; $vy login --print > token; }
         BAO_CACERT=client.pem BAO_TOKEN=$(cat token) bao kv"#;
    run(&format!("{client} put secret/shop/a value=kept; $vy snapshot take > snapshot")).done();
    wait("nothing would be lost", Duration::from_mins(2), || {
        (run("$vy check --production").stdout.matches(" kept ").count() == 3).then_some(())
    });

    run(&format!("kubectl delete namespace {namespace} {namespace}-operations; rm -r .local/state; kubectl config use-context second; {secret}")).done();
    let refused = run("vaultyard deliver").stderr;
    let id =
        refused.split("replacesCluster: \"").nth(1).and_then(|it| it.split('"').next()).unwrap();
    assert_eq!(
        run(&format!("echo '    replacesCluster: \"{id}\"' >> pipeline.yaml; ship")).code,
        Some(1)
    );
    run("approve maintenance; vaultyard maintenance production
         $vy keys adopt --yes vault; $vy certificates restore-ca --yes vault; $vy snapshot restore $(cat snapshot) --yes vault
         vaultyard maintenance production --end; vaultyard deliver").done();
    assert_eq!(run(&format!("{client} get -field=value secret/shop/a")).done(), "kept");
    assert!(run("$vy keys rekey --yes vault").stderr.contains("protected environment"));
}

#[test]
fn a_lost_ca_is_restored_or_replaced_in_place_and_a_downloaded_snapshot_is_restored() {
    let _machines = Machines::shared();
    let cluster = Kube::declared_up("  certificates: {backup: true}\n");
    let (name, operations) = (cluster.name(), cluster.operations());
    let run = |line: &str| cluster.shell(&format!(r#"cd; vy="vaultyard -n {name}"; {line}"#));
    let lose = format!(
        "kubectl -n {operations} annotate secret {name}-authority vaultyard.dev/may-be-deleted=true
         kubectl -n {operations} delete secret {name}-authority"
    );
    let mount =
        r#"eval "$($vy env)"; BAO_TOKEN=$($vy login --print) bao secrets enable -path=later kv"#;
    run(&format!("it=$($vy snapshot take); $vy snapshot download $it file; $vy snapshot delete $it --yes {name}")).done();
    run(mount).done();
    cluster.wait_for("the CA is backed up", |it| it.holds("CaBackedUp") == Some(true));

    let root = || cluster.kubectl(&["get", "secret", "-o", r"jsonpath={.items[*].data.ca\.crt}"]);
    let (first, restore) = (root(), format!("$vy certificates restore-ca --yes {name}"));
    assert_eq!(run(&format!("{restore} --new")).code, Some(5));
    assert!(
        run(&format!("{lose}; {restore} 2>&1")).done().contains("keep running") && root() == first
    );
    run(&format!("{lose}; {restore} --new")).done();
    assert_ne!(root(), first);

    run(&format!("$vy snapshot restore file --yes {name}")).done();
    // This mount succeeds only if the restore has removed the first one.
    run(mount).done();
}
