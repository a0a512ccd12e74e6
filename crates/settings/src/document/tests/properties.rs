use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;

use super::*;
use crate::export;
use crate::reference::escape;

/// Declarations of every kind, which are valid together.
const PARTS: [&str; 12] = [
    "values: {teams: {a: 1}}",
    "values: {teams: {b: 2}}",
    "engines: {kv: {type: kv-v2, tune: {x: 1, y: 2}, local: true}}",
    "engines: {kv: {tune: {z: 3}, paths: {config: {b: {d: 1, c: 2}}}}}",
    "paths: {kv/config: {a: 1}, sys/$$(x): {$$(y): $$(z)}}\nonce: [sys/once]",
    "each: [{of: teams, as: t, policies: {$(t): {kv/$(t)/*: write}}}]",
    "groups: {g: {policies: [a, far], alias: {sso: G}}, h: {groups: [g], metadata: {k: 1}}}",
    "external: {policies: [far], auth: [sso], engines: [ca]}\nengines: {ca: {issuers: {i: {}}}}",
    "access: [{who: group/g, may: [read kv/data/a/x], mayNot: [read kv/data/b/*]}]",
    "access: [{to: read kv/*, only: [group/h, group/g]}]\nremove: [engines/old]",
    "namespaces: {n: {metadata: {k: v}, namespaces: {m: {auth: {a: {type: approle}}}}}}",
    "policies: {loose: {a/*/b: [read]}}\nuncheckedPolicies: [loose]\ndrift: enforce",
];

fn load_parts(parts: &[&str]) -> Settings {
    let text: Vec<String> = parts.iter().map(|part| wrapped(part)).collect();
    let (first, second) = text.split_at(5);
    let (first, second) = (first.join("---\n"), second.join("---\n"));
    load_files(&[("a.yaml", first.as_bytes()), ("b.yaml", second.as_bytes())]).unwrap().settings
}

fn reloaded(settings: &Settings) -> Settings {
    let text = export::document("vault", settings);
    load_text(&text).unwrap_or_else(|errors| panic!("{errors}\n{text}")).settings
}

fn awkward_text() -> impl Strategy<Value = String> {
    prop_oneof![
        "[a1 \n\t$():#'\"\\\\,\\[{*-]{0,8}",
        "[a \n\t#]{0,8}",
        "(?s).{0,6}",
        "null|No|1e3|0x1|~"
    ]
}

fn value() -> impl Strategy<Value = Json> {
    let leaf = prop_oneof![
        6 => awkward_text().prop_map(|text| escape(&text).into()),
        1 => any::<i64>().prop_map(Json::from),
        1 => any::<f64>().prop_map(Json::from),
        1 => any::<Option<bool>>().prop_map(Json::from),
    ];
    leaf.prop_recursive(3, 24, 4, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Json::from),
            prop::collection::btree_map(awkward_text(), inner, 0..4).prop_map(|map| json!(map)),
        ]
    })
}

#[test]
fn an_export_loads_as_the_same_settings() {
    for settings in [load_text(EXAMPLE).unwrap().settings, load_parts(&PARTS), Settings::default()]
    {
        assert_eq!(reloaded(&settings), settings);
    }
}

#[test]
fn an_export_has_no_secrets_and_no_reserved_items() {
    let item = |path, kind| {
        Item::new(Address::new("", path), kind, [("password".into(), "hunter2".into())].into())
    };
    let items = vec![item("sys/mounts/vaultyard", Kind::Engine), item("sys/x", Kind::Path)];
    let settings = reloaded(&Settings { items, ..Settings::default() });
    assert_eq!(settings.items.len(), 1);
    assert_eq!(fields(&settings, "sys/x"), json!({"password": "$(secret sys-x-password)"}));
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 200,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn the_order_of_files_and_documents_does_not_matter(parts in Just(PARTS).prop_shuffle()) {
        prop_assert_eq!(json!(load_parts(&parts)).to_string(), json!(load_parts(&PARTS)).to_string());
    }

    #[test]
    fn any_value_survives_an_export(values in prop::collection::vec(value(), 8)) {
        let fields = (0..).map(|number| format!("f{number}")).zip(values).collect();
        let items = vec![Item::new(Address::new("", "sys/x"), Kind::Path, fields)];
        let settings = Settings { items, ..Settings::default() };
        prop_assert_eq!(reloaded(&settings), settings);
    }

    #[test]
    fn a_damaged_example_is_refused_or_survives_an_export(
        edits in prop::collection::vec((any::<Index>(), "[a-z/$().*é]{0,3}|null|\\[\\]|\\{\\}|\\$\\(teams\\)"), 1..3),
    ) {
        let mut words: Vec<String> = EXAMPLE.split_inclusive([' ', ':', ',', '/', '\n']).map(String::from).collect();
        let candidates: Vec<usize> = (0..words.len()).filter(|at| words[*at].len() > 1).collect();
        for (index, text) in edits {
            let word = &mut words[*index.get(&candidates)];
            word.replace_range(..word.len() - 1, &text);
        }
        if let Ok(Loaded { settings, .. }) = load_text(&words.concat()) {
            prop_assert_eq!(reloaded(&settings), settings);
        }
    }
}
