//! Refuses rate limits that would keep the administrator from removing them. No token is exempt from a quota.

use crate::Item;
use crate::compare::{seconds, text};
use crate::document::report::Report;

/// The first segments of the paths that logins and applies use, and the empty path of a global quota.
const OWN_PATHS: [&str; 7] = [
    "",
    "sys",
    "auth/cert",
    "auth/token",
    "auth/vaultyard-kubernetes",
    "vaultyard",
    "vaultyard-settings",
];
/// The requests in one interval that an apply is not expected to reach.
const AMPLE_RATE: f64 = 1_000.0;
/// The longest time, in seconds, for which a lower rate may refuse requests.
const MAX_WAIT: u64 = 300;

pub(super) fn check(item: &Item, report: &mut Report) {
    if !item.address.to_string().starts_with("sys/quotas/rate-limit/") {
        return;
    }
    let path = item.text("path").unwrap_or_default().trim_matches(['/', '*']);
    let is_own = OWN_PATHS.iter().any(|it| format!("{path}/").starts_with(&format!("{it}/")));
    let [interval, block] =
        ["interval", "block_interval"].map(|it| item.fields.get(it).and_then(seconds).unwrap_or(0));
    let rate = item.fields.get("rate").and_then(|it| text(it).parse().ok()).unwrap_or(AMPLE_RATE);
    if is_own
        && (rate < interval.max(1) as f64
            || rate < AMPLE_RATE && interval.saturating_add(block) > MAX_WAIT)
    {
        let message = format!(
            "cannot lock out the administrator: {} also limits Vaultyard's own requests",
            item.address
        );
        let hint = "set its `path` to another mount, or allow a request per second and block for at most 5 minutes";
        report.hinted(&item.origin, message, hint);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::mounts::to_fields;
    use crate::{Address, Kind};

    #[test]
    fn only_a_tight_quota_on_our_own_paths_is_refused() {
        for (fields, is_refused) in [
            (json!({"rate": 5, "interval": "1h"}), true),
            (json!({"rate": 5, "block_interval": "24h", "path": "auth/cert/"}), true),
            (json!({"rate": 5, "block_interval": "24h", "path": "auth/certificates/"}), false),
            (json!({"rate": 5, "block_interval": 30}), false),
        ] {
            let (address, mut report) =
                (Address::new("", "sys/quotas/rate-limit/a"), Report::default());
            check(&Item::new(address, Kind::Path, to_fields(fields.clone())), &mut report);
            assert_eq!(report.check().is_err(), is_refused, "{fields}");
        }
    }
}
