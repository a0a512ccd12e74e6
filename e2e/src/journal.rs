//! Clients that write through the proxy and record the outcome of each write.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use http::Method;
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;
use tokio::time::{Instant as TokioInstant, MissedTickBehavior, interval_at, sleep};

use crate::verdict::{self, Entry, Fault, Found, Outcome};
use crate::{Access, Answer, Client, NoAnswer};

/// How long clients may go without success. Longer than an election.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The minimum delay after a failed write.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// The write load.
#[derive(Debug, Clone, Copy)]
pub struct Pace {
    /// The number of clients, each with its own connection and one request at a time.
    pub writers: usize,
    /// The interval between the starts of a client's writes. The clients take turns within it, because a planned
    /// leader change can be shorter than the interval, and would otherwise fall between two rounds of writes.
    pub every: Duration,
}

/// The clients' writes and their outcomes.
#[derive(Debug)]
pub struct Journal {
    entries: Vec<Entry>,
    /// The longest time between two acknowledgements, across all clients.
    pub longest_gap: Duration,
    /// The wall-clock time of the first failed write, for searching logs.
    pub first_failure: Option<Timestamp>,
}

/// Running clients. When dropped, they stop after their current request.
pub struct Writing {
    shared: Arc<Shared>,
    clients: Vec<JoinHandle<Vec<(Entry, Instant)>>>,
    began: Instant,
}

#[derive(Default)]
struct Shared {
    stop: AtomicBool,
    acknowledged: AtomicUsize,
    /// The number of clients waiting for a response.
    in_flight: AtomicUsize,
    /// The outcome of the last unacknowledged write, for failure messages.
    trouble: Mutex<Option<Outcome>>,
}

/// Mounts the KV engine that the clients write to, unless it exists.
///
/// # Panics
/// If it cannot be mounted.
#[track_caller]
pub fn provide(access: &Access) {
    let kind = json!({"type": "kv", "options": {"version": "2"}});
    let answer = once(access, Method::POST, "sys/mounts/secret", &kind);
    let there = answer.body.to_string().contains("path is already in use");
    assert!(answer.status == 204 || there, "{} {}", answer.status, answer.body);
    // A new KV version 2 mount rejects requests until it has finished its setup.
    let configured = || {
        let answer = once(access, Method::GET, "secret/config", &Value::Null);
        (answer.status == 200).then_some(())
    };
    crate::wait("the new store answers", Duration::from_secs(20), configured);
}

/// Starts clients that write until they are stopped.
#[must_use]
pub fn start(access: &Access, pace: Pace) -> Writing {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    let run = RUNS.fetch_add(1, Ordering::Relaxed);
    let shared = Arc::new(Shared::default());
    let now = TokioInstant::now();
    let client = |number| {
        let name = format!("{run}-{number}");
        let first = now + pace.every.mul_f64(number as f64 / pace.writers as f64);
        runtime().spawn(write(Client::new(access), name, first, pace.every, Arc::clone(&shared)))
    };
    Writing { clients: (0..pace.writers).map(client).collect(), shared, began: Instant::now() }
}

impl Writing {
    /// Waits until this many more writes are acknowledged.
    #[track_caller]
    pub fn wait_for(&self, more: usize) {
        let count = || self.shared.acknowledged.load(Ordering::Relaxed);
        let before = count();
        let goal = before + more;
        let deadline = Instant::now() + TIMEOUT;
        while count() < goal {
            let trouble = self.shared.trouble.lock().unwrap().clone();
            let late = Instant::now() >= deadline;
            let got = count() - before;
            assert!(
                !late,
                "{got} more writes in {TIMEOUT:?} after {before}, not {more}; last trouble: {trouble:?}"
            );
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Waits until every client is waiting for a response, as after the server has frozen.
    #[track_caller]
    pub fn wait_for_all_in_flight(&self) {
        crate::wait("all clients wait for an answer", TIMEOUT, || {
            let in_flight = self.shared.in_flight.load(Ordering::Relaxed);
            (in_flight == self.clients.len()).then_some(())
        });
    }

    /// Returns whether any write has gone unacknowledged.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.shared.trouble.lock().unwrap().is_some()
    }

    /// Stops the clients and returns their journal.
    ///
    /// # Panics
    /// When a client has panicked.
    #[must_use]
    pub fn stop(mut self) -> Journal {
        self.shared.stop.store(true, Ordering::Relaxed);
        let clients = std::mem::take(&mut self.clients);
        let notes = clients.into_iter().flat_map(|client| runtime().block_on(client).unwrap());
        let (entries, ends): (Vec<Entry>, Vec<Instant>) = notes.unzip();
        let ended = std::iter::zip(&entries, ends);
        let (mut acknowledged, failed): (Vec<_>, Vec<_>) =
            ended.partition(|(entry, _)| entry.outcome == Outcome::Acknowledged);
        acknowledged.sort_by_key(|(_, end)| *end);
        let acknowledged: Vec<Instant> = acknowledged.into_iter().map(|(_, end)| end).collect();
        let first_failure = failed.iter().map(|(_, end)| Timestamp::now() - end.elapsed()).min();
        Journal { longest_gap: longest_gap(self.began, &acknowledged), first_failure, entries }
    }
}

impl Drop for Writing {
    fn drop(&mut self) {
        self.shared.stop.store(true, Ordering::Relaxed);
    }
}

impl Journal {
    /// Returns the number of acknowledged writes.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.entries.iter().filter(|entry| entry.outcome == Outcome::Acknowledged).count()
    }

