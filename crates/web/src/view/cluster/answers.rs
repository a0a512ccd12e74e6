//! The first row of a cluster's page.

use jiff::{SignedDuration, Timestamp};
use vaultyard_api::{Listed, Role, Status};
use vaultyard_model::status::ConditionType;

use crate::view::parts::{Badge, Tile, Tone, count, relative, span};
use crate::view::{Context, health};

type Answer = (Badge, String);

/// Returns the answers for a cluster. `status` is `None` if the cluster is stopped or its state is unknown.
pub(super) fn tiles(context: &Context<'_>, name: &str, status: Option<&Status>) -> Vec<Tile> {
    let sample = context.sample(name);
    let declared = sample.and_then(health::declared);
    let stopped = sample
        .filter(|it| it.status.is_none())
        .map(|_| (Tone::Bad.badge("No"), "no server is running".to_owned()));
    let snapshots = context
        .cluster(name)
        .map(|it| &it.snapshots)
        .filter(|it| it.problem.is_none() && status.is_some());
    let interval = declared.and_then(|it| it.snapshots.interval?.try_into().ok());
    let answers = [
        ("Serving", status.and_then(serving).or(stopped)),
        (
            "Failure tolerance",
            status.and_then(|it| {
                tolerance(it, declared.is_some_and(|it| it.servers.bucket.is_some()))
            }),
        ),
        (
            "Last snapshot",
            snapshots.and_then(|it| it.value()).map(|all| snapshot(all, interval, context.now)),
        ),
        ("Unseal keys", status.and_then(keys)),
        ("Certificates", status.and_then(|it| certificates(it, context.now))),
    ];
    let tile = |(question, answer): (_, Option<Answer>)| {
        let (badge, detail) = answer
            .unwrap_or_else(|| (Tone::Unknown.badge("Unknown"), "no current data".to_owned()));
        Tile::new(question, badge, context.name(detail))
    };
    answers.into_iter().map(tile).collect()
}

fn serving(status: &Status) -> Option<Answer> {
    Some(match (health::is_serving(status)?, status.leader()) {
        (true, Some(leader)) => {
            (Tone::Good.badge("Yes"), format!("reads through {leader} succeed"))
        }
        (false, Some(leader)) => {
            (Tone::Bad.badge("No"), format!("clients cannot read through {leader}"))
        }
        (_, None) => (Tone::Bad.badge("No"), "there is no leader".to_owned()),
    })
}

/// Counts the servers that can fail. With storage in a bucket, one server is enough.
fn tolerance(status: &Status, shares_storage: bool) -> Option<Answer> {
    let voters = Vec::from_iter(
        status.servers.iter().filter(|it| shares_storage || it.voter != Some(false)),
    );
    let (needed, mut available) = (if shares_storage { 1 } else { voters.len() / 2 + 1 }, 0);
    for server in &voters {
        available +=
            usize::from(server.role == Role::Leader || health::is_available(status, server)?);
    }
    let detail = format!("{available} of {} available, {needed} needed", voters.len());
    Some(match available.checked_sub(needed) {
        None => (Tone::Bad.badge("No quorum"), detail),
        Some(0) => (Tone::Warning.badge("None"), detail),
        Some(_)
            if status
                .conditions
                .iter()
                .any(|it| it.reason == vaultyard_plan::spread::SINGLE_POINT) =>
        {
            (Tone::Warning.badge("None"), "all proxies share a node or a zone".to_owned())
        }
        Some(spare) => (Tone::Good.badge(count(spare, "server")), detail),
    })
}

fn snapshot(all: &[Listed], interval: Option<SignedDuration>, now: Timestamp) -> Answer {
    let Some(newest) = all.iter().filter_map(Listed::taken_at).max() else {
        let detail =
            if interval.is_some() { "none has been taken yet" } else { "none is scheduled" };
        return (Tone::Warning.badge("None"), detail.to_owned());
    };
    let tone = match interval {
        Some(interval) if now.duration_since(newest) <= interval.saturating_mul(2) => Tone::Good,
        Some(_) => Tone::Warning,
        None => Tone::Idle,
    };
    let tested = all.iter().filter(|it| it.proven.is_some()).filter_map(Listed::taken_at).max();
    let tested =
        tested.map(|at| format!("the last restore-tested one was taken {}", relative(at, now)));
    (
        tone.badge(format!("{} old", span(now.duration_since(newest)))),
        tested.unwrap_or("none is restore-tested".to_owned()),
    )
}

fn keys(status: &Status) -> Option<Answer> {
    Some(match status.condition(ConditionType::KeysKept)?.status.as_str() {
        "True" if status.condition(ConditionType::KeyBesideData).is_some() => (
            Tone::Warning.badge("Readable"),
            "their encryption key is stored with the data".to_owned(),
        ),
        "True" => (Tone::Good.badge("Readable"), "they were read and decrypted".to_owned()),
        "False" => {
            (Tone::Bad.badge("Unreadable"), "a server that restarts stays sealed".to_owned())
        }
        _ => return None,
    })
}

fn certificates(status: &Status, now: Timestamp) -> Option<Answer> {
    let expiries = status
        .servers
        .iter()
        .filter_map(|it| it.certificate.as_ref()?.not_after.parse::<Timestamp>().ok());
    let first = expiries.min()?;
    // The condition also covers the CAs and the proxy's certificates.
    let reason = status.condition(ConditionType::CertificatesValid).map(|it| it.reason.as_str());
    Some(match reason {
        _ if first <= now => (
            Tone::Bad.badge("Expired"),
            format!("a server's certificate expired {}", relative(first, now)),
        ),
        Some("Expired") => {
            (Tone::Bad.badge("Expired"), "see the condition CertificatesValid".to_owned())
        }
        Some("Expiring") => {
            (Tone::Warning.badge("Expiring"), "see the condition CertificatesValid".to_owned())
        }
        _ => (
            Tone::Good.badge(format!("{} left", span(first.duration_since(now)))),
            "until the first server certificate expires".to_owned(),
        ),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Builds a status from one letter for each server: a leader, a voter, a voter that is down, or a non-voter.
    fn status(servers: &str) -> Status {
        let server = |it: char| {
            let role = if it == 'L' { "leader" } else { "standby" };
            json!({"name": "", "address": "", "why": [], "role": role, "voter": it != 'n', "available": "Lv".contains(it)})
        };
        let servers = Vec::from_iter(servers.chars().map(server));
        let status = json!({"name": "", "target": "", "phase": "Degraded", "reason": "", "address": "", "servers": servers, "controllers": [], "conditions": []});
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn only_available_voters_count_towards_failure_tolerance() {
        for (servers, expected) in [
            ("Lvvvv", "2 servers"),
            ("Lvv", "1 server"),
            ("Lvd", "None"),
            ("Lvvn", "1 server"),
            ("Lvn", "None"),
            ("vdd", "No quorum"),
        ] {
            assert_eq!(tolerance(&status(servers), false).unwrap().0.label, expected, "{servers}");
        }
        assert_eq!(tolerance(&status("Lvv"), true).unwrap().0.label, "2 servers");
    }
}
