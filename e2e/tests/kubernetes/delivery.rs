//! Delivering releases from one cluster to the next.

mod emergencies;

use serde_json::{Value, json};
use vaultyard_e2e::kubernetes::{
    BRIDGE, Kube, Machines, SINGLE, SecondCluster, own_image, server_image,
};
use vaultyard_e2e::{Outside, Said, Team, wait, write_approvers};

/// The files of a pipeline, in the directory of its acceptance cluster.
pub(crate) struct Written {
    pub(crate) acceptance: Kube,
    pub(crate) production: Kube,
    pub(crate) folder: String,
}

impl Written {
    /// Creates a pipeline that requires approvals from Bob and Cy.
    pub(crate) fn new() -> Self {
        let (acceptance, production) = (Kube::declared(SINGLE), Kube::declared(SINGLE));
        let _ = acceptance
            .write("production.yaml", &format!("metadata: {{name: {}}}\n", production.name()));
        let approvers = write_approvers(&["bob", "cy"], |name, text| acceptance.write(name, text));
        let folder = approvers.replace("/approvers", "");
        Self { acceptance, production, folder }
    }

    /// Declares this server version, with one check.
    pub(crate) fn declare(&self, version: &str, mut check: Value) {
        let write = |file: &str, kind: &str, spec: Value| {
            let whole = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": kind, "metadata": {"name": "vault"}, "spec": spec});
            let _ = self.acceptance.write(file, &whole.to_string());
        };
        self.acceptance.declare(&format!("  servers: {{replicas: 1, version: {version}}}\n"));
        check["name"] = "the check".into();
        write("checks.yaml", "Verification", json!({"checks": [check]}));
        let spec = json!({
            "base": "cluster.yaml",
            "verification": "checks.yaml",
            "images": {"vaultyard": own_image(), "server": server_image("openbao", version)},
            "environments": [
                {"name": "acceptance"},
                {"name": "copy", "rehearses": "production", "after": ["acceptance"]},
                {"name": "production", "overlay": "production.yaml", "protected": true,
                 "approvals": {"required": 2, "approvers": "approvers"}},
            ],
        });
        write("pipeline.yaml", "Pipeline", spec);
    }

    pub(crate) fn vaultyard(&self, words: &str) -> Said {
        self.shell(&format!("$vaultyard {words}"))
    }

    /// Runs a shell line in the pipeline's directory, where `$vaultyard` uses the pipeline's state.
    pub(crate) fn shell(&self, line: &str) -> Said {
        let folder = &self.folder;
        self.acceptance.shell(&format!("cd {folder}; unset VAULTYARD_SERVER_IMAGE; vaultyard='vaultyard --state pipeline'; {line}"))
    }

    /// Runs `deliver` and asserts its exit code. Returns the release name and stderr.
    #[track_caller]
    pub(crate) fn deliver(&self, code: i32) -> (String, String) {
        let said = self.vaultyard("deliver --author ann@example.com --output json");
        assert_eq!(said.code, Some(code), "{}{}", said.stdout, said.stderr);
        let report: Value =
            serde_json::from_str(&said.stdout).unwrap_or_else(|_| panic!("{said:#?}"));
        (report["release"].as_str().unwrap().to_owned(), said.stderr)
    }

    #[track_caller]
    pub(crate) fn approve(&self, release: &str) {
        for key in ["bob", "cy"] {
            let _ = self.vaultyard(&format!("approve {release} --key {key} --reason seen")).done();
        }
    }
}

pub(crate) fn version(cluster: &Kube) -> String {
    let status = cluster.vaultyard(&["status", "--output", "json"]).done();
    let status: Value = serde_json::from_str(&status).unwrap();
    status["servers"][0]["version"].as_str().unwrap().to_owned()
}

