//! Tests of behaviour specific to each HTTP version, and of common client mistakes.

use bytes::Bytes;
use h2::client::SendRequest;
use http::{HeaderMap, Method, Request, StatusCode, Version};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::play::{NAME, Play, limits, within};
use crate::server::Role::{Active, Sealed};
use crate::wire::Asked;

fn asked(method: Method, target: &str, body: Bytes) -> Asked {
    let (target, headers) = (target.to_owned(), HeaderMap::new());
    Asked { method, target, headers, body, has_length: true, trailers: None }
}

async fn two(play: &Play) -> SendRequest<Bytes> {
    let (sender, connection) = h2::client::handshake(play.tls(&["h2"]).await).await.unwrap();
    tokio::spawn(connection);
    sender
}

fn to(method: Method, path: &str) -> http::request::Builder {
    Request::builder().method(method).uri(format!("https://{NAME}{path}"))
}

/// HAProxy's `option httpchk` does this by default, as do many monitors.
#[tokio::test]
async fn an_http_1_0_client_need_not_send_a_host() {
    let play = Play::start(limits(), &[Active]).await;
    let mut one = play.one().await;
    one.write("GET /v1/sys/health HTTP/1.0\r\n\r\n").await;
    assert_eq!(within(5, one.answer()).await.0, 200);
    let mut one = play.one().await;
    one.write("GET /v1/a HTTP/1.0\r\n\r\n").await;
    assert_eq!(within(5, one.answer()).await.0, 200);
    play.servers[0].seen(|seen| assert_eq!(seen.headers["host"], ""));
}

#[tokio::test]
async fn a_hash_in_the_path_is_refused_and_cuts_nothing_off() {
    let play = Play::start(limits(), &[Active]).await;
    let mut one = play.one().await;
    for (target, status) in [("/v1/b#frag", 400), ("/v1/b%23frag", 200), ("/v1/b?c#d", 400)] {
        let answered = one.ask(&asked(Method::PUT, target, "#".into()), Version::HTTP_11).await;
        assert_eq!(answered.0, status, "{target}");
    }
    let writes = play.servers[0].seen(|seen| seen.writes.clone());
    assert_eq!(writes.into_keys().collect::<Vec<_>>(), ["/v1/b%23frag"]);
}

#[tokio::test]
async fn expect_continue_works_over_both_http_versions() {
    let play = Play::start(limits(), &[Active]).await;
    let mut sender = two(&play).await.ready().await.unwrap();
    let waits = to(Method::PUT, "/v1/a").header("expect", "100-continue").body(()).unwrap();
    let (mut answer, mut stream) = sender.send_request(waits, false).unwrap();
    let go_on = std::future::poll_fn(|cx| answer.poll_informational(cx));
    let go_on = within(5, go_on).await.unwrap().unwrap();
    assert_eq!(go_on.status(), StatusCode::CONTINUE);
    stream.send_data("{}".into(), true).unwrap();
    assert_eq!(within(5, answer).await.unwrap().status(), 200);

    let mut one = play.one().await;
    let head = "PUT /v1/a HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n";
    one.write(head).await;
    assert_eq!(within(5, one.answer()).await.0, 100);
    one.write("{}").await;
    assert_eq!(within(5, one.answer()).await, (200, "{}".into()));
}

/// A rejected client gets the error instead of 100 Continue, and sends no body.
#[tokio::test]
async fn a_refused_request_gets_no_100_continue() {
    let play = Play::start(limits(), &[Active]).await;
    let mut sender = two(&play).await.ready().await.unwrap();
    let waits = to(Method::PUT, "/v1/sys/seal").header("expect", "100-continue").body(()).unwrap();
    let (mut answer, _stream) = sender.send_request(waits, false).unwrap();
    assert!(within(5, std::future::poll_fn(|cx| answer.poll_informational(cx))).await.is_none());
    assert_eq!(within(5, answer).await.unwrap().status(), 403);
}

/// Some clients treat a body in this response as a protocol error.
#[tokio::test]
async fn a_head_request_gets_no_body() {
    let play = Play::start(limits(), &[Sealed]).await;
    let mut sender = two(&play).await;
    for (path, status) in [("/-/ready", 503), ("/v1/sys/seal", 403)] {
        sender = sender.ready().await.unwrap();
        let (answer, _) =
            sender.send_request(to(Method::HEAD, path).body(()).unwrap(), true).unwrap();
        let (head, mut body) = within(5, answer).await.unwrap().into_parts();
        assert_eq!(head.status, status, "{path}");
        assert_ne!(head.headers["content-length"], "0");
        assert!(body.data().await.is_none(), "{path}");
    }
}

#[tokio::test]
async fn a_snapshot_may_be_of_any_size() {
    let play = Play::start(limits(), &[Active]).await;
    let large: Bytes = vec![b'x'; 33 << 20].into();
    let asked = |target, large: &Bytes| asked(Method::POST, target, large.clone());
    let force = asked("/v1/sys/storage/raft/snapshot-forc%65", &large);
    assert_eq!(play.two().await.ask(&force).await.0, 200);
    let plain = asked("/v1/sys/storage/raft/snapshot", &large);
    let answered = play.one().await.ask(&plain, Version::HTTP_11).await;
    assert_eq!((answered.0, answered.1.len()), (200, large.len()));
    let other = asked("/v1/a", &large);
    assert_eq!(play.two().await.ask(&other).await.0, 413);
}

#[tokio::test]
async fn a_truncated_response_is_not_delivered_as_complete() {
    let play = Play::start(limits(), &[Active]).await;
    let mut sender = two(&play).await.ready().await.unwrap();
    let (answer, _) =
        sender.send_request(to(Method::GET, "/v1/breaks").body(()).unwrap(), true).unwrap();
    let mut body = within(5, answer).await.unwrap().into_body();
    let ended = loop {
        match within(5, body.data()).await {
            Some(Ok(data)) => drop(body.flow_control().release_capacity(data.len())),
            other => break other,
        }
    };
    assert!(matches!(ended, Some(Err(_))), "{ended:?}");

    let mut client = play.client().await;
    let asked = crate::play::request("GET", "/v1/breaks", Bytes::new());
    let answer = within(5, client.sender.send_request(asked)).await.unwrap();
    assert!(http_body_util::BodyExt::collect(answer.into_body()).await.is_err());
}

#[tokio::test]
async fn a_plain_http_request_gets_an_explanation() {
    let play = Play::start(limits(), &[Active]).await;
    let mut tcp = TcpStream::connect(play.address).await.unwrap();
    tcp.write_all(b"PUT /v1/secret/data/a HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}")
        .await
        .unwrap();
    let mut answer = String::new();
    within(5, tcp.read_to_string(&mut answer)).await.unwrap();
    assert!(answer.starts_with("HTTP/1.0 400 ") && answer.contains("https://"), "{answer}");
}
