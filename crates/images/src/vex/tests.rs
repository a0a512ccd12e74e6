use proptest::prelude::*;
use vaultyard_model::cluster::Severity;

use super::*;
use crate::gate::sample::{at, finding, golden, image, now, package, whole};
use crate::inventory::{Ecosystem, Package};
use vaultyard_registry::digest::Digest;

/// Builds a document from statements, each given as products, status and extra fields.
fn document(statements: &[(&str, &str, &str)]) -> String {
    let statements: Vec<_> = statements
        .iter()
        .map(|(products, status, more)| {
            format!(
                r#"{{"vulnerability": {{"name": "CVE-2026-1", "aliases": ["GHSA-1"]}}, "products": {products}, "status": "{status}"{more}}}"#
            )
        })
        .collect();
    format!(
        r#"{{"@context": "https://openvex.dev/ns/v0.2.0", "@id": "https://example.com/1", "author": "security@example.com",
            "timestamp": "2026-12-01T00:00:00Z", "version": 1, "statements": [{}]}}"#,
        statements.join(", ")
    )
}

const JUSTIFIED: &str = r#", "justification": "vulnerable_code_not_in_execute_path""#;

/// Returns a Debian inventory with an OpenSSL package and a binary with two modules.
fn inventory() -> Inventory {
    let source = Some(("openssl".to_owned(), "3.0.17-1~deb12u2".to_owned()));
    let library = package(Ecosystem::Debian, "libssl3", "3.0.17-1~deb12u2");
    Inventory {
        image: Some(image()),
        distribution: Some(("debian".to_owned(), "12".to_owned())),
        packages: vec![
            Package { source, ..library },
            package(Ecosystem::Go, "github.com/openbao/openbao", "v2.7.2"),
            package(Ecosystem::Go, "golang.org/x/crypto", "v0.45.0"),
        ],
        unread: Vec::new(),
    }
}

/// Returns the status that a document declares for the vulnerability in this package.
fn said(document: &str, package: usize) -> Option<Status> {
    let inventory = inventory();
    let package = inventory.packages[package].clone();
    let finding = Finding { package, ..finding("CVE-2026-1", Severity::High) };
    find(&read(document.as_bytes()).unwrap(), &inventory, &finding).map(|it| it.status)
}

