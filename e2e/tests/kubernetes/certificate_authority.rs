//! Rotating the private CA, and using an existing one.

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};

fn pods(cluster: &Kube) -> Vec<String> {
    let mut names = cluster.pods_of(cluster.name(), "server");
    names.extend(cluster.pods_of(cluster.name(), "proxy"));
    let restarts = |pod: &String| {
        let pod = cluster.pod(pod).unwrap();
        let containers = pod["status"]["containerStatuses"].as_array().unwrap().clone();
        let count = |it: &serde_json::Value| it["restartCount"].as_u64().unwrap();
        format!("{} {}", pod["metadata"]["uid"], containers.iter().map(count).sum::<u64>())
    };
    names.iter().map(restarts).collect()
}

#[test]
fn a_new_ca_is_rolled_out_without_a_restart_or_a_failed_request() {
    let _machines = Machines::shared();
    let cluster = Kube::patient();
    let before = pods(&cluster);
    assert_eq!(before.len(), 6, "{before:?}");
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let both = cluster.vaultyard(&["certificates", "rotate-ca"]);
    assert_eq!(both.code, Some(0), "{both:#?}\n{}", cluster.all_there_is());
    assert!(both.stdout.contains("ConfigMap"), "{both:#?}");
    writing.stop().expect_no_failure();

    // These clients trust both roots.
    let writing = cluster.start_writing();
    writing.wait_for(20);
    let done = cluster.vaultyard(&["certificates", "rotate-ca", "--finish"]);
    assert_eq!(done.code, Some(0), "{done:#?}\n{}", cluster.all_there_is());
    writing.wait_for(20);
    writing.stop().expect_no_failure();
    assert_eq!(pods(&cluster), before);
    let list = cluster.vaultyard(&["certificates"]).done();
    assert!(!list.contains("former") && !list.contains("next"), "{list}");
    let status = cluster.wait_until_ready();
    assert!(status.is_ready(), "{status:#?}");
}

pub(crate) fn a_company_ca_signs_the_certificates() {
    let _machines = Machines::shared();
    let cluster = Kube::declared(&format!(
        "{SINGLE}  certificates: {{servers: {{existingCa: {{certificate: /company.crt, key: /company.key}}}}}}\n"
    ));
    let key = rcgen::KeyPair::generate().unwrap();
    let mut company = rcgen::CertificateParams::default();
    company.distinguished_name.push(rcgen::DnType::CommonName, "company");
    company.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    let root = company.self_signed(&key).unwrap().pem();
    let files = [("company.crt", root.clone()), ("company.key", key.serialize_pem())];
    let files = files.map(|(name, pem)| format!("--from-file={}", cluster.write(name, &pem)));
    cluster.make_namespaces();
    let secret = format!("{}-provider-files", cluster.name());
    let words = ["create", "secret", "generic", &secret, &files[0], &files[1]];
    let _ = cluster.kubectl_in(&cluster.operations(), &words);
    let up = cluster.up(&[]);
    assert_eq!(up.code, Some(0), "{up:#?}\n{}", cluster.all_there_is());
    let login = "eval \"$(vaultyard --namespace $NAME env)\"; cat $VAULT_CACERT";
    let shown = cluster.shell(&login.replace("$NAME", cluster.name())).done();
    assert!(shown.contains(root.trim()), "{shown}");
}
