//! Random changes to policies, roles, users, groups, entities and aliases, in the document or made manually.

use http::Method;
use serde_json::{Value, json};

use crate::settings::judged::server::{Document, Server};

pub(super) const LOGINS: [&str; 6] = [
    "auth/userpass/users/u0",
    "auth/userpass/users/u1",
    "auth/approle/role/r0",
    "auth/approle/role/r1",
    "auth/token/roles/t0",
    "auth/jwt/role/j0",
];
const POLICIES: [&str; 4] = ["p0", "p1", "p2", "p3"];
const ENTITIES: [&str; 2] = ["e0", "e1"];
/// A group can contain the later ones. Those that start with `x` are external.
const GROUPS: [&str; 4] = ["g0", "g1", "x0", "x1"];
const PATTERNS: [&str; 8] =
    ["*", "data/a/*", "data/+/x", "data/a/x", "+/b/*", "metadata/*", "metadata/a/*", "metadata/+"];

fn paths() -> Vec<String> {
    let policies = POLICIES.map(|it| format!("sys/policies/acl/{it}"));
    let (entities, groups) =
        (ENTITIES.map(|it| named("entity", it)), GROUPS.map(|it| named("group", it)));
    [&policies[..], &LOGINS.map(str::to_owned), &entities, &groups].concat()
}

fn named(kind: &str, name: &str) -> String {
    format!("identity/{kind}/name/{name}")
}

/// Creates every object manually, and declares about half of them.
pub(super) fn populate(server: &Server, document: &mut Document) {
    for path in paths() {
        write_manually(server, &path);
        document.extend((server.below(2) == 0).then(|| (path.clone(), fields(server, &path))));
    }
}

pub(super) fn step(server: &Server, document: &mut Document) {
    let (path, action) = (server.pick(&paths()), server.below(20));
    println!("{action} on {path}");
    match action {
        0..7 => drop(document.insert(path.clone(), fields(server, &path))),
        7..10 => drop(document.remove(&path)),
        10..16 => write_manually(server, &path),
        16 => drop(server.send(Method::DELETE, &path, &Value::Null)),
        17 => {
            let text = if server.below(3) == 0 { rules(server) } else { "# empty".to_owned() };
            server.write("sys/policies/acl/default", &json!({"policy": text}));
        }
        _ => {
            let (entity, (mount, prefix)) =
                (server.below(2), server.pick(&[("userpass", 'u'), ("jwt", 's')]));
            let path = format!("identity/entity-alias/e{entity}/{mount}");
            if document.remove(&path).is_none() {
                document.insert(path, json!({"name": format!("{prefix}{entity}")}));
            }
        }
    }
}

fn rules(server: &Server) -> String {
    let rule = |_| {
        let capabilities = server.pick(&[&["read"][..], &["list"], &["read", "list"], &["deny"]]);
        format!(
            "path \"secret/{}\" {{ capabilities = {capabilities:?} }}\n",
            server.pick(&PATTERNS)
        )
    };
    (0..=server.below(3)).map(rule).collect()
}

/// Returns a declaration, which may leave the policies and the members to others.
fn fields(server: &Server, path: &str) -> Value {
    let name = path.rsplit('/').next().unwrap();
    let (mut fields, policies) = match &name[..1] {
        "p" => return json!({"policy": rules(server)}),
        "t" => {
            return json!({"allowed_policies": [server.pick(&POLICIES[..2]), server.pick(&POLICIES[2..])]});
        }
        "u" => (json!({"password": "$(secret a)"}), server.pick(&["token_policies", "policies"])),
        "r" => (json!({"token_no_default_policy": server.below(3) == 0}), "token_policies"),
        "j" => (
            json!({"role_type": "jwt", "user_claim": "sub", "groups_claim": "groups", "bound_audiences": "vault"}),
            "token_policies",
        ),
        "e" => (json!({"disabled": server.below(8) == 0}), "policies"),
        "x" => (json!({"type": "external", "alias": {"jwt": name}}), "policies"),
        _ if server.below(2) == 0 => (json!({}), "policies"),
        _ => (
            json!({"entities": server.some(ENTITIES), "groups": server.some(GROUPS.into_iter().filter(|it| *it > name))}),
            "policies",
        ),
    };
    if server.below(4) > 0 {
        fields[policies] = server.some(POLICIES).into();
    }
    fields
}

fn write_manually(server: &Server, path: &str) {
    let mut fields = fields(server, path);
    for (key, kind) in [("entities", "entity"), ("groups", "group")] {
        if let Some(names) = fields[key].as_array() {
            let ids = names
                .iter()
                .map(|it| server.read(&named(kind, it.as_str().unwrap()))["id"].clone());
            fields[format!("member_{kind}_ids")] = ids.filter(Value::is_string).collect();
        }
    }
    if let Some(password) = fields.get_mut("password") {
        *password = json!("declared-0");
    }
    println!("manually: {path} {fields}");
    server.write(path, &fields);
    let (kind, mount, name) = match path.rsplit('/').next().unwrap().split_at(1) {
        ("x", number) => ("group", "jwt", json!(format!("x{number}"))),
        ("e", number) => match server.below(3) {
            0 => ("entity", "userpass", json!(format!("u{number}"))),
            1 => ("entity", "jwt", json!(format!("s{number}"))),
            _ => (
                "entity",
                "approle",
                server.read(&format!("auth/approle/role/r{}/role-id", server.below(2)))["role_id"]
                    .clone(),
            ),
        },
        _ => return,
    };
    let accessor = &server.read("sys/auth")[format!("{mount}/")]["accessor"];
    let alias =
        json!({"name": name, "mount_accessor": accessor, "canonical_id": server.read(path)["id"]});
    // The server refuses a second alias for the same auth method.
    let status = server.send(Method::POST, &format!("identity/{kind}-alias"), &alias).status;
    println!("manually: {alias}: {status}");
}

/// Declares the entities and groups that the document refers to, unless they exist. Returns the section `external`.
pub(super) fn complete(server: &Server, document: &mut Document) -> Value {
    let (text, mut spec) = (json!(document).to_string(), json!({}));
    let kinds = [
        ("policies", "sys/policies/acl", &POLICIES[..]),
        ("entities", "identity/entity/name", &ENTITIES),
        ("groups", "identity/group/name", &GROUPS),
    ];
    for (list, prefix, names) in kinds {
        let mut external = Vec::new();
        for name in names.iter().filter(|it| text.contains(**it)) {
            let path = format!("{prefix}/{name}");
            match document.contains_key(&path) {
                true => {}
                false if list == "policies" || !server.read(&path).is_null() => external.push(name),
                false if name.starts_with('x') => {
                    drop(document.insert(path, json!({"type": "external"})))
                }
                false => drop(document.insert(path, json!({}))),
            }
        }
        spec["external"][list] = json!(external);
    }
    println!("document: {}", json!(document));
    spec
}
