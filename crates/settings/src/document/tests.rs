mod errors;
mod properties;

use serde_json::{Value as Json, json};

use super::*;
use crate::{Address, DriftMode, Expectation, Item, Kind};

const EXAMPLE: &str = include_str!("../../../../examples/settings/settings.yaml");

/// Wraps sections in a document. Their first line is line 4.
fn wrapped(sections: &str) -> String {
    let lines: String = sections.lines().map(|line| format!("  {line}\n")).collect();
    format!("apiVersion: {API_VERSION}\nkind: {KIND}\nspec:\n{lines}")
}

/// Loads the `.yaml` files; `overlay.yaml` is the overlay.
fn load_files(files: &[(&str, &[u8])]) -> Result<Loaded, Diagnostics> {
    let names = files.iter().map(|(name, _)| *name).filter(|name| name.ends_with(".yaml"));
    let (overlay, names): (Vec<PathBuf>, _) =
        names.map(PathBuf::from).partition(|name| name.ends_with("overlay.yaml"));
    load(&names, overlay.first().map(PathBuf::as_path), &|path| {
        let file = files.iter().find(|(name, _)| Path::new(name) == path);
        file.map(|(_, content)| content.to_vec()).ok_or(io::ErrorKind::NotFound.into())
    })
}

pub(crate) fn load_text(text: &str) -> Result<Loaded, Diagnostics> {
    load_files(&[("a.yaml", text.as_bytes())])
}

fn settings(sections: &str) -> Settings {
    load_text(&wrapped(sections)).unwrap_or_else(|errors| panic!("{errors}")).settings
}

fn item<'a>(settings: &'a Settings, address: &str) -> &'a Item {
    let item = settings.items.iter().find(|item| item.address.to_string() == address);
    item.unwrap_or_else(|| panic!("{address} is missing"))
}

pub(crate) fn fields(settings: &Settings, address: &str) -> Json {
    json!(item(settings, address).fields)
}

#[test]
fn the_example_loads() {
    let Loaded { settings, warnings, .. } = load_text(EXAMPLE).unwrap();
    assert_eq!((settings.items.len(), settings.tests.len(), warnings.len()), (41, 10, 0));
    assert_eq!(
        fields(&settings, "sys/mounts/secret"),
        json!({"type": "kv", "options": {"version": "2"}})
    );
    assert_eq!(
        fields(&settings, "sys/auth/oidc")["config"],
        json!({"listing_visibility": "unauth"})
    );
    assert_eq!(
        fields(&settings, "auth/oidc/config")["oidc_client_secret"],
        "$(secret oidc-client)"
    );
    assert_eq!(fields(&settings, "pki/roles/shop")["allowed_domains"], json!(["shop.example.com"]));
    assert_eq!(
        fields(&settings, "identity/group/name/shop"),
        json!({"type": "external", "policies": ["shop-people"]})
    );
    assert_eq!(
        fields(&settings, "identity/group-alias/shop"),
        json!({"name": "shop-developers", "mount_accessor": "$(accessor oidc)"})
    );
    assert_eq!(item(&settings, "pki/issuer/services-2026").kind, Kind::Issuer);
    assert_eq!(item(&settings, "database/rotate-root/main").kind, Kind::Once);
    let who = Expectation::MayNot("auth/kubernetes/role/shop".to_owned());
    assert!(
        settings.tests.iter().any(|test| test.expect == who && test.pattern == "secret/data/*")
    );
}

#[test]
fn a_kv_word_depends_on_the_version_of_the_mount() {
    let settings = settings(
        "engines: {new: {type: kv-v2}, old: {type: kv}}\n\
         policies: {App: {new/a/*: read, new/data/a/*: [update], old/a: read}}",
    );
    assert_eq!(
        fields(&settings, "sys/policies/acl/app")["policy"],
        "path \"new/data/a/*\" {\n  capabilities = [\"read\", \"update\"]\n}\n\
         path \"new/metadata/a/*\" {\n  capabilities = [\"read\", \"list\"]\n}\n\
         path \"old/a\" {\n  capabilities = [\"read\", \"list\"]\n}\n"
    );
}

#[test]
fn a_reference_keeps_its_type_only_as_a_whole_value() {
    let settings = settings(
        "values: {n: 1.10, list: [a], v: {own: $(v.name), name: db}, alias: $(v)}\n\
         paths:\n  sys/x: {a: $(n), b: v$(n), c: $(list), d: $(secret $(alias.own)-1), e: $$(n)}",
    );
    assert_eq!(
        fields(&settings, "sys/x"),
        json!({"a": 1.1, "b": "v1.10", "c": ["a"], "d": "$(secret db-1)", "e": "$$(n)"})
    );
}

#[test]
fn each_iterates_over_maps_and_lists_and_nests() {
    let settings = settings(
        "values: {teams: {a: {stages: [x, y]}}, rates: {low: 1}}\n\
         each:\n\
         - {of: teams, as: t, each: [{of: t.stages, as: s, paths: {sys/$(t)-$(s): {}}}]}\n\
         - {of: rates, as: r, paths: {sys/$(r): {rate: $(r.value)}}}\n\
         - {of: [{name: z}], as: it, paths: {sys/$(it.name): {}}}",
    );
    let paths: Vec<_> = settings.items.iter().map(|item| item.address.path.as_str()).collect();
    assert_eq!(paths, ["sys/a-x", "sys/a-y", "sys/low", "sys/z"]);
    assert_eq!(fields(&settings, "sys/low"), json!({"rate": 1}));
}

