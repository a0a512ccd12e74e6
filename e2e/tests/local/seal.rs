//! Auto-unseal with the transit engine of a second OpenBao server.

use std::net::Ipv4Addr;
use std::time::Duration;

use vaultyard_e2e::{Cluster, Faults, Home, SERVERS, journal};
use vaultyard_emulators::port::reserve;

use crate::snapshots::{lost, with_token};

/// The second OpenBao server. It is stopped on drop.
pub(crate) struct Other {
    home: Home,
    address: String,
}

impl Other {
    /// Starts the server with a transit key and a token that may use only that key.
    pub(crate) fn start() -> Self {
        let home = Home::new();
        let address = reserve(Ipv4Addr::LOCALHOST).to_string();
        let begin = format!(
            "export BAO_ADDR=https://{address} BAO_TOKEN=root BAO_CACERT=$PWD/vault-ca.pem
             bao server -dev -dev-tls -dev-no-store-token -dev-root-token-id=root \
                 -dev-tls-cert-dir=$PWD -dev-listen-address={address} >log 2>&1 &
             until bao status >/dev/null 2>&1; do kill -0 $!; sleep 0.1; done
             bao secrets enable transit
             bao write -f transit/keys/unseal
             echo 'path \"transit/+/unseal\" {{ capabilities = [\"update\"] }}' | bao policy write seal -
             printf %s \"$(bao token create -policy=seal -field=token)\" >token"
        );
        let _ = home.shell(&begin).done();
        Self { home, address }
    }

    /// Returns the `spec` of a cluster that uses this server as its seal.
    pub(crate) fn spec(&self) -> String {
        let (address, folder) = (&self.address, self.home.folder().display());
        format!(
            "spec:
  seal:
    transit:
      address: https://{address}
      keyName: unseal
      tokenFile: {folder}/token
      tlsCaCert: {folder}/vault-ca.pem
"
        )
    }

    /// Returns a home whose document uses this server as its seal.
    fn opens(&self) -> Home {
        const HEAD: &str =
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {name: vault}\n";
        let home = Home::new();
        home.write("vaultyard.yaml", &format!("{HEAD}{}", self.spec()));
        home
    }
}

#[test]
fn servers_with_a_seal_unseal_automatically_and_have_recovery_keys() {
    let other = Other::start();
    let mut cluster = Cluster::from_parts(other.opens(), &[]);
    let status = cluster.wait_until_ready();
    assert_eq!(status.holds("RootTokenRevoked"), Some(true));
    let said = cluster.home().run(&["keys", "verify"]).done();
    assert!(said.contains("5 of which 3 generate a root token"), "{said}");

    let standby = cluster.standby();
    cluster.recovers_from(&[&standby], |cluster| cluster.kill(&[&standby]));
    let leader = cluster.leader();
    cluster.recovers_from(&[&leader], |cluster| cluster.kill(&[&leader]));

    let token = std::fs::read_to_string(other.home.folder().join("token")).unwrap();
    let leaked = format!("! grep -rlF -e '{token}' state /proc/[0-9]*/environ 2>/dev/null");
    let _ = cluster.home().shell(&leaked).done();

    let cluster = Cluster::from_parts(cluster.stop(), &[]);
    let token = cluster.home().run(&["keys", "generate-root", "--yes", "vault"]).done();
    let use_it = format!(
        "eval \"$(vaultyard env)\"; BAO_TOKEN={} bao token lookup -format=json",
        token.trim()
    );
    assert!(cluster.home().shell(&use_it).done().contains("\"root\""));

    // The seal cannot simply be removed.
    let home = cluster.stop();
    let document = std::fs::read_to_string(home.folder().join("vaultyard.yaml")).unwrap();
    let without = document.split_once("spec:").unwrap().0;
    home.write("without.yaml", without);
    let said = home.run(&["up", "-f", "without.yaml"]);
    assert!(
        said.code == Some(2) && said.stderr.contains("cannot change spec.seal from transit"),
        "{said:#?}"
    );
}

