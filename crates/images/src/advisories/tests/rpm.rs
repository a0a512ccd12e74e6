//! Tests of RPM epochs. `SOURCERPM` is a file name, and has none; see also `addEpochIfApplicable` in grype's RPM matcher.

use super::*;

#[test]
fn a_source_package_is_compared_in_the_right_epoch() {
    for (installed, source, fixed, is_affected) in [
        ("1:3.5.5-4", "3.5.5-4", "1:3.5.1-7", false),
        ("1:3.5.1-4", "3.5.1-4", "1:3.5.1-7", true),
        ("1:3.5.1-4", "3.5.1-4", "3.5.1-7", true),
        ("2:1.0-1", "1.0-1", "1:3.5.1-7", false),
        ("1:9.0-1", "9.0-1", "2:3.5.1-7", true),
        // Perl's modules have their own epochs and versions.
        ("0:5.32.1-481", "5.32.1-481", "4:5.32.1-481", false),
        ("1:1.30-481", "5.32.1-481", "4:5.32.1-481", false),
        ("9:1.30-480", "5.32.1-480", "4:5.32.1-481", true),
    ] {
        let (_folder, database) =
            database_with(&[ranged("RLSA-1", "Rocky Linux:9", "a", &format!("i0 f{fixed}"))]);
        let source = Some(("a".to_owned(), source.to_owned()));
        let libs = Package { source, ..package(Ecosystem::Rpm, "a-libs", installed) };
        let findings = found(&database, &image("rocky 9.7", [libs]));
        assert_eq!(!findings.is_empty(), is_affected, "{installed} {fixed}");
    }
}

#[test]
fn the_entry_for_a_binary_package_overrules_that_for_its_source() {
    let ecosystem = "Red Hat:enterprise_linux:10.1";
    let mut advisory = ranged("RHSA-1", ecosystem, "a", "i0 f1:2-2");
    let libs = ranged("", ecosystem, "a-libs", "i0 f1:2-1")["affected"][0].clone();
    advisory["affected"].as_array_mut().unwrap().push(libs);
    let (_folder, database) = database_with(&[advisory]);
    let source = Some(("a".to_owned(), "2-1".to_owned()));
    let libs = Package { source, ..package(Ecosystem::Rpm, "a-libs", "1:2-1") };
    assert_eq!(found(&database, &image("rhel 10.2", [libs])), []);
}
