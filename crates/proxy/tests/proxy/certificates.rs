//! Tests of client certificates.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use rustls_pki_types::ServerName as TlsName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use vaultyard_proxy::Serving;

use crate::play::{CERTIFICATE, Client, NAME, Play, limits, request};
use crate::server::Role::Active;

/// Connects with a certificate, and returns it in the form that the server should receive.
async fn client(
    play: &Play,
    version: &'static rustls::SupportedProtocolVersion,
) -> (Client, String) {
    let own = play.authority.leaf("app.test");
    let shown = format!(":{}:", STANDARD.encode(&own.cert[0]));
    let tls = play.authority.client_by(&[version], &["http/1.1"], Some(own));
    let tcp = TcpStream::connect(play.address).await.unwrap();
    let name = TlsName::try_from(NAME).unwrap();
    let tls = TlsConnector::from(tls).connect(name, tcp).await.unwrap();
    (Client::over(tls).await, shown)
}

#[tokio::test]
async fn the_verified_client_certificate_is_forwarded_to_the_server() {
    let play = Play::start(limits(), &[Active]).await;
    for version in [&rustls::version::TLS12, &rustls::version::TLS13] {
        let (mut client, shown) = client(&play, version).await;
        assert_eq!(client.ask("PUT", "/v1/a", "{}").await.status, 200);
        play.servers[0].seen(|seen| assert_eq!(seen.headers[CERTIFICATE], shown.as_str()));
    }
    let mut forged = request("PUT", "/v1/a", Bytes::new());
    forged.headers_mut().insert(CERTIFICATE, ":AAAA:".parse().unwrap());
    assert_eq!(play.client().await.send(forged).await.status, 200);
    play.servers[0].seen(|seen| assert!(!seen.headers.contains_key(CERTIFICATE)));
}

#[tokio::test]
async fn a_refused_certificate_login_reports_the_reason() {
    let play = Play::start_before(limits(), &[Active], Serving::default(), |proxy| proxy).await;
    let (mut with, _) = client(&play, &rustls::version::TLS13).await;
    let seen = with.ask("PUT", "/v1/auth/cert/login", "{}").await;
    assert_eq!(seen.status, 400);
    assert!(seen.text().contains("not accept one from the proxy"), "{}", seen.text());
    play.servers[0].seen(|seen| assert!(!seen.headers.contains_key(CERTIFICATE)));
    let without = play.ask("PUT", "/v1/auth/cert/login", "{}").await;
    assert_eq!(without.text(), r#"{"errors":["no client certificate found"]}"#);
}

#[tokio::test]
async fn a_server_that_retains_certificates_gets_one_only_with_the_last_request_of_a_connection() {
    let serving = Serving {
        certificates: Some(CERTIFICATE),
        retains_certificates: true,
        ..Serving::default()
    };
    let play = Play::start_before(limits(), &[Active], serving, |proxy| proxy).await;
    let (mut client, _) = client(&play, &rustls::version::TLS13).await;
    for (path, needed) in [
        ("/v1/auth/apps/login", true),
        ("/v1/secret/data/login", false),
        ("/v1/team/auth/token/renew-self", true),
        ("/v1/auth/token/lookup-self", false),
    ] {
        assert_eq!(client.ask("PUT", path, "{}").await.status, 200);
        let headers = play.servers[0].seen(|seen| seen.headers.clone());
        let closes = headers.get("connection").is_some_and(|value| value == "close");
        assert_eq!((headers.contains_key(CERTIFICATE), closes), (needed, needed), "{path}");
    }
}
