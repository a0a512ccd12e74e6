//! Tests that invalid records and missing data are reported.

use vaultyard_model::cluster::ImagePolicy;

use super::*;
use crate::check::check_program;
use crate::gate::{Note, Verdict};

fn add(folder: &TempDir, text: &str) -> Imported {
    let file = folder.path().join("given.json");
    fs::write(&file, text).unwrap();
    import(folder.path(), &file, now()).unwrap()
}

fn verdict(folder: &TempDir, version: &str) -> Verdict {
    let image = image("alpine 3.24.1", [package(Ecosystem::Alpine, "openssh", version)]);
    let advisories = (&Database::at(folder.path()), &[][..]);
    check_program(&image, "amd64", &ImagePolicy::default(), advisories, now()).unwrap()
}

/// OSV copies Alpine's lower bounds from NVD without checking them (google/osv.dev#5586).
#[test]
fn an_invalid_range_is_reported_and_evaluated_as_far_as_possible() {
    for (range, problem, affected) in [
        ("i8.5p1 f9.8_p1-r0", "starts at 8.5", &["9.7_p1-r3"][..]),
        ("i9.0 f8.0-r0", "impossible", &[]),
        ("i9.0 l8.0-r0", "impossible", &[]),
        ("i0 f8.5-r0 i9.9 f9.0-r0", "impossible", &["8.4_p1-r0"]),
        ("i0 f9.8p1", "not a valid apk version", &[]),
    ] {
        let folder = TempDir::new().unwrap();
        let imported =
            add(&folder, &ranged("ALPINE-1", "Alpine:v3.24", "openssh", range).to_string());
        assert!(imported.skipped.first[0].1.contains(problem), "{range}: {imported:?}");
        for version in ["8.4_p1-r0", "9.7_p1-r3", "10.0_p1-r0"] {
            let verdict = verdict(&folder, version);
            assert_eq!(
                !verdict.rows().is_empty(),
                affected.contains(&version),
                "{range} {version}"
            );
            assert!(
                verdict.notes.contains(&Note::SkippedRecords { source: Source::Alpine, count: 1 })
            );
            let is_named =
                verdict.advisory_warnings().any(|it| it.to_string().contains("ALPINE-1"));
            assert_eq!(is_named, range == "i0 f9.8p1", "{range}");
        }
    }
}

#[test]
fn alpines_marker_for_an_unaffected_package_matches_nothing() {
    let folder = TempDir::new().unwrap();
    let imported =
        add(&folder, &ranged("ALPINE-1", "Alpine:v3.24", "openssh", "i9.0 f0").to_string());
    assert_eq!(imported.skipped.count, 0);
    assert_eq!(verdict(&folder, "9.7_p1-r3").rows(), []);
}

#[test]
fn a_missing_or_old_kev_catalogue_causes_a_warning() {
    let folder = TempDir::new().unwrap();
    add(&folder, &ranged("ALPINE-1", "Alpine:v3.24", "zlib", "i0").to_string());
    let notes = || verdict(&folder, "9.7_p1-r3").notes;
    assert_eq!(notes(), [Note::NoExploitData]);
    let catalogue =
        |date| json!({ "dateReleased": date, "vulnerabilities": [{ "cveID": "CVE-2000-0001" }] });
    let old = "2026-12-01T00:00:00Z";
    add(&folder, &catalogue(old).to_string());
    assert_eq!(notes(), [Note::OldExploitData { updated: old.parse().unwrap() }]);
    // This file starts with a byte order mark.
    add(&folder, &format!("\u{feff}{}", catalogue("2026-12-23T00:00:00Z")));
    assert_eq!(notes(), []);
}

#[test]
fn a_file_in_utf_16_is_refused_with_its_encoding() {
    let folder = TempDir::new().unwrap();
    let file = folder.path().join("given.json");
    fs::write(&file, b"\xff\xfe{\0}\0").unwrap();
    assert!(import(folder.path(), &file, now()).unwrap_err().to_string().contains("UTF-16"));
}
