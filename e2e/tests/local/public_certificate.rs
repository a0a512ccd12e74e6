//! The publicly trusted certificate and the DNS record by which clients connect.

use std::fs::Permissions;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

use http::Method;
use serde_json::{Value, json};
use vaultyard_e2e::{Access, Authority, Client, Cluster, Home, Status, wait};

const HOST: &str = "vault.example.test";
const ADDITIONAL: [&str; 2] = ["a.example.test", "b.example.test"];

/// Starts a cluster that uses this ACME challenge. If `encrypted`, the ownership TXT records are encrypted.
fn brought_up(authority: &Authority, challenge: &str, encrypted: bool) -> Cluster {
    let home = Home::new();
    let key = home.write("texts.key", &"k".repeat(32));
    std::fs::set_permissions(&key, Permissions::from_mode(0o600)).unwrap();
    let ownership = format!("ownership: {{encryptionKeyFile: {}}}, ", key.display());
    let ownership = if encrypted { ownership } else { String::new() };
    // The ACME server must connect for http-01, so that cluster has an address for other machines.
    let listen = format!("listenAddress: {}", exposed(&home));
    let listen = if challenge == "http-01" { listen } else { String::new() };
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  ingress: {{{listen}}}\n  certificates: {{public: {}}}\n  \
         dns: {{zone: example.test, additionalHosts: {ADDITIONAL:?}, policy: sync, {ownership}provider: {}}}\n",
        authority.pebble.issuer(challenge),
        authority.bind.provider()
    );
    let _ = home.write("vaultyard.yaml", &document);
    served_and_published(home)
}

fn served_and_published(home: Home) -> Cluster {
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("served and published", |_, status| {
        let holds = |condition| status.holds(condition) == Some(true);
        holds("PublicCertificate") && holds("NamesPublished")
    });
    cluster
}

/// Returns an address of this home that a cluster with one server does not use.
fn exposed(home: &Home) -> Ipv4Addr {
    Ipv4Addr::from_bits(home.address().to_bits() + 2)
}

/// Resolves the proxy's address in the zone.
fn address(cluster: &Cluster, authority: &Authority, host: &str) -> SocketAddr {
    let at = authority.bind.address;
    let ask = format!("dig +short @{} -p {} {host} A", at.ip(), at.port());
    let said = cluster.home().shell(&ask).done();
    SocketAddr::new(said.trim().parse().unwrap(), 8200)
}

/// Returns all records of the zone.
fn zone(cluster: &Cluster, authority: &Authority) -> String {
    let (at, key) = (authority.bind.address, authority.bind.key_file());
    let ask = format!("dig -k {} @{} -p {} example.test axfr", key.display(), at.ip(), at.port());
    cluster.home().shell(&ask).done()
}

#[track_caller]
fn a_client_without_cluster_configuration_is_served(cluster: &Cluster, authority: &Authority) {
    for host in ADDITIONAL.into_iter().chain([HOST]) {
        let address = address(cluster, authority, host);
        let mut client = Client::new(&Access::named(address, host, &authority.pebble.root(), ""));
        let ask = client.send(Method::GET, "sys/health", &Value::Null);
        assert_eq!(tokio::runtime::Runtime::new().unwrap().block_on(ask).unwrap().status, 200);
    }
}

/// Returns the row of `vaultyard certificates` for the public certificate.
fn public(cluster: &Cluster) -> Value {
    let certificates = cluster.home().shell("vaultyard certificates --output json").done();
    let certificates: Vec<Value> = serde_json::from_str(&certificates).unwrap();
    certificates.into_iter().find(|it| it["holder"] == "public").unwrap()
}

#[test]
fn acme_with_dns01_creates_a_record_and_its_certificate_automatically() {
    let authority = Authority::start(IpAddr::V4(Ipv4Addr::LOCALHOST));
    let cluster = brought_up(&authority, "dns-01", true);
    a_client_without_cluster_configuration_is_served(&cluster, &authority);
    // A client that connects by IP address still gets the certificate from the private CA.
    let _ = cluster.home().shell("eval \"$(vaultyard env)\"; bao status").done();

    // `renew` returns when another certificate is served.
    let first = public(&cluster);
    let _ = cluster.home().shell("vaultyard certificates renew --timeout 1m").done();
    let renewed = public(&cluster);
    assert!(renewed["served"] == true && renewed["serial"] != first["serial"], "{renewed}");

    let names = cluster.home().shell("vaultyard dns --output json").done();
    let names: Vec<Value> = serde_json::from_str(&names).unwrap();
    let published = &names.iter().find(|it| it["name"] == HOST).unwrap()["published"];
    assert_eq!(
        (&published["owner"], &published["error"]),
        (&"vaultyard-vault".into(), &Value::Null)
    );
    assert_eq!(published["servers"][0]["values"].as_array().unwrap().len(), 1, "{published}");

    let in_clear = "heritage=external-dns";
    assert!(!zone(&cluster, &authority).contains(in_clear), "the ownership text is encrypted");

    // A restart neither orders nor writes anything that already exists.
    let orders =
        |cluster: &Cluster| std::fs::read(cluster.home().state().join("pki/acme.account")).unwrap();
    let before = orders(&cluster);
    let cluster = cluster.restart();
    wait("it is served again", Duration::from_secs(20), || {
        (cluster.status()?.holds("PublicCertificate") == Some(true)).then_some(())
    });
    a_client_without_cluster_configuration_is_served(&cluster, &authority);
    assert!(orders(&cluster) == before, "another certificate was ordered");

    // A name that is removed from the document leaves the certificate and the zone.
    let home = cluster.stop();
    let document = std::fs::read_to_string(home.folder().join("vaultyard.yaml")).unwrap();
    let _ = home.write("vaultyard.yaml", &document.replace(", \"b.example.test\"", ""));
    let cluster = served_and_published(home);
    assert_eq!(public(&cluster)["sans"], json!([ADDITIONAL[0], HOST]));
    assert!(!zone(&cluster, &authority).contains(ADDITIONAL[1]));

    // `destroy` removes all of the cluster's records.
    let _ = cluster.home().shell("vaultyard destroy --yes vault").done();
    let left = zone(&cluster, &authority);
    assert!(left.contains("SOA") && !left.contains("vault.example"), "{left}");
    assert!(!left.contains(ADDITIONAL[0]), "{left}");
}

