//! Detects the deletion of auth configuration that Vaultyard needs to log in.

use jiff::{SignedDuration, Timestamp};
use vaultyard_keys::access::Settings;
use vaultyard_keys::access::repair::{Missing, diagnose};
use vaultyard_model::port::reconciler::Waiting;

use super::ServerClients;

/// The interval between routine checks. Each check logs in twice.
const CHECK_EVERY: SignedDuration = SignedDuration::from_secs(30);
/// The grace period before missing auth configuration is reported. A restore recreates the roles shortly after the
/// data.
const SETTLES_WITHIN: SignedDuration = SignedDuration::from_secs(10);

/// The result of the last check.
#[derive(Default)]
pub(super) struct Damage {
    checked: Option<Timestamp>,
    /// The missing configuration, and when a problem was first detected.
    found: Option<(Missing, Timestamp)>,
}

impl Damage {
    /// Records that the logins worked at this time.
    pub(super) fn none_at(now: Timestamp) -> Self {
        Self { checked: Some(now), found: None }
    }

    /// Tests the logins if a check is due or damage is `suspected`, and returns the missing configuration.
    pub(super) async fn check(
        &mut self,
        leader: &ServerClients,
        settings: &Settings,
        suspected: bool,
        now: Timestamp,
    ) -> Option<Waiting> {
        let due = self.checked.is_none_or(|at| now.duration_since(at).abs() >= CHECK_EVERY);
        if due || suspected || self.found.is_some() {
            self.checked = Some(now);
            let since = self.found.take().map_or(now, |(_, since)| since);
            // Other reconcilers report an unreachable leader.
            let missing = diagnose(leader.leader(), settings).await.ok().flatten();
            self.found = missing.map(|missing| (missing, since));
        }
        let (missing, since) = self.found.as_ref()?;
        let target = if settings.service_accounts.is_some() { " --target kubernetes" } else { "" };
        Some(Waiting {
            reason: format!(
                "Vaultyard cannot manage the cluster: {missing}; clients are still served. Run \
                 `vaultyard keys repair-login{target}` to restore it with the stored keys"
            ),
            stuck: now.duration_since(*since) >= SETTLES_WITHIN,
        })
    }
}
