//! Runs `promtool test rules` on the cases in `rules.yaml`, with the rules of both targets.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use serde::Deserialize;
use serde_json::{Value, json};
use vaultyard_e2e::{Home, Said};
use vaultyard_testkit::parts;

/// The time at which the alerts are checked. Series have one sample a minute.
const MINUTES: u32 = 80;

/// The series for which an alert fires, and those for which it does not.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Cases {
    fires: Vec<String>,
    quiet: Vec<String>,
}

/// Returns the labels that Prometheus adds to the series of a component, such as `0` or `proxy`.
fn target_labels(target: &str, component: &str) -> String {
    let is_server = component.parse::<u8>().is_ok();
    match (target, component) {
        ("local", _) if is_server => {
            format!(r#"vaultyard_cluster="vault",instance="vault-{component}""#)
        }
        ("local", _) => r#"vaultyard_cluster="vault",instance="127.0.0.10:8202""#.to_owned(),
        _ if is_server => format!(r#"namespace="vault",pod="vault-{component}""#),
        (_, "proxy") => r#"namespace="vault",pod="vault-proxy-5d8-x2""#.to_owned(),
        _ => format!(r#"namespace="vault-operations",pod="vault-{component}-controller-5d8-x2""#),
    }
}

/// Converts a line of a case to an input series.
fn series(target: &str, line: &str) -> Value {
    let (component, rest) = line.split_once(' ').unwrap();
    let (metric, values) = rest.split_once(' ').unwrap();
    if component.starts_with(char::is_uppercase) {
        let labels = format!(r#"type="{component}",status="{metric}",reason="{values}""#);
        return series(target, &format!("cluster vaultyard_condition{{{labels}}} 1"));
    }
    let open =
        metric.strip_suffix('}').map_or_else(|| format!("{metric}{{"), |open| format!("{open},"));
    let values = match values {
        _ if values.contains('x') => values.to_owned(),
        _ if values.contains(['+', '-']) => format!("{values}x{MINUTES}"),
        _ => format!("{values}+0x{MINUTES}"),
    };
    json!({"series": format!("{open}{}}}", target_labels(target, component)), "values": values})
}

fn test(target: &str, alert: &str, lines: &[String], fires: bool) -> Value {
    json!({
        "name": format!("{alert} on {target}, {}", if fires { "firing" } else { "quiet" }),
        "interval": "1m",
        "input_series": Vec::from_iter(lines.iter().map(|line| series(target, line))),
        "promql_expr_test": [{
            "expr": r#"count(ALERTS{alertstate="firing"}) or vector(0)"#,
            "eval_time": format!("{MINUTES}m"),
            "exp_samples": [{"labels": "{}", "value": u8::from(fires)}],
        }],
    })
}

#[test]
fn every_alert_has_a_case_that_fires_and_one_that_does_not() {
    let cases: BTreeMap<String, Cases> =
        serde_saphyr::from_str(include_str!("rules.yaml")).unwrap();
    let (home, mut files, mut tested) = (Home::new(), Vec::new(), BTreeSet::new());
    for (target, images) in [("local", "{}"), ("kubernetes", "{policy: {}, watch: {}}")] {
        let document = format!(
            "apiVersion: vaultyard.dev/v1alpha1\nkind: VaultCluster\nmetadata: {{name: vault}}\n\
             spec: {{snapshots: {{interval: 10m}}, images: {images}}}\n"
        );
        let _ = home.write("vaultyard.yaml", &document);
        let rules = home.run(&["render", "--monitoring", "rules", "--target", target]).done();
        promtool("check", [home.write("rules.yml", &rules)]);
        let rules: Value = serde_saphyr::from_str(&rules).unwrap();
        let groups = rules["groups"].as_array().unwrap();
        for rule in groups.iter().flat_map(|group| group["rules"].as_array().unwrap()) {
            let alert = rule["alert"].as_str().unwrap();
            let case = cases.get(alert).unwrap_or_else(|| panic!("rules.yaml lacks {alert}"));
            // Each test evaluates all rules of its file.
            let alone = json!({"groups": [{"name": "alone", "rules": [rule]}]});
            let file = json!({
                "rule_files": [home.write(&format!("{target}-{alert}.yml"), &alone.to_string())],
                "evaluation_interval": "5m",
                "tests": [test(target, alert, &case.fires, true), test(target, alert, &case.quiet, false)],
            });
            files.push(home.write(&format!("{target}-{alert}-test.yml"), &file.to_string()));
            tested.insert(alert.to_owned());
        }
    }
    assert_eq!(tested, cases.into_keys().collect());
    promtool("test", files);
}

#[track_caller]
fn promtool(action: &str, files: impl IntoIterator<Item = std::path::PathBuf>) {
    parts::require("prometheus");
    let said = Said::from_command(Command::new("promtool").args([action, "rules"]).args(files));
    assert_eq!(said.code, Some(0), "{}", said.stderr);
}
