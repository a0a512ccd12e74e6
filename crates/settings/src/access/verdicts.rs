//! Runs the access tests.

use std::collections::BTreeSet;

use vaultyard_access::ListOrder;

use super::claim::{Claim, is_covered};
use super::evaluator::{Evaluator, evaluate};
use super::indirect::{Escalations, clause};
use super::principals::is_own;
use super::{Directory, paths};
use crate::{AccessTest, Diagnostic, Settings, UndeclaredAccess};

/// The maximum number of principals reported for one test, as errors and as warnings.
const MAX_REPORTED: usize = 10;

/// The tests that fail or cannot be decided, and the exceptions to those that pass.
#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) errors: Vec<Diagnostic>,
    pub(crate) warnings: Vec<Diagnostic>,
}

/// Runs the tests on the document alone. A test of `list` fails only if it does so on both OpenBao and Vault.
pub(crate) fn test_offline(settings: &Settings) -> Findings {
    let mut directory = Directory::from(settings);
    let mut on = |order| {
        directory.list_order = order;
        test(&directory, settings)
    };
    let mut findings = on(ListOrder::SlashFirst);
    if settings.tests.iter().any(|it| it.capability == "list") {
        let (openbao, vault) = (
            BTreeSet::from_iter(findings.errors),
            BTreeSet::from_iter(on(ListOrder::SlashLast).errors),
        );
        for (server, ours, others) in [("OpenBao", &openbao, &vault), ("Vault", &vault, &openbao)] {
            let only = |it: &Diagnostic| Diagnostic {
                message: format!("on {server}, {}", it.message),
                ..it.clone()
            };
            findings.warnings.extend(ours.difference(others).map(only));
        }
        findings.errors = if vault.is_empty() { Vec::new() } else { openbao.into_iter().collect() };
    }
    findings
}

/// Runs the tests of the settings on a directory.
pub(crate) fn test(directory: &Directory, settings: &Settings) -> Findings {
    let mut all = Findings::default();
    if !settings.tests.is_empty() {
        evaluate(directory, |evaluator| {
            let escalations = Escalations::new(evaluator);
            for test in &settings.tests {
                let findings = judge(evaluator, &escalations, test, settings);
                let findings = findings
                    .unwrap_or_else(|it| Findings { errors: vec![it], warnings: Vec::new() });
                for (all, mut new) in
                    [(&mut all.errors, findings.errors), (&mut all.warnings, findings.warnings)]
                {
                    if let more @ 1.. = new.split_off(MAX_REPORTED.min(new.len())).len() {
                        let message =
                            format!("the access test `{test}` concerns {more} more principals");
                        new.push(
                            Diagnostic::new(&test.origin, message)
                                .hint("`vaultyard settings who-can` lists them"),
                        );
                    }
                    all.extend(new);
                }
            }
        });
    }
    all
}

fn judge<'a>(
    evaluator: &Evaluator<'a>,
    escalations: &Escalations<'_, 'a>,
    test: &AccessTest,
    settings: &Settings,
) -> Result<Findings, Diagnostic> {
    let Claim { question, is_allowed, principals, exempt } = Claim::new(evaluator, test)?;
    let (mut findings, directory) = (Findings::default(), evaluator.directory);
    let diagnostic = |message: String| Diagnostic::new(&test.origin, message);
    if let Some(it) = paths::impossible(directory, &question) {
        let error =
            diagnostic(format!("no request matches the access test `{test}`: {}", it.reason))
                .hint(it.hint(&test.namespace));
        // Without a cluster, the mount may exist although the document does not mention it.
        // A test of `create` often stands next to the test of `update` that matters.
        let is_redundant = test.capability == "create"
            && settings
                .tests
                .contains(&AccessTest { capability: "update".to_owned(), ..test.clone() });
        if (directory.is_complete || it.spelling.is_some()) && !is_redundant {
            return Err(error);
        }
        findings.warnings.push(error);
    }
    if !is_allowed && paths::is_public(directory, &question) {
        return Err(diagnostic(format!(
            "the access test `{test}` fails: the server answers that path without a token"
        )));
    }
    if principals.is_empty() && exempt.is_none() {
        findings.warnings.push(diagnostic(format!(
            "the access test `{test}` is about an external principal, so only a plan runs it"
        )));
    }
    let (others, mut offenders) =
        (evaluator.influences(&question, !is_allowed).map_err(diagnostic)?, BTreeSet::new());
    for &name in &principals {
        let principal = &evaluator.principals[name];
        let undecided = |reason: &str| {
            diagnostic(format!("cannot decide the access test `{test}` for {name}: {reason}"))
        };
        let is_undeclared = exempt.is_some() && directory.is_complete && !principal.is_declared;
        let is_tolerated = is_undeclared && settings.undeclared_access == UndeclaredAccess::Warn;
        let finding = match evaluator.witness(name, &question, !is_allowed) {
            Ok(Some((path, verdict))) => {
                let verb = if is_allowed { "lacks" } else { "has" };
                let note = if is_undeclared { ", which is not declared," } else { "" };
                let result =
                    if is_tolerated { "would fail with `undeclaredAccess: fail`" } else { "fails" };
                diagnostic(format!(
                    "the access test `{test}` {result}: {name}{note} {verb} {} on {path}",
                    test.capability
                ))
                .hint(evaluator.explain(name, verdict))
            }
            Err(reason) if principal.doubt.is_some() => {
                undecided(&reason).hint("check it manually, and list it in `only`, or remove it")
            }
            Err(reason)
                if evaluator.acl(principal.namespace, principal.policies.clone()).is_err() =>
            {
                undecided(&reason).hint("declare that policy, or list this principal in `only`")
            }
            Err(reason) => undecided(&reason)
                .hint("change the policy, or narrow the test to paths that it cannot affect"),
            Ok(None) if exempt.is_some() => continue,
            Ok(None) if principal.inherits_caller => {
                undecided("its tokens get the policies of their creator")
                    .hint("set its allowed_policies")
            }
            Ok(None) => match evaluator.companion(name, &others, &question, !is_allowed) {
                Some(other) => undecided(&format!("the same client can also be {other}"))
                    .hint("use an `only` test, or keep these clients on separate auth methods"),
                None => continue,
            },
        };
        offenders.insert(name);
        if is_tolerated { &mut findings.warnings } else { &mut findings.errors }.push(finding);
    }
    let is_tested = |name: &str| match &exempt {
        Some(exempt) => {
            !exempt.contains(name) && !is_own(name) && !is_covered(evaluator, name, exempt)
        }
        None => principals.contains(name),
    };
    for name in escalations
        .links
        .keys()
        .filter(|it| !is_allowed && is_tested(it) && !offenders.contains(*it))
    {
        let warning = |chain: Vec<_>| {
            diagnostic(format!("{name} can bypass the access test `{test}`: {}", clause(&chain)))
        };
        findings.warnings.extend(escalations.chain_to(name, &question, &others).map(warning));
    }
    Ok(findings)
}
