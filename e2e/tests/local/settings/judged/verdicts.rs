//! Verdict against login: every role and user logs in, and makes the requests that tests and `who-can` are about.

mod changes;

use http::Method;
use rcgen::{KeyPair, PKCS_ED25519};
use serde_json::{Value, json};

use super::server::{Document, FIRST_TEST_LINE, Server, variable};
use crate::settings::example::jwt;

const STEPS_PER_APPLY: u64 = 5;
/// Few enough that all failures are printed.
const TESTS: usize = 20;
const REQUESTS: [&str; 5] = [
    "read secret/data/a/x",
    "read secret/data/a/y",
    "read secret/data/b/x",
    "list secret/metadata/a/",
    "list secret/metadata/b/",
];
const PATTERNS: [&str; 2] = ["read secret/data/a/*", "list secret/metadata/*"];

/// A real login.
#[derive(Debug)]
struct Login {
    /// Its role or user, and then its entity and groups as the server reports them.
    principals: Vec<String>,
    allowed: Vec<&'static str>,
    /// Whether it has all policies of its role. The client of a token role can request fewer.
    is_full: bool,
}

pub(crate) fn play(server: &Server, steps: u64) {
    let (mut document, key) = (
        server.mount(&["approle", "userpass", "jwt"], &[]),
        KeyPair::generate_for(&PKCS_ED25519).unwrap(),
    );
    server.write(
        "auth/jwt/config",
        &json!({"jwt_validation_pubkeys": [key.public_key_pem()], "jwt_supported_algs": ["EdDSA"]}),
    );
    changes::populate(server, &mut document);
    let (steps, mut verdicts, mut passed, mut unknown) = (variable("STEPS", steps), 0, 0, 0);
    for _ in 0..steps / STEPS_PER_APPLY {
        (0..STEPS_PER_APPLY).for_each(|_| changes::step(server, &mut document));
        let spec = changes::complete(server, &mut document);
        let tests: Vec<_> =
            (0..TESTS).filter_map(|index| random_test(server, &document, index)).collect();
        let tests = Vec::from_iter(
            tests
                .iter()
                .enumerate()
                .filter(|(at, it)| !tests[..*at].contains(it))
                .map(|it| it.1.clone()),
        );
        let errors = server.run("plan", &document, spec.clone(), &tests).stderr;
        let error = |index: usize| {
            errors
                .lines()
                .find(|it| it.contains(&format!("settings.yaml:{}:", FIRST_TEST_LINE + index)))
        };
        let passing = Vec::from_iter(
            (0..tests.len()).filter(|it| error(*it).is_none()).map(|it| tests[it].clone()),
        );
        unknown +=
            (0..tests.len()).filter_map(error).filter(|it| !it.contains("` fails: ")).count();
        (verdicts, passed) = (verdicts + tests.len(), passed + passing.len());

        let output = server.run("apply --yes", &document, spec, &passing);
        assert_eq!(output.code, Some(0), "{}{}", output.stderr, output.stdout);
        let request = server.pick(&REQUESTS);
        let holders = server
            .cluster
            .home()
            .shell(&format!("vaultyard settings who-can {request} --output json"));
        let holders: Vec<Value> = serde_json::from_str(&holders.done()).unwrap();
        for login in logins(server, &key) {
            passing.iter().for_each(|test| judge_test(test, &output.stdout, &login));
            judge_holders(request, &holders, &login);
        }
        unknown += holders.iter().filter(|it| it["paths"] == "unknown").count();
        verdicts += holders.len();
    }
    let share = 100.0 * unknown as f64 / verdicts as f64;
    println!(
        "{steps} steps, {passed} passed tests; {unknown} of {verdicts} verdicts unknown ({share:.1}%)"
    );
    assert!(passed > 0 && share < 20.0, "too few verdicts were judged");
}

fn random_test(server: &Server, document: &Document, index: usize) -> Option<Value> {
    let declared = document.keys().filter(|it| it.starts_with("auth/") || it.contains("/name/"));
    let mut names: Vec<_> =
        declared.map(|it| it.replace("identity/", "").replace("/name/", "/")).collect();
    let request = server.pick(&[&REQUESTS[..], &PATTERNS].concat());
    if index < 2 {
        names.retain(|_| server.below(5) > 0);
        return Some(json!({"to": request, "only": names}));
    }
    // A test of a group is about the group's policies, not about everything that its members can do.
    names.retain(|it| !it.starts_with("group/"));
    (!names.is_empty())
        .then(|| json!({"who": server.pick(&names), server.pick(&["may", "mayNot"]): [request]}))
}

