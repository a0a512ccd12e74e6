use proptest::prelude::*;
use vaultyard_model::cluster::BuiltInAdvisories;

use super::sample::*;
use super::*;
use crate::inventory::Origin;

#[test]
fn one_critical_vulnerability_with_a_fix_refuses_an_image() {
    let verdict = judged(&policy(), &[finding("CVE-2026-1", Severity::Critical)]);
    let [Refusal::Vulnerable { finding, why, expired: None }] = verdict.refusals.as_slice() else {
        panic!("{verdict:?}");
    };
    assert_eq!(finding.id, "CVE-2026-1");
    assert_eq!(*why, Excess::Fixable { limit: Severity::Medium });
    assert!(!verdict.is_allowed());
    assert!(judged(&policy(), &[finding_without_harm()]).is_allowed());
}

#[test]
fn the_version_table_alone_warns_unless_the_policy_enforces_it() {
    let listed =
        |id| Finding { sources: vec!["built-in".to_owned()], ..finding(id, Severity::Unknown) };
    let findings = [listed("GHSA-1"), listed("GHSA-2")];
    let verdict = judged(&policy(), &findings);
    assert!(verdict.is_allowed());
    let warnings: Vec<_> = verdict.advisory_warnings().map(ToString::to_string).collect();
    assert!(matches!(&warnings[..], [one] if one.contains("GHSA-1, GHSA-2")), "{warnings:?}");
    let enforced = ImagePolicy { built_in_advisories: BuiltInAdvisories::Enforce, ..policy() };
    assert_eq!(judged(&enforced, &findings).refusals.len(), 2);
}

#[test]
fn a_stale_version_blocks_only_for_an_exploited_vulnerability() {
    let mut stale = finding("CVE-2026-1", Severity::Critical);
    stale.package.origin = Origin::SourceTree;
    assert_eq!(judged(&policy(), &[stale.clone()]).passed[0].why, Exemption::StaleVersion);
    assert!(!judged(&policy(), &[Finding { exploited: true, ..stale }]).is_allowed());
}

#[test]
fn a_scan_without_a_result_is_refused_or_noted_as_the_policy_specifies() {
    let outcome = |gap: fn(String) -> ScanGap, rule| {
        let verdict = judged(&policy(), &[]).with_scan_gap(Some(gap(String::new())), rule);
        (verdict.is_allowed(), verdict.scan_warnings().count())
    };
    assert_eq!(outcome(ScanGap::NoResult, IncompleteScan::Refuse), (false, 0));
    assert_eq!(outcome(ScanGap::NoResult, IncompleteScan::Warn), (true, 1));
    assert_eq!(outcome(ScanGap::Limited, IncompleteScan::Refuse), (true, 1));
}

fn finding_without_harm() -> Finding {
    finding("CVE-2026-2", Severity::Medium)
}

#[test]
fn unfixable_vulnerabilities_have_a_separate_limit() {
    let unfixable = |severity| Finding { fixed: None, ..finding("CVE-2026-1", severity) };
    assert!(judged(&policy(), &[unfixable(Severity::High)]).is_allowed());
    let verdict = judged(&policy(), &[unfixable(Severity::Critical)]);
    let why = Excess::Unfixable { limit: Severity::High };
    assert!(matches!(&verdict.refusals[..], [Refusal::Vulnerable { why: it, .. }] if *it == why));
}

#[test]
fn a_new_vulnerability_refuses_nothing_until_its_grace_period_ends() {
    let new = |published| Finding {
        published: Some(at(published)),
        ..finding("CVE-2026-1", Severity::Critical)
    };
    let until = at("2026-12-24T12:00:01Z");
    let verdict = judged(&policy(), &[new("2026-12-10T12:00:01Z")]);
    assert_eq!(verdict.passed[0].why, Exemption::Grace { until });
    assert_eq!(verdict.again, Some(until));
    assert!(!judged(&policy(), &[new("2026-12-10T12:00:00Z")]).is_allowed());
    // An unknown or future publication time gets no grace period.
    let unknown = Finding { published: None, ..finding("CVE-2026-1", Severity::Critical) };
    assert!(!judged(&policy(), &[unknown]).is_allowed());
    assert!(!judged(&policy(), &[new("2036-12-10T12:00:00Z")]).is_allowed());
}

