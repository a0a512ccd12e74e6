//! Settings from a file and from a `VaultSettings` object, and drift.

use std::time::Duration;

use vaultyard_e2e::kubernetes::{Kube, Machines, SINGLE};
use vaultyard_e2e::{Said, wait};

/// Drift is found within a minute.
const DEADLINE: Duration = Duration::from_secs(150);

const SETTINGS: &str = "
apiVersion: vaultyard.dev/v1alpha1
kind: VaultSettings
metadata: {name: NAME}
spec:
  drift: enforce
  policies:
    shop: {secret/data/shop/*: [read]}
  engines:
    secret: {type: kv-v2}
  auth:
    kubernetes:
      type: kubernetes
      paths:
        config: {kubernetes_host: https://kubernetes.default.svc}
        role/shop:
          bound_service_account_names: [web]
          bound_service_account_namespaces: [NAME]
          token_policies: [shop]
    userpass:
      type: userpass
      paths:
        users/alice: {password: $(secret alice), token_policies: [shop]}
";

#[test]
fn settings_are_applied_from_a_file_and_an_object_and_drift_is_reverted() {
    let _machines = Machines::shared();
    let secrets = "  settingsSecrets: {alice: {secretKeyRef: {name: people, key: alice}}}\n";
    let cluster = Kube::declared_up(&format!("{SINGLE}{secrets}"));
    assert_eq!(cluster.wait_until_ready().holds("SettingsInSync"), None);
    let _ =
        cluster.kubectl(&["create", "secret", "generic", "people", "--from-literal=alice=s3same"]);
    let _ = cluster.kubectl(&["create", "serviceaccount", "web"]);
    let jwt = cluster.kubectl(&["create", "token", "web"]);
    let web_may = |path: &str| {
        let login =
            format!("bao write -field=token auth/kubernetes/login role=shop jwt={}", jwt.trim());
        last_line(bao(&cluster, &format!("bao token capabilities $({login}) {path}")))
    };
    let alice_logs_in =
        || bao(&cluster, "bao write auth/userpass/login/alice password=s3same").code == Some(0);

    let settings = SETTINGS.replace("NAME", cluster.name());
    let file = cluster.write("settings.yaml", &settings);
    let _ = cluster.vaultyard(&["settings", "apply", "--yes", "-f", &file]).done();
    assert_eq!(web_may("secret/data/shop/db"), "read");
    assert_eq!(web_may("secret/data/billing/db"), "deny");
    assert!(alice_logs_in());

    let message = apply_object(&cluster, &settings.replace("  engines:", "  engins:"), "Invalid");
    assert!(message.contains("engins"), "{message}");
    apply_object(&cluster, &settings.replace("[read]", "[read, update]"), "Applied");
    assert_eq!(web_may("secret/data/shop/db"), "read, update");

    let _ = cluster.kubectl(&["delete", "vaultsettings", cluster.name()]);
    let _ = bao(&cluster, "bao delete auth/userpass/users/alice").done();
    let status = wait("the drift is reverted", DEADLINE, || {
        let status = cluster.wait_until_ready();
        let reverted = status.conditions.iter().any(|it| it.message.contains("users/alice"));
        (reverted && status.holds("SettingsInSync") == Some(true)).then_some(status)
    });
    assert!(alice_logs_in(), "{status:#?}");
    assert_eq!(web_may("secret/data/shop/db"), "read, update");
}

/// Runs a shell line as the administrator.
fn bao(cluster: &Kube, line: &str) -> Said {
    let vaultyard = format!("vaultyard --namespace {}", cluster.name());
    cluster.shell(&format!("eval \"$({vaultyard} env)\"; {vaultyard} login; {line}"))
}

#[track_caller]
fn last_line(said: Said) -> String {
    said.done().lines().last().unwrap().to_owned()
}

/// Applies the object, waits until its `Ready` condition has this reason, and returns the message.
#[track_caller]
fn apply_object(cluster: &Kube, text: &str, reason: &str) -> String {
    let _ = cluster.kubectl(&["apply", "--server-side", "-f", &cluster.write("object.yaml", text)]);
    let ready = wait("the object is observed", DEADLINE, || {
        let object = cluster.object(&["vaultsettings", cluster.name()])?;
        let is_observed =
            object["status"]["observedGeneration"] == object["metadata"]["generation"];
        is_observed.then(|| object["status"]["conditions"][0].clone())
    });
    assert_eq!((&ready["type"], &ready["reason"]), (&"Ready".into(), &reason.into()), "{ready}");
    ready["message"].as_str().unwrap().to_owned()
}
