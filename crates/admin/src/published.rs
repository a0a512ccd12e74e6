//! Waits until clients can use a ready cluster by its host name. `Ready` does not cover that.

use std::time::Duration;

use tokio::net::lookup_host;
use tokio::time::{Instant, sleep};
use vaultyard_api::Status;
use vaultyard_model::{Cluster, DnsName};
use vaultyard_plan::reconcilers::{NAMES, PUBLIC_CERTIFICATE, REACHABILITY, Row};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::progress::Progress;

use crate::{ClusterAdmin, Result};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const ANNOUNCE_AFTER: Duration = Duration::from_secs(15);

/// The timeouts for publishing a cluster's host name.
#[derive(Debug, Clone, Copy)]
pub struct WaitLimits {
    /// The limit for the certificate and the DNS record together.
    pub total: Duration,
    /// The timeout while the conditions do not change.
    pub stalled: Duration,
    /// The timeout while a condition needs operator action. It is not zero, because the status may predate the fix.
    pub refused: Duration,
    /// The limit for a request through the Ingress or Gateway.
    pub reachable: Duration,
}

/// Waits for the public certificate and the DNS record, if the document requests them, and then for the Ingress or
/// Gateway.
///
/// An unreachable Ingress or Gateway is only a warning, because a firewall may admit clients but not the cluster.
///
/// # Errors
/// Fails with the blocking condition if the certificate or the record is not ready in time.
pub async fn until_published(
    admin: &dyn ClusterAdmin,
    cluster: &Cluster,
    limits: WaitLimits,
    progress: &Progress,
) -> Result<()> {
    let (host, status) = (&cluster.dns.host, async || admin.status().await);
    let wanted = |row: &&Row| (row.wanted)(cluster);
    let rows: Vec<_> = [&PUBLIC_CERTIFICATE, &NAMES].into_iter().filter(wanted).collect();
    until_true(&rows, limits, &status, progress).await.map_err(|blocked| {
        Failure::text(Kind::NotInTime, format!("clients cannot use {host} yet: {blocked}"))
            .hint("Vaultyard keeps trying; run `vaultyard status` to see the conditions")
    })?;
    if wanted(&&PUBLIC_CERTIFICATE) {
        progress.done(format!("the certificate for {} is served", cluster.dns.listed_hosts()));
    }
    if wanted(&&NAMES) {
        for host in cluster.dns.hosts() {
            progress.done(format!("{host} is published at {}", cluster.dns.provider));
        }
    }
    if wanted(&&REACHABILITY) {
        let limits = WaitLimits { total: limits.reachable, ..limits };
        match until_true(&[&REACHABILITY], limits, &status, progress).await {
            Ok(()) => progress.done(format!("https://{host} reaches the leader")),
            Err(blocked) => progress.warn(format!("warning: {blocked}")),
        }
    }
    Ok(())
}

