//! Tests from advisory files to findings.

mod gaps;
mod input;
mod openbao;
mod rpm;
mod server;

use std::time::Duration;

use jiff::Timestamp;
use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use tempfile::TempDir;
use vaultyard_model::cluster::Severity;

use super::*;
use crate::finding::Finding;
use crate::inventory::{Ecosystem, Inventory, Origin, Package};

/// 2026-12-24.
fn now() -> Timestamp {
    Timestamp::from_second(1_798_070_400).unwrap()
}

fn package(ecosystem: Ecosystem, name: &str, version: &str) -> Package {
    Package {
        ecosystem,
        name: name.to_owned(),
        version: version.to_owned(),
        source: None,
        path: "bin/program".to_owned(),
        functions: None,
        origin: Origin::Release,
    }
}

fn image(distribution: &str, packages: impl IntoIterator<Item = Package>) -> Inventory {
    let distribution = distribution.split_once(' ');
    Inventory {
        distribution: distribution.map(|(name, version)| (name.to_owned(), version.to_owned())),
        packages: packages.into_iter().collect(),
        ..Inventory::default()
    }
}

/// Returns a database of the Go advisories in the test data.
fn go_database() -> (TempDir, Database) {
    let folder = TempDir::new().unwrap();
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/advisories/tests/data");
    let imported = import(folder.path(), &data, now()).unwrap();
    assert_eq!(imported.skipped, Skipped::default());
    let database = Database::at(folder.path());
    (folder, database)
}

fn database_with(advisories: &[Value]) -> (TempDir, Database) {
    let folder = TempDir::new().unwrap();
    let given = folder.path().join("given");
    fs::create_dir(&given).unwrap();
    for (place, advisory) in advisories.iter().enumerate() {
        fs::write(given.join(format!("{place}.json")), advisory.to_string()).unwrap();
    }
    let imported = import(folder.path(), &given, now()).unwrap();
    assert_eq!(imported.skipped, Skipped::default());
    let database = Database::at(folder.path());
    (folder, database)
}

fn advisory(id: &str, ecosystem: &str, name: &str, events: &Value) -> Value {
    json!({
        "id": id,
        "modified": "2026-12-20T00:00:00Z",
        "summary": id,
        "affected": [{
            "package": { "ecosystem": ecosystem, "name": name },
            "ranges": [{ "type": "ECOSYSTEM", "events": events }],
        }],
    })
}

/// Returns an advisory with one range, such as `i0 f1.2.0`: each event is its kind's first letter and a version.
fn ranged(id: &str, ecosystem: &str, name: &str, range: &str) -> Value {
    let event = |text: &str| {
        let (letter, version) = text.split_at(1);
        let kind =
            ["introduced", "fixed", "last_affected"].into_iter().find(|it| it.starts_with(letter));
        json!({ kind.unwrap(): version })
    };
    advisory(id, ecosystem, name, &range.split(' ').map(event).collect())
}

fn with(mut advisory: Value, key: &str, value: Value) -> Value {
    advisory[key] = value;
    advisory
}

fn found(database: &Database, inventory: &Inventory) -> Vec<Finding> {
    let findings = database.findings(inventory, Some("amd64"), &[], now()).unwrap();
    assert_eq!(findings.unmatched, []);
    findings.found
}

/// Returns the ids and fixed versions.
fn repairs(findings: &[Finding]) -> Vec<(&str, Option<&str>)> {
    findings.iter().map(|it| (it.id.as_str(), it.fixed.as_deref())).collect()
}

#[test]
fn an_import_replaces_only_an_older_revision_of_an_advisory() {
    let revision = |modified: &str, fixed: &str| {
        let events = json!([{ "introduced": "0" }, { "fixed": fixed }]);
        with(advisory("GO-1", "Go", "example.com/a", &events), "modified", json!(modified))
    };
    let (directory, database) = database_with(&[revision("2026-12-20T00:00:00Z", "1.3.0")]);
    let inventory = image("", [package(Ecosystem::Go, "example.com/a", "v1.2.0")]);
    for (modified, fixed, expected) in
        [("2026-12-01T00:00:00Z", "1.1.0", "1.3.0"), ("2026-12-22T00:00:00Z", "1.4.0", "1.4.0")]
    {
        let file = directory.path().join("revision.json");
        fs::write(&file, revision(modified, fixed).to_string()).unwrap();
        assert_eq!(import(directory.path(), &file, now()).unwrap().sources[0].count, 1);
        assert_eq!(repairs(&found(&database, &inventory)), [("GO-1", Some(expected))]);
    }
}

