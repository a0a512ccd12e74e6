//! The proxy in front of a real server forwards requests unchanged.

use std::net::SocketAddr;

use bytes::Bytes;
use h2::Reason;
use http::{HeaderMap, Method, Version};
use proptest::prelude::*;
use serde_json::{Value, json};
use vaultyard_e2e::{Access, Client, Cluster};

#[path = "../../../crates/proxy/tests/proxy/made_up.rs"]
mod made_up;
#[path = "../../../crates/proxy/tests/proxy/wire.rs"]
mod wire;

use made_up::{asked, some};
use wire::{Asked, Cut, One, Two};

/// Returns a single-server cluster, access through the proxy, and direct access to the server.
fn one_server() -> (Cluster, Access, Access) {
    let mut cluster = Cluster::single_server();
    let address = cluster.wait_until_ready().servers[0].address.clone();
    let address: SocketAddr = address.trim_start_matches("https://").parse().unwrap();
    let access = cluster.access();
    let past = access.at(address);
    (cluster, access, past)
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

/// Sends a request on its own connection, because a server closes an HTTP/1 connection after many kinds of error.
async fn ask(access: &Access, asked: &Asked, version: Version) -> (u16, Value) {
    let (status, body) = match version {
        Version::HTTP_2 => Two::over(access.tls("h2", None).await).await.ask(asked).await,
        _ => One(access.tls("http/1.1", None).await).ask(asked, version).await,
    };
    (status, plain(&body))
}

/// Parses a response and removes the fields that differ between requests.
fn plain(body: &[u8]) -> Value {
    let mut all = serde_json::from_slice(body)
        .unwrap_or_else(|_| Value::from(String::from_utf8_lossy(body).into_owned()));
    if let Some(all) = all.as_object_mut() {
        all.remove("request_id");
        if let Some(data) = all.get_mut("data").and_then(Value::as_object_mut) {
            data.remove("created_time");
            data.remove("version");
        }
    }
    all
}

fn with_token(mut asked: Asked, token: &str) -> Asked {
    asked.headers.insert("x-vault-token", token.parse().unwrap());
    asked
}

/// Gives every second request a valid JSON body, so that some requests succeed.
fn understood(mut asked: Asked, at: usize) -> Asked {
    // Another content type makes the server parse a form.
    asked.headers.remove("accept");
    // A server reads only about this much of a rejected request before it closes the connection.
    asked.body.truncate(200_000);
    if at.is_multiple_of(2) {
        let rest = " ".repeat(asked.body.len());
        asked.body = format!("{{\"data\":{{\"a\":\"{at}\"}}}}{rest}").into();
    }
    asked
}

#[test]
fn a_real_server_responds_identically_with_and_without_the_proxy() {
    let (_cluster, access, past) = one_server();
    runtime().block_on(async {
        let mount = json!({"type": "kv", "options": {"version": "2"}});
        let mounted = Client::new(&access).send(Method::POST, "sys/mounts/secret", &mount).await;
        assert_eq!(mounted.unwrap().status, 204);
        // A new mount rejects writes until its setup is complete.
        let secret = json!({"data": {"a": 1}});
        let mut first = Client::new(&access);
        while first.send(Method::POST, "secret/data/first", &secret).await.unwrap().status != 200 {}
        for (at, asked) in some(120, asked()).into_iter().enumerate() {
            let asked = with_token(understood(asked, at), access.token());
            let version = [Version::HTTP_10, Version::HTTP_11, Version::HTTP_2][at % 3];
            let answers = [ask(&access, &asked, version).await, ask(&past, &asked, version).await];
            assert_eq!(answers[0], answers[1], "{version:?} {} {}", asked.method, asked.target);
        }
        // HAProxy's `option httpchk` and many monitors send this request.
        let mut monitor = One(access.tls("http/1.1", None).await);
        monitor.write("GET /v1/sys/health HTTP/1.0\r\n\r\n").await;
        assert_eq!(monitor.answer().await.0, 200);
        a_partial_request_is_not_executed(&access).await;
        a_token_has_the_requested_permissions(&access).await;
    });
}

async fn a_partial_request_is_not_executed(access: &Access) {
    let two = Two::over(access.tls("h2", None).await).await;
    let mut client = Client::new(access);
    let resets = prop::sample::select(vec![Reason::NO_ERROR, Reason::CANCEL]);
    let sizes = prop::sample::select(vec![10, 70_000, 1_500_000]);
    for (at, (size, part, reset, has_length)) in
        some(24, (sizes, 0.0..1.0, resets, any::<bool>())).into_iter().enumerate()
    {
        // The first bytes alone are a valid request body.
        let body = Bytes::from(format!("{{\"data\":{{\"a\":1}}}}{}", " ".repeat(size)));
        let after = (body.len() as f64 * part) as usize;
        let (headers, target) = (HeaderMap::new(), format!("/v1/secret/data/half/{at}"));
        let asked =
            Asked { method: Method::POST, target, headers, body, has_length, trailers: None };
        let (asked, cut) = (with_token(asked, access.token()), Cut { after, reset: Some(reset) });
        match at % 3 {
            0 => One(access.tls("http/1.1", None).await).break_off(&asked, cut).await,
            _ => two.break_off(&asked, cut).await,
        }
        let whole = Asked { target: format!("/v1/secret/data/whole/{at}"), ..asked };
        assert_eq!(two.ask(&whole).await.0, 200, "the next one on the same connection");
    }
    let listed = client.send(Method::GET, "secret/metadata/half?list=true", &Value::Null).await;
    assert_eq!(listed.unwrap().status, 404, "some were carried out");
}

/// Regression test: if the body reaches the server empty, the token inherits the caller's policies.
async fn a_token_has_the_requested_permissions(access: &Access) {
    let body = json!({"policies": ["default"], "no_parent": true, "ttl": "5m"}).to_string();
    let asked = Asked {
        method: Method::POST,
        target: "/v1/auth/token/create".to_owned(),
        headers: HeaderMap::new(),
        body: (body + &" ".repeat(1_500_000)).into(),
        has_length: false,
        trailers: None,
    };
    let two = Two::over(access.tls("h2", None).await).await;
    let (status, answer) = two.ask(&with_token(asked, access.token())).await;
    let answer: Value = serde_json::from_slice(&answer).unwrap();
    assert_eq!((status, &answer["auth"]["token_policies"]), (200, &json!(["default"])));
}
