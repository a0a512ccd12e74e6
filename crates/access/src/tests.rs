use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::Capability::{List, Read};
use crate::*;

/// Builds a policy from rules such as `a/* read list`.
fn policy(rules: &[impl AsRef<str>]) -> Policy {
    let block = |rule: &str| {
        let words: Vec<_> = rule.split(' ').collect();
        format!("path {:?} {{ capabilities = {:?} }}", words[0], &words[1..])
    };
    Policy::parse(&rules.iter().map(|rule| block(rule.as_ref())).collect::<String>()).unwrap()
}

/// Returns `None` if there is no verdict.
fn allows(acl: &Acl<'_>, capability: Capability, path: &str) -> Option<bool> {
    match acl.verdict(capability, path) {
        Verdict::Allowed(_) => Some(true),
        Verdict::Denied(_) => Some(false),
        Verdict::Unknown(_) => None,
    }
}

#[test]
fn one_pattern_decides() {
    for (winner, loser, path) in [
        ("a/b", "a/b*", "a/b"),
        ("secret/data/*", "secret/+/prod/*", "secret/data/prod/db"),
        ("a/+", "a/*", "a/b"),
        ("a/*", "a/+/*", "a/b/c"),
        ("+/b/+", "+/+/+", "a/b/c"),
        ("+/bc*", "+/b*", "a/bcd"),
        ("+/b/+", "+/+/c", "a/b/c"),
    ] {
        for (first, second, expected) in [("read", "deny", true), ("list", "read", false)] {
            let policy = policy(&[format!("{winner} {first}"), format!("{loser} {second}")]);
            assert_eq!(
                allows(&Acl::new([&policy]), Read, path),
                Some(expected),
                "{winner}, {loser}"
            );
        }
    }
}

#[test]
fn verdicts_are_withheld_only_where_a_template_can_change_them() {
    for (rules, capability, path, expected) in [
        (&["a read", "a list"][..], Read, "a", Some(true)),
        (&["a read", "a deny"], Read, "a", Some(false)),
        (&["a list", "a/* deny"], List, "a/", Some(true)),
        (&["a read"], Read, "a/", Some(false)),
        (&["a/{{x}}/* read"], Read, "a/b/c", None),
        (&["a/{{x}}/* read"], Read, "b/c", Some(false)),
        (&["a/{{x}}/* read"], List, "a/b/", Some(false)),
        (&["a/{{x}} read", "a/* read"], Read, "a/b", Some(true)),
        (&["a/{{x}} list", "a/* read"], Read, "a/b", None),
        (&["a/{{x}} list", "a/b read"], Read, "a/b", Some(true)),
        (&["a/{{x}} deny", "a/b read"], Read, "a/b", None),
        (&["a/{{x}} read", "a/b deny"], Read, "a/b", Some(false)),
    ] {
        assert_eq!(allows(&Acl::new([&policy(rules)]), capability, path), expected, "{rules:?}");
    }
}

#[test]
fn constraints_and_expirations_prevent_a_verdict() {
    let text = r#"path "a" { policy = "read" denied_parameters = { "x" = [] } }
                  path "b" { policy = "read" expiration = "2030-01-01T00:00:00Z" }"#;
    let policy = Policy::parse(text).unwrap();
    let acl = Acl::new([&policy]);
    assert!(matches!(acl.verdict(Read, "a"), Verdict::Unknown(Doubt::Constraint(_))));
    assert!(matches!(acl.verdict(Read, "b"), Verdict::Unknown(Doubt::Expiration(_))));
    assert_eq!(allows(&acl, List, "a/"), Some(true));
}

#[test]
fn exponentially_many_classes_are_refused() {
    let rule = |at| format!("{}a{} read", "+/".repeat(at), "/+".repeat(24 - at));
    let policy = policy(&(0..24).map(rule).collect::<Vec<_>>());
    assert_eq!(Acl::new([&policy]).samples(Read, &"*".parse().unwrap()), Err(TooComplex));
}

const PATTERN: &str = r"((a|ab|x|\+)/){0,2}(a|ab|x|\+|a/|\*|a\*|ab\*)";

fn policies() -> impl Strategy<Value = Policy> {
    let rule =
        (PATTERN, "read|list|read list|deny").prop_map(|(path, rest)| format!("{path} {rest}"));
    prop::collection::vec(rule, 0..6).prop_map(|rules| policy(&rules))
}

/// Enumerates the requests of up to four segments that match a pattern.
fn requests(capability: Capability, scope: &str) -> Vec<String> {
    let mut index = tree::PatternTree::default();
    index.insert(&scope.parse().unwrap(), ());
    let (mut paths, mut directories) = (Vec::new(), vec![String::new()]);
    for _ in 0..4 {
        let words =
            |directory| ["a", "ab", "abc", "ac", "x", "q"].map(|word| format!("{directory}{word}"));
        let level: Vec<_> = directories.into_iter().flat_map(words).collect();
        directories = level.iter().map(|path| format!("{path}/")).collect();
        paths.extend(level.into_iter().chain(directories.clone()));
    }
    paths.retain(|path| !index.matching(path).is_empty());
    paths.into_iter().map(|path| acl::request_path(capability, path)).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(43), ..ProptestConfig::default() })]

    #[test]
    fn samples_and_the_index_miss_no_path(policy in policies(), scope in PATTERN, is_listing: bool) {
        let (acl, capability) = (Acl::new([&policy]), if is_listing { List } else { Read });
        let deciders = |paths: Vec<String>| -> BTreeSet<_> {
            paths.iter().map(|path| acl.deciding_rules(capability, path).first().map(|it| &it.pattern)).collect()
        };
        let (all, scope) = (requests(capability, &scope), scope.parse().unwrap());
        if all.iter().any(|path| allows(&acl, capability, path) == Some(true)) {
            prop_assert!(!GrantIndex::new([((), &policy)]).granting(capability, &scope).unwrap().is_empty());
        }
        prop_assert_eq!(deciders(acl.samples(capability, &scope).unwrap()), deciders(all));
    }

    #[test]
    fn differences_report_exactly_what_changes(kept in policies(), old in policies(), new in policies(), is_listing: bool) {
        let capability = if is_listing { List } else { Read };
        let found = differences(&[&kept, &old], &[&kept, &new], crate::ListOrder::SlashFirst).unwrap();
        let (before, after) = (Acl::new([&kept, &old]), Acl::new([&kept, &new]));
        let outcome = |path: &String| [&before, &after].map(|acl| allows(acl, capability, path).unwrap());
        let outcomes: BTreeSet<_> = requests(capability, "*").iter().map(outcome).collect();
        prop_assert_eq!(found.values().any(|it| it.gained.contains(capability)), outcomes.contains(&[false, true]));
        prop_assert_eq!(found.values().any(|it| it.lost.contains(capability)), outcomes.contains(&[true, false]));
    }
}
