//! Certificates that Vaultyard cannot renew are reported before they expire.

use vaultyard_e2e::{Cluster, Home};

/// Returns the commands that write `NAME.crt` and `NAME.key`, valid for this many days.
fn issue(name: &str, days: u32, extensions: &str) -> String {
    format!(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -out {name}.crt \
         -subj /CN={name} -days {days} {extensions}; chmod 600 {name}.key"
    )
}

#[test]
fn a_supplied_ca_and_certificate_that_expire_in_two_days_are_reported() {
    let home = Home::new();
    let leaf = "-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:vault.example.test";
    let _ = home.shell(&issue("team", 2, "-addext keyUsage=critical,keyCertSign")).done();
    let _ = home.shell(&issue("tls", 2, leaf)).done();
    let folder = home.folder().display().to_string();
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  dns: {{zone: example.test}}\n  certificates:\n    \
         servers: {{existingCa: {{certificate: {folder}/team.crt, key: {folder}/team.key}}}}\n    \
         public: {{existing: {{files: {{certificate: {folder}/tls.crt, key: {folder}/tls.key}}}}}}\n",
    );
    let _ = home.write("vaultyard.yaml", &document);
    let checked = home.run(&["check", "--production"]).stdout;
    assert!(checked.contains("existingCa") && checked.contains("public"), "{checked}");

    let checked = home.run(&["check", "--address", "auto"]).done();
    assert!(checked.contains("expires at"), "{checked}");

    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("warned", |_, status| status.holds("CertificatesValid") == Some(false));
    let home = cluster.home();
    for text in [home.run(&["status"]).done(), home.run(&["check", "--production"]).stdout] {
        assert!(text.contains("certificates rotate-ca") && text.contains("public"), "{text}");
    }
    let metrics = home.shell(&format!("curl -sS http://{}:8202/metrics", home.address())).done();
    let now = jiff::Timestamp::now().as_second();
    let hours_until = |metric: &str, name: &str| {
        let series =
            format!("vaultyard_certificate_{metric}_timestamp_seconds{{certificate=\"{name}\"}} ");
        let value = metrics.lines().find_map(|line| line.strip_prefix(&series));
        (value.unwrap_or_else(|| panic!("{series}: {metrics}")).parse::<i64>().unwrap() - now)
            / 3600
    };
    for (name, warns) in [
        ("ca", true),
        ("servers-ca", true),
        ("clients-ca", true),
        ("public", true),
        ("vault-0", false),
        ("proxy", false),
        ("vaultyard", false),
        ("vaultyard-administrator", false),
    ] {
        assert_eq!(
            (hours_until("expiry", name), hours_until("warning", name) < 0),
            (47, warns),
            "{name}"
        );
    }

    let _ = home.shell(&issue("tls", 90, leaf)).done();
    cluster.wait_for("the renewal is noticed", |_, status| {
        let mut conditions = status.conditions.iter();
        conditions.any(|it| it.kind == "CertificatesValid" && !it.message.contains("public"))
    });
}
