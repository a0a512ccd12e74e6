//! Writes the state of each environment for the textfile collector of Prometheus' node exporter.

use std::fmt::Write;

use vaultyard_delivery::next_steps::{Next, Stage};
use vaultyard_durable as durable;
use vaultyard_runtime::failure::{Failure, cannot};

use crate::context::DeliveryContext;

/// The name and help text of each gauge.
const GAUGES: [(&str, &str); 3] = [
    ("release", "The release that runs in the environment."),
    ("done", "Whether the environment has the newest release."),
    ("verified_timestamp_seconds", "The time at which the running release was verified."),
];

/// Rewrites the metrics file.
pub(crate) fn write(context: &DeliveryContext<'_>, stages: &[Stage]) -> Result<(), Failure> {
    let [mut releases, mut done, mut verified] = GAUGES.map(|(name, help)| family(name, help));
    for stage in stages {
        let environment = &stage.environment;
        let env_state = context.folder.state(environment)?;
        // Cluster names contain no characters that need escaping.
        let labels =
            format!("pipeline=\"{}\",environment=\"{environment}\"", context.pipeline.name);
        if let Some(running) = &env_state.running {
            line(&mut releases, "release", &format!("{labels},release=\"{}\"", running.short()), 1);
        }
        line(&mut done, "done", &labels, i64::from(stage.next == Next::Done));
        if let Some(since) = env_state.verified_since {
            line(&mut verified, "verified_timestamp_seconds", &labels, since.as_second());
        }
    }
    let file = context.folder.metrics();
    let text = releases + &done + &verified;
    durable::replace(&file, text.as_bytes(), 0o644).map_err(cannot("write", &file))
}

fn family(name: &str, help: &str) -> String {
    let name = format!("vaultyard_pipeline_{name}");
    format!("# HELP {name} {help}\n# TYPE {name} gauge\n")
}

fn line(text: &mut String, name: &str, labels: &str, value: i64) {
    // Writing to a string cannot fail.
    writeln!(text, "vaultyard_pipeline_{name}{{{labels}}} {value}").ok();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manual_lists_every_metric() {
        let rows = GAUGES.map(|(name, help)| format!("| `vaultyard_pipeline_{name}` | {help} |\n"));
        let table = format!("| gauge | description |\n|---|---|\n{}", rows.concat());
        vaultyard_testkit::generated::section("monitoring.md", "pipeline metrics", &table);
    }
}
