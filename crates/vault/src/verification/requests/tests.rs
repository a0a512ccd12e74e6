use std::time::Duration;

use rcgen::generate_simple_self_signed;
use rustls_pki_types::ServerName as TlsName;

use super::*;
use crate::scripted::{Act, server};

const DONE: Act = Act::Answer("HTTP/1.1 204 No Content\r\n\r\n");
const BEHIND: Act = Act::Answer("HTTP/1.1 412 Precondition Failed\r\ncontent-length: 0\r\n\r\n");
const STANDBY: Act = Act::Answer("HTTP/1.1 473 Standby\r\ncontent-length: 0\r\n\r\n");
const BROKEN: Act = Act::Answer("HTTP/1.1 502 Bad Gateway\r\ncontent-length: 0\r\n\r\n");
const SEALED: Act = Act::Answer("HTTP/1.1 503 Service Unavailable\r\ncontent-length: 0\r\n\r\n");
const FAULT: Act = Act::Answer("HTTP/1.1 500 Internal Server Error\r\ncontent-length: 0\r\n\r\n");

/// Returns a check's request sender that uses this client.
pub(in crate::verification) fn asking(client: Client, within: Duration) -> Requests<'static> {
    let root = generate_simple_self_signed(["vault.test".to_owned()]).unwrap().cert.pem();
    let address = std::net::SocketAddr::from(([127, 0, 0, 1], 8200));
    let name = TlsName::try_from("vault.test").unwrap();
    let target = Target::new(address.into(), name, root.as_bytes()).unwrap();
    let (limit, now) = (Limit::begin(within), Timestamp::UNIX_EPOCH);
    Requests { target: Box::leak(Box::new(target)), client, token: None, limit, now }
}

/// Sends a write to a scripted server, and returns the result and the number of requests.
async fn write(
    script: Vec<Act>,
    within: Duration,
    expected: Expected,
) -> (Result<(), Reason>, usize) {
    let (_folder, client, serving) = server(script).await;
    let requests = asking(client, within);
    let result = requests.send(&Ask::new(Method::PUT, "x"), &expected).await.map(drop);
    drop(requests);
    let asked = tokio::time::timeout(Duration::from_secs(1), serving).await;
    (result, asked.map_or(0, |asked| asked.unwrap().len()))
}

#[tokio::test]
async fn a_change_of_leader_is_waited_for() {
    let script = vec![SEALED, BEHIND, Act::Close, STANDBY, Act::HalfAnswer, BROKEN, DONE];
    let ended = write(script, Duration::from_secs(60), Expected::Success).await;
    assert_eq!(ended, (Ok(()), 7));
}

#[tokio::test]
async fn a_load_balancer_s_404_is_waited_for_and_the_server_s_is_final() {
    let [page, json] = [
        "HTTP/1.1 404 Not Found\r\ncontent-length: 3\r\n\r\n404",
        "HTTP/1.1 404 Not Found\r\ncontent-length: 2\r\n\r\n{}",
    ]
    .map(Act::Answer);
    let (result, asked) = write(vec![page, json], Duration::from_secs(60), Expected::Success).await;
    assert!(matches!((result, asked), (Err(Reason::Answer(_)), 2)));
}

#[tokio::test]
async fn any_other_refusal_is_final() {
    let (result, asked) = write(vec![FAULT], Duration::from_secs(60), Expected::Success).await;
    assert!(matches!(result, Err(Reason::Answer(answer)) if answer.came.has_status(500)));
    assert_eq!(asked, 1);
}

#[tokio::test]
async fn an_answer_of_a_change_of_leader_may_be_the_expected_one() {
    let expected = Expected::Answer { status: 503, error: None };
    let ended = write(vec![SEALED], Duration::from_secs(60), expected).await;
    assert_eq!(ended, (Ok(()), 1));
}

#[tokio::test]
async fn what_came_last_is_told_when_the_time_is_over() {
    let within = Duration::from_millis(250);
    let (result, _) = write(vec![SEALED; 9], within, Expected::Success).await;
    let late = |came: &Came, took| came.has_status(503) && took >= within;
    assert!(matches!(result, Err(Reason::Late { last, took, .. }) if late(&last.came, took)));
    let (result, _) = write(vec![Act::Hang], within, Expected::Success).await;
    assert!(
        matches!(result, Err(Reason::Late { last, .. }) if matches!(last.came, Came::NoAnswer(_)))
    );
}