/// Writes a self-signed certificate for the host to the files that the document names.
fn write_existing(home: &Home) -> Vec<u8> {
    let made = rcgen::generate_simple_self_signed([HOST.to_owned()]).unwrap();
    let key = home.write("tls.key", &made.signing_key.serialize_pem());
    std::fs::set_permissions(key, Permissions::from_mode(0o600)).unwrap();
    let _ = home.write("tls.crt", &made.cert.pem());
    made.cert.pem().into_bytes()
}

#[test]
fn an_externally_renewed_certificate_is_served_after_each_renewal() {
    let home = Home::new();
    let first = write_existing(&home);
    let (folder, address) = (home.folder().display().to_string(), home.address());
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  dns: {{zone: example.test}}\n  certificates: {{public: {{existing: \
         {{files: {{certificate: {folder}/tls.crt, key: {folder}/tls.key}}}}}}}}\n",
    );
    let _ = home.write("vaultyard.yaml", &document);
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("served", |_, status| status.holds("PublicCertificate") == Some(true));
    let seen = |root: &[u8]| {
        let access = Access::named(SocketAddr::new(address.into(), 8200), HOST, root, "");
        let mut client = Client::new(&access);
        let ask = client.send(Method::GET, "sys/health", &Value::Null);
        tokio::runtime::Runtime::new().unwrap().block_on(ask).is_ok()
    };
    assert!(seen(&first));
    let second = write_existing(cluster.home());
    wait("the new one is served", Duration::from_secs(20), || seen(&second).then_some(()));
    assert!(!seen(&first));
}

#[test]
fn a_name_is_published_at_powerdns() {
    let server = vaultyard_e2e::power_dns(IpAddr::V4(Ipv4Addr::LOCALHOST), "example.test");
    let home = Home::new();
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  dns: {{zone: example.test, provider: {}}}\n",
        server.provider()
    );
    let _ = home.write("vaultyard.yaml", &document);
    let mut cluster = Cluster::from_parts(home, &[]);
    cluster.wait_for("published", |_, status| status.holds("NamesPublished") == Some(true));
    let (at, ours) = (server.address, cluster.home().address());
    let ask = format!("dig +short @{} -p {} {HOST} A", at.ip(), at.port());
    assert_eq!(cluster.home().shell(&ask).done().trim(), ours.to_string());
}

#[test]
fn acme_with_http01_publishes_the_record_first() {
    let authority = Authority::start(IpAddr::V4(Ipv4Addr::LOCALHOST));
    let cluster = brought_up(&authority, "http-01", false);
    a_client_without_cluster_configuration_is_served(&cluster, &authority);
    let exposed = exposed(cluster.home());
    assert_eq!(address(&cluster, &authority, HOST).ip(), exposed);
    let by_address =
        format!("eval \"$(vaultyard env)\"; bao status -address=https://{exposed}:8200");
    let _ = cluster.home().shell(&by_address).done();
    let port = SocketAddr::new(exposed.into(), authority.pebble.http_port);
    assert!(std::net::TcpStream::connect(port).is_err(), "the port is open only for a proof");
}

pub(crate) fn acme_with_a_manual_challenge_record_needs_no_zone_access() {
    let authority = Authority::start(IpAddr::V4(Ipv4Addr::LOCALHOST));
    let home = Home::new();
    let document = format!(
        "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\nspec:\n  \
         servers: {{replicas: 1}}\n  certificates: {{public: {}}}\n  dns: {{zone: example.test}}\n",
        authority.pebble.issuer("dns-persist-01"),
    );
    let _ = home.write("vaultyard.yaml", &document);
    let mut cluster = Cluster::from_parts(home, &[]);
    // The condition contains the TXT record to create.
    let told = |status: &Status| {
        let message = &status.conditions.iter().find(|it| it.kind == "PublicCertificate")?.message;
        message.rsplit('"').nth(1).filter(|it| it.contains("; accounturi=")).map(str::to_owned)
    };
    let status = cluster.wait_for("reported", |_, status| told(status).is_some());
    authority.bind.write(&format!("_validation-persist.{HOST}"), &told(&status).unwrap());
    cluster.wait_for("served", |_, status| status.holds("PublicCertificate") == Some(true));
    let shown = Access::named(
        SocketAddr::new(cluster.home().address().into(), 8200),
        HOST,
        &authority.pebble.root(),
        "",
    );
    let mut client = Client::new(&shown);
    let ask = client.send(Method::GET, "sys/health", &Value::Null);
    assert_eq!(tokio::runtime::Runtime::new().unwrap().block_on(ask).unwrap().status, 200);
}
