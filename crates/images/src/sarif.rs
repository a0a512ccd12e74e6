//! Writes a verdict as SARIF 2.1.0, for the code scanning views of code hosts.

use std::collections::BTreeMap;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;

use crate::gate::{Reason, Report};

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";

/// The characters to percent-encode: all but the unreserved ones (RFC 3986) and `/`.
const PATH: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');

#[derive(Serialize)]
struct Log<'a> {
    #[serde(rename = "$schema")]
    schema: &'a str,
    version: &'a str,
    runs: [Run<'a>; 1],
}

#[derive(Serialize)]
struct Run<'a> {
    tool: Tool<'a>,
    results: Vec<Finding<'a>>,
}

#[derive(Serialize)]
struct Tool<'a> {
    driver: Driver<'a>,
}

#[derive(Serialize)]
struct Driver<'a> {
    name: &'a str,
    version: &'a str,
    rules: Vec<Rule<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Rule<'a> {
    id: &'a str,
    short_description: Text<'a>,
    properties: Properties,
}

#[derive(Serialize)]
struct Properties {
    #[serde(rename = "security-severity")]
    severity: String,
    tags: [&'static str; 2],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Finding<'a> {
    rule_id: &'a str,
    level: &'static str,
    message: Text<'a>,
    locations: [Place; 1],
    #[serde(skip_serializing_if = "Vec::is_empty")]
    suppressions: Vec<Suppression<'a>>,
}

#[derive(Serialize)]
struct Text<'a> {
    text: std::borrow::Cow<'a, str>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Place {
    physical_location: Physical,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Physical {
    artifact_location: Artifact,
    region: Region,
}

#[derive(Serialize)]
struct Artifact {
    uri: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Region {
    start_line: u32,
}

/// A result that needs no attention.
#[derive(Serialize)]
struct Suppression<'a> {
    kind: &'a str,
    justification: &'a str,
}

/// Returns the SARIF document. `image` is the image's name without a digest, so that a new build does not raise every
/// alert again. `version` is Vaultyard's version.
///
/// # Errors
/// Returns the serializer's error, which cannot occur for a report.
pub fn write(report: &Report, image: &str, version: &str) -> Result<String, serde_json::Error> {
    // One rule for each vulnerability, with the highest score among its packages.
    let mut rules: BTreeMap<&str, (f32, &str)> = BTreeMap::new();
    let mut results = Vec::new();
    for (refused, reason) in report
        .refusals
        .iter()
        .map(|it| (true, it))
        .chain(report.passed.iter().map(|it| (false, it)))
    {
        let (id, summary) = match &reason.vulnerability {
            Some(it) => (it.id.as_str(), it.summary.as_str()),
            None => (reason.kind.as_str(), reason.kind.as_str()),
        };
        let score = score(reason);
        let rule = rules.entry(id).or_insert((score, summary));
        rule.0 = rule.0.max(score);
        results.push(result(id, refused, reason, image));
    }
    let rules = rules.into_iter().map(|(id, (score, summary))| Rule {
        id,
        short_description: Text { text: if summary.is_empty() { id } else { summary }.into() },
        properties: Properties {
            severity: format!("{score:.1}"),
            tags: ["security", "vulnerability"],
        },
    });
    let driver = Driver { name: "Vaultyard", version, rules: rules.collect() };
    let runs = [Run { tool: Tool { driver }, results }];
    serde_json::to_string_pretty(&Log { schema: SCHEMA, version: "2.1.0", runs })
}

fn result<'a>(id: &'a str, refused: bool, reason: &'a Reason, image: &str) -> Finding<'a> {
    let (text, path) = match &reason.vulnerability {
        None => (reason.message.as_str().into(), reason.path.as_deref().unwrap_or_default()),
        Some(it) => {
            let fixed = match &it.fixed {
                Some(fixed) => format!("fixed in {fixed}"),
                None => "no fix is available".to_owned(),
            };
            let text = format!("{} {} has {id}; {fixed}", it.package, it.installed);
            (text.into(), it.path.as_str())
        }
    };
    // A vulnerability within the limit is still present, so it is not suppressed.
    let is_cleared = !refused && !["withinLimit", "onlyBuiltIn"].contains(&reason.kind.as_str());
    let suppression = Suppression { kind: "external", justification: &reason.message };
    let uri = format!("{image}/{}", path.trim_start_matches(['.', '/']));
    let uri = utf8_percent_encode(uri.trim_end_matches('/'), PATH).to_string();
    let physical = Physical {
        artifact_location: Artifact { uri },
        // Code hosts reject a location without a line.
        region: Region { start_line: 1 },
    };
    Finding {
        rule_id: id,
        level: level(refused, score(reason)),
        message: Text { text },
        locations: [Place { physical_location: physical }],
        suppressions: if is_cleared { vec![suppression] } else { Vec::new() },
    }
}

/// Returns the SARIF level. A refusal is an error regardless of its score.
const fn level(refused: bool, score: f32) -> &'static str {
    match score {
        _ if refused => "error",
        7.0.. => "error",
        4.0.. => "warning",
        _ => "note",
    }
}

/// Returns the CVSS score, or one that code hosts map to the same severity. They rate scores above 9.0 as critical.
fn score(reason: &Reason) -> f32 {
    let Some(it) = &reason.vulnerability else { return 7.0 };
    it.score.unwrap_or(match it.severity.as_str() {
        "critical" => 9.5,
        "high" => 8.0,
        "medium" => 5.5,
        "low" => 2.0,
        _ => 0.0,
    })
}