#[test]
fn a_statement_applies_to_the_software_that_it_names() {
    let digest = image();
    let image = format!("pkg:oci/openbao@{digest}").replace(':', "%3A").replace("pkg%3A", "pkg:");
    let crypto = "pkg:golang/golang.org/x/crypto@v0.45.0";
    let in_image = format!(r#"[{{"@id": "{image}", "subcomponents": [{{"@id": "{crypto}"}}]}}]"#);
    let whole_image = format!(r#"[{{"identifiers": {{"purl": "{image}"}}}}]"#);
    let hash = format!(r#"[{{"hashes": {{"sha-256": "{}"}}}}]"#, digest.hex());
    let odd = format!(r#"[{{"@id": "{image}", "subcomponents": [{{"@id": "cpe:/a:x:y"}}]}}]"#);
    for (products, debian, crypto) in [
        (r#"[{"@id": "pkg:golang/golang.org/x/crypto@v0.45.0"}]"#, false, true),
        (r#"[{"@id": "pkg:golang/golang.org/x/crypto"}]"#, false, true),
        (r#"[{"@id": "pkg:golang/golang.org/x/crypto@v0.44.0"}]"#, false, false),
        (
            r#"[{"@id": "pkg:deb/debian/libssl3@3.0.17-1~deb12u2?arch=amd64&distro=debian-12"}]"#,
            true,
            false,
        ),
        (r#"[{"@id": "pkg:deb/debian/openssl@3.0.17-1~deb12u2?arch=source"}]"#, true, false),
        (r#"[{"@id": "pkg:deb/debian/openssl@3.0.17-1~deb12u2"}]"#, false, false),
        (r#"[{"@id": "pkg:deb/debian/libssl3?distro=debian-11"}]"#, false, false),
        (r#"[{"@id": "pkg:deb/ubuntu/libssl3"}]"#, false, false),
        // A vendor's statement about a module that is linked into its binary.
        (
            r#"[{"@id": "pkg:golang/github.com/openbao/openbao@v2.7.2", "subcomponents": [{"@id": "pkg:golang/golang.org/x/crypto"}]}]"#,
            false,
            true,
        ),
        (
            r#"[{"@id": "pkg:golang/github.com/openbao/openbao@v2.7.1", "subcomponents": [{"@id": "pkg:golang/golang.org/x/crypto"}]}]"#,
            false,
            false,
        ),
        (&in_image, false, true),
        (&whole_image, true, true),
        (&hash, true, true),
        // The subcomponent is not recognized.
        (&odd, false, false),
        (r#"[{"@id": "pkg:oci/openbao"}]"#, false, false),
        (r#"[{"@id": "https://example.com/product"}]"#, false, false),
    ] {
        let document = document(&[(products, "not_affected", JUSTIFIED)]);
        let found = [said(&document, 0).is_some(), said(&document, 2).is_some()];
        assert_eq!(found, [debian, crypto], "{products}");
    }
}

#[test]
fn a_later_statement_wins() {
    let crypto = r#"[{"@id": "pkg:golang/golang.org/x/crypto"}]"#;
    let at = |when: &str, more: &str| format!(r#", "timestamp": "{when}"{more}"#);
    let (early, late) = (at("2026-11-01T00:00:00Z", ""), at("2026-12-02T00:00:00+02:00", ""));
    let now_affected = document(&[
        (crypto, "affected", &late),
        (crypto, "not_affected", JUSTIFIED),
        (crypto, "under_investigation", &early),
    ]);
    assert_eq!(said(&now_affected, 2), Some(Status::Affected));
    // On a tie, the later statement in the list wins.
    let now_fixed = document(&[(crypto, "under_investigation", ""), (crypto, "fixed", "")]);
    assert_eq!(said(&now_fixed, 2), Some(Status::Fixed));
}

#[test]
fn incomplete_documents_are_refused() {
    let crypto = r#"[{"@id": "pkg:golang/golang.org/x/crypto"}]"#;
    let why = |document: &str| whole(&read(document.as_bytes()).unwrap_err());
    let good = document(&[(crypto, "fixed", "")]);
    assert!(read(good.as_bytes()).is_ok());
    assert!(why(&document(&[(crypto, "fixed", ""), (crypto, "not_affected", "")])).contains(
        "statement 2 of \"https://example.com/1\", about CVE-2026-1, has no justification"
    ));
    assert!(why(&document(&[("[]", "fixed", "")])).contains("has no product"));
    assert!(why(&document(&[(crypto, "harmless", "")])).contains("unknown variant `harmless`"));
    assert!(why(&good.replace("\"timestamp\"", "\"time\"")).contains("has no timestamp"));
    assert!(why(&good.replace("v0.2.0", "v0.0.1")).contains("\"https://openvex.dev/ns/v0.0.1\""));
    let mut parts = r#"{"subcomponents": ["#.repeat(10_000);
    parts += &"]}".repeat(10_000);
    assert!(why(&document(&[(&parts, "fixed", "")])).contains("nested more than 64 levels"));
    assert!(why(&" ".repeat(LARGEST + 1)).contains("the limit is 33554432"));
}

#[test]
fn functions_absent_from_the_binary_are_exported_for_other_scanners() {
    let absent = |id: &str| Finding { reachable: Some(false), ..finding(id, Severity::High) };
    let origin = Origin { author: "ops@example.com", name: "openbao", image: image(), at: now() };
    let library = package(Ecosystem::Go, "stdlib", "1.26.4");
    let in_another_program =
        Finding { reachable: Some(true), ..finding("CVE-2026-3", Severity::High) };
    let findings = [
        absent("CVE-2026-1"),
        Finding { package: library, ..absent("CVE-2026-2") },
        absent("CVE-2026-3"),
        in_another_program,
        finding("CVE-2026-4", Severity::High),
    ];
    let written = write(&origin, &findings).unwrap();
    golden("openvex.json", &(String::from_utf8(written.clone()).unwrap() + "\n"));
    let inventory = Inventory { image: Some(image()), ..inventory() };
    let statements = read(&written).unwrap();
    assert_eq!(statements[0].at, at("2026-12-24T12:00:00Z"));
    let cleared = findings.iter().map(|it| find(&statements, &inventory, it).is_some());
    assert_eq!(cleared.collect::<Vec<_>>(), [true, true, false, false, false]);
    let elsewhere = Inventory { image: Some(Digest::compute(b"another")), ..inventory };
    assert_eq!(find(&statements, &elsewhere, &findings[0]), None);
    assert_eq!(write(&origin, &findings[2..]), None);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    /// Documents are untrusted, so parsing must never panic or hang.
    #[test]
    fn any_change_of_a_document_is_read_or_refused(place in 0_usize..400, byte in any::<u8>(), end in 0_usize..600) {
        let mut document = document(&[(r#"[{"@id": "pkg:golang/golang.org/x/crypto?a=b#c"}]"#, "fixed", "")]).into_bytes();
        if let Some(old) = document.get_mut(place) {
            *old = byte;
        }
        document.truncate(end);
        if let Ok(statements) = read(&document) {
            let _ = find(&statements, &inventory(), &finding("CVE-2026-1", Severity::High));
        }
    }
}
