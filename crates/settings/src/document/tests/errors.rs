use super::*;

fn errors(sections: &str) -> Vec<String> {
    let errors = load_text(&wrapped(sections)).expect_err(sections);
    errors.0.iter().map(ToString::to_string).collect()
}

/// Asserts that the sections have one error, which contains the text.
fn assert_refused(cases: &[(&str, &str)]) {
    for (sections, expected) in cases {
        let errors = errors(sections);
        assert!(errors.len() == 1 && errors[0].contains(expected), "{sections}\n{errors:#?}");
    }
}

#[test]
fn all_errors_are_reported_with_their_position_and_the_nearest_name() {
    let sections = "polices: {}\n\
                    policies: {reader: {sys/x: [raed]}}\n\
                    groups: {g: {policies: [raeder]}}\n\
                    values: {domain: x}\n\
                    paths: {sys/x: {a: $(domian)}}";
    assert_eq!(
        errors(sections),
        [
            "a.yaml:4:3: unknown key \"polices\"\n  hint: did you mean \"policies\"?",
            "a.yaml:5:31: unknown capability \"raed\"\n  hint: did you mean \"read\"?",
            "a.yaml:6:16: identity/group/name/g refers to the undeclared policy \"raeder\"\n  \
             hint: did you mean \"reader\"?",
            "a.yaml:8:22: unknown value \"domian\"\n  hint: did you mean \"domain\"?",
        ]
    );
}

#[test]
fn a_second_declaration_names_both_places() {
    for (a, b) in [
        ("paths: {sys/x: {a: 1}}", "paths: {/sys/x/: {a: 1, b: 1}}"),
        ("engines: {e: {type: kv, tune: {a: 1}}}", "engines: {e: {tune: {a: 2, b: 1}}}"),
        ("policies: {p: {a: [read]}}", "policies: {P: {b: [read]}}"),
        ("groups: {g: {}}", "groups: {G: {}}"),
        ("values: {v: {a: 1}}", "values: {v: {a: 1, b: 1}}"),
        ("paths: {sys/x: {}}", "once: [sys/x]"),
        ("drift: report", "drift: enforce"),
    ] {
        let (a, b) = (wrapped(a), wrapped(b));
        let errors =
            load_files(&[("b.yaml", b.as_bytes()), ("a.yaml", a.as_bytes())]).expect_err(&a);
        let [error] = &errors.0[..] else { panic!("{errors}") };
        assert!(error.to_string().starts_with("b.yaml:4:"), "{error}");
        assert!(error.to_string().contains("also declared at a.yaml:4:"), "{error}");
    }
}

#[test]
fn dangling_references_are_refused_unless_external() {
    for (sections, name, list) in [
        (
            "paths: {auth/token/roles/r: {allowed_policies: 'default, p'}}",
            "policy \"p\"",
            "policies: [p]",
        ),
        ("paths: {auth/ldap/config: {}}", "mount \"ldap\"", "auth: [ldap]"),
        ("engines: {kv: {paths: {config: {}}}}", "mount \"kv\"", "engines: [kv]"),
        ("groups: {g: {alias: {oidc: x}}}", "auth method \"oidc\"", "auth: [oidc]"),
        ("groups: {g: {groups: [h]}}", "group \"h\"", "groups: [h]"),
        (
            "engines: {db: {type: database, paths: {roles/r: {db_name: pg}}}}",
            "database connection \"pg\"",
            "paths: [db/config/pg]",
        ),
        (
            "engines: {pki: {type: pki, issuers: {i: {signedBy: ca/root}}}}",
            "issuer \"root\"",
            "paths: [ca/issuer/root]",
        ),
    ] {
        assert_refused(&[(sections, &format!("undeclared {name}"))]);
        settings(&format!("{sections}\nexternal: {{{list}}}"));
    }
}

#[test]
fn protections_cannot_be_bypassed() {
    assert_refused(&[
        ("paths: {sys/policy/p: {}}", "section `policies`"),
        ("paths: {sys/mounts/auth/cert/tune: {}}", "section `auth`"),
        ("once: [sys/mounts/kv]", "section `engines`"),
        ("engines: {sys: {paths: {namespaces/n: {}}}}", "section `namespaces`"),
        ("paths: {identity/group/id/1: {}}", "section `groups`"),
        ("external: {engines: [n]}\npaths: {n/sys/mounts/kv: {}}", "another namespace"),
        ("paths: {sys/remount: {}}", "not a setting"),
        ("policies: {Vaultyard-Admin: {a: [read]}}", "reserved"),
        ("engines: {vaultyard-settings: {type: kv}}", "reserved"),
        ("auth: {cert: {type: cert}}", "reserved"),
        ("paths: {auth/cert/certs/Vaultyard: {}}", "reserved"),
        ("remove: [auth/cert]", "cannot remove auth/cert"),
        ("engines: {kv: {type: kv}}\nremove: [engines/kv]", "both declared and removed"),
        ("engines: {a: {type: kv}, a/b: {type: kv}}", "inside the mount a"),
        ("engines: {a: {type: kv}}\nnamespaces: {a: {}}", "a namespace has that name"),
        ("engines: {p: {type: pki, paths: {root/generate/internal: {}}}}", "`issuers`"),
        ("engines: {d: {type: database, paths: {rotate-root/x: {}}}}", "`once`"),
        ("auth: {a: {type: approle, paths: {role/x/secret-id: {}}}}", "`once`"),
        ("paths: {sys/a/../mounts/kv: {}}", "invalid path"),
        ("paths: {sys/%6dounts/kv: {}}", "invalid path"),
        ("paths: {'sys/a?b': {}}", "invalid path"),
        ("paths: {sys//a: {}}", "invalid path"),
        ("paths: {sys/x: {a: $(file ../secret)}}", "within the directory"),
        ("paths: {sys/x: {a: $(file /etc/hosts)}}", "must be relative"),
    ]);
    settings(
        "paths: {auth/cert/certs/mine: {}, sys/auth/token/tune: {}}\nengines: {vaultyard-2: {type: kv}}",
    );
}

