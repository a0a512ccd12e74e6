//! Open-loop load: clients send at a fixed rate, regardless of earlier responses. Some requests write a unique key;
//! the others store nothing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use http::Method;
use serde_json::{Value, json};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep_until, timeout};
use vaultyard_e2e::{Access, Answer, Client, NoAnswer};

use crate::bare::is_done;
use crate::runtime;

/// The interval between requests, for 200 per second.
const EVERY: Duration = Duration::from_millis(5);
/// The request timeout.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A kind of request.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Asked {
    /// Reads a secret.
    Read,
    /// Writes a secret.
    Write,
    /// Encrypts with a transit key.
    Encrypt,
    /// Logs in.
    LogIn,
}

/// Equal numbers of writes and reads.
pub(crate) const HALVES: &[Asked] = &[Asked::Read, Asked::Write];
/// A typical application mix, with occasional logins.
pub(crate) const EVERYTHING: &[Asked] = {
    use Asked::{Encrypt, LogIn, Read, Write};
    &[Read, Write, Read, Encrypt, Read, Write, Read, Write, Read, LogIn]
};

/// A request and its outcome.
#[derive(Debug)]
pub(crate) struct Sent {
    /// The written key, or `None` if the request is not a write.
    pub(crate) written: Option<String>,
    pub(crate) began: Instant,
    pub(crate) ended: Instant,
    pub(crate) failure: Option<Failure>,
}

/// Why a request failed.
#[derive(Debug, Clone)]
pub(crate) struct Failure {
    /// Whether the request may have been executed anyway. A response that asks for a retry guarantees that it was not.
    pub(crate) ambiguous: bool,
    pub(crate) said: String,
}

/// Running clients.
pub(crate) struct Running {
    stop: Arc<AtomicBool>,
    requests: JoinHandle<Vec<Sent>>,
}

/// Starts sending. `name` separates the keys from those of other runs.
pub(crate) fn start(access: &Access, name: &str, mix: &'static [Asked]) -> Running {
    let stop = Arc::new(AtomicBool::new(false));
    let sending = send_all(access.clone(), name.to_owned(), mix, Arc::clone(&stop));
    Running { stop, requests: runtime().spawn(sending) }
}

/// Creates what [`EVERYTHING`] needs in addition to a KV mount.
pub(crate) async fn provide(client: &mut Client) {
    let role = json!({
        "bind_secret_id": false, "token_bound_cidrs": ["0.0.0.0/0"], "token_type": "batch",
    });
    for (path, content) in [
        ("sys/mounts/transit", json!({"type": "transit"})),
        ("transit/keys/load", json!({})),
        ("sys/auth/approle", json!({"type": "approle"})),
        ("auth/approle/role/load", role),
        // Set a fixed role ID.
        ("auth/approle/role/load/role-id", json!({"role_id": ROLE})),
    ] {
        let answer = client.send(Method::POST, path, &content).await;
        assert!(is_done(&answer), "{path}: {answer:?}");
    }
}

const ROLE: &str = "load";

impl Running {
    /// Stops sending, waits for requests in flight, and returns all requests.
    pub(crate) fn stop(self) -> Vec<Sent> {
        self.stop.store(true, Ordering::Relaxed);
        runtime().block_on(self.requests).unwrap()
    }
}

async fn send_all(
    access: Access,
    name: String,
    mix: &'static [Asked],
    stop: Arc<AtomicBool>,
) -> Vec<Sent> {
    let idle = Arc::new(Mutex::new(Vec::new()));
    let mut under_way = JoinSet::new();
    let mut next = tokio::time::Instant::now();
    for (number, asked) in mix.iter().copied().cycle().enumerate() {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        sleep_until(next).await;
        next += EVERY;
        let client = idle.lock().unwrap().pop().unwrap_or_else(|| Client::new(&access));
        let key = format!("{name}-{number}");
        under_way.spawn(send(client, asked, key, Arc::clone(&idle)));
    }
    under_way.join_all().await
}