#[test]
fn a_go_advisory_matches_the_module_that_it_names() {
    let (_folder, database) = go_database();
    let crypto = |version| image("", [package(Ecosystem::Go, "golang.org/x/crypto", version)]);
    let findings = found(&database, &crypto("v0.44.0"));
    assert_eq!(repairs(&findings), [("CVE-2025-47914", Some("0.45.0"))]);
    assert_eq!(findings[0].aliases, ["GHSA-f6x5-jh6r-wrfv", "GO-2025-4135"]);
    assert_eq!(findings[0].severity, Severity::Unknown);
    assert_eq!(found(&database, &crypto("v0.45.0")), []);
}

#[test]
fn a_server_is_matched_by_its_release_and_the_fixed_one_is_named() {
    let (_folder, database) = go_database();
    let server = |name, version| {
        let findings = found(&database, &image("", [package(Ecosystem::Go, name, version)]));
        findings.into_iter().map(|it| (it.id, it.fixed.unwrap_or_default())).collect::<Vec<_>>()
    };
    let fixed = |id: &str, by: &str| (id.to_owned(), by.to_owned());
    let (old, new) = (fixed("CVE-2025-54998", "2.3.2"), fixed("CVE-2026-55775", "2.5.5"));
    // Go's database has only commits for these modules, and treats all their releases as affected.
    assert_eq!(server("github.com/openbao/openbao", "v2.3.1"), [old, new.clone()]);
    assert_eq!(server("github.com/openbao/openbao/v2", "v2.5.4"), [new]);
    assert_eq!(server("github.com/openbao/openbao/v2", "v2.7.2"), []);
    let vault = fixed("CVE-2023-25000", "1.12.5");
    assert_eq!(server("github.com/hashicorp/vault", "v1.12.3"), [vault]);
    assert_eq!(server("github.com/hashicorp/vault", "v1.21.1"), []);
}

/// GitHub lists releases and commits separately, whereas Go's database has only commits.
#[test]
fn github_and_go_advisories_for_a_server_are_merged() {
    let name = "github.com/openbao/openbao";
    let commit = "0.0.0-20250806193356-4d9b5d3d6486";
    let go = json!([{ "introduced": "0" }, { "fixed": commit }, { "introduced": "0.1.0" }]);
    let releases = json!([{ "introduced": "0.1.0" }, { "fixed": "2.3.2" }]);
    let commits = json!([{ "introduced": "0" }, { "fixed": commit }]);
    let mut github = advisory("GHSA-1", "Go", name, &releases);
    let more = advisory("", "Go", name, &commits)["affected"][0].clone();
    github["affected"].as_array_mut().unwrap().push(more);
    let aliases = json!(["CVE-2025-54999"]);
    let (_folder, database) = database_with(&[
        with(advisory("GO-1", "Go", name, &go), "aliases", json!(["CVE-2025-54999", "GHSA-1"])),
        with(github, "aliases", aliases),
    ]);
    for (version, fixed) in [
        ("v2.3.1", Some("2.3.2")),
        ("v2.3.2", None),
        ("v0.0.0-20250101000000-0123456789ab", Some(commit)),
    ] {
        let findings = found(&database, &image("", [package(Ecosystem::Go, name, version)]));
        let wanted: Vec<_> = fixed.map(|it| ("CVE-2025-54999", Some(it))).into_iter().collect();
        assert_eq!(repairs(&findings), wanted, "{version}");
    }
}