    /// Returns the unacknowledged writes.
    pub fn failed(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.outcome != Outcome::Acknowledged)
    }

    /// # Panics
    /// When a write was not acknowledged.
    #[track_caller]
    pub fn expect_no_failure(&self) {
        let failed: Vec<_> = self.failed().collect();
        assert!(failed.is_empty(), "{} of {}: {failed:#?}", failed.len(), self.entries.len());
    }

    /// Returns every write.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the violations found by comparing the journal with the store.
    #[must_use]
    pub fn verdict(&self, found: &BTreeMap<String, Found>) -> Vec<Fault> {
        verdict::faults(&self.entries, found)
    }
}

/// Reads a journal's keys from the store.
///
/// # Panics
/// When a key cannot be read.
#[must_use]
#[track_caller]
pub fn read_back(access: &Access, journal: &Journal) -> BTreeMap<String, Found> {
    let mut client = Client::new(access);
    runtime().block_on(async {
        let mut found = BTreeMap::new();
        for entry in &journal.entries {
            let mut answer = client.send(Method::GET, &place(&entry.key), &Value::Null).await;
            // HTTP clients repeat a GET if its idle connection was closed (RFC 9112, section 9.3.1).
            if answer.is_err() {
                answer = client.send(Method::GET, &place(&entry.key), &Value::Null).await;
            }
            let answer =
                answer.unwrap_or_else(|none| panic!("{} cannot be read: {none:?}", entry.key));
            match answer.status {
                200 => found.insert(entry.key.clone(), value_of(&answer)),
                404 => None,
                status => panic!("{} cannot be read: {status} {}", entry.key, answer.body),
            };
        }
        found
    })
}

/// Writes one key outside any journal, to test the checker itself.
///
/// # Panics
/// When it fails.
#[track_caller]
pub fn write_once(access: &Access, key: &str, value: &str) {
    let answer = once(access, Method::POST, &place(key), &content(value));
    assert_eq!(answer.status, 200, "{}", answer.body);
}

/// Removes one key with all its versions, outside any journal.
///
/// # Panics
/// When it fails.
#[track_caller]
pub fn remove(access: &Access, key: &str) {
    let place = place(key).replacen("/data/", "/metadata/", 1);
    let answer = once(access, Method::DELETE, &place, &Value::Null);
    assert_eq!(answer.status, 204, "{}", answer.body);
}

/// Returns the leader's log level.
///
/// # Panics
/// If the server does not report it.
#[must_use]
#[track_caller]
pub fn log_level(access: &Access) -> String {
    let answer = once(access, Method::GET, "sys/loggers/core", &Value::Null);
    let level = answer.body["data"]["core"].as_str();
    level.unwrap_or_else(|| panic!("{} {}", answer.status, answer.body)).to_owned()
}

/// Returns the policies of the access token.
///
/// # Panics
/// If the request gets no response.
#[must_use]
#[track_caller]
pub fn policies(access: &Access) -> Value {
    let answer = once(access, Method::GET, "auth/token/lookup-self", &Value::Null);
    answer.body["data"]["policies"].clone()
}

/// Revokes the access token.
///
/// # Panics
/// If the revocation fails.
#[track_caller]
pub fn revoke(access: &Access) {
    let answer = once(access, Method::POST, "auth/token/revoke-self", &Value::Null);
    assert_eq!(answer.status, 204, "{}", answer.body);
}

#[track_caller]
fn once(access: &Access, method: Method, place: &str, body: &Value) -> Answer {
    runtime().block_on(Client::new(access).send(method, place, body)).unwrap()
}

