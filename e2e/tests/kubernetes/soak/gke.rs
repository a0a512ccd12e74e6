//! The reference architecture: the commands of `docs/gke.md`, with other endpoints and another ingress class.

use std::time::Duration;

use serde_json::Value;
use vaultyard_e2e::journal::{self, Pace};
use vaultyard_e2e::kubernetes::{
    Cloud, Kube, Machines, Traefik, Undo, own_image, server_image, with, with_attestation,
};
use vaultyard_e2e::{Access, Said, wait};

use crate::images::{write_advisory, write_advisory_of_crates};

const TUTORIAL: &str = include_str!("../../../../docs/gke.md");
const HOST: &str = "vault.example.test";
const BUCKETS: [&str; 4] = [
    "my-project-vault-releases",
    "my-project-vault-acceptance-keys",
    "my-project-vault-production-keys",
    "my-project-vault-production-snapshots",
];
const KEYS: [&str; 2] = [
    "projects/my-project/locations/europe-west1/keyRings/vault/cryptoKeys/acceptance",
    "projects/my-project/locations/europe-west1/keyRings/vault/cryptoKeys/production",
];

/// A terminal in the user's repository, whose resolver is the zone's name server.
struct Terminal {
    kube: Kube,
    /// The endpoints in the tutorial and in the files of `init`, and their replacements.
    endpoints: Vec<(&'static str, String)>,
}

impl Terminal {
    fn new(cloud: &Cloud) -> Self {
        let kube = Kube::declared("").with_environment(cloud.environment());
        let _ = kube.write("resolv.conf", &format!("nameserver {}\n", cloud.name_server));
        let _ = kube.write(".gitconfig", "[user]\nname = Ann\nemail = ann@example.test\n");
        let unset =
            "unset VAULTYARD_TARGET VAULTYARD_IMAGE VAULTYARD_SERVER_IMAGE XDG_CACHE_HOME\n";
        let _ = kube.write("variables", unset);

        let image = with(&own_image(), &cloud.for_image());
        let registry = image.split('/').next().unwrap();
        let official = |version| with_attestation(&server_image("openbao", version));
        let advisories = [write_advisory(&kube, "2.7.0"), write_advisory_of_crates(&kube)];
        let import = advisories.map(|file| format!("vaultyard images advisories import {file}"));
        let root = String::from_utf8(cloud.pebble.root()).unwrap();
        let endpoints = vec![
            ("2.7.3", "2.7.2".to_owned()),
            ("example.com", "example.test".to_owned()),
            ("example-com", "everybody".to_owned()),
            ("className: gce", "className: traefik".to_owned()),
            ("https://acme-v02.api.letsencrypt.org/directory", cloud.pebble.directory.clone()),
            ("  certificates:\n", format!("  certificates:\n    caBundle: {root:?}\n")),
            ("europe-west1-docker.pkg.dev", registry.to_owned()),
            ("ghcr.io/openbao/openbao:2.7.1", official("2.7.1")),
            ("ghcr.io/openbao/openbao:2.7.2", official("2.7.2")),
            ("images mirror", format!("images mirror --plain-http {registry}")),
            ("check --services", format!("check --services --plain-http {registry}")),
            ("vaultyard deliver", format!("vaultyard deliver --plain-http {registry}")),
            ("vaultyard images advisories update", import.join(" && ")),
            ("oci:vaultyard-0.1.0-image.tar", image),
        ];
        Self { kube, endpoints }
    }

    fn with_endpoints(&self, text: &str) -> String {
        self.endpoints.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
    }

    /// Runs a line. Exported variables last until the next one.
    fn run(&self, line: &str) -> Said {
        let script = format!(
            "mount --bind ~/resolv.conf /etc/resolv.conf; mkdir -p ~/vault; cd ~/vault; . ~/variables\n\
             {line}\nexport -p >> ~/variables"
        );
        self.kube.shell(&format!("unshare --mount sh -e {}", self.kube.write("line", &script)))
    }