/// Production predates the pipeline, and has an auth method and a secret that its copy must have too.
#[test]
fn a_version_change_is_rehearsed_and_approved_and_production_accepts_nothing_else() {
    let _machines = Machines::shared();
    let written = Written::new();
    let Written { acceptance, production, folder } = &written;
    production.declare("  servers: {replicas: 1, version: 2.7.1}\n");
    let _ = production.up(&["--server-image", &server_image("openbao", "2.7.1")]).done();
    let name = production.name();
    let set_up = format!(
        r#"eval "$(vaultyard env -n {name})"; vaultyard login -n {name}
           bao secrets enable -path=notes kv; bao write notes/hello name=world; bao read notes/hello
           bao auth enable jwt; echo 'path "auth/jwt/config" {{capabilities = ["update"]}}' | bao policy write smoke -
           bao auth enable kubernetes; bao write auth/kubernetes/config kubernetes_host=https://kubernetes.default.svc
           bao write auth/kubernetes/role/smoke bound_service_account_names=default bound_service_account_namespaces={name} policies=smoke
           umask 077; kubectl -n {name} create token default > {folder}/jwt
           kubectl -n {name} create secret generic user --from-literal=password=secret"#
    );
    let _ = production.shell(&set_up).done();
    let login = json!({"jwt": {"mount": "kubernetes", "role": "smoke", "tokenFile": format!("{folder}/jwt")}});
    let outside = Outside::at(BRIDGE.into(), 0);
    let egress = json!([{"ports": [{"port": outside.port()}]}]);
    // The copy gets this password too, although the Secret is only in production's namespace.
    let secrets = json!({"user": {"secretKeyRef": {"name": "user", "key": "password"}}});
    let userpass =
        json!({"type": "userpass", "paths": {"users/ann": {"password": "$(secret user)"}}});
    let settings = json!({"apiVersion": "vaultyard.dev/v1alpha1", "kind": "VaultSettings", "metadata": {"name": name},
        "spec": {"auth": {"userpass": userpass}}});
    let _ = acceptance.write("settings.yaml", &settings.to_string());
    let spec = json!({"kubernetes": {"egress": egress}, "settings": ["settings.yaml"], "settingsSecrets": secrets});
    let overlay = json!({"metadata": {"name": name}, "spec": spec});
    let _ = acceptance.write("production.yaml", &overlay.to_string());
    written.declare("2.7.2", json!({"environments": ["copy", "production"], "login": login, "request": outside.request()}));

    let (release, said) = written.deliver(5);
    assert!(said.contains("checks passed while copy changed"), "{said}");
    assert!(said.contains("copy: applied 2 changes to the settings"), "{said}");
    assert!(said.contains("1 of 1 reads in the audit log") && !outside.was_reached(), "{said}");
    assert_eq!(production.object(&["namespace", &format!("{name}-copy")]), None);
    assert_eq!([acceptance, production].map(version), ["2.7.2", "2.7.1"]);
    crate::ui::shows_a_waiting_release(&written);
    written.approve(&release);
    assert!(written.deliver(0).1.contains("production: applied 2 changes to the settings"));
    assert_eq!(version(production), "2.7.2");
    assert!(outside.was_reached(), "production does have that way");

    // Acceptance is not protected. It ignores a base document in the working directory, unless that is named.
    let by_hand = format!(
        "sed 's/replicas: 1/replicas: 3/' cluster.yaml > vaultyard.yaml; name={}
         vaultyard up -n $name; vaultyard apply -n $name --yes; kubectl -n $name get vaultcluster $name -o json
         vaultyard plan -n $name -f vaultyard.yaml --server-image {} --detailed-exitcode",
        acceptance.name(),
        server_image("openbao", "2.7.2")
    );
    let by_hand = written.shell(&by_hand);
    assert!(by_hand.code == Some(3) && by_hand.stdout.contains(r#""replicas": 1"#), "{by_hand:#?}");

    let changed = "  servers: {replicas: 1, version: 2.7.2}\n  snapshots: {retain: 3}\n";
    production.declare(changed);
    let rekey = || production.vaultyard(&["keys", "rekey", "--yes", name]);
    let open = production.vaultyard(&["snapshot", "open", "20200101T000000Z", "--", "true"]);
    for refused in
        [production.up(&[]), rekey(), open, production.vaultyard(&["destroy", "--yes", name])]
    {
        assert!(refused.code == Some(5) && refused.stderr.contains("protected"), "{refused:#?}");
    }

    // The unsealers and the controller reject requests that bypass the CLI.
    let asked = json!({"asked": jiff::Timestamp::now().to_string(), "do": "rekey"});
    let _ = production.kubectl(&[
        "annotate",
        "vaultcluster",
        name,
        &format!("vaultyard.dev/operation={asked}"),
    ]);
    let message = wait("the operation ends", std::time::Duration::from_secs(60), || {
        let operation = production.object(&["vaultcluster", name])?["status"]["operation"].take();
        operation["phase"].as_str().filter(|it| *it != "Running").map(|_| operation.to_string())
    });
    assert!(message.contains("no maintenance is approved"), "{message}");
    let patch = json!({"spec": {"snapshots": {"retain": 3}}}).to_string();
    let _ = production.kubectl(&["patch", "vaultcluster", name, "--type=merge", "-p", &patch]);
    let _ =
        production.wait_for("it is refused", |it| it.reason.contains("does not match its release"));

    written.approve("maintenance");
    let _ = written.vaultyard("maintenance production").done();
    let _ = (production.up(&[]).done(), rekey().done());
}

/// Both environments have the same namespace, each on its own API server.
pub(crate) fn two_people_and_a_ci_job_deliver_to_two_kubernetes_clusters() {
    let _machines = Machines::shared();
    let (second, kube) = (SecondCluster::start(), Kube::declared(SINGLE));
    let (name, kubeconfig) = (kube.name(), second.kubeconfig());
    let shell = &|line: &str| {
        let variables = format!(
            "unset VAULTYARD_TARGET VAULTYARD_IMAGE VAULTYARD_SERVER_IMAGE; export KUBECONFIG={kubeconfig}"
        );
        kube.shell(&format!("{variables}; mkdir -p ~/team; cd ~/team; {line}"))
    };
    let images = format!(
        r#"images: {{vaultyard: "{}", server: "{}"}},"#,
        own_image(),
        server_image("openbao", "2.7.2")
    );
    let [acceptance, production] =
        ["first", "second"].map(|it| format!("kubernetes: {{context: {it}, namespace: {name}}},"));
    let patch = json!({"spec": {"snapshots": {"retain": 1}}});
    let edit = format!(
        "kubectl --context second -n {name} patch vaultcluster {name} --type=merge -p '{patch}'"
    );
    let reboot = "vaultyard down --environment acceptance";
    Team { shell, name, fields: [&images, &acceptance, &production], edit: &edit, reboot }
        .first_month();

    let elsewhere =
        shell("cd ann; vaultyard --state ../state status --environment production --context first");
    assert!(
        elsewhere.code == Some(1) && elsewhere.stderr.contains("another cluster is in"),
        "{elsewhere:#?}"
    );
    let typo = shell(
        "cd ann; sed -i s/second/third/ pipeline.yaml; vaultyard --state ../state deliver --dry-run",
    );
    assert!(
        typo.code == Some(1) && typo.stderr.contains("cannot plan for production"),
        "{typo:#?}"
    );
}
