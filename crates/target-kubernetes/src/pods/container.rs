//! Interprets the status of one container.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use vaultyard_model::observed::{Exit, LastEnd, ProcessSeen};
use vaultyard_render::server_log::{LastWords, exit_reason};

/// The offset that shells and container runtimes add to the number of a fatal signal.
const BY_SIGNAL: i32 = 128;
/// How long a restarted container must run to count as recovered.
const RECOVERY: SignedDuration = SignedDuration::from_secs(30);

pub(super) fn process(status: Option<&Value>, deleted: bool) -> ProcessSeen {
    let Some(status) = status else { return ProcessSeen::NotStarted };
    if status["state"]["running"].is_object() {
        return ProcessSeen::Elsewhere;
    }
    match ended(status) {
        Some(_) if deleted => ProcessSeen::Stopped,
        Some(end) => {
            let again = end.at.checked_add(backoff(status)).unwrap_or(Timestamp::MAX);
            let times = status["restartCount"].as_u64().and_then(|times| u32::try_from(times).ok());
            let times = times.unwrap_or_default().saturating_add(1);
            ProcessSeen::Ended { exit: end.exit, at: end.at, again, times }
        }
        None => ProcessSeen::NotStarted,
    }
}

/// Returns how the container exited, if it has not been restarted yet.
fn ended(status: &Value) -> Option<LastEnd> {
    let now = end(&status["state"]["terminated"]);
    let waits = status["state"]["waiting"].is_object();
    now.or_else(|| end(&status["lastState"]["terminated"]).filter(|_| waits))
}

pub(super) fn last_end(status: &Value) -> Option<LastEnd> {
    end(&status["state"]["terminated"]).or_else(|| end(&status["lastState"]["terminated"]))
}

/// Returns whether the container has exited before, and has not been running for long.
pub(super) fn has_just_restarted(status: &Value, now: Timestamp) -> bool {
    let started = status["state"]["running"]["startedAt"].as_str().and_then(|at| at.parse().ok());
    last_end(status).is_some() && started.is_some_and(|at| now.duration_since(at) < RECOVERY)
}

fn end(terminated: &Value) -> Option<LastEnd> {
    let code = i32::try_from(terminated["exitCode"].as_i64()?).ok()?;
    let signal = (code > BY_SIGNAL).then(|| code - BY_SIGNAL);
    let code = signal.is_none().then_some(code);
    // `Error` and `Completed` add nothing to the exit code.
    let reason = terminated["reason"].as_str().filter(|it| !["Error", "Completed"].contains(it));
    let LastWords { reason: said, no_space } =
        exit_reason(terminated["message"].as_str().unwrap_or_default());
    // The log of a killed process does not explain its exit.
    let reason = said.filter(|_| signal.is_none()).or(reason.map(str::to_owned));
    // The time is missing only if the node was lost.
    let at = terminated["finishedAt"].as_str().and_then(|at| at.parse().ok());
    Some(LastEnd {
        exit: Exit { code, signal, reason, no_space },
        at: at.unwrap_or(Timestamp::UNIX_EPOCH),
    })
}

/// Parses the delay in `back-off 1m20s restarting failed container=...`.
fn backoff(status: &Value) -> Duration {
    let message = status["state"]["waiting"]["message"].as_str().unwrap_or_default();
    let wait = message.strip_prefix("back-off ").and_then(|rest| rest.split(' ').next());
    wait.and_then(go_duration).unwrap_or_default()
}

/// Parses a Go duration of whole seconds: `40s`, `1m20s`, `5m0s`.
fn go_duration(text: &str) -> Option<Duration> {
    let seconds = text.strip_suffix('s')?;
    let (minutes, seconds) = seconds.split_once('m').unwrap_or(("0", seconds));
    let (minutes, seconds) = (minutes.parse::<u64>().ok()?, seconds.parse::<u64>().ok()?);
    Some(Duration::from_secs(minutes.saturating_mul(60).saturating_add(seconds)))
}

/// Describes a crashing container's last exit as a verb phrase.
pub(super) fn crash(status: &Value) -> String {
    let Some(LastEnd { exit, .. }) = last_end(status) else { return "exits at startup".to_owned() };
    let how = match (exit.code, exit.signal) {
        (_, Some(signal)) => format!("was killed by signal {signal}"),
        (Some(code), None) => format!("exited with code {code}"),
        (None, None) => "exited".to_owned(),
    };
    match exit.reason {
        Some(reason) => format!("{how} ({reason})"),
        None => how,
    }
}
