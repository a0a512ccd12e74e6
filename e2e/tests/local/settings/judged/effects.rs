//! Plan against effect: everything is read before and after each apply, and every difference must be in the plan.

use std::collections::BTreeMap;

use http::Method;
use serde_json::{Value, json};

use super::objects;
use super::server::{Document, Server, variable};

/// The average number of steps between applies.
const STEPS_PER_APPLY: usize = 4;
const POLICIES: [&str; 2] = ["sys/policies/acl/p0", "sys/policies/acl/p1"];

struct History<'a> {
    server: &'a Server,
    objects: Vec<(String, Value)>,
    document: Document,
    applied: Vec<Document>,
    moved: Vec<Value>,
    secret: String,
    snapshot: Option<String>,
}

pub(crate) fn play(server: &Server, steps: u64) {
    let document = server
        .mount(&["approle", "userpass", "jwt", "kubernetes"], &["pki", "ssh", "kv", "database"]);
    server.write(
        "sys/auth/userpass/tune",
        &json!({"user_lockout_config": {"lockout_disable": true}}),
    );
    let (objects, applied, secret) =
        (objects::all(), vec![document.clone()], "declared-0".to_owned());
    let mut history =
        History { server, objects, document, applied, moved: Vec::new(), secret, snapshot: None };
    history.objects.iter().for_each(|(path, values)| history.write_manually(path, values));
    let (steps, mut differences) = (variable("STEPS", steps), 0);
    for step in 1..=steps {
        history.step(step);
        if server.below(STEPS_PER_APPLY) == 0 || !history.moved.is_empty() || step == steps {
            differences += history.apply();
        }
    }
    println!("{steps} steps, {} applies, {differences} differences", history.applied.len() - 1);
    assert!(differences > 0);
}