#[test]
fn namespaces_nest_and_have_their_own_values() {
    let settings = settings(
        "values: {m: kv}\n\
         namespaces:\n  a:\n    metadata: {owner: 7}\n    values: {m: inner}\n    \
         namespaces: {b: {engines: {$(m): {type: kv}}, remove: [auth/old]}}",
    );
    assert_eq!(fields(&settings, "sys/namespaces/a"), json!({"custom_metadata": {"owner": "7"}}));
    assert_eq!(item(&settings, "a/sys/namespaces/b").kind, Kind::Namespace);
    assert_eq!(item(&settings, "a/b/sys/mounts/inner").address.namespace, "a/b");
    assert_eq!(Vec::from_iter(settings.remove), [Address::new("a/b", "sys/auth/old")]);
}

#[test]
fn members_become_references() {
    let settings =
        settings("groups: {a: {groups: [B], entities: [e]}, b: {}}\nexternal: {entities: [e]}");
    assert_eq!(
        fields(&settings, "identity/group/name/a"),
        json!({"type": "internal", "member_group_ids": ["$(group B)"], "member_entity_ids": ["$(entity e)"]})
    );
}

#[test]
fn every_removal_name_leads_back_to_its_address() {
    for (namespace, path, name) in [
        ("", "sys/mounts/old/kv", "engines/old/kv"),
        ("", "sys/auth/old", "auth/old"),
        ("", "transit/keys/x", "transit/keys/x"),
        ("", "engines/keys/x", "paths/engines/keys/x"),
        ("a", "sys/namespaces/b", "namespaces/a/namespaces/b"),
        ("a/b", "pki/issuer/x", "namespaces/a/namespaces/b/pki/issuer/x"),
    ] {
        let address = Address::new(namespace, path);
        assert_eq!(address.removal_name(), name);
        assert_eq!(Vec::from_iter(settings(&format!("remove: [{name}]")).remove), [address]);
    }
}

#[test]
fn an_overlay_changes_whichever_file_declares_the_key() {
    let a = wrapped("values: {n: 1}\npaths: {sys/x: {a: $(n), gone: 1}}");
    let b = wrapped("paths: {sys/x: {b: 1}, sys/y: {}}");
    let overlay = "spec:\n  drift: enforce\n  values: {n: 2}\n  \
                   paths: {sys/x: {b: 3, c: 4, gone: null}, sys/y: null, sys/z: null}";
    let files =
        [("a.yaml", a.as_bytes()), ("b.yaml", b.as_bytes()), ("overlay.yaml", overlay.as_bytes())];
    let Loaded { settings, warnings, .. } = load_files(&files).unwrap();
    assert_eq!((settings.drift, settings.items.len()), (DriftMode::Enforce, 1));
    assert_eq!(fields(&settings, "sys/x"), json!({"a": 2, "b": 3, "c": 4}));
    assert_eq!(warnings[0].message, "the overlay removes \"sys/z\", which is not declared");
}

#[test]
fn only_policy_files_are_expanded() {
    let main = wrapped(
        "values: {v: x}\npolicies: {p: $(file p/p.hcl)}\npaths: {sys/x: {a: $(file ./p/../t)}}",
    );
    let utf16 = vaultyard_manifest::Encoding::Utf16 { big_endian: false, mark: true };
    let policy =
        utf16.encode("path \"$(v)/$(accessor token)\" {\r\ncapabilities = [\"read\"]}\r\n");
    let files = [("d/a.yaml", main.as_bytes()), ("d/p/p.hcl", &policy), ("d/t", b"$(v)\r\n")];
    let Loaded { settings, files, .. } = load_files(&files).unwrap();
    assert_eq!(
        fields(&settings, "sys/policies/acl/p")["policy"],
        "path \"x/$(accessor token)\" {\ncapabilities = [\"read\"]}\n"
    );
    assert_eq!(fields(&settings, "sys/x")["a"], "$$(v)\n");
    assert_eq!(files, ["d/a.yaml", "d/p/p.hcl", "d/t"].map(PathBuf::from));
}

#[test]
fn an_object_loads_like_a_file_but_cannot_include_one() {
    let object = |value| json!({"apiVersion": API_VERSION, "kind": KIND, "status": {}, "spec": {"paths": {"sys/x": {"a": value}}}});
    assert_eq!(
        from_object("o", &object("b")).unwrap().settings,
        settings("paths: {sys/x: {a: b}}")
    );
    let errors = from_object("o", &object("$(file b)")).unwrap_err();
    assert!(errors.0[0].message.starts_with("cannot include b"), "{errors}");
}

#[test]
fn ten_thousand_items_fit_in_one_file() {
    let role = |n| {
        format!(
            "  auth/approle/role/role-{n}: {{token_policies: [default], token_ttl: 15m, token_max_ttl: 1h, secret_id_ttl: 1d}}\n"
        )
    };
    let roles: String = (0..10_000).map(role).collect();
    assert!(roles.len() > vaultyard_manifest::LARGEST);
    let settings = settings(&format!("auth: {{approle: {{type: approle}}}}\npaths:\n{roles}"));
    assert_eq!(settings.items.len(), 10_001);
}
