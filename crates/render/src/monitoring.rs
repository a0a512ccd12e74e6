//! Renders the scrape configuration, alerting rules and Grafana dashboard of a cluster on either target.

pub(crate) mod alerts;
mod dashboard;
mod scrape;
mod subject;
#[cfg(test)]
mod tests;

use serde_json::{Value as Json, json};

pub use dashboard::dashboard;
pub use scrape::{scrape_machine, scrape_pods};
pub use subject::Subject;

/// The path of the metrics. On one machine, those of a server are below it, under the server's name.
pub const PATH: &str = "/metrics";
/// The name of the pods' metrics port.
pub(crate) const PORT: &str = "probes";
/// The interval between scrapes, and between evaluations of the rules.
pub(crate) const EVERY: &str = "30s";

/// Renders a Prometheus rule file.
pub fn rules(subject: &Subject<'_>) -> String {
    yaml(&json!({"groups": alerts::groups(subject)}))
}

fn yaml(file: &Json) -> String {
    // Fall back to JSON, which is valid YAML.
    serde_saphyr::to_string(file).unwrap_or_else(|_| format!("{file:#}"))
}