/// `govulncheck -mode binary` (golang.org/x/vuln 1.11.0) on HashiCorp Vault 1.21.0, with the whole database.
#[test]
fn govulncheck_reports_the_same_findings_for_a_binary() {
    let folder = TempDir::new().unwrap();
    let data = "src/advisories/tests/data/modules.tar.gz";
    import(folder.path(), &Path::new(env!("CARGO_MANIFEST_DIR")).join(data), now()).unwrap();
    for (name, version, ids) in [
        (
            "golang.org/x/net",
            "v0.46.0",
            &[
                "2026-4918",
                "2026-5025",
                "2026-5026",
                "2026-5027",
                "2026-5028",
                "2026-5029",
                "2026-5030",
                "2026-5942",
            ][..],
        ),
        ("golang.org/x/text", "v0.31.0", &["2026-5970"][..]),
        ("google.golang.org/grpc", "v1.75.1", &["2026-4762", "2026-6061"][..]),
    ] {
        let image = image("", [package(Ecosystem::Go, name, version)]);
        let findings = found(&Database::at(folder.path()), &image);
        let names = findings.iter().flat_map(|it| [&it.id].into_iter().chain(&it.aliases));
        let mut found: Vec<_> = names.filter_map(|it| it.strip_prefix("GO-")).collect();
        found.sort_unstable();
        assert_eq!(found, ids, "{name}");
    }
}

#[test]
fn advisories_for_other_platforms_are_not_findings() {
    let (_folder, database) = go_database();
    let go = |version| image("", [package(Ecosystem::Go, "stdlib", version)]);
    assert_eq!(found(&database, &go("1.23.5")), []);
    let findings = database.findings(&go("1.23.5"), Some("ppc64le"), &[], now()).unwrap().found;
    assert_eq!(repairs(&findings), [("CVE-2025-22866", Some("1.23.6"))]);
    // The other advisory affects only Windows.
    let findings = database.findings(&go("go1.12.1"), None, &[], now()).unwrap().found;
    assert_eq!(repairs(&findings), [("CVE-2025-22866", Some("1.22.12"))]);
}

#[test]
fn packages_of_a_distribution_are_matched_by_their_source_and_release() {
    let range = |fixed: &str| json!([{ "introduced": "0" }, { "fixed": fixed }]);
    let cve = |id, ecosystem, name, fixed: &str, cve: &str| {
        with(advisory(id, ecosystem, name, &range(fixed)), "upstream", json!([cve]))
    };
    let (_folder, database) = database_with(&[
        cve("DEBIAN-CVE-2026-1", "Debian:12", "openssl", "3.0.18-1", "CVE-2026-1"),
        cve("DEBIAN-CVE-2026-2", "Debian:13", "openssl", "9", "CVE-2026-2"),
        cve("ALPINE-CVE-2026-1", "Alpine:v3.23", "openssl", "3.5.5-r0", "CVE-2026-1"),
        cve("UBUNTU-CVE-2026-1", "Ubuntu:24.04:LTS", "openssl", "3.0.13-0ubuntu4", "CVE-2026-1"),
        cve("UBUNTU-CVE-2026-2", "Ubuntu:Pro:24.04:LTS", "openssl", "9", "CVE-2026-2"),
        with(
            cve(
                "RHSA-2026:1",
                "Red Hat:enterprise_linux:9::baseos",
                "openssl-libs",
                "1:3.5.1-4.el9",
                "CVE-2026-1",
            ),
            "upstream",
            json!(["CVE-2026-1", "CVE-2026-2"]),
        ),
        cve("RLSA-2026:1", "Rocky Linux:9", "openssl", "1:3.5.1-4.el9", "CVE-2026-1"),
    ]);
    let installed = |ecosystem, name: &str, version: &str| Package {
        source: Some(("openssl".to_owned(), version.to_owned())),
        ..package(ecosystem, name, version)
    };
    for (distribution, ecosystem, name, version, fixed) in [
        ("debian 12", Ecosystem::Debian, "libssl3", "3.0.17-1~deb12u2", "3.0.18-1"),
        ("alpine 3.23.1", Ecosystem::Alpine, "libssl3", "3.5.4-r0", "3.5.5-r0"),
        ("ubuntu 24.04", Ecosystem::Debian, "libssl3t64", "3.0.13-0ubuntu3.5", "3.0.13-0ubuntu4"),
        ("rocky 9.7", Ecosystem::Rpm, "openssl-libs", "1:3.5.1-3.el9", "1:3.5.1-4.el9"),
    ] {
        let image = image(distribution, [installed(ecosystem, name, version)]);
        assert_eq!(repairs(&found(&database, &image)), [("CVE-2026-1", Some(fixed))]);
    }
    let old = image("debian 7", [installed(Ecosystem::Debian, "libssl1.0.0", "1.0.1e-2")]);
    let findings = database.findings(&old, None, &[], now()).unwrap();
    assert_eq!(findings.unmatched[0].0, "Debian:7");
    // Kernel headers do not match the kernel's advisories.
    let headers = installed(Ecosystem::Debian, "linux-libc-dev", "1.0");
    assert_eq!(found(&database, &image("debian 12", [headers])), []);
    // One notice that fixes two vulnerabilities.
    let image = image("rhel 9.6", [installed(Ecosystem::Rpm, "openssl-libs", "1:3.5.1-3.el9")]);
    let findings = found(&database, &image);
    let fixed = Some("1:3.5.1-4.el9");
    assert_eq!(repairs(&findings), [("CVE-2026-1", fixed), ("CVE-2026-2", fixed)]);
    assert_eq!(findings[0].aliases, ["RHSA-2026:1"]);
}

