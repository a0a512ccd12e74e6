//! Watches the pods of a namespace. Polling would start a process each time and take CPU from the benchmark.

use std::collections::BTreeMap;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use serde_json::{Deserializer, Value};

use crate::process::Owned;

/// The timeout for every wait.
const TIMEOUT: Duration = Duration::from_secs(180);

/// The observed pods of a namespace.
pub(super) struct Pods {
    known: BTreeMap<String, Value>,
    events: Receiver<(Instant, Value)>,
    /// Stopped last, on drop.
    _kubectl: Owned,
}

impl Pods {
    /// Starts the watch. The namespace need not exist yet.
    pub(super) fn watch(namespace: &str) -> Self {
        let mut kubectl = Command::new("kubectl");
        kubectl.args(["get", "pods", "--watch", "--output-watch-events", "-o", "json"]);
        kubectl.args(["--namespace", namespace]).stdin(Stdio::null()).stdout(Stdio::piped());
        let mut kubectl = Owned::spawn(&mut kubectl);
        let said = kubectl.child().stdout.take().unwrap();
        let (tell, events) = channel();
        std::thread::spawn(move || {
            let events = Deserializer::from_reader(said).into_iter::<Value>();
            for event in events.map_while(Result::ok) {
                if tell.send((Instant::now(), event)).is_err() {
                    return;
                }
            }
        });
        Self { known: BTreeMap::new(), events, _kubectl: kubectl }
    }

    /// Waits until `look` returns a value, and also returns when the matching event arrived.
    #[track_caller]
    pub(super) fn until<T>(
        &mut self,
        what: &str,
        look: impl Fn(&BTreeMap<String, Value>) -> Option<T>,
    ) -> (Instant, T) {
        let deadline = Instant::now() + TIMEOUT;
        let mut at = Instant::now();
        loop {
            if let Some(found) = look(&self.known) {
                return (at, found);
            }
            let left = deadline.saturating_duration_since(Instant::now());
            let Ok((told, mut event)) = self.events.recv_timeout(left) else {
                panic!("not within {TIMEOUT:?}: {what}");
            };
            at = told;
            let pod = event["object"].take();
            let name = pod["metadata"]["name"].as_str().unwrap_or_default().to_owned();
            if event["type"] == "DELETED" {
                self.known.remove(&name);
            } else {
                self.known.insert(name, pod);
            }
        }
    }
}

/// Returns whether a pod is ready.
pub(super) fn is_ready(pod: &Value) -> bool {
    let conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    conditions.into_iter().any(|it| it["type"] == "Ready" && it["status"] == "True")
}

/// Returns the status of one container of a pod.
pub(super) fn container<'a>(pod: &'a Value, name: &str) -> Option<&'a Value> {
    let mut all = pod["status"]["containerStatuses"].as_array()?.iter();
    all.find(|container| container["name"] == name)
}
