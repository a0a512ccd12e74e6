//! Checks that a metric of the leader is within bounds.

use http::Method;
use vaultyard_model::verification::ExpectedMetric;

use super::reason::Reason;
use super::requests::{Ask, Requests};
use crate::metrics::sum;

/// Polls until the metric is within bounds. A new leader needs a few seconds to publish most gauges.
pub(super) async fn holds(
    requests: &Requests<'_>,
    expected: &ExpectedMetric,
) -> Result<(), Reason> {
    let ExpectedMetric { name, least, most } = expected;
    let bounds = least.map_or(f64::MIN, f64::from)..=most.map_or(f64::MAX, f64::from);
    let ask = Ask::new(Method::GET, "sys/metrics?format=prometheus");
    loop {
        let answer = requests.succeed(&ask).await?;
        let found = sum(&String::from_utf8_lossy(&answer.body), name);
        if found.is_some_and(|it| bounds.contains(&it)) {
            return Ok(());
        }
        if !requests.limit.allows_another_try().await {
            let expected = match (least, most) {
                (Some(least), Some(most)) => format!("{least} to {most}"),
                (Some(least), None) => format!("at least {least}"),
                (None, Some(most)) => format!("at most {most}"),
                (None, None) => "any value".to_owned(),
            };
            let got = found.map_or("no such metric".to_owned(), |it| it.to_string());
            return Err(Reason::Value { name: name.clone(), expected, got });
        }
    }
}