/// Runs one client, which writes a new key at every interval.
async fn write(
    mut client: Client,
    name: String,
    first: TokioInstant,
    every: Duration,
    shared: Arc<Shared>,
) -> Vec<(Entry, Instant)> {
    let mut notes = Vec::new();
    let mut turns = interval_at(first, every);
    // Clients that were held together return to their own turns.
    turns.set_missed_tick_behavior(MissedTickBehavior::Skip);
    while !shared.stop.load(Ordering::Relaxed) {
        turns.tick().await;
        let number = notes.len();
        let (key, value) = (format!("{name}-{number}"), format!("value {number} of {name}"));
        shared.in_flight.fetch_add(1, Ordering::Relaxed);
        let answer = client.send(Method::POST, &place(&key), &content(&value)).await;
        shared.in_flight.fetch_sub(1, Ordering::Relaxed);
        let outcome = outcome(&answer);
        let has_failed = outcome != Outcome::Acknowledged;
        if has_failed {
            *shared.trouble.lock().unwrap() = Some(outcome.clone());
        } else {
            shared.acknowledged.fetch_add(1, Ordering::Relaxed);
        }
        notes.push((Entry { key, value, outcome }, Instant::now()));
        if has_failed {
            sleep(RETRY_DELAY).await;
        }
    }
    notes
}

/// Classifies a response. `Retry-After` guarantees that the write was not applied.
fn outcome(answer: &Result<Answer, NoAnswer>) -> Outcome {
    match answer {
        Ok(answer) if answer.status == 200 => Outcome::Acknowledged,
        Ok(answer) if answer.status < 500 || answer.retry_after => {
            Outcome::Refused(format!("{} {}", answer.status, answer.body))
        }
        Ok(answer) => Outcome::Unknown(format!("{} {}", answer.status, answer.body)),
        Err(NoAnswer::NotSent(why)) => Outcome::Refused(why.clone()),
        Err(NoAnswer::Unknown(why)) => Outcome::Unknown(why.clone()),
    }
}

fn longest_gap(began: Instant, acknowledged: &[Instant]) -> Duration {
    let before = std::iter::once(began).chain(acknowledged.iter().copied());
    let gaps = std::iter::zip(before, acknowledged).map(|(from, to)| to.duration_since(from));
    gaps.max().unwrap_or_default()
}

fn place(key: &str) -> String {
    format!("secret/data/journal/{key}")
}

fn content(value: &str) -> Value {
    json!({"data": {"value": value}})
}

fn value_of(answer: &Answer) -> Found {
    let data = &answer.body["data"];
    Found {
        versions: data["metadata"]["version"].as_u64().unwrap_or_default(),
        value: data["data"]["value"].as_str().unwrap_or_default().to_owned(),
    }
}

/// Returns the runtime shared by all journals. The tests themselves are plain threads.
pub(crate) fn runtime() -> &'static Runtime {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    RUNTIME.get_or_init(|| {
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
    })
}

/// Returns a shell script that writes this many MiB of incompressible data below `bulk/`.
#[must_use]
pub fn bulk_script(mebibytes: u32) -> String {
    format!(
        r#"cd; bao secrets enable -path=bulk kv
        printf '{{"v":"%s"}}' "$(head -c 393216 /dev/urandom | base64 -w0)" > half.json
        printf 'X-Vault-Token: %s' "$(cat .vault-token)" > header
        curl -sSf --cacert "$BAO_CACERT" -H @header --data-binary @half.json "$BAO_ADDR/v1/bulk/k[1-{}]""#,
        mebibytes * 2
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, retry_after: bool) -> Result<Answer, NoAnswer> {
        Ok(Answer { status, retry_after, body: Value::Null })
    }

    #[test]
    fn only_a_definite_rejection_is_a_refusal() {
        assert_eq!(outcome(&answer(200, false)), Outcome::Acknowledged);
        assert!(matches!(outcome(&answer(503, true)), Outcome::Refused(_)));
        assert!(matches!(outcome(&answer(403, false)), Outcome::Refused(_)));
        assert!(matches!(outcome(&answer(500, false)), Outcome::Unknown(_)));
        let cut = Err(NoAnswer::Unknown("reset".to_owned()));
        assert!(matches!(outcome(&cut), Outcome::Unknown(_)));
    }

    #[test]
    fn the_longest_gap_counts_from_the_start() {
        let began = Instant::now();
        let at = |millis| began + Duration::from_millis(millis);
        assert_eq!(longest_gap(began, &[]), Duration::ZERO);
        assert_eq!(longest_gap(began, &[at(30), at(40)]), Duration::from_millis(30));
        assert_eq!(longest_gap(began, &[at(1), at(5), at(6)]), Duration::from_millis(4));
    }
}