#[test]
fn advisories_with_a_common_name_are_one_finding() {
    let one = advisory("GO-2026-1", "Go", "a/b", &json!([{ "introduced": "0" }]));
    let two = advisory(
        "GHSA-1",
        "Go",
        "a/b",
        &json!([{ "introduced": "0" }, { "fixed": "1.2.0" }, { "introduced": "1.3.0" }, { "fixed": "1.3.1" }]),
    );
    let high = json!([
        { "type": "CVSS_V3", "score": "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H" },
        { "type": "CVSS_V4", "score": "CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:N/VA:N/SC:N/SI:N/SA:N" },
    ]);
    let (_folder, database) = database_with(&[
        with(one, "aliases", json!(["CVE-2026-1", "GHSA-1"])),
        with(with(two, "severity", high), "published", json!("2026-12-01T00:00:00Z")),
        with(
            advisory("GO-2026-2", "Go", "a/b", &json!([{ "introduced": "0" }])),
            "withdrawn",
            json!("2026-12-23T00:00:00Z"),
        ),
    ]);
    let image = image("", [package(Ecosystem::Go, "a/b", "v1.1.0")]);
    let findings = found(&database, &image);
    assert_eq!(repairs(&findings), [("CVE-2026-1", Some("1.2.0"))]);
    let finding = &findings[0];
    assert_eq!(finding.aliases, ["GHSA-1", "GO-2026-1"]);
    assert_eq!((finding.severity, finding.score), (Severity::High, Some(8.7)));
    assert_eq!(finding.published, "2026-12-01T00:00:00Z".parse().ok());
    // The advisory matches before its withdrawal.
    let before = "2026-12-22T00:00:00Z".parse().unwrap();
    assert_eq!(database.findings(&image, None, &[], before).unwrap().found.len(), 2);
}

#[test]
fn the_distributions_severity_is_used_when_there_is_no_vector() {
    let all = json!([{ "introduced": "0" }]);
    let mut debian = advisory("DEBIAN-CVE-2026-1", "Debian:12", "a", &all);
    debian["affected"][0]["ecosystem_specific"] = json!({ "urgency": "unimportant" });
    let ubuntu = advisory("UBUNTU-CVE-2026-1", "Ubuntu:24.04:LTS", "a", &all);
    let ubuntu = with(ubuntu, "severity", json!([{ "type": "Ubuntu", "score": "medium" }]));
    let alma = advisory("ALSA-2026:1", "AlmaLinux:9", "a", &all);
    let github = advisory("GHSA-1", "crates.io", "a", &all);
    let (_folder, database) = database_with(&[
        debian,
        ubuntu,
        with(alma, "summary", json!("Important: a security update")),
        with(github, "database_specific", json!({ "severity": "MODERATE" })),
    ]);
    for (distribution, ecosystem, severity) in [
        ("debian 12", Ecosystem::Debian, Severity::Negligible),
        ("ubuntu 24.04", Ecosystem::Debian, Severity::Medium),
        ("almalinux 9.7", Ecosystem::Rpm, Severity::High),
        ("", Ecosystem::Rust, Severity::Medium),
    ] {
        let findings = found(&database, &image(distribution, [package(ecosystem, "a", "1.0")]));
        assert_eq!(findings[0].severity, severity, "{distribution}");
    }
}

