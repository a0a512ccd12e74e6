//! A protected environment loses its approvers' keys, and then its namespaces.

use super::*;

#[test]
fn production_stays_protected_through_lost_approver_keys_and_a_rebuild() {
    let _machines = Machines::shared();
    let written = Written::new();
    let (production, name) = (&written.production, written.production.name());
    let write = |file: &str, kind: &str, spec: Value| {
        let whole = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
        let _ = written.acceptance.write(file, &whole.to_string());
    };
    let declare = |mut environment: Value| {
        (environment["name"], environment["approvals"]) =
            (json!("production"), json!({"required": 2, "approvers": "approvers"}));
        let images = json!({"vaultyard": own_image(), "server": server_image("openbao", "2.7.2")});
        write(
            "pipeline.yaml",
            "Pipeline",
            json!({"base": "base.yaml", "images": images, "environments": [environment]}),
        );
    };
    let ship = || {
        written.approve(&written.deliver(5).0);
        written.deliver(0);
    };
    let run =
        |line: &str| written.shell(&format!(r#"vy="$vaultyard --environment production"; {line}"#));
    let is_protected =
        || run(&format!("$vy keys rekey --yes {name}")).stderr.contains("protected environment");
    let during_maintenance = |line: &str| {
        written.approve("maintenance");
        run(&format!(
            "$vaultyard maintenance production; {line}; $vaultyard maintenance production --end"
        ))
        .done();
        assert!(is_protected());
    };
    write(
        "base.yaml",
        "VaultCluster",
        json!({"servers": {"replicas": 1, "version": "2.7.2"}, "settings": ["settings.yaml"]}),
    );
    write("settings.yaml", "VaultSettings", json!({"engines": {"archive": {"type": "kv"}}}));
    declare(json!({}));
    ship();
    let snapshot = run("$vy snapshot take").done();
    write("settings.yaml", "VaultSettings", json!({"remove": ["engines/archive"]}));
    ship();

    // The object matches the release, but no plan covers deleting the restored engine.
    during_maintenance(&format!("$vy snapshot restore {} --yes {name}", snapshot.trim()));
    let object = run(&format!(
        "kubectl -n {name} apply -f settings.yaml; kubectl -n {name} wait vaultsettings/{name} --for=condition=Stalled --timeout=60s
         kubectl -n {name} get vaultsettings {name} -o json; kubectl -n {name} delete -f settings.yaml"
    ));
    assert!(object.done().contains("cannot change sys/mounts/archive"));

    run(&format!(
        r#"$vy seal --reason incident --yes {name}; rm -f bob* cy*
        for who in bob cy; do ssh-keygen -q -t ed25519 -N '' -f $who; echo "$who@example.com $(cat $who.pub)"; done > approvers
        $vaultyard reset-approvers production --reason lost --yes"#
    )).done();
    assert!(is_protected() && run("$vaultyard history").done().contains("approvers reset"));
    during_maintenance(&format!("$vy unseal --yes {name}"));

    let operations = format!("{name}-operations");
    run(&format!("kubectl -n {operations} get secret {name}-authority -o json > ca.json; kubectl delete namespace {operations}")).done();
    for command in ["$vy status 2>&1", "$vy login 2>&1", "$vy up 2>&1"] {
        let output = run(command);
        assert!(
            (output.code == Some(0)) == command.contains("status")
                && output.stdout.contains(&format!("{name}-authority")),
            "{output:#?}"
        );
    }
    run("kubectl create -f ca.json; $vy up").done();
    assert!(is_protected());

    let _ = production.kubectl(&["delete", "namespace", name, &operations]);
    let refused = run("$vy up");
    let id = refused.stderr.split("replacesCluster: \"").nth(1).and_then(|it| it.split('"').next());
    assert!(refused.code == Some(5) && id.is_some(), "{refused:#?}");
    declare(json!({"replacesCluster": id}));
    ship();
    assert!(is_protected());
}