#[test]
fn an_exploited_vulnerability_is_refused_unless_explicitly_allowed() {
    let exploited =
        Finding { exploited: true, published: Some(now()), ..finding("CVE-2026-1", Severity::Low) };
    let verdict = judged(&policy(), std::slice::from_ref(&exploited));
    assert!(matches!(&verdict.refusals[..], [Refusal::Vulnerable { why: Excess::Exploited, .. }]));
    // Any of its names will do.
    let by = allowed("ghsa-cve-2026-1", "2027-03-01T00:00:00Z");
    let policy = ImagePolicy { allowed: vec![by.clone()], ..policy() };
    let verdict = judged(&policy, &[exploited]);
    assert_eq!(verdict.passed[0].why, Exemption::Allowed(by));
    assert_eq!(verdict.notes, []);
}

#[test]
fn an_exemption_expires_with_advance_warning() {
    let findings = [finding("CVE-2026-1", Severity::Critical)];
    let with = |expires| {
        let allowed = vec![allowed("CVE-2026-1", expires)];
        judged(&ImagePolicy { allowed, ..policy() }, &findings)
    };
    let soon = with("2027-01-01T00:00:00Z");
    assert!(soon.is_allowed());
    assert_eq!(soon.notes, [Note::AllowanceEnds(allowed("CVE-2026-1", "2027-01-01T00:00:00Z"))]);
    // The advisories become outdated first.
    assert_eq!(soon.again, Some(at("2026-12-27T12:00:00Z")));
    let over = with("2026-12-24T12:00:00Z");
    assert!(
        matches!(&over.refusals[..], [Refusal::Vulnerable { expired: Some(it), .. }] if it.owner == "ops@example.com")
    );
}

#[test]
fn a_function_absent_from_the_binary_is_not_a_violation() {
    let absent = Finding {
        reachable: Some(false),
        exploited: true,
        ..finding("CVE-2026-1", Severity::Critical)
    };
    assert_eq!(judged(&policy(), &[absent]).passed[0].why, Exemption::NotInProgram);
    let present = Finding { reachable: Some(true), ..finding("CVE-2026-1", Severity::Critical) };
    assert!(!judged(&policy(), &[present]).is_allowed());
}

/// Returns the refusals for an image without vulnerabilities.
fn refusals(
    policy: &ImagePolicy,
    change: impl Fn(&mut Inventory),
    created: Option<&str>,
) -> Vec<Refusal> {
    let mut inventory = Inventory::default();
    change(&mut inventory);
    let facts = Facts {
        inventory: &inventory,
        findings: &[],
        created: created.map(at),
        advisories: &[(Ecosystem::Debian, at("2026-12-20T00:00:00Z"))].into(),
        signed_by: &["other.pub".into()],
        statements: &[],
    };
    judge(policy, &facts, now()).refusals
}

#[test]
fn advisories_must_be_present_and_recent() {
    let found = refusals(
        &policy(),
        |it| {
            it.distribution = Some(("debian".to_owned(), "12".to_owned()));
            it.packages = vec![
                package(Ecosystem::Go, "stdlib", "1.26.4"),
                package(Ecosystem::Debian, "libssl3", "3.0.17-1~deb12u2"),
            ];
        },
        None,
    );
    let updated = at("2026-12-20T00:00:00Z");
    let old = Refusal::OldAdvisories {
        ecosystem: Ecosystem::Debian,
        source: Some(Source::Debian),
        updated,
        limit: days(3),
    };
    assert_eq!(
        found,
        [old, Refusal::NoAdvisories { ecosystem: Ecosystem::Go, source: Some(Source::Go) }]
    );
}

