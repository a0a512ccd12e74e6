//! Tests of version ordering against published pairs, and for consistency.

use std::cmp::Ordering;

use proptest::prelude::*;

use super::*;

/// Checks the pairs, and returns how many passed and how many were skipped as invalid.
fn pairs(ecosystem: Ecosystem, text: &str) -> (usize, usize) {
    let (mut held, mut skipped) = (0, 0);
    for line in text.lines().map(str::trim).filter(|it| !it.is_empty() && !it.starts_with('#')) {
        let mut words = line.split(' ');
        let [left, sign, right] = [(); 3].map(|()| words.next().unwrap());
        if ecosystem.check(left).and(ecosystem.check(right)).is_err() {
            skipped += 1;
            continue;
        }
        let wanted = match sign {
            "<" => Ordering::Less,
            ">" => Ordering::Greater,
            _ => Ordering::Equal,
        };
        assert_eq!(ecosystem.order(left, right), wanted, "{ecosystem:?}: {line}");
        assert_eq!(ecosystem.order(right, left), wanted.reverse(), "{ecosystem:?}: {line}");
        held += 1;
    }
    (held, skipped)
}

#[test]
fn published_pairs_are_in_their_order() {
    let found = [
        pairs(Ecosystem::Alpine, include_str!("tests/data/alpine-versions.txt")),
        pairs(Ecosystem::Debian, include_str!("tests/data/debian-versions.txt")),
        pairs(Ecosystem::Rpm, include_str!("tests/data/redhat-versions.txt")),
        pairs(Ecosystem::Go, include_str!("tests/data/semver-versions.txt")),
    ];
    // The skipped ones include `1-r` and `a:1`, on which even versions of the same tool disagree.
    assert_eq!(found, [(741, 37), (30, 0), (123, 42), (85, 3)]);
}

#[test]
fn go_pseudo_versions_sort_between_releases() {
    // https://go.dev/ref/mod#pseudo-versions
    let order = [
        "v0.0.0-20191109021931-daa7c04131f5",
        "v0.0.0-20200101000000-000000000000",
        "v1.2.3-pre",
        "v1.2.3-pre.0.20191109021931-daa7c04131f5",
        "v1.2.3",
        "v1.2.4-0.20191109021931-daa7c04131f5",
        "v1.2.4",
        "v2.0.0+incompatible",
    ];
    for pair in order.windows(2) {
        assert_eq!(Ecosystem::Go.order(pair[0], pair[1]), Ordering::Less, "{pair:?}");
    }
}

#[test]
fn go_toolchain_versions_are_normalised_as_in_advisories() {
    for (named, release) in [
        ("go1.26.4", "1.26.4"),
        ("1.26.4", "1.26.4"),
        ("go1.26.4 X:boringcrypto", "1.26.4"),
        ("go1.26.4-acme", "1.26.4"),
        ("go1.27rc1", "1.27.0-rc.1"),
        ("go1.9.2rc2", "1.9.2-rc.2"),
        ("go1.18beta2", "1.18.0-beta.2"),
        ("1.24.0-rc.3", "1.24.0-rc.3"),
        ("v1.24.0-rc.3", "1.24.0-rc.3"),
        ("go1.21", "1.21"),
        ("devel go1.28-0123456 Thu Dec 24", ""),
        ("", ""),
    ] {
        assert_eq!(go_release(named), release, "{named}");
    }
}

#[test]
fn an_invalid_version_is_refused() {
    for (ecosystem, wrong) in [
        (Ecosystem::Go, "(devel)"),
        (Ecosystem::Go, "1.2.3.4"),
        (Ecosystem::Rust, "1..2"),
        (Ecosystem::Alpine, "1.2-r"),
        (Ecosystem::Alpine, "1.2_new"),
        (Ecosystem::Debian, "a:1.2"),
        (Ecosystem::Debian, "1.2 3"),
        (Ecosystem::Rpm, "1.2-3;4"),
        (Ecosystem::Rpm, "größer"),
    ] {
        assert!(ecosystem.check(wrong).is_err(), "{ecosystem:?} {wrong}");
    }
    for ecosystem in ALL {
        assert!(ecosystem.check("").is_err(), "{ecosystem:?}");
        assert!(ecosystem.check(&"1".repeat(10_000)).is_err(), "{ecosystem:?}");
    }
}

const ALL: [Ecosystem; 5] =
    [Ecosystem::Alpine, Ecosystem::Debian, Ecosystem::Rpm, Ecosystem::Go, Ecosystem::Rust];

fn seeded() -> ProptestConfig {
    let rng_seed = proptest::test_runner::RngSeed::Fixed(1);
    ProptestConfig {
        cases: 3_000,
        rng_seed,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn the_order_of_versions_is_total(
        texts in prop::array::uniform3("[01]{0,1}[0-9](\\.[0-9]{1,2}){0,2}[a-z]?([-~^+_.:](r[0-2]|rc1|p|[0-9a])){0,2}"),
    ) {
        for ecosystem in ALL {
            if texts.iter().any(|it| ecosystem.check(it).is_err()) {
                continue;
            }
            let [one, two, three] = texts.each_ref().map(String::as_str);
            let order = |left, right| ecosystem.order(left, right);
            prop_assert_eq!(order(one, one), Ordering::Equal);
            prop_assert_eq!(order(one, two), order(two, one).reverse(), "{:?}", ecosystem);
            if order(one, two).is_le() && order(two, three).is_le() {
                prop_assert!(order(one, three).is_le(), "{:?} {:?}", ecosystem, texts);
            }
        }
    }

    #[test]
    fn arbitrary_strings_can_be_ordered(one in ".{0,12}", two in "[-0-9a-z.~^+:_]{0,12}") {
        for ecosystem in ALL {
            let _ = ecosystem.check(&one);
            prop_assert_eq!(ecosystem.order(&one, &two), ecosystem.order(&two, &one).reverse());
            let _ = go_release(&one);
        }
    }
}