#[test]
fn the_severity_of_go_advisories_is_taken_from_distributions() {
    let all = json!([{ "introduced": "0" }]);
    let go = with(advisory("GO-1", "Go", "stdlib", &all), "aliases", json!(["CVE-2026-1"]));
    let debian = advisory("DEBIAN-CVE-2026-1", "Debian:13", "golang-1.24", &all);
    let vector = "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:N/I:N/A:H";
    let debian = with(debian, "severity", json!([{ "type": "CVSS_V3", "score": vector }]));
    let (_folder, database) = database_with(&[go, debian]);
    let findings = found(&database, &image("", [package(Ecosystem::Go, "stdlib", "go1.26.4")]));
    assert_eq!((findings[0].severity, findings[0].score), (Severity::High, Some(7.5)));
}

#[test]
fn known_exploitation_is_added_to_a_finding() {
    let all = json!([{ "introduced": "0" }]);
    let named = |id, cve| with(advisory(id, "Go", "a/b", &all), "aliases", json!([cve]));
    let (folder, database) =
        database_with(&[named("GO-1", "CVE-2026-12345"), named("GO-2", "CVE-2026-12346")]);
    let catalogue = json!({
        "catalogVersion": "2026.12.23",
        "dateReleased": "2026-12-23T15:00:00.0000Z",
        "vulnerabilities": [{ "cveID": "CVE-2026-12345" }, { "cveID": "odd" }],
    });
    let (kev, epss) = (folder.path().join("kev.json"), folder.path().join("epss.csv.gz"));
    fs::write(&kev, catalogue.to_string()).unwrap();
    let scores = "#model_version:v2026.01.01,score_date:2026-12-23T12:55:00Z\ncve,epss,percentile\n\
                  CVE-1999-0001,0.01,0.5\nCVE-2026-12346,0.97,0.999\n";
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut gzip, scores.as_bytes()).unwrap();
    fs::write(&epss, gzip.finish().unwrap()).unwrap();
    let about = &import(folder.path(), &kev, now()).unwrap().sources[0];
    assert_eq!((about.source, about.count, about.skipped), (Source::Exploited, 1, 1));
    let about = &import(folder.path(), &epss, now()).unwrap().sources[0];
    assert_eq!((about.source, about.count, about.skipped), (Source::Likelihood, 2, 0));
    let age = now().duration_since(about.as_of());
    assert_eq!(age.unsigned_abs(), Duration::from_secs(11 * 3600 + 5 * 60));

    let findings = found(&database, &image("", [package(Ecosystem::Go, "a/b", "v1.0.0")]));
    let known: Vec<_> = findings.iter().map(|it| (it.exploited, it.likelihood)).collect();
    assert_eq!(known, [(true, None), (false, Some(0.97))]);
    let findings =
        database.findings(&image("", [package(Ecosystem::Go, "a/b", "v1.0.0")]), None, &[], now());
    let asked: Vec<_> = findings.unwrap().asked.iter().map(|it| it.source).collect();
    assert_eq!(asked, [Source::Go, Source::Exploited, Source::Likelihood]);
}

#[test]
fn packages_without_an_advisory_source_are_reported() {
    let (_folder, database) = go_database();
    let packages = [
        package(Ecosystem::Go, "golang.org/x/crypto", "(devel)"),
        package(Ecosystem::Debian, "libssl3", "3.0.17-1"),
    ];
    let findings =
        database.findings(&image("debian 12", packages.clone()), None, &[], now()).unwrap();
    let what: Vec<_> = findings.unmatched.iter().map(|(what, _)| what.as_str()).collect();
    assert_eq!(what, ["golang.org/x/crypto", "Debian"]);
    assert_eq!(findings.asked, database.sources().unwrap());
    let findings = database.findings(&image("haiku 1", packages), None, &[], now()).unwrap();
    assert_eq!(findings.unmatched[0].1, "no advisory source supports packages of haiku 1");
}

#[test]
fn an_export_can_be_imported_on_another_machine() {
    let (folder, database) = go_database();
    let file = folder.path().join("advisories.tar");
    let exported = export(folder.path(), &file).unwrap();
    let other = TempDir::new().unwrap();
    let imported = import(other.path(), &file, now()).unwrap();
    assert_eq!(imported.sources, exported);
    assert_eq!(Database::at(other.path()).sources().unwrap(), database.sources().unwrap());
}
