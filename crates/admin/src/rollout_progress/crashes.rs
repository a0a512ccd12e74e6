//! Recognises a server that fails at every start, so that a command need not wait for its timeout.

use std::collections::BTreeMap;
use std::time::Duration;

use vaultyard_api::{Server, Status};
use vaultyard_runtime::failure::{Failure, Kind};

/// A server is in a crash loop after this many failed starts, spread over at least this time. The
/// time lets a rollout replace a server that was failing before it began.
const STARTS: usize = 3;
const SPREAD: Duration = Duration::from_secs(25);

/// The failed starts of each server since it last responded.
#[derive(Default)]
pub(crate) struct Crashes(BTreeMap<String, Vec<Crash>>);

struct Crash {
    /// The time of the crash, according to the status.
    at: String,
    /// When it was first seen here.
    seen: Duration,
}

impl Crashes {
    /// Records a status that was seen `now`, counted from any fixed moment.
    ///
    /// # Errors
    /// Fails with the server's own error if a server is in a crash loop.
    pub(crate) fn check(&mut self, status: &Status, now: Duration) -> Result<(), Failure> {
        for server in &status.servers {
            if let Some(error) = self.note(server, now) {
                let name = &server.name;
                let what = format!("cannot start {name}: it keeps exiting with {error}");
                return Err(Failure::text(Kind::Failed, what).caused_by_change(true).hint(format!(
                    "Vaultyard keeps trying, and `vaultyard logs {name}` shows more; fix the cause, or undo the \
                     last change with `vaultyard rollback`"
                )));
            }
        }
        Ok(())
    }

    fn note<'a>(&mut self, server: &'a Server, now: Duration) -> Option<&'a str> {
        if server.sealed.is_some() {
            self.0.remove(&server.name);
            return None;
        }
        let failed = server.last_end.as_ref().filter(|end| {
            end.reason.starts_with("exit code ") && !end.reason.starts_with("exit code 0")
        })?;
        let crashes = self.0.entry(server.name.clone()).or_default();
        if crashes.last().is_none_or(|last| last.at != failed.at) {
            crashes.push(Crash { at: failed.at.clone(), seen: now });
        }
        let spread = crashes.last()?.seen - crashes.first()?.seen;
        (crashes.len() >= STARTS && spread >= SPREAD).then_some(&failed.reason)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn server(second: u64, reason: &str, sealed: Option<bool>) -> Server {
        let server = json!({
            "name": "vault-2", "address": "", "role": "none", "why": [], "sealed": sealed,
            "lastEnd": {"at": second.to_string(), "reason": reason},
        });
        serde_json::from_value(server).unwrap()
    }

    fn loops(starts: &[(u64, &str, Option<bool>)]) -> bool {
        let mut crashes = Crashes::default();
        starts.iter().any(|&(second, reason, sealed)| {
            crashes.note(&server(second, reason, sealed), Duration::from_secs(second)).is_some()
        })
    }

    #[test]
    fn only_repeated_failures_without_an_answer_are_a_crash_loop() {
        let failed = |second| (second, "exit code 1: bad setting", None);
        assert!(loops(&[failed(0), failed(5), failed(25)]));
        assert!(!loops(&[failed(0), failed(1), failed(2), failed(4)]), "too soon");
        assert!(!loops(&[failed(0), failed(5), (6, "exit code 1", Some(true)), failed(25)]));
        assert!(!loops(&[0, 5, 25].map(|second| (second, "signal 9", None))));
    }
}
