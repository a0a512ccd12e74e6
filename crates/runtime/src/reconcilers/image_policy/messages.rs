//! Status messages for image policy verdicts, with the command that fixes each problem.

use std::path::Path;

use vaultyard_images::gate::{Note, Refusal, Verdict, fix};
use vaultyard_model::port::reconciler::Waiting;
use vaultyard_model::{Software, Version};
use vaultyard_target_local::binaries::known;

use crate::images::remedies::{status_suffix, update_command};

/// Returns this machine's architecture as Go names it.
pub(super) fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}

/// Returns the state for a verdict that cannot be determined.
pub(super) fn unknown(reason: String) -> Waiting {
    Waiting { reason, stuck: false }
}

pub(super) fn no_folder() -> Waiting {
    unknown(
        "cannot locate the advisories without a home directory; set VAULTYARD_ADVISORIES for `vaultyard up`"
            .to_owned(),
    )
}

/// Returns the status message for allowed binaries, or why one is rejected.
pub(super) fn status_message(
    software: Software,
    verdicts: &[(Version, Verdict)],
    folder: &Path,
) -> Result<String, Waiting> {
    let refused = verdicts.iter().filter(|(_, verdict)| !verdict.is_allowed());
    // A known vulnerability matters more than missing advisories.
    let refused =
        refused.min_by_key(|(_, verdict)| !verdict.refusals.iter().any(Refusal::is_vulnerability));
    let Some((version, verdict)) = refused else {
        let versions: Vec<_> = verdicts.iter().map(|(version, _)| version.to_string()).collect();
        let ending = verdicts.iter().flat_map(|(_, verdict)| &verdict.notes);
        let ending = ending.filter(|note| matches!(note, Note::AllowanceEnds(_)));
        let ending: String = ending.map(|note| format!("; {note}")).collect();
        let warnings = status_suffix(verdicts.iter().map(|(_, verdict)| verdict));
        return Ok(format!(
            "the policy allows {software} {}{ending}{warnings}",
            versions.join(" and ")
        ));
    };
    let fixed = fix::server_fix(verdict);
    let first = fixed.as_ref().map(|fix| fix.refusal).or(verdict.refusals.first());
    let Some(first) = first else { return Ok(String::new()) };
    let command = match (first, fixed) {
        (_, Some(_)) => match &verdict.upgrade {
            Some(upgrade) => upgrade_command(software, upgrade),
            None => {
                format!("this version of Vaultyard knows no upgrade from {version} that fixes it")
            }
        },
        (Refusal::Vulnerable { finding, .. }, None) => match &finding.fixed {
            Some(fixed) => {
                let name = &finding.package.name;
                let part = if name == "stdlib" { "Go" } else { name };
                format!(
                    "use a release that was built with {part} {fixed} or later: `vaultyard upgrade --to VERSION`"
                )
            }
            None => "no fixed version is known".to_owned(),
        },
        // The operator's shell may have another default directory than this process.
        _ => match update_command(verdict, folder, false) {
            Some(command) => format!("run `{command}` to fetch them"),
            None => "no advisories can be fetched".to_owned(),
        },
    };
    let others = match verdict.refusals.len() - 1 {
        0 => String::new(),
        1 => "; there is 1 more reason".to_owned(),
        more => format!("; there are {more} more reasons"),
    };
    let reason = format!("{software} {version}: {first}; {command}{others}");
    Err(Waiting { reason, stuck: first.is_vulnerability() })
}