#[test]
fn an_image_can_have_a_maximum_age() {
    let policy = ImagePolicy { oldest_image: Some(days(90)), ..policy() };
    let found = |created| refusals(&policy, |_| (), created);
    assert_eq!(found(Some("2026-12-01T00:00:00Z")), []);
    let created = at("2026-01-01T00:00:00Z");
    assert_eq!(
        found(Some("2026-01-01T00:00:00Z")),
        [Refusal::OldImage { created, limit: days(90) }]
    );
    // Reproducible builds report these times.
    for unknown in [None, Some("1970-01-01T00:00:00Z"), Some("1980-01-01T00:00:00Z")] {
        assert_eq!(found(unknown), [Refusal::AgeUnknown { limit: days(90) }]);
    }
}

#[test]
fn one_of_the_signers_must_have_signed() {
    let with = |signers: &[&str]| {
        let signers = signers.iter().map(PathBuf::from).collect();
        refusals(&ImagePolicy { signers, ..policy() }, |_| (), None)
    };
    assert_eq!(with(&[]), []);
    assert_eq!(with(&["release.pub", "other.pub"]), []);
    assert_eq!(
        with(&["release.pub"]),
        [Refusal::NotSigned { signers: vec!["release.pub".into()] }]
    );
}

#[test]
fn an_image_whose_packages_cannot_be_listed_is_refused() {
    let unread = |path: &str| {
        refusals(
            &policy(),
            |it| it.unread = vec![(path.to_owned(), "it ends early".to_owned())],
            None,
        )
    };
    assert!(matches!(&unread("/var/lib/rpm/rpmdb.sqlite")[..], [Refusal::PackagesUnread { .. }]));
    assert!(matches!(&unread("")[..], [Refusal::PackagesUnread { .. }]));
    assert_eq!(unread("usr/bin/odd"), []);
}

/// Returns a verdict with every kind of reason, for the golden files.
fn everything() -> Verdict {
    let policy = ImagePolicy {
        allowed: vec![
            allowed("CVE-2026-3", "2027-01-02T00:00:00Z"),
            allowed("CVE-2026-4", "2026-12-01T00:00:00Z"),
        ],
        oldest_image: Some(days(90)),
        signers: vec!["release.pub".into(), "/etc/keys/security.pub".into()],
        ..policy()
    };
    let debian = package(Ecosystem::Debian, "libssl3", "3.0.17-1~deb12u2");
    let findings = [
        Finding { score: Some(9.8), ..finding("CVE-2026-1", Severity::Critical) },
        Finding {
            exploited: true,
            likelihood: Some(0.5),
            fixed: None,
            package: debian.clone(),
            ..finding("CVE-2026-2", Severity::High)
        },
        finding("CVE-2026-3", Severity::High),
        finding("CVE-2026-4", Severity::High),
        Finding { published: Some(now()), ..finding("CVE-2026-5", Severity::Critical) },
        Finding { reachable: Some(false), ..finding("CVE-2026-6", Severity::Critical) },
        Finding { package: debian.clone(), ..finding("CVE-2026-7", Severity::Low) },
        finding("CVE-2026-8", Severity::High),
    ];
    let statements = crate::vex::read(
        br#"{
            "@context": "https://openvex.dev/ns/v0.2.0", "@id": "https://example.com/vex/1", "author": "security@example.com",
            "timestamp": "2026-12-01T00:00:00Z", "version": 1, "statements": [{
                "vulnerability": {"name": "CVE-2026-8"}, "status": "not_affected", "justification": "inline_mitigations_already_exist",
                "products": [{"@id": "pkg:golang/golang.org/x/crypto@v0.45.0"}]
            }]
        }"#,
    );
    let inventory = Inventory {
        image: Some(image()),
        distribution: Some(("debian".to_owned(), "12".to_owned())),
        packages: vec![
            debian,
            package(Ecosystem::Go, "golang.org/x/crypto", "v0.45.0"),
            package(Ecosystem::Rust, "ring", "0.17.0"),
        ],
        unread: vec![
            ("var/lib/dpkg/status.d/odd".to_owned(), "it has no version".to_owned()),
            ("usr/bin/odd".to_owned(), "it ends early".to_owned()),
        ],
    };
    let facts = Facts {
        inventory: &inventory,
        findings: &findings,
        created: Some(at("2026-01-01T00:00:00Z")),
        advisories: &[(Ecosystem::Go, now()), (Ecosystem::Debian, at("2026-12-01T00:00:00Z"))]
            .into(),
        signed_by: &[],
        statements: &statements.unwrap(),
    };
    judge(&policy, &facts, now())
}