#[test]
fn malformed_sections_are_refused() {
    assert_refused(&[
        ("drift: enforced", "did you mean \"enforce\""),
        ("engines: {e: {}}", "has no `type`"),
        ("engines: {e: {type: kv-v2, options: {version: 1}}}", "contradicts"),
        ("engines: {e: {type: kv, local: 'yes'}}", "true or false"),
        ("engines: {e: {type: kv, issuers: {i: {}}}}", "not a PKI engine"),
        ("engines: {e: {type: pki, issuers: {i: {signedBy: e/i}}}}", "cycle"),
        ("engines: {e: {type: pki, issuers: {i: {signedBy: root}}}}", "MOUNT/ISSUER"),
        ("groups: {g: {alias: {token: a}, groups: []}}", "members come from its alias"),
        ("groups: {g: {alias: {token: a, cert: b}}}", "only one alias"),
        ("access: [{who: group/g}]", "needs either"),
        ("access: [{to: secret/*, only: []}]", "a capability and a path"),
        ("each: [{of: [a]}]", "needs `of` and `as`"),
        ("each: [{of: [a, b], as: x, paths: {sys/x: {a: 1}}}]", "use the variable"),
        ("values: {l: []}\npaths: {sys/x: {a: x$(l)}}", "expected a string, found a list"),
        ("paths: {sys/x: {a: $(secert x)}}", "did you mean \"secret\""),
        ("paths: {sys/x: {a: $(x}}", "is not closed"),
    ]);
}

#[test]
fn mistakes_in_policies_are_reported_at_their_line() {
    let kv = "engines: {kv: {type: kv-v2}}\npolicies:\n  p:";
    let rule = "{capabilities = [\"read\"]}";
    assert_refused(&[
        (&format!("{kv} |\n    path \"a\" {rule}\n\n    paht \"b\" {rule}"), "a.yaml:9:"),
        (&format!("{kv} |\n    # A comment.\n    path \"kv/app/*\" {rule}"), "a.yaml:8:"),
        (&format!("{kv}\n    z: [read]\n    kv/app: [read]"), "a.yaml:8:7: the rule \"kv/app\""),
        (&format!("{kv} {{kv/app: [read]}}"), "write kv/data/app"),
        (&format!("{kv} {{a/*/b: [read]}}"), "write `+`"),
        (&format!("{kv} {{'a/{{{{identity.entiy.id}}}}': [read]}}"), "did you mean \"entity\""),
        (&format!("{kv} {{other/a: read}}"), "not in a declared KV mount"),
    ]);
    settings(&format!("{kv} {{kv/*: [read], kv/+/a: [read], kv/b: [read], kv/data/b: [read]}}"));
    let unchecked = wrapped(&format!("{kv} {{kv/app: [read]}}\nuncheckedPolicies: [p]"));
    assert_eq!(load_text(&unchecked).unwrap().warnings.len(), 1);

    let main = wrapped("policies: {p: $(file p.hcl)}");
    let errors =
        load_files(&[("a.yaml", main.as_bytes()), ("p.hcl", b"\n\npath = 1")]).unwrap_err();
    assert!(errors.0[0].to_string().starts_with("p.hcl:3:"), "{errors}");
}

#[test]
fn secrets_are_refused_and_never_printed() {
    for sections in [
        "paths: {sys/x: {password: hunter2}}",
        "values: {v: hunter2}\npaths: {sys/x: {a: [{bindpass: $(v)}]}}",
        "paths: {sys/x: {url: 'postgres://u:hunter2@db/x'}}",
        "paths: {sys/x: {password: hunter2, password: hunter2}}",
        "paths: {sys/x: {password: \"hunter2}}",
        "paths: {sys/x: hunter2}",
    ] {
        assert!(!errors(sections).concat().contains("hunter2"), "{sections}");
    }
    assert_refused(&[
        ("paths: {sys/x: {password: 1234}}", "$(secret NAME)"),
        ("paths: {sys/$(secret s): {}}", "cannot refer to a secret"),
        ("policies: {p: {$(secret s): [read]}}", "cannot refer to a secret"),
        ("engines: {e: {type: kv, description: $(secret s)}}", "cannot refer to a secret"),
    ]);
}

#[test]
fn expansion_is_bounded() {
    let doubling: String = (1..20).map(|n| format!("  v{n}: $(v{0})$(v{0})\n", n - 1)).collect();
    let list = format!("{:?}", Vec::from_iter(0..150));
    let nested = |body: &str| format!("each: [{{of: l, as: a, each: [{{of: l, as: b, {body}}}]}}]");
    assert_refused(&[
        ("values: {a: $(b)$(b), b: $(a)}\ndrift: $(a)", "refer to itself"),
        (&format!("drift: {}a{}", "$(".repeat(9_999), ")".repeat(9_999)), "levels deep"),
        (
            &format!("values:\n  v0: {}\n{doubling}drift: $(v19)", "x".repeat(9_999)),
            "exceed 64 MiB",
        ),
        (&format!("values: {{l: {list}}}\n{}", nested("each: [{of: l, as: c}]")), "exceed 64 MiB"),
        (&format!("values: {{l: {list}}}\n{}", nested("once: [sys/$(a)-$(b)]")), "20000 items"),
    ]);
}
