//! Tests with damaged, unusual and malicious input.

use std::io::Write;

use proptest::prelude::*;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::*;

fn crypto() -> Inventory {
    image("", [package(Ecosystem::Go, "golang.org/x/crypto", "v0.44.0")])
}

pub(super) fn zipped(entries: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(std::io::Cursor::new(Vec::new()));
    for (name, text) in entries {
        archive.start_file(name, SimpleFileOptions::default()).unwrap();
        archive.write_all(text).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

#[test]
fn a_damaged_file_is_refused_with_a_remedy() {
    let (folder, database) = go_database();
    let path = folder.path().join("Go.advisories");
    let whole = fs::read(&path).unwrap();
    let refused = |bytes: &[u8]| {
        fs::write(&path, bytes).unwrap();
        let error = database.findings(&crypto(), None, &[], now()).unwrap_err().to_string();
        assert!(error.contains("update the advisories, or import them again"), "{error}");
    };
    refused(&whole[..whole.len() / 2]);
    refused(b"");
    let name = whole.windows(19).rposition(|it| it == b"golang.org/x/crypto").unwrap();
    let mut changed = whole.clone();
    changed[name] ^= 1;
    refused(&changed);
    // An intact file replaces it.
    fs::write(&path, &whole).unwrap();
    assert_eq!(found(&database, &crypto()).len(), 1);
}

#[test]
fn unreadable_entries_are_skipped_and_counted() {
    let folder = TempDir::new().unwrap();
    let all = json!([{ "introduced": "0" }]);
    let good = advisory("GO-1", "Go", "golang.org/x/crypto", &all).to_string();
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let no_version = advisory("GO-2", "Go", "a/b", &json!([{ "introduced": "new" }])).to_string();
    let odd_name = advisory("GO-3", "Go", "a\u{1b}[2J", &all).to_string();
    let odd_id = advisory("GO 4\n", "Go", "a/b", &all).to_string();
    let file = folder.path().join("all.zip");
    let archive = zipped(&[
        ("GO-1.json", good.as_bytes()),
        ("deep.json", deep.as_bytes()),
        ("GO-2.json", no_version.as_bytes()),
        ("GO-3.json", odd_name.as_bytes()),
        ("GO-4.json", odd_id.as_bytes()),
        ("bytes.json", b"{\"id\": \"\xff\"}"),
        ("nothing.txt", b"no advisory"),
    ]);
    fs::write(&file, archive).unwrap();
    let imported = import(folder.path(), &file, now()).unwrap();
    assert_eq!((imported.skipped.count, imported.skipped.first.len()), (5, 5));
    assert_eq!((imported.sources[0].count, imported.sources[0].skipped), (2, 5));
    assert_eq!(found(&Database::at(folder.path()), &crypto()).len(), 1);
}

#[test]
fn an_archive_that_grows_without_bound_is_refused_and_the_old_advisories_stay() {
    let (folder, database) = go_database();
    let file = folder.path().join("all.zip");
    let zeros = vec![b' '; 60 << 20];
    fs::write(&file, zipped(&[("a.json", &zeros), ("b.json", &zeros)])).unwrap();
    let error = import(folder.path(), &file, now()).unwrap_err();
    assert!(matches!(error, ImportError::TooLarge { .. }), "{error}");
    assert_eq!(found(&database, &crypto()).len(), 1);
}

#[test]
fn an_unrelated_file_is_refused_and_the_old_advisories_stay() {
    let (folder, database) = go_database();
    let file = folder.path().join("given");
    let whole = zipped(&[("a.json", b"{}")]);
    for bytes in
        [&b""[..], b"{}", b"cve,epss,percentile\n", b"\x1f\x8b\x08", b"PK", &whole, &whole[..40]]
    {
        fs::write(&file, bytes).unwrap();
        let error = import(folder.path(), &file, now()).unwrap_err();
        let is_named = matches!(error, ImportError::Nothing { .. } | ImportError::Damaged { .. });
        assert!(is_named, "{bytes:?}: {error:?}");
    }
    assert_eq!(found(&database, &crypto()).len(), 1);
}

#[test]
fn crash_leftovers_do_not_block_an_import_but_a_second_writer_does() {
    let (folder, database) = go_database();
    for left in ["new", "download", "imported"] {
        fs::write(folder.path().join("Go.advisories").with_extension(left), "half").unwrap();
    }
    assert_eq!(found(&database, &crypto()).len(), 1);
    let file = folder.path().join("advisory.json");
    let all = json!([{ "introduced": "0" }]);
    fs::write(&file, advisory("GO-1", "Go", "a/b", &all).to_string()).unwrap();
    let lock = import::lock(folder.path()).unwrap();
    let error = import(folder.path(), &file, now()).unwrap_err();
    assert!(matches!(error, ImportError::Busy { .. }), "{error}");
    drop(lock);
    import(folder.path(), &file, now()).unwrap();
    assert_eq!(found(&database, &crypto()).len(), 1, "an import keeps the other advisories");
}

#[test]
fn an_archive_of_one_ecosystem_does_not_replace_another() {
    let all = json!([{ "introduced": "0" }]);
    let mut both = advisory("GHSA-1", "Go", "a/b", &all);
    let crates = advisory("", "crates.io", "a", &all)["affected"][0].clone();
    both["affected"].as_array_mut().unwrap().push(crates);
    let (_folder, database) = database_with(&[both, advisory("GO-1", "Go", "a/b", &all)]);
    let sources: Vec<_> = database.sources().unwrap().iter().map(|it| it.source).collect();
    assert_eq!(sources, [Source::Go]);
}

#[test]
fn ranges_are_parsed_in_any_order_and_with_all_event_types() {
    let events = json!([
        { "fixed": "1.3.1" },
        { "introduced": "1.3.0" },
        { "last_affected": "1.1.0" },
        { "introduced": "0" },
    ]);
    let none = json!([{ "introduced": "0" }, { "fixed": "0" }]);
    let limit = json!([{ "introduced": "0" }, { "limit": "1.1.0" }]);
    let mut listed = advisory("GO-4", "Go", "a/b", &json!([]));
    listed["affected"][0]["versions"] = json!(["1.2.0"]);
    let (_folder, database) = database_with(&[
        advisory("GO-1", "Go", "a/b", &events),
        advisory("GO-2", "Go", "a/b", &none),
        advisory("GO-3", "Go", "a/b", &limit),
        listed,
    ]);
    for (version, ids) in [
        ("v1.0.9", &["GO-1", "GO-3"][..]),
        ("v1.1.0", &["GO-1"]),
        ("v1.2.0", &["GO-4"]),
        ("v1.3.0", &["GO-1"]),
        ("v1.3.1", &[]),
    ] {
        let findings = found(&database, &image("", [package(Ecosystem::Go, "a/b", version)]));
        let found: Vec<_> = findings.iter().map(|it| it.id.as_str()).collect();
        assert_eq!(found, ids, "{version}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn the_fixed_version_is_newer_and_not_affected(
        events in prop::collection::vec((0usize..4, 0u8..9), 0..6),
        version in 0u8..9,
    ) {
        let kinds = ["introduced", "fixed", "last_affected", "limit"];
        let events: Vec<_> =
            events.into_iter().map(|(kind, it)| json!({ kinds[kind]: it.to_string() })).collect();
        let range = json!([{ "type": "SEMVER", "events": events }]);
        let range: Vec<osv::Range> = serde_json::from_value(range).unwrap();
        let written = range::write(&range, Ecosystem::Go).text;
        let version = version.to_string();
        if let Some(fixed) = range::fixed(&written, Ecosystem::Go, &version) {
            prop_assert!(Ecosystem::Go.order(fixed, &version).is_gt());
            prop_assert!(!range::holds(&written, Ecosystem::Go, fixed));
        }
    }

    #[test]
    fn arbitrary_files_never_cause_a_panic(start in 0usize..5, bytes: Vec<u8>) {
        let folder = TempDir::new().unwrap();
        let file = folder.path().join("given");
        let starts: [&[u8]; 5] = [b"", b"PK\x03\x04", b"\x1f\x8b\x08\x00", b"{\"id\":\"", b"CVE-2026-1234,"];
        fs::write(&file, [starts[start], &bytes].concat()).unwrap();
        prop_assert!(import(folder.path(), &file, now()).is_err());
    }
}