    /// Runs the commands of a section of the tutorial, except those that create cloud resources.
    #[track_caller]
    fn follow(&self, heading: &str) {
        let section = TUTORIAL.split("\n## ").find(|it| it.starts_with(heading)).unwrap();
        let blocks = section.split("```sh\n").skip(1).filter_map(|it| it.split("```").next());
        let is_ours = |line: &&str| !line.starts_with("gcloud ") && !line.starts_with("tofu ");
        let lines: Vec<_> = blocks.flat_map(str::lines).filter(is_ours).collect();
        assert!(!lines.is_empty(), "{heading}");
        for line in lines {
            let said = self.run(&self.with_endpoints(line));
            println!("$ {line}\n{}{}", said.stderr, said.stdout);
            assert_eq!(said.code, Some(0), "{line}");
        }
    }

    fn condition(&self, kind: &str) -> Value {
        let status = self.run("vaultyard status --environment production --output json").stdout;
        let status: Value = serde_json::from_str(&status).unwrap();
        status["conditions"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["type"] == kind)
            .unwrap()
            .clone()
    }
}

#[test]
fn the_gke_tutorial_delivers_an_upgrade_without_a_failed_request() {
    let machines = Machines::own();
    let _enforced = machines.enforce_policies();
    let _ttl = machines.cache_names_like_gke();
    let cloud = Cloud::start("my-project", &BUCKETS, &KEYS);
    let terminal = Terminal::new(&cloud);
    let traefik = Traefik::start(&terminal.kube);
    let namespaces = ["vault", "vault-acceptance", "vault-rehearsal"];
    let _namespaces = namespaces.map(|name| {
        let operations = format!("{name}-operations");
        Undo::new(&machines, &["delete", "namespace", "--ignore-not-found", &operations, name])
    });

    terminal.follow("1.");
    let document = terminal.with_endpoints(&terminal.run("cat vaultyard.yaml").done());
    let _ = terminal.kube.write("vault/vaultyard.yaml", &document);
    let _ = terminal.run("git commit -am 'Use the test endpoints'").done();
    ["2.", "3."].into_iter().for_each(|section| terminal.follow(section));
    let denied = terminal
        .run(&terminal.with_endpoints("vaultyard check --services --environment production"));
    for role in ["roles/storage.", "roles/cloudkms.cryptoKeyEncrypterDecrypter", "roles/dns.admin"]
    {
        assert!(denied.code == Some(1) && denied.stdout.contains(role), "{denied:#?}");
    }
    cloud.iam.apply(&terminal.run("cat prerequisites.tf").done());
    terminal.follow("4.");

    // Unlike `bao`, curl does not also trust the system's CAs.
    let client = "eval \"$(vaultyard env --environment production)\"
                  curl -sSf --cacert \"$BAO_CACERT\" --capath /nonexistent \"$BAO_ADDR/v1/sys/health\"";
    assert!(terminal.run(client).done().contains("\"2.7.1\""));
    let plain = format!("curl -s -o /dev/null -w '%{{http_code}}' http://{HOST}/v1/sys/health");
    assert_eq!(terminal.run(&plain).done(), "404");

    let address = terminal.run(&format!("dig +short {HOST}")).done();
    assert_eq!(address.trim(), traefik.address.to_string());
    let token = terminal.run("vaultyard login --environment production --print").done();
    let access =
        Access::named((traefik.address, 443).into(), HOST, &cloud.pebble.root(), token.trim());
    journal::provide(&access);
    let writing = journal::start(&access, Pace { writers: 4, every: Duration::from_millis(300) });
    writing.wait_for(20);
    terminal.follow("5.");
    writing.wait_for(20);
    let journal = writing.stop();
    println!("{} writes were acknowledged during the upgrade", journal.acknowledged());
    journal.expect_no_failure();
    assert_eq!(journal.verdict(&journal::read_back(&access, &journal)), []);
    assert!(terminal.run(client).done().contains("\"2.7.2\""));

    assert!(!cloud.iam.failures().contains(&0));
    assert_eq!(terminal.condition("CaBackedUp")["status"], "True");
    assert_eq!(terminal.condition("Reachable")["status"], "True");
    drop(traefik);
    wait("the status reports the failed ingress controller", Duration::from_secs(90), || {
        (terminal.condition("Reachable")["reason"] == "Unreachable").then_some(())
    });
}
