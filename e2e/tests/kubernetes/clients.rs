//! Servers see each client's own address and certificate, and trust no forged header. Pods export the expiry of their
//! own certificates.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, KeyPair};
use serde_json::Value;
use vaultyard_e2e::kubernetes::{BRIDGE, Container, Kube};
use vaultyard_e2e::{Said, wait};

/// An address for documentation (RFC 5737), which appears only in headers.
const FORGED: &str = "192.0.2.7";

/// Sends a request with `curl` to a pod's address. `host` is the name in the pod's certificate.
fn curl(cluster: &Kube, (pod, host, port): (&str, &str, u16), path: &str, more: &str) -> Said {
    let address = cluster.pod(pod).unwrap()["status"]["podIP"].as_str().unwrap().to_owned();
    cluster.shell(&format!(
        "cd; curl -sS --cacert root.crt --interface {BRIDGE} --resolve {host}:{port}:{address} \
         -H 'X-Forwarded-For: {FORGED}' {more} https://{host}:{port}/v1/{path}"
    ))
}

/// Creates `app.crt` and `app.key`, a login for them from [`BRIDGE`], and returns the certificate as a header.
fn register_application(cluster: &Kube) -> String {
    let (name, key) = (cluster.name(), KeyPair::generate().unwrap());
    let mut wanted = CertificateParams::new(vec!["app".to_owned()]).unwrap();
    wanted.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    let certificate = wanted.self_signed(&key).unwrap();
    let root = cluster.object(&["configmap", &format!("{name}-ca")]).unwrap();
    let _ = cluster.write("root.crt", root["data"]["ca.crt"].as_str().unwrap());
    let _ = cluster.write("app.crt", &certificate.pem());
    let _ = cluster.write("app.key", &key.serialize_pem());
    let vaultyard = format!("vaultyard --namespace {name}");
    let said = cluster.shell(&format!(
        "cd; eval \"$({vaultyard} env)\"; {vaultyard} login\n\
         bao auth enable -path=apps cert\n\
         bao write auth/apps/certs/app certificate=@app.crt token_bound_cidrs={BRIDGE}"
    ));
    let _ = said.done();
    format!("-H 'Client-Cert: :{}:'", STANDARD.encode(certificate.der()))
}

pub(crate) fn servers_see_a_clients_address_and_certificate_and_no_forged_one(cluster: &Kube) {
    let (name, leader) = (cluster.name(), cluster.leader());
    let header = register_application(cluster);
    let (proxy, service) = (cluster.pods_of(name, "proxy").remove(0), format!("{name}.{name}.svc"));
    let host = format!("{leader}.{name}-servers.{name}.svc");
    let (proxy, api) = ((&*proxy, &*service, 8200), (&*leader, &*host, 8200));
    let token = |to, more: &str| {
        let answer = curl(cluster, to, "auth/apps/login", &format!("-X POST {more}")).done();
        let answer: Value = serde_json::from_str(&answer).unwrap();
        answer["auth"]["client_token"].as_str().map(str::to_owned)
    };

    // The login is bound to the client's address, so it succeeds only if the server sees that.
    let own = "--cert app.crt --key app.key";
    assert!(token(proxy, own).is_some());
    assert_eq!((token(proxy, &header), token(api, &header)), (None, None));
    for more in ["", own] {
        let refused = curl(cluster, (&leader, &host, 8205), "sys/health", more);
        assert!(refused.code != Some(0) && refused.stdout.is_empty(), "{refused:#?}");
        assert!(!refused.stderr.contains("connect to"), "{refused:#?}");
    }

    let file = cluster.files_of(&leader, Container::Server).join("vaultyard/data/audit.log");
    let audited = wait("three logins are audited", Duration::from_secs(10), || {
        let log = std::fs::read_to_string(&file).ok()?;
        let entries = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let logins = entries
            .filter(|it| it["type"] == "request" && it["request"]["path"] == "auth/apps/login");
        let addresses: Vec<_> = logins.map(|it| it["request"]["remote_address"].clone()).collect();
        (addresses.len() == 3).then_some(addresses)
    });
    assert!(audited.iter().all(|address| *address == BRIDGE.to_string()), "{audited:?}");
}

pub(crate) fn pods_export_the_expiry_of_every_certificate(cluster: &Kube) {
    let _ = cluster.wait_for("valid", |status| status.holds("CertificatesValid") == Some(true));
    let (server, proxy) = (cluster.server(0), cluster.pods_of(cluster.name(), "proxy").remove(0));
    let authorities = ["ca", "servers-ca", "clients-ca", "forwarding-ca"];
    let of_server = [&authorities[..], &["vaultyard", "vaultyard-administrator", &server]].concat();
    for (pod, names) in
        [(&server, of_server), (&proxy, vec!["proxy", "proxy-to-unsealer", "proxy-to-server"])]
    {
        let address = cluster.pod(pod).unwrap()["status"]["podIP"].as_str().unwrap().to_owned();
        let metrics = cluster.shell(&format!("curl -sS http://{address}:8204/metrics")).done();
        for name in names {
            for metric in ["expiry", "warning"] {
                let series = format!(
                    "vaultyard_certificate_{metric}_timestamp_seconds{{certificate=\"{name}\"}}"
                );
                assert!(metrics.contains(&series), "{series}: {metrics}");
            }
        }
    }
}