impl History<'_> {
    fn fields(&self, values: &Value, is_manual: bool) -> Value {
        let is_set = |name: &str| {
            name.starts_with('!')
                || (is_manual || !name.starts_with('?')) && self.server.below(2) == 0
        };
        let chosen = values.as_object().unwrap().iter().filter(|(name, _)| is_set(name));
        chosen
            .map(|(name, it)| {
                (name.trim_start_matches(['!', '?']), self.server.pick(it.as_array().unwrap()))
            })
            .collect()
    }

    fn write_manually(&self, path: &str, values: &Value) {
        let text = self
            .fields(values, true)
            .to_string()
            .replace("$(secret a)", "manual")
            .replace("$(secret b)", "manual");
        let mut fields: Value = serde_json::from_str(&text).unwrap();
        if path.starts_with("secret/data/") {
            fields["data"]["added"] = json!("one");
        } else if path.starts_with("identity/group/") {
            fields["member_entity_ids"] =
                self.server.read("identity/entity/name/e0")["id"].as_str().into_iter().collect();
        }
        println!("manually: {path} {fields}");
        self.server.write(path, &fields);
    }

    fn step(&mut self, number: u64) {
        let (server, home) = (self.server, self.server.cluster.home());
        let (path, values) = server.pick(&self.objects);
        let twin = path.replace('0', "#").replace('1', "0").replace('#', "1");
        let action = server.below(100);
        println!("step {number}: {action} on {path}");
        match action {
            0..45 => drop(self.document.insert(path, self.fields(&values, false))),
            45..57 => drop(self.document.remove(&path)),
            57..67 => {
                let Some(fields) = self.document.remove(&path) else { return };
                let holds_data =
                    ["kv/", "secret/", "database/"].iter().any(|it| path.starts_with(it));
                if !holds_data && twin != path && server.read(&twin).is_null() {
                    self.moved.push(
                        json!({"from": format!("paths/{path}"), "to": format!("paths/{twin}")}),
                    );
                }
                self.document.insert(twin, fields);
            }
            67..70 => {
                self.document = server.pick(&self.applied[self.applied.len().saturating_sub(5)..])
            }
            70..88 => self.write_manually(&path, &values),
            88..95 => drop(server.send(Method::DELETE, &path, &Value::Null)),
            95..98 => drop(home.write("secret", &format!("declared-{number}"))),
            _ => match self.snapshot.take() {
                Some(name) => drop(
                    home.run(&[
                        "snapshot",
                        "restore",
                        name.trim(),
                        "--without-test",
                        "--yes",
                        "vault",
                    ])
                    .done(),
                ),
                None => self.snapshot = Some(home.run(&["snapshot", "take"]).done()),
            },
        }
    }

    /// Applies the document, and returns the number of differences.
    fn apply(&mut self) -> usize {
        let server = self.server;
        // A policy that is in use but not declared is external.
        let is_used = |name: &&str| {
            self.document.values().any(|it| it.to_string().contains(&format!("{name:?}")))
        };
        let undeclared = POLICIES.iter().filter(|it| !self.document.contains_key(**it));
        let external: Vec<_> =
            undeclared.filter_map(|it| it.rsplit('/').next()).filter(is_used).collect();
        let mut spec = json!({"external": {"policies": external}});
        if !self.moved.is_empty() {
            spec["moved"] = std::mem::take(&mut self.moved).into();
        }
        let (credentials, before) = (self.credentials(), self.everything());
        let output = server.run("apply --yes", &self.document, spec, &[]);
        assert!(
            output.code == Some(0) && !output.stderr.contains("warning"),
            "{}{}",
            output.stderr,
            output.stdout
        );
        let (plan, after): (Value, _) =
            (serde_json::from_str(&output.stdout).unwrap(), self.everything());
        println!("applied: {}", plan["changes"]);
        let changes = plan["changes"].as_array().unwrap();
        let about = |path: &str| {
            Vec::from_iter(changes.iter().filter(|it| it["path"] == path || it["from"] == path))
        };
        let does = |path: &str, actions: &[&str]| {
            about(path).iter().any(|it| actions.contains(&it["action"].as_str().unwrap()))
        };
        let shows = |path: &str, field: &str| {
            about(path)
                .iter()
                .flat_map(|it| it["fields"].as_array().unwrap())
                .any(|it| it["name"] == field)
        };
        let warns =
            |text: &str| changes.iter().any(|it| it["consequences"].to_string().contains(text));

        for (path, old) in &before {
            let new = &after[path];
            assert!(!(new.is_null() && self.document.contains_key(path)), "{path} does not exist");
            let (Some(fields), Some(more)) = (old.as_object(), new.as_object()) else {
                let action = if old.is_null() { "create" } else { "delete" };
                assert!(
                    old == new || does(path, &[action, "move"]),
                    "not planned: {action} {path}"
                );
                assert!(
                    old.is_null() || !external.iter().any(|it| path.ends_with(it)),
                    "{path} is external"
                );
                continue;
            };
            for name in
                fields.keys().chain(more.keys()).filter(|it| normal(&old[it]) != normal(&new[it]))
            {
                let is_planned = objects::setting(path, name).is_none_or(|it| shows(path, it))
                    || name == "member_entity_ids"
                        && warns(&path.replace("identity/group/name", "group"));
                assert!(
                    is_planned,
                    "not planned: {name} of {path}, {} -> {}",
                    old[name], new[name]
                );
            }
            assert_eq!(old["data"]["added"], new["data"]["added"], "{path}");
        }
        for (path, (login, request, token)) in &credentials {
            let works = server.send(Method::POST, login, request).status == 200;
            assert!(
                works || does(path, &["delete"]) || shows(path, "password"),
                "{path} cannot log in"
            );
            let is_announced = POLICIES
                .iter()
                .any(|it| shows(it, "policy") || does(it, &["delete"]) && warns("tokens"));
            assert!(
                token.iter().all(|it| self.can_read(it)) || is_announced,
                "a token of {path} lost its access"
            );
        }
        self.secret =
            std::fs::read_to_string(server.cluster.home().folder().join("secret")).unwrap();
        self.applied.push(self.document.clone());
        before.iter().filter(|(path, it)| after[*path] != **it).count()
    }

    fn everything(&self) -> Document {
        let paths = self.objects.iter().map(|it| it.0.as_str()).chain(["sys/auth"]);
        paths.map(|it| (it.to_owned(), self.server.read(it))).collect()
    }

    /// Returns each login that works: its path, its request, and its token if that can read a secret.
    fn credentials(&self) -> BTreeMap<String, (String, Value, Option<String>)> {
        let attempt = |login: String, request: Value| {
            let token =
                self.server.send(Method::POST, &login, &request).body["auth"]["client_token"]
                    .as_str()?
                    .to_owned();
            Some((login, request, self.can_read(&token).then_some(token)))
        };
        let login = |path: &String| match path.split('/').nth(1)? {
            "userpass" => ["manual", &self.secret]
                .iter()
                .find_map(|it| attempt(path.replace("users", "login"), json!({"password": it}))),
            "approle" if !self.server.read(path).is_null() => {
                attempt("auth/approle/login".to_owned(), self.server.approle_credentials(path))
            }
            _ => None,
        };
        self.objects.iter().filter_map(|(path, _)| Some((path.clone(), login(path)?))).collect()
    }

    fn can_read(&self, token: &str) -> bool {
        self.server.send_as(token, Method::GET, "secret/data/d0", &Value::Null).status != 403
    }
}

/// The server returns an empty list or map as null, depending on how it was written.
fn normal(value: &Value) -> &Value {
    if *value == json!([]) || *value == json!({}) { &Value::Null } else { value }
}