/// Waits until this machine resolves the host name. Its resolver may have cached an earlier negative answer.
///
/// # Errors
/// The name does not resolve within `limit`.
pub async fn until_resolved(host: &DnsName, limit: Duration, progress: &Progress) -> Result<()> {
    let (began, mut announced) = (Instant::now(), false);
    while let Err(error) = lookup_host((host.as_str(), 0)).await {
        let what = format!("this machine cannot resolve {host}: {error}");
        if began.elapsed() >= limit {
            return Err(Failure::text(Kind::NotInTime, what).hint(
                "the checks use this name; make sure that its zone is delegated, or that this machine's resolver knows it",
            ));
        }
        if !std::mem::replace(&mut announced, true) {
            progress.warn(format!("waiting: {what}"));
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Polls until the conditions of these reconcilers are true. Returns what blocks them if a limit is reached first.
async fn until_true(
    rows: &[&Row],
    limits: WaitLimits,
    status: &impl AsyncFn() -> Result<Status>,
    progress: &Progress,
) -> Result<(), String> {
    let began = Instant::now();
    let (mut last, mut changed, mut refused) = (String::new(), began, None);
    let mut announced = String::new();
    while !rows.is_empty() {
        let (blocked, is_refused) = match status().await {
            Ok(status) => match blocker(rows, &status) {
                Some(blocker) => blocker,
                None => break,
            },
            Err(failure) => (failure.message().to_owned(), false),
        };
        if blocked != last {
            progress.waiting(&blocked);
            (last, changed) = (blocked, Instant::now());
        }
        // A log has no spinner, so a long wait gets a line of its own.
        if changed.elapsed() >= ANNOUNCE_AFTER && announced != last {
            progress.warn(format!("waiting: {last}"));
            announced.clone_from(&last);
        }
        // Another failed attempt changes the message, but is no progress.
        refused = is_refused.then(|| refused.unwrap_or_else(Instant::now));
        if began.elapsed() >= limits.total
            || changed.elapsed() >= limits.stalled
            || refused.is_some_and(|since| since.elapsed() >= limits.refused)
        {
            return Err(last);
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Describes the conditions that are not true, and returns whether one of them needs an operator.
fn blocker(rows: &[&Row], status: &Status) -> Option<(String, bool)> {
    let (mut kinds, mut messages, mut is_refused) = (Vec::new(), Vec::new(), false);
    for shown in rows.iter().filter_map(|row| row.condition.as_ref()) {
        let condition = status.conditions.iter().find(|it| it.kind == shown.kind);
        if condition.is_none_or(|it| it.status != "True") {
            kinds.push(shown.kind.name());
            messages.push(condition.map_or("it has not been checked yet", |it| &it.message));
            is_refused |= condition.is_some_and(|it| it.reason == shown.waits[1]);
        }
    }
    // Both reconcilers report a missing credential.
    messages.dedup();
    let described = format!("{} ({})", messages.join("; "), kinds.join(", "));
    (!kinds.is_empty()).then_some((described, is_refused))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const LIMITS: WaitLimits = WaitLimits {
        total: Duration::from_secs(600),
        stalled: Duration::from_secs(100),
        refused: Duration::from_secs(10),
        reachable: Duration::ZERO,
    };

    /// Waits for a certificate whose reason and message depend on the elapsed seconds. Returns when the wait ended.
    async fn wait(at: impl Fn(u64) -> (&'static str, String)) -> (u64, Result<(), String>) {
        let began = Instant::now();
        let status = async || {
            let (reason, message) = at(began.elapsed().as_secs());
            let status = if reason == "Served" { "True" } else { "False" };
            let condition = json!({"type": "PublicCertificate", "status": status, "reason": reason, "message": message});
            let status = json!({
                "name": "vault", "target": "local", "phase": "Ready", "reason": "", "address": "",
                "servers": [], "controllers": [], "conditions": [condition],
            });
            Ok(serde_json::from_value(status).unwrap())
        };
        let result = until_true(&[&PUBLIC_CERTIFICATE], LIMITS, &status, &Progress::quiet()).await;
        (began.elapsed().as_secs(), result)
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_continues_while_there_is_progress() {
        let steps = |second| ("NotServed", format!("step {}", second / 90));
        let served = wait(|it| if it < 400 { steps(it) } else { ("Served", String::new()) });
        assert_eq!(served.await, (400, Ok(())));
        assert_eq!(wait(steps).await, (600, Err("step 6 (PublicCertificate)".to_owned())));
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_ends_early_without_progress_and_names_the_cause() {
        let blocked = Err("the Secret is missing (PublicCertificate)".to_owned());
        for (reason, seconds) in [("NotServed", 100), ("Refused", 10)] {
            let ended = wait(|_| (reason, "the Secret is missing".to_owned())).await;
            assert_eq!(ended, (seconds, blocked.clone()));
        }
        assert_eq!(wait(|second| ("Refused", format!("attempt {second}"))).await.0, 10);
    }
}