/// Returns the instructions for an upgrade, which is refused if the binary is neither installed nor downloadable.
fn upgrade_command(software: Software, to: &Version) -> String {
    let command = format!("run `vaultyard upgrade --to {to}` to fix it");
    match known::package(software, to, std::env::consts::ARCH) {
        Some(_) => command,
        None => format!("install {software} {to} on the PATH, then {command}"),
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_images::advisories::Source;
    use vaultyard_images::gate::Excess;
    use vaultyard_images::inventory::{Ecosystem, Origin};
    use vaultyard_images::{Finding, Package};
    use vaultyard_model::cluster::Severity;

    use super::*;

    fn vulnerable(id: &str, name: &str, fixed: Option<&str>) -> Refusal {
        let package = Package {
            ecosystem: Ecosystem::Go,
            name: name.to_owned(),
            version: "v2.7.2".to_owned(),
            source: None,
            path: "bao".to_owned(),
            functions: None,
            origin: Origin::Release,
        };
        let finding = Finding {
            id: id.to_owned(),
            aliases: Vec::new(),
            summary: String::new(),
            package,
            fixed: fixed.map(str::to_owned),
            severity: Severity::High,
            score: None,
            exploited: false,
            likelihood: None,
            published: None,
            reachable: None,
            sources: Vec::new(),
        };
        let why = Excess::Fixable { limit: Severity::Medium };
        Refusal::Vulnerable { finding: Box::new(finding), why, expired: None }
    }

    #[track_caller]
    fn check(refusals: Vec<Refusal>, expected: Result<&str, (&str, bool)>) {
        let (passed, notes) = (Vec::new(), Vec::new());
        let verdict = Verdict { image: None, refusals, passed, notes, again: None, upgrade: None };
        let verdict = crate::images::version_table::with_upgrade(verdict);
        let verdicts = [(Version::new("2.7.2").unwrap(), verdict)];
        let message = status_message(Software::OpenBao, &verdicts, Path::new("/a b"));
        let message = message.map_err(|waiting| (waiting.reason, waiting.stuck));
        let message = message.as_deref().map_err(|(reason, stuck)| (reason.as_str(), *stuck));
        assert_eq!(message, expected);
    }

    #[test]
    fn the_release_that_fixes_all_server_vulnerabilities_is_reported() {
        check(
            vec![
                vulnerable("CVE-1", "stdlib", Some("1.27.9")),
                vulnerable("CVE-2", "github.com/openbao/openbao/v2", Some("2.7.10")),
                vulnerable("CVE-3", "github.com/openbao/openbao/v2", Some("2.7.9")),
                vulnerable("CVE-4", "github.com/openbao/openbao/api/v2", Some("2.9.0")),
            ],
            Err((
                "openbao 2.7.2: CVE-2 (high) in github.com/openbao/openbao/v2 v2.7.2 is fixable and worse than medium; \
                 install openbao 2.7.10 on the PATH, then run `vaultyard upgrade --to 2.7.10` to fix it; there are 3 more reasons",
                true,
            )),
        );
    }

    #[test]
    fn only_a_supported_release_is_named_as_the_upgrade() {
        let run =
            "install openbao 2.7.3 on the PATH, then run `vaultyard upgrade --to 2.7.3` to fix it";
        let none = "this version of Vaultyard knows no upgrade from 2.7.2 that fixes it";
        for (fixed, remedy) in [
            ("2.0.0-20261101000000-0123456789ab", run),
            ("2.7.3-0.20261101000000-0123456789ab", run),
            ("2.99.1", none),
        ] {
            let refusal = vulnerable("CVE-1", "github.com/openbao/openbao/v2", Some(fixed));
            let expected = format!("openbao 2.7.2: {refusal}; {remedy}");
            check(vec![refusal], Err((&expected, true)));
        }
    }

    #[test]
    fn a_source_that_is_not_fetched_by_default_is_named() {
        let refusal =
            Refusal::NoAdvisories { ecosystem: Ecosystem::Rpm, source: Some(Source::RedHat) };
        let command = "vaultyard images advisories update 'Red Hat' --advisories '/a b'";
        let expected = format!("openbao 2.7.2: {refusal}; run `{command}` to fetch them");
        check(vec![refusal], Err((&expected, false)));
    }

    #[test]
    fn a_vulnerable_component_reports_the_version_that_a_release_needs() {
        check(
            vec![vulnerable("CVE-1", "stdlib", Some("1.27.9"))],
            Err((
                "openbao 2.7.2: CVE-1 (high) in stdlib v2.7.2 is fixable and worse than medium; use a release that was \
                 built with Go 1.27.9 or later: `vaultyard upgrade --to VERSION`",
                true,
            )),
        );
    }

    #[test]
    fn missing_advisories_are_not_a_vulnerability() {
        check(
            vec![Refusal::NoAdvisories { ecosystem: Ecosystem::Go, source: Some(Source::Go) }],
            Err((
                "openbao 2.7.2: there are no advisories for its Go packages; run `vaultyard images advisories update \
                 --advisories '/a b'` to fetch them",
                false,
            )),
        );
        check(Vec::new(), Ok("the policy allows openbao 2.7.2"));
    }
}
