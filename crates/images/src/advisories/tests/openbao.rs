//! Tests of the forms in which advisories describe OpenBao's releases.

use vaultyard_model::{Software, Version};

use super::*;

const OLD: &str = "github.com/openbao/openbao";
const NEW: &str = "github.com/openbao/openbao/v2";
/// The fix of GO-2026-4860, which names no release.
const COMMIT: &str = "0.0.0-20260325142553-e32103951925";

fn server(name: &str, version: &str, day: &str) -> Package {
    let origin = Origin::Commit(format!("{day}T12:00:00Z").parse().unwrap());
    Package { origin, ..package(Ecosystem::Go, name, version) }
}

/// Returns the fixed version of each finding, or an empty string if it has none.
fn fixes(database: &Database, server: Package) -> Vec<String> {
    found(database, &image("", [server]))
        .into_iter()
        .map(|it| it.fixed.unwrap_or_default())
        .collect()
}

fn table() -> [BuiltInAdvisory; 1] {
    [BuiltInAdvisory {
        id: "GHSA-1",
        software: Software::OpenBao,
        fixed: ["2.6.6", "2.7.3"].map(|it| Version::new(it).unwrap()).into(),
        released: "2026-11-19T00:00:00Z".parse().unwrap(),
    }]
}

#[test]
fn a_range_of_commits_is_compared_with_the_commit_of_the_build() {
    for (id, name, range) in [
        ("GO-1", OLD, format!("i0 f{COMMIT}")),
        ("GO-1", OLD, format!("i0 f{COMMIT} i0.1.0")),
        ("GHSA-1", OLD, format!("i0.0.0-20241114205727-b1235e585db7 f{COMMIT}")),
        ("GHSA-1", OLD, format!("i2.0.0 f{COMMIT}")),
        ("GHSA-1", NEW, "i0 f2.0.0-20260325142553-e32103951925".to_owned()),
    ] {
        let (_folder, database) = database_with(&[ranged(id, "Go", name, &range)]);
        let before = fixes(&database, server(OLD, "v2.5.1", "2026-02-23"));
        assert!(
            matches!(&before[..], [fix] if fix.ends_with("e32103951925")),
            "{range}: {before:?}"
        );
        assert_eq!(fixes(&database, server(OLD, "v2.6.2", "2026-08-18")), [""; 0], "{range}");
        assert_eq!(fixes(&database, server(NEW, "v2.7.2", "2026-10-26")), [""; 0], "{range}");
    }
}

#[test]
fn a_build_without_a_commit_is_reported_unless_its_release_is_known_to_be_later() {
    let (_folder, database) = database_with(&[ranged("GO-1", "Go", OLD, &format!("i0 f{COMMIT}"))]);
    let unmatched = |version| {
        let image = image("", [package(Ecosystem::Go, OLD, version)]);
        database.findings(&image, None, &table(), now()).unwrap().unmatched
    };
    assert!(unmatched("v2.5.1")[0].1.contains("cannot evaluate GO-1"));
    assert_eq!(unmatched("v2.6.6"), []);
}

#[test]
fn an_advisory_under_v2_applies_to_releases_without_that_suffix() {
    for id in ["GHSA-1", "GO-1"] {
        let (_folder, database) = database_with(&[ranged(id, "Go", NEW, "i0 f2.6.3")]);
        assert_eq!(fixes(&database, server(OLD, "v2.6.2", "2026-08-18")), ["2.6.3"]);
        assert_eq!(fixes(&database, server(OLD, "v2.6.3", "2026-09-23")), [""; 0]);
    }
}

#[test]
fn a_backport_overrules_less_precise_records_of_the_same_vulnerability() {
    let aliased = |advisory| with(advisory, "aliases", json!(["CVE-2026-1"]));
    for range in ["i0 f2.7.0", "i0 f2.0.0-20260930000000-e32103951925", "i0"] {
        let (_folder, database) = database_with(&[
            aliased(ranged("GO-1", "Go", NEW, range)),
            aliased(ranged("GHSA-1", "Go", OLD, "i0 f2.6.3")),
        ]);
        assert_eq!(fixes(&database, server(OLD, "v2.6.2", "2026-08-18")), ["2.6.3"], "{range}");
        assert_eq!(fixes(&database, server(OLD, "v2.6.3", "2026-09-23")), [""; 0], "{range}");
    }
}

#[test]
fn a_go_advisory_without_any_fix_applies_to_every_release() {
    let (_folder, database) = database_with(&[ranged("GO-1", "Go", OLD, "i0")]);
    assert_eq!(fixes(&database, server(OLD, "v2.6.2", "2026-08-18")), [""]);
}

#[test]
fn each_linked_release_is_the_fix_for_its_minor_version() {
    let links =
        ["2.7.3", "2.6.6"].map(|it| json!({ "url": format!("https://{OLD}/releases/tag/v{it}") }));
    let (_folder, database) =
        database_with(&[with(ranged("GO-1", "Go", OLD, "i0"), "references", json!(links))]);
    assert_eq!(fixes(&database, server(NEW, "v2.7.2", "2026-10-26")), ["2.7.3"]);
    assert_eq!(fixes(&database, server(OLD, "v2.6.6", "2026-11-19")), [""; 0]);
}

#[test]
fn a_module_in_the_servers_source_tree_has_the_servers_release() {
    let sdk = "github.com/openbao/openbao/sdk/v2";
    let (_folder, database) = database_with(&[ranged("GHSA-1", "Go", sdk, "i0 f2.6.3")]);
    let findings = |origin, release| {
        let sdk = Package { origin, ..package(Ecosystem::Go, sdk, "v2.6.2") };
        found(&database, &image("", [sdk, package(Ecosystem::Go, NEW, release)]))
    };
    assert_eq!(findings(Origin::SourceTree, "v2.7.2"), []);
    assert_eq!(findings(Origin::SourceTree, "v2.6.2")[0].package.origin, Origin::Release);
    assert_eq!(findings(Origin::Release, "v2.7.2").len(), 1);
}

#[test]
fn the_version_table_adds_what_osv_lacks_and_takes_only_osvs_rating() {
    let findings = |database: &Database, version| {
        let image = image("", [server(NEW, version, "2026-10-26")]);
        database.findings(&image, None, &table(), now()).unwrap().found
    };
    let empty = TempDir::new().unwrap();
    let alone = findings(&Database::at(empty.path()), "v2.7.2");
    assert_eq!(repairs(&alone), [("GHSA-1", Some("2.7.3"))]);
    assert_eq!((alone[0].severity, alone[0].is_only_built_in()), (Severity::Unknown, true));
    assert_eq!(findings(&Database::at(empty.path()), "v2.7.3"), []);
    // OSV has the advisory for only one of the two branches, and then for both.
    for range in ["i0 f2.6.6", "i0 f2.7.3"] {
        let rating = json!({ "severity": "CRITICAL" });
        let (_folder, database) =
            database_with(&[with(ranged("GHSA-1", "Go", NEW, range), "database_specific", rating)]);
        let both = findings(&database, "v2.7.2");
        assert_eq!(repairs(&both), [("GHSA-1", Some("2.7.3"))]);
        assert_eq!((both[0].severity, both[0].is_only_built_in()), (Severity::Critical, false));
    }
}
