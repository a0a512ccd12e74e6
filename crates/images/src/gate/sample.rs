//! Sample images, policies and golden file support for tests.

use std::path::Path;

use super::*;
use crate::inventory::{Origin, Package};

pub(crate) const DAY: u64 = 24 * 60 * 60;

/// Returns the fixed current time of the tests.
pub(crate) fn now() -> Timestamp {
    at("2026-12-24T12:00:00Z")
}

pub(crate) fn at(text: &str) -> Timestamp {
    text.parse().unwrap()
}

pub(crate) fn days(count: u64) -> Duration {
    Duration::from_secs(count * DAY)
}

/// Returns a policy that allows up to medium if fixable and up to high otherwise, with two weeks of grace.
pub(crate) fn policy() -> ImagePolicy {
    ImagePolicy {
        fixable: Severity::Medium,
        unfixable: Severity::High,
        grace: days(14),
        oldest_advisories: days(3),
        ..ImagePolicy::default()
    }
}

pub(crate) fn package(ecosystem: Ecosystem, name: &str, version: &str) -> Package {
    let path = match ecosystem {
        Ecosystem::Go | Ecosystem::Rust => "usr/bin/bao",
        _ => "var/lib/dpkg/status",
    };
    Package {
        ecosystem,
        name: name.to_owned(),
        version: version.to_owned(),
        source: None,
        path: path.to_owned(),
        functions: None,
        origin: Origin::Release,
    }
}

/// Returns a fixable finding in a Go binary, published in July.
pub(crate) fn finding(id: &str, severity: Severity) -> Finding {
    Finding {
        id: id.to_owned(),
        aliases: vec![format!("GHSA-{id}")],
        summary: "It can be made to read beyond its input".to_owned(),
        package: package(Ecosystem::Go, "golang.org/x/crypto", "v0.45.0"),
        fixed: Some("v0.46.0".to_owned()),
        severity,
        score: None,
        exploited: false,
        likelihood: None,
        published: Some(at("2026-07-01T00:00:00Z")),
        reachable: None,
        sources: vec!["osv".to_owned()],
    }
}

pub(crate) fn allowed(id: &str, expires: &str) -> AllowedVulnerability {
    AllowedVulnerability {
        id: id.to_owned(),
        owner: "ops@example.com".to_owned(),
        reason: "the port is closed".to_owned(),
        expires: at(expires),
    }
}

pub(crate) fn image() -> Digest {
    Digest::compute(b"image")
}

/// Evaluates an image whose only problems are these findings.
pub(crate) fn judged(policy: &ImagePolicy, findings: &[Finding]) -> Verdict {
    let packages = findings.iter().map(|it| it.package.clone()).collect();
    let inventory = Inventory { image: Some(image()), packages, ..Inventory::default() };
    let advisories = [Ecosystem::Go, Ecosystem::Debian].map(|it| (it, now())).into();
    let facts = Facts {
        inventory: &inventory,
        findings,
        created: None,
        advisories: &advisories,
        signed_by: &[],
        statements: &[],
    };
    judge(policy, &facts, now())
}

/// Formats an error with its chain of sources.
pub(crate) fn whole(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(error.source(), |it| it.source());
    causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

/// Compares `text` with a file under `golden/`, which is rewritten if `UPDATE_GOLDEN` is set.
pub(crate) fn golden(name: &str, text: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden").join(name);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
    }
    let golden = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(text, golden, "{} differs; see CONTRIBUTING.md, Tests", path.display());
}
