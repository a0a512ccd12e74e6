//! Tests of the servers' listener for proxies, and of the fallback to their API port.

use std::sync::Arc;

use rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio::net::TcpSocket;
use vaultyard_proxy::{Forwarding, Serving};

use crate::play::{Play, limits};
use crate::server::Role::Active;
use crate::server::Server;
use crate::tls::Authority;

/// Writes once through a proxy with this certificate, and returns how often the API port executed the write.
async fn writes_at_api_port(authority: Authority, port: u16, own: Arc<CertifiedKey>) -> usize {
    let forwarding = Forwarding { port, identity: Arc::new(SingleCertAndKey::from(own)) };
    let tls = (authority, Some(forwarding));
    let play = Play::start_forwarding(tls, limits(), &[Active], Serving::default(), |it| it).await;
    assert_eq!(play.ask("PUT", "/v1/a", "{}").await.status, 200);
    play.servers[0].seen(|seen| seen.writes.len())
}

#[tokio::test]
async fn requests_go_to_the_listener_that_accepts_the_proxys_certificate() {
    let authority = Authority::new();
    let listener = Server::with_tls(authority.mutual("server.test"), Active).await;
    let own = authority.leaf("proxy.test");
    assert_eq!(writes_at_api_port(authority, listener.address.port(), own).await, 0);
    assert_eq!(listener.seen(|seen| seen.writes["/v1/a"]), 1);
}

#[tokio::test]
async fn a_rejected_certificate_fails_no_request() {
    let authority = Authority::new();
    let listener = Server::with_tls(authority.mutual("server.test"), Active).await;
    let foreign = Authority::new().leaf("proxy.test");
    assert_eq!(writes_at_api_port(authority, listener.address.port(), foreign).await, 1);
    assert!(listener.seen(|seen| seen.whole.is_empty()));
}

#[tokio::test]
async fn a_server_without_the_listener_is_reached_at_its_api_port() {
    // A socket that is bound but does not listen refuses connections.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let authority = Authority::new();
    let own = authority.leaf("proxy.test");
    assert_eq!(writes_at_api_port(authority, closed.local_addr().unwrap().port(), own).await, 1);
}

#[tokio::test]
async fn a_listener_whose_packets_are_dropped_fails_no_request() {
    // Linux drops connection attempts while the accept queue is full.
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let full = socket.listen(0).unwrap();
    let address = full.local_addr().unwrap();
    let _queued = tokio::net::TcpStream::connect(address).await.unwrap();
    let authority = Authority::new();
    let own = authority.leaf("proxy.test");
    assert_eq!(writes_at_api_port(authority, address.port(), own).await, 1);
}
