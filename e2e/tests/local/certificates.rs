//! Certificates are renewed without interrupting clients.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;

use vaultyard_e2e::{Cluster, Home, Status};

/// Certificates are renewed after 20 s. Raft timeouts are long because other clusters share this machine.
const SHORT_LIVED: &str = "\
apiVersion: vaultyard.dev/v1alpha1
kind: VaultCluster
metadata: {name: vault}
spec:
  certificates: {servers: {privateCa: {lifetime: 30s}}}
  servers: {storage: {raft: {performanceMultiplier: 5}}}
";

fn serials(status: &Status) -> Vec<String> {
    let served = status.servers.iter().filter_map(|server| server.certificate.as_ref());
    served.map(|certificate| certificate.serial.clone()).collect()
}

#[test]
fn servers_serve_new_certificates_without_a_restart_or_a_failed_write() {
    let home = Home::new();
    let file = home.write("cluster.yaml", SHORT_LIVED).display().to_string();
    let mut cluster = Cluster::from_parts(home, &["-f", &file]);
    let before = serials(&cluster.wait_until_ready());
    assert_eq!(before.len(), 3);
    let mut processes = cluster.home().processes().servers();

    // Only the built-in cluster has this mount from the start.
    let mount = "eval \"$(vaultyard env)\"; vaultyard login; \
                 bao secrets enable -path=secret kv-v2";
    let _ = cluster.home().shell(mount).done();
    let writing = cluster.start_writing();
    writing.wait_for(20);
    cluster.wait_for("serving new certificates", |_, status| {
        assert_eq!(status.holds("CertificatesValid"), Some(true), "{status:#?}");
        let now = serials(status);
        now.len() == 3 && now.iter().all(|serial| !before.contains(serial)) && status.is_ready()
    });
    let journal = writing.stop();

    journal.expect_no_failure();
    let mut now = cluster.home().processes().servers();
    processes.sort_unstable();
    now.sort_unstable();
    assert_eq!(now, processes, "a server was restarted");
}

#[test]
fn a_ca_rotation_needs_no_restart_fails_no_write_and_keeps_old_snapshots_valid() {
    let mut cluster = Cluster::new();
    cluster.wait_until_ready();
    let home = cluster.home();
    let mut processes = home.processes().servers();
    let file = home.state().join("pki/ca/root.crt");
    let old = std::fs::read_to_string(&file).unwrap();
    let _ = home.shell("eval \"$(vaultyard env)\"; vaultyard login; bao kv put secret/early a=b");
    let early = home.run(&["snapshot", "take"]).done().trim().to_owned();
    let writing = cluster.start_writing();
    writing.wait_for(20);

    let rotate = ["certificates", "rotate-ca"];
    let said = cluster.home().run(&rotate).done();
    assert!(said.contains(&file.display().to_string()), "{said}");
    let both = std::fs::read_to_string(&file).unwrap();
    assert!(both.starts_with(&old) && both.len() > old.len());
    writing.stop().expect_no_failure();
    // These clients trust both CAs.
    let writing = cluster.start_writing();
    writing.wait_for(20);
    // An interrupted command can be repeated.
    let broken = cluster.home().shell("timeout 1 vaultyard certificates rotate-ca --finish");
    assert_eq!(broken.code, Some(124), "{broken:#?}");
    let finished = cluster.home().run(&["certificates", "rotate-ca", "--finish"]);
    assert_eq!(finished.code, Some(0), "{finished:#?}\n{}", cluster.up().said());
    let new = std::fs::read_to_string(&file).unwrap();
    assert!(both.ends_with(&new) && new.len() < both.len());
    writing.stop().expect_no_failure();
    let mut now = cluster.home().processes().servers();
    processes.sort_unstable();
    now.sort_unstable();
    assert_eq!(now, processes, "a server was restarted");

    // The snapshot's auth methods trust only the old CA.
    let _ = cluster.home().run(&["snapshot", "restore", &early, "--yes", "vault"]).done();
    let read = "eval \"$(vaultyard env)\"; vaultyard login; bao kv get -field=a secret/early";
    assert_eq!(cluster.home().shell(read).done().lines().last(), Some("b"));
}