#[test]
fn the_text_report_lists_the_worst_findings_first_with_reasons() {
    let mut text = String::new();
    for row in everything().rows() {
        let Row { refused, severity, id, package, installed, fixed, why } = row;
        let fixed = fixed.unwrap_or_default();
        let mark = if refused { "x" } else { " " };
        text += &format!("{mark} {severity} | {id} | {package} | {installed} | {fixed} | {why}\n");
    }
    golden("verdict.txt", &text);
}

#[test]
fn the_verdict_is_available_as_json_and_sarif() {
    let report = Report::from(&everything());
    let json = serde_json::to_string_pretty(&report).unwrap() + "\n";
    assert_eq!(serde_json::from_str::<Report>(&json).unwrap(), report);
    golden("verdict.json", &json);
    let image = "registry.example.com:5000/vault/openbao";
    golden("verdict.sarif", &(crate::sarif::write(&report, image, "1.2.3").unwrap() + "\n"));
}

#[test]
fn one_sentence_gives_the_reason_for_a_refusal_and_the_remedy() {
    let all = everything();
    let mut text = String::new();
    for at in 0..all.refusals.len() {
        let refusals = all.refusals[at..].to_vec();
        text += &(Verdict { refusals, ..all.clone() }.sentence("openbao:2.7.2").unwrap() + "\n");
    }
    for note in &all.notes {
        text += &format!("{note}\n");
    }
    golden("sentences.txt", &text);
    assert_eq!(Verdict { refusals: Vec::new(), ..all }.sentence("openbao:2.7.2"), None);
    let library = Finding {
        package: package(Ecosystem::Go, "stdlib", "1.26.4"),
        fixed: Some("1.26.5".to_owned()),
        ..finding("CVE-2026-1", Severity::High)
    };
    let sentence = judged(&policy(), &[library]).sentence("openbao:2.7.2").unwrap();
    assert!(sentence.ends_with("; use an image built with Go 1.26.5 or later"));
}

#[test]
fn a_module_in_several_binaries_has_one_row() {
    let one = finding("CVE-2026-1", Severity::High);
    let mut other = one.clone();
    other.package.path = "usr/bin/other".to_owned();
    let verdict = judged(&policy(), &[one, finding("CVE-2026-2", Severity::High), other]);
    assert_eq!(verdict.refusals.len(), 3);
    assert_eq!(verdict.rows().len(), 2);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    /// Otherwise running images would be re-evaluated too late.
    #[test]
    fn a_verdict_does_not_change_before_its_recheck_time(
        given in prop::collection::vec((0_usize..6, 0_u64..40, any::<bool>(), any::<bool>()), 0..6),
        expires in 0_u64..40,
        later in 0_u64..60,
    ) {
        let findings: Vec<_> = given.iter().enumerate().map(|(at, &(severity, age, exploited, fixed))| Finding {
            published: Some(now().checked_sub(days(age)).unwrap()),
            exploited,
            fixed: fixed.then(|| "v0.46.0".to_owned()),
            ..finding(&format!("CVE-2026-{at}"), Severity::ALL[severity])
        }).collect();
        let mut by = allowed("CVE-2026-0", "2026-12-24T12:00:00Z");
        by.expires = now().checked_add(days(expires)).unwrap();
        let policy = ImagePolicy { allowed: vec![by], ..policy() };
        let inventory = Inventory { packages: vec![package(Ecosystem::Go, "stdlib", "1.26.4")], ..Inventory::default() };
        let advisories = [(Ecosystem::Go, now())].into();
        let facts = Facts {
            inventory: &inventory, findings: &findings, created: None, advisories: &advisories, signed_by: &[], statements: &[],
        };
        let first = judge(&policy, &facts, now());
        let moment = now().checked_add(days(later)).unwrap();
        if first.again.is_none_or(|again| moment < again) {
            prop_assert_eq!(judge(&policy, &facts, moment).refusals, first.refusals);
        }
    }
}
