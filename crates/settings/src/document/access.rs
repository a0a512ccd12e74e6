//! Parses the `access` section.

use super::MAX_ITEMS;
use super::items::valid_path;
use super::node::Node;
use super::policies::capability;
use super::report::Report;
use crate::{AccessTest, Diagnostic, Expectation};

pub(super) fn declare(
    node: &Node,
    namespace: &str,
    tests: &mut Vec<AccessTest>,
    report: &mut Report,
) {
    for entry in node.list(report) {
        let Some(keys) = entry.map(report) else { continue };
        report.unknown_keys(keys, &["who", "may", "mayNot", "to", "only"]);
        match ["who", "may", "mayNot", "to", "only"].map(|key| entry.get(key)) {
            [Some(who), may, may_not, None, None] if may.or(may_not).is_some() => {
                let Some(who) = principal(who, report) else { continue };
                let lists =
                    [(may, Expectation::May(who.clone())), (may_not, Expectation::MayNot(who))];
                for (list, expect) in lists {
                    for node in list.map(|list| list.list(report)).unwrap_or_default() {
                        tests.extend(test(node, namespace, expect.clone(), report));
                    }
                }
            }
            [None, None, None, Some(to), Some(only)] => {
                let only = only.list(report).iter().filter_map(|node| principal(node, report));
                let expect = Expectation::Only(only.collect());
                tests.extend(test(to, namespace, expect, report));
            }
            _ => report.error(
                &entry.origin,
                "an access test needs either `who` with `may` or `mayNot`, or `to` with `only`",
            ),
        }
        if tests.len() > MAX_ITEMS {
            let message = format!("the settings have more than {MAX_ITEMS} access tests");
            return report.abort(Diagnostic::new(&entry.origin, message));
        }
    }
}

fn principal(node: &Node, report: &mut Report) -> Option<String> {
    valid_path(node.text(report)?, &node.origin, report)
}

/// Parses a request such as `read secret/data/shop/*`.
fn test(
    node: &Node,
    namespace: &str,
    expect: Expectation,
    report: &mut Report,
) -> Option<AccessTest> {
    let text = node.name(report)?;
    let Some((name, pattern)) = text.trim().split_once(' ') else {
        let message = format!("expected a capability and a path, found {text:?}");
        report.hinted(&node.origin, message, "for example, `read secret/data/shop/*`");
        return None;
    };
    let pattern = pattern.trim_start().trim_start_matches('/');
    Some(AccessTest {
        namespace: namespace.to_owned(),
        capability: capability(name, &node.origin, report)?.name().to_owned(),
        pattern: pattern.to_owned(),
        expect,
        origin: node.origin.clone(),
    })
}

/// Sorts the tests and removes repetitions, so that the order of the files does not matter.
pub(super) fn finish(tests: &mut Vec<AccessTest>) {
    tests.sort_by_cached_key(|test| {
        let AccessTest { namespace, capability, pattern, expect, origin } = test.clone();
        (namespace, pattern, capability, expect, origin)
    });
    tests.dedup();
}
