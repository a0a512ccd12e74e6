//! Tests parsing of `Pipeline` documents.

use std::path::PathBuf;
use std::time::Duration;

use jiff::civil::{Time, Weekday};
use jiff::tz::TimeZone;
use vaultyard_manifest::{pipeline, written_pipeline};
use vaultyard_model::pipeline::{KubernetesPlace, Pipeline, Promotion};

use crate::check_refusals;

fn read(text: &str) -> Pipeline {
    pipeline("test.yaml", text).unwrap_or_else(|findings| panic!("{findings}"))
}

#[test]
fn bad_pipelines_are_refused_with_the_expected_words() {
    check_refusals("pipelines/bad", |name, content| pipeline(name, content));
}

#[test]
fn every_field_of_a_pipeline_arrives() {
    let pipeline = read(include_str!("pipelines/good/vault.yaml"));
    assert_eq!(pipeline.name.as_str(), "vault");
    assert_eq!(pipeline.base, PathBuf::from("vaultyard.yaml"));
    assert_eq!(pipeline.verification, Some(PathBuf::from("checks.yaml")));
    let names: Vec<&str> = pipeline.environments.iter().map(|it| it.name.as_str()).collect();
    assert_eq!(names, ["acceptance", "rehearsal", "production"], "each after what it waits for");

    let [acceptance, rehearsal, production] = pipeline.environments.as_slice() else {
        panic!("three environments")
    };
    assert_eq!(acceptance.overlay, Some(PathBuf::from("acceptance.yaml")));
    assert_eq!(acceptance.approvals, None);
    let made_of = rehearsal.rehearsal.as_ref().unwrap();
    assert_eq!((made_of.of.as_str(), made_of.time_limit), ("production", hours(2)));
    assert!(production.after.iter().eq([&rehearsal.name]));
    assert_eq!((production.promotion, production.soak), (Promotion::Manual, hours(36)));
    let approvals = production.approvals.as_ref().unwrap();
    assert_eq!((approvals.required, approvals.valid_for), (2, hours(7 * 24)));
    assert_eq!(approvals.approvers, PathBuf::from("approvers"));

    let [day, night] = production.windows.as_slice() else { panic!("two windows") };
    assert_eq!(day.days, [Weekday::Monday, Weekday::Thursday]);
    assert_eq!((day.from, day.until), (Time::constant(9, 0, 0, 0), Time::constant(16, 0, 0, 0)));
    assert_eq!((night.days.len(), night.until), (7, Time::constant(2, 0, 0, 0)));
    assert_eq!(day.time_zone, TimeZone::UTC);
    let freezes = production.freezes.iter();
    let freezes: Vec<String> = freezes.map(|it| format!("{} {}", it.from, it.until)).collect();
    assert_eq!(
        freezes[0], "2026-12-20T00:00:00Z 2027-01-04T00:00:00Z",
        "the last day belongs to it"
    );
    assert_eq!(freezes[1], "2027-03-01T17:00:00Z 2027-03-02T05:00:00Z");
}

fn hours(count: u64) -> Duration {
    Duration::from_secs(count * 3_600)
}

#[test]
fn the_defaults_of_a_pipeline_are_what_its_documentation_says() {
    let pipeline = read(include_str!("pipelines/good/least.yaml"));
    let [plain, rehearsal] = pipeline.environments.as_slice() else { panic!("two environments") };
    assert_eq!((&plain.overlay, &plain.approvals, &plain.rehearsal), (&None, &None, &None));
    assert_eq!((plain.promotion, plain.soak), (Promotion::Automatic, Duration::ZERO));
    assert!(plain.after.is_empty() && plain.windows.is_empty() && plain.freezes.is_empty());
    assert_eq!(rehearsal.rehearsal.as_ref().unwrap().time_limit, hours(1));
}

#[test]
fn locations_former_names_and_time_zones_are_parsed() {
    let pipeline = read(include_str!("pipelines/good/located.yaml"));
    let [acceptance, production] = pipeline.environments.as_slice() else {
        panic!("two environments")
    };
    assert_eq!(acceptance.kubernetes, Some(KubernetesPlace { context: None, namespace: None }));
    assert_eq!(acceptance.replaces_cluster.as_deref(), Some("0123456789012345"));
    let place = production.kubernetes.as_ref().unwrap();
    assert_eq!(place.context.as_deref(), Some("arn:aws:eks:eu-west-1:123456789012:cluster/prod_1"));
    assert_eq!(place.namespace.as_ref().unwrap().as_str(), "vault");
    assert_eq!(production.renamed_from.as_ref().unwrap().as_str(), "live");
    assert!(pipeline.removed.iter().map(|it| it.as_str()).eq(["test"]));
    assert_eq!(production.windows[0].time_zone.iana_name(), Some("Europe/Amsterdam"));
    let freezes = production.freezes.iter();
    let freezes: Vec<String> = freezes.map(|it| format!("{} {}", it.from, it.until)).collect();
    // Daylight saving time begins during the first freeze.
    assert_eq!(freezes[0], "2027-03-26T23:00:00Z 2027-03-28T22:00:00Z");
    assert_eq!(freezes[1], "2027-05-01T12:00:00Z 2027-05-01T15:00:00Z");
}

/// The definition is hashed into a release's digest, so a default in it would change existing releases.
#[test]
fn the_definition_contains_only_what_is_written() {
    let (_, definition) =
        written_pipeline("test.yaml", include_str!("pipelines/good/least.yaml")).unwrap();
    assert_eq!(
        definition["spec"].to_string(),
        r#"{"base":"../vaultyard.yaml","environments":[{"name":"a"},{"name":"b","rehearses":"a"}]}"#
    );
}