fn judge_test(test: &Value, plan: &str, login: &Login) {
    let is = |name: &Value| login.principals.iter().any(|it| name == it);
    let pattern = [&test["to"], &test["may"][0], &test["mayNot"][0]]
        .into_iter()
        .find_map(Value::as_str)
        .unwrap();
    for request in REQUESTS.iter().filter(|it| it.starts_with(pattern.trim_end_matches('*'))) {
        let is_allowed = login.allowed.contains(request);
        let holds = match test["only"].as_array() {
            Some(listed) => {
                !is_allowed
                    || listed.iter().any(is)
                    || plan.contains(&format!("principals may {pattern}`"))
            }
            None if test["may"].is_array() => is_allowed || !is(&test["who"]) || !login.is_full,
            None => !is_allowed || !is(&test["who"]),
        };
        assert!(holds, "{test} passed, but: {login:?}");
    }
}

fn judge_holders(request: &str, holders: &[Value], login: &Login) {
    let holder = |name: &String| holders.iter().find(|it| it["principal"] == *name);
    // The groups of a JWT login depend on its claims, so they are listed in place of its role.
    let own = if login.principals[0].starts_with("auth/jwt/") {
        &login.principals
    } else {
        &login.principals[..1]
    };
    let holds = match login.allowed.contains(&request) {
        true => own.iter().any(|it| holder(it).is_some()),
        false => !login.is_full || holder(&own[0]).is_none_or(|it| it["paths"] != "all"),
    };
    assert!(holds, "who-can {request} returned {}, but: {login:?}", json!(holders));
}

fn logins(server: &Server, key: &KeyPair) -> Vec<Login> {
    let mut logins = Vec::new();
    for path in changes::LOGINS {
        let (role, name) = (server.read(path), path.rsplit('/').next().unwrap());
        let (endpoint, requests) = match path.split('/').nth(1).unwrap() {
            _ if role.is_null() => continue,
            "userpass" => (path.replace("users", "login"), vec![json!({"password": "declared-0"})]),
            "approle" => ("auth/approle/login".to_owned(), vec![server.approle_credentials(path)]),
            "token" => (
                path.replace("roles", "create"),
                vec![json!({}), json!({"policies": [role["allowed_policies"][0]]})],
            ),
            _ => {
                let claims = json!({"sub": server.pick(&["s0", "s1"]), "aud": "vault", "groups": server.some(["x0", "x1"]), "exp": 4_000_000_000_u64, "nbf": 1});
                ("auth/jwt/login".to_owned(), vec![json!({"role": name, "jwt": jwt(key, &claims)})])
            }
        };
        for request in requests {
            // A disabled entity cannot log in.
            let auth = server.send(Method::POST, &endpoint, &request);
            assert!([200, 403].contains(&auth.status), "{endpoint}: {auth:?}");
            let is_allowed = |request: &&str| {
                let path = request[5..].to_owned()
                    + if request.starts_with("list") { "?list=true" } else { "" };
                let token = auth.body["auth"]["client_token"].as_str().unwrap_or("none");
                server.send_as(token, Method::GET, &path, &Value::Null).status != 403
            };
            let principals =
                [vec![path.to_owned()], identity(server, &auth.body["auth"]["entity_id"])].concat();
            let allowed = REQUESTS.into_iter().filter(is_allowed).collect();
            logins.push(Login { principals, allowed, is_full: request["policies"].is_null() });
        }
    }
    logins
}

fn identity(server: &Server, entity: &Value) -> Vec<String> {
    let read = |kind: &str, id: &Value| {
        server.read(&format!("identity/{kind}/id/{}", id.as_str().unwrap()))
    };
    if entity.as_str().is_none_or(str::is_empty) {
        return Vec::new();
    }
    let entity = read("entity", entity);
    let groups =
        entity["group_ids"].as_array().into_iter().flatten().map(|it| ("group", read("group", it)));
    let all = groups.chain([("entity", entity.clone())]);
    all.map(|(kind, it)| format!("{kind}/{}", it["name"].as_str().unwrap())).collect()
}