/// Writes a new corporate intermediate CA to the files that the document names, and returns its root certificate.
fn company(home: &Home) -> String {
    let key = || rcgen::KeyPair::generate().unwrap();
    let authority = |name: &str| {
        let mut params = rcgen::CertificateParams::default();
        params.distinguished_name.push(rcgen::DnType::CommonName, name);
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        params
    };
    let (root, root_key, below) = (authority("root of the company"), key(), key());
    let issuer = rcgen::Issuer::from_params(&root, &root_key);
    let given = authority("authority for vaults").signed_by(&below, &issuer).unwrap();
    let _ = home.write("company.crt", &given.pem());
    let file = home.write("company.key", &below.serialize_pem());
    std::fs::set_permissions(file, Permissions::from_mode(0o600)).unwrap();
    root.self_signed(&root_key).unwrap().pem()
}

#[test]
fn a_company_ca_signs_the_certificates_and_is_replaced() {
    let home = Home::new();
    let root = company(&home);
    let folder = home.folder().display().to_string();
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  certificates: {{servers: {{existingCa: \
         {{certificate: {folder}/company.crt, key: {folder}/company.key}}}}}}\n",
    );
    let _ = home.write("vaultyard.yaml", &document);
    // A certificate that is not a CA is refused.
    let leaf = rcgen::generate_simple_self_signed(["a.test".to_owned()]).unwrap();
    let good = std::fs::read_to_string(home.folder().join("company.crt")).unwrap();
    let _ = home.write("company.crt", &leaf.cert.pem());
    let refused = home.run(&["up", "--detach"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    for words in ["cannot use the CA in ", "company.crt: "] {
        assert!(refused.stderr.contains(words), "{refused:#?}");
    }
    let _ = home.write("company.crt", &good);
    let mut cluster = Cluster::from_parts(home, &[]);
    let _ = cluster.wait_until_ready();
    // A client that trusts only the corporate root and uses OpenSSL, which requires the full chain.
    let sees = |cluster: &Cluster, root: &str| {
        let file = cluster.home().write("root.pem", root).display().to_string();
        let address = cluster.home().address();
        let ask = format!("curl -sS --cacert {file} https://{address}:8200/-/ready");
        cluster.home().shell(&ask).code == Some(0)
    };
    assert!(sees(&cluster, &root));
    let same = cluster.home().run(&["certificates", "rotate-ca"]);
    assert!(same.code == Some(1) && same.stderr.contains("already in use"), "{same:#?}");
    let next = company(cluster.home());
    let _ = cluster.home().run(&["certificates", "rotate-ca", "--finish"]).done();
    assert!(sees(&cluster, &next) && !sees(&cluster, &root));
}

#[test]
fn a_requested_ca_and_a_certificate_without_a_chain_are_checked_and_served() {
    let home = Home::new();
    let folder = home.folder().display().to_string();
    let files =
        |name: &str| format!("{{certificate: {folder}/{name}.crt, key: {folder}/{name}.key}}");
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  dns: {{zone: example.test}}\n  \
         certificates: {{servers: {{existingCa: {}}}, public: {{existing: {{files: {}}}}}}}\n",
        files("team"),
        files("tls"),
    );
    let _ = home.write("vaultyard.yaml", &document);
    let issue = "set -e; vaultyard certificates csr > team.crt
        new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365'
        $new -keyout root.key -out root.crt -subj /DC=test/DC=example/CN=root
        $new -keyout tls.key -out tls.crt -subj /CN=vault -CA root.crt -CAkey root.key \
          -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:vault.example.test
        chmod 644 tls.key";
    let _ = home.shell(issue).done();
    let refused = home.run(&["check", "--address", "auto"]);
    assert_eq!(refused.code, Some(2), "{refused:#?}");
    for words in
        ["team.crt: the file is a certificate signing request", "tls.key is world-readable"]
    {
        assert!(refused.stderr.contains(words), "{refused:#?}");
    }

    let sign = "set -e; chmod 600 tls.key; mv team.crt team.csr
        openssl x509 -req -in team.csr -CA root.crt -CAkey root.key -copy_extensions copy -days 365 -out team.crt
        rm root.key; vaultyard check --address auto";
    let _ = home.shell(sign).done();
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster
        .wait_for("served", |_, it| it.is_ready() && it.holds("PublicCertificate") == Some(true));
    let address = cluster.home().address();
    let connect = format!(
        "set -e; curl -sS --cacert root.crt https://{address}:8200/-/ready
         curl -sS --cacert root.crt --resolve vault.example.test:8200:{address} https://vault.example.test:8200/-/ready
         vaultyard login"
    );
    let _ = cluster.home().shell(&connect).done();
}
