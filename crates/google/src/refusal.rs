//! The body of an error response (<https://google.aip.dev/193>).

use serde::Deserialize;

/// The reasons of quota and rate errors. Cloud DNS and Cloud Storage send some of them with status 403
/// (<https://cloud.google.com/storage/docs/json_api/v1/status-codes>), which otherwise means a missing permission.
const QUOTA: [&str; 6] = [
    "dailyLimitExceeded",
    "quotaExceeded",
    "rateLimitExceeded",
    "userRateLimitExceeded",
    "RATE_LIMIT_EXCEEDED",
    "RESOURCE_QUOTA_EXCEEDED",
];

#[derive(Deserialize)]
struct Body {
    error: Refusal,
}

/// The details of an API error. Older APIs list their reasons in `errors`, and newer ones in `details`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Refusal {
    pub(crate) message: Option<String>,
    status: String,
    errors: Vec<Detail>,
    details: Vec<Detail>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Detail {
    reason: String,
}

impl Refusal {
    /// Parses an error body. An unrecognised format, such as a proxy's, yields no message or reason.
    pub(crate) fn parse(body: &[u8]) -> Self {
        serde_json::from_slice(body).map(|Body { error }| error).unwrap_or_default()
    }

    /// Returns whether a quota or rate limit is exceeded.
    pub(crate) fn is_about_quota(&self) -> bool {
        let mut all = self.errors.iter().chain(&self.details);
        self.status == "RESOURCE_EXHAUSTED" || all.any(|it| QUOTA.contains(&it.reason.as_str()))
    }
}