/// The snapshot predates both a rekey and the current CA.
#[test]
fn servers_with_a_seal_recover_from_a_snapshot_after_losing_all_data() {
    let other = Other::start();
    let cluster = Cluster::from_parts(other.opens(), &[]);
    let _ = with_token(&cluster, "bao secrets enable -path=notes kv; bao write notes/before it=is")
        .done();
    let name = cluster.home().run(&["snapshot", "take"]).done().trim().to_owned();
    let prove = format!(
        "vaultyard keys verify --restore; vaultyard keys rekey --key-shares 3 --key-threshold 2 --yes vault
         vaultyard snapshot verify --restore {name}"
    );
    let _ = cluster.home().shell(&prove).done();

    let home = lost(cluster, "pki");
    let refused = home.run(&["up"]);
    assert!(refused.stderr.contains("no server has any data"), "{refused:#?}");
    let _ = home.run(&["snapshot", "restore", &name, "--yes", "vault"]).done();
    let cluster = Cluster::from_parts(home, &[]);
    let _ = with_token(&cluster, "bao read notes/before; vaultyard keys generate-root --yes vault")
        .done();
}

/// The unseal keys become recovery keys.
#[test]
fn servers_migrate_to_a_seal_one_at_a_time() {
    let other = Other::start();
    let home = other.opens();
    let document = std::fs::read_to_string(home.folder().join("vaultyard.yaml")).unwrap();
    home.write("without.yaml", document.split_once("spec:").unwrap().0);
    let cluster = Cluster::from_parts(home, &["-f", "without.yaml"]);
    journal::provide(&cluster.access());
    let before = cluster.home().run(&["snapshot", "take"]).done();
    let home = cluster.stop();
    let mut cluster = Cluster::from_parts(home, &["-f", "vaultyard.yaml"]);
    let writing = cluster.start_writing();
    cluster.wait_for("as declared", |_, status| {
        status.is_ready() && status.holds("RolledOut") == Some(true)
    });
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    let status = "eval \"$(vaultyard env)\"; bao status -format=json";
    let status = cluster.home().shell(status).done();
    assert!(status.contains("\"type\": \"transit\""), "{status}");
    let said = cluster.home().run(&["snapshot", "verify", "--restore", before.trim()]);
    assert!(
        said.code == Some(1)
            && said.stderr.contains("cannot decrypt the snapshot with the declared seal"),
        "{said:#?}"
    );

    let _ = cluster.home().run(&["keys", "rewrap"]).done();
    let said = cluster.home().run(&["keys", "verify"]).done();
    assert!(said.contains("5 of which 3 generate a root token"), "{said}");
    cluster.recovers_from(&SERVERS, |cluster| cluster.kill(&SERVERS));
    assert_eq!(cluster.faults_of(&journal), []);
    let _ = cluster.home().run(&["keys", "generate-root", "--yes", "vault"]).done();
    let _ = cluster.home().run(&["keys", "rekey", "--yes", "vault"]).done();
    give_it_up(cluster);
}

/// Migrates back to Shamir: the recovery keys become unseal keys again.
fn give_it_up(cluster: Cluster) {
    let home = cluster.stop();
    let document = std::fs::read_to_string(home.folder().join("vaultyard.yaml")).unwrap();
    home.write("vaultyard.yaml", &document.replace("  seal:", "  formerSeal:"));
    let mut cluster = Cluster::from_parts(home, &[]);
    let writing = cluster.start_writing();
    cluster.wait_for("as declared", |_, status| {
        status.is_ready() && status.holds("RolledOut") == Some(true)
    });
    writing.wait_for(20);
    let journal = writing.stop();
    journal.expect_no_failure();
    let _ = cluster.home().run(&["keys", "rewrap"]).done();
    let cluster = Cluster::from_parts(cluster.stop(), &["-f", "without.yaml"]);
    let said = cluster.home().run(&["keys", "verify"]).done();
    assert!(said.contains("5 of which 3 unseal"), "{said}");
    let status = "eval \"$(vaultyard env)\"; bao status -format=json";
    let status = cluster.home().shell(status).done();
    assert!(status.contains("\"type\": \"shamir\""), "{status}");
    assert_eq!(cluster.faults_of(&journal), []);
}

pub(crate) fn a_crash_while_initialising_with_a_seal_ends_in_one_working_cluster() {
    let other = Other::start();
    std::thread::scope(|scope| {
        for step in ["request", "store-keys", "join"] {
            let homes = [false, true].map(|servers_live| (servers_live, other.opens()));
            let point = format!("keys/{step}/after");
            scope.spawn(move || {
                for (servers_live, home) in homes {
                    dies_once(home, &Faults { point: point.clone(), servers_live });
                }
            });
        }
    });
}

#[track_caller]
fn dies_once(home: Home, faults: &Faults) {
    let mut up = home.up_until(faults);
    let _ = up.wait(Duration::from_secs(60));
    drop(up);
    let cluster = Cluster::from_parts(home, &[]);
    cluster.keys_verify();
    let _ = cluster.stop();
}