async fn send(
    mut client: Client,
    asked: Asked,
    key: String,
    idle: Arc<Mutex<Vec<Client>>>,
) -> Sent {
    let began = Instant::now();
    let answer = timeout(TIMEOUT, ask(&mut client, asked, &key)).await;
    let answer = answer.unwrap_or_else(|_| Err(NoAnswer::Unknown("no answer in time".to_owned())));
    let ended = Instant::now();
    idle.lock().unwrap().push(client);
    let written = matches!(asked, Asked::Write).then_some(key);
    Sent { written, began, ended, failure: failure(&answer) }
}

async fn ask(client: &mut Client, asked: Asked, key: &str) -> Result<Answer, NoAnswer> {
    let (method, path, content) = match asked {
        Asked::Read => (Method::GET, "secret/data/hello".to_owned(), Value::Null),
        Asked::Write => (Method::POST, place(key), json!({"data": {"v": key}})),
        // "hello"
        Asked::Encrypt => {
            (Method::POST, "transit/encrypt/load".to_owned(), json!({"plaintext": "aGVsbG8="}))
        }
        Asked::LogIn => (Method::POST, "auth/approle/login".to_owned(), json!({"role_id": ROLE})),
    };
    client.send(method, &path, &content).await
}

/// Counts lost acknowledged writes. Returns `None` if the store does not respond within `patience`.
pub(crate) async fn lost(
    client: &mut Client,
    sent: &[Sent],
    time_limit: Duration,
) -> Option<usize> {
    Some(kept(client, acknowledged(sent), time_limit).await?.lost)
}

/// The result of checking acknowledged writes.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Kept {
    /// The number of lost writes.
    pub(crate) lost: usize,
    /// The number of writes applied more than once.
    pub(crate) twice: usize,
}

/// Returns the keys of the acknowledged writes.
pub(crate) fn acknowledged(sent: &[Sent]) -> impl Iterator<Item = &str> {
    sent.iter().filter(|it| it.failure.is_none()).filter_map(|it| it.written.as_deref())
}

/// Reads these keys. Returns `None` if the store does not respond within `patience`.
pub(crate) async fn kept(
    client: &mut Client,
    keys: impl Iterator<Item = &str>,
    time_limit: Duration,
) -> Option<Kept> {
    let mut kept = Kept::default();
    for key in keys {
        let place = place(key);
        let found = client.send(Method::GET, &place, &Value::Null);
        let found = timeout(time_limit, found).await.ok()?.ok()?;
        kept.lost += usize::from(found.body["data"]["data"]["v"] != key);
        let versions = found.body["data"]["metadata"]["version"].as_u64();
        kept.twice += usize::from(versions.is_some_and(|versions| versions > 1));
    }
    Some(kept)
}

/// Tests the check itself: deletes one acknowledged write, repeats another, and asserts that both are detected.
pub(crate) async fn finds_planted_faults(client: &mut Client, sent: &[Sent], time_limit: Duration) {
    let two: Vec<_> = acknowledged(sent).take(2).collect();
    let [lost, doubled] = two[..] else { panic!("too few writes") };
    let removed = client.send(Method::DELETE, &place(lost), &Value::Null).await;
    let again = client.send(Method::POST, &place(doubled), &json!({"data": {"v": doubled}})).await;
    assert!(is_done(&removed) && is_done(&again), "{removed:?} {again:?}");
    let found = kept(client, [lost, doubled].into_iter(), time_limit).await;
    assert_eq!(found, Some(Kept { lost: 1, twice: 1 }));
}

fn place(key: &str) -> String {
    format!("secret/data/load/{key}")
}

fn failure(answer: &Result<Answer, NoAnswer>) -> Option<Failure> {
    let (ambiguous, said) = match answer {
        answer if is_done(answer) => return None,
        Ok(answer) => {
            let clear = answer.status < 500 || answer.retry_after;
            (!clear, format!("{} {}", answer.status, answer.body))
        }
        Err(NoAnswer::NotSent(why)) => (false, why.clone()),
        Err(NoAnswer::Unknown(why)) => (true, why.clone()),
    };
    Some(Failure { ambiguous, said })
}
