//! An in-memory server with the behaviour that the engine depends on: it merges fields, respells durations and never
//! returns a password. `e2e/tests/local/settings/example.rs` checks the same on real servers.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

use async_trait::async_trait;
use serde_json::{Value, json};
use vaultyard_model::port::server::CallError;

use crate::api::{Api, Operation};
use crate::compare::seconds;

#[derive(Default)]
pub(super) struct Server(Mutex<State>);

#[derive(Default)]
pub(super) struct State {
    pub(super) objects: BTreeMap<String, Value>,
    /// The path and body of every write and deletion.
    pub(super) writes: Vec<(String, Value)>,
    /// The number of writes after which the client is never answered again, as if it had been killed.
    pub(super) hang_after: Option<usize>,
    /// The statuses with which the next writes of a path are refused.
    pub(super) refusals: BTreeMap<String, Vec<u16>>,
}

impl Server {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap()
    }

    pub(super) fn get(&self, path: &str) -> Value {
        self.state().objects.get(path).cloned().unwrap_or_default()
    }

    /// Returns the bodies that were written to a path.
    pub(super) fn writes_to(&self, path: &str) -> Vec<Value> {
        self.state()
            .writes
            .iter()
            .filter(|(it, _)| it == path)
            .map(|(_, body)| body.clone())
            .collect()
    }
}

#[async_trait]
impl Api for Server {
    async fn send(&self, operation: Operation<'_>, path: &str) -> Result<Value, CallError> {
        tokio::task::yield_now().await;
        let hangs = |state: &State| state.hang_after.is_some_and(|it| state.writes.len() >= it);
        let response =
            Some(self.state()).filter(|it| !hangs(it)).map(|mut it| it.respond(operation, path));
        match response.filter(|_| !hangs(&self.state())) {
            Some(response) => response
                .map_err(|status| CallError::Refused { status, errors: vec!["refused".into()] }),
            None => std::future::pending().await,
        }
    }
}

impl State {
    fn below(&self, prefix: String) -> impl Iterator<Item = (&str, &Value)> {
        let objects = self.objects.range(prefix.clone()..);
        objects.map_while(move |(path, value)| Some((path.strip_prefix(&prefix)?, value)))
    }

    fn respond(&mut self, operation: Operation<'_>, path: &str) -> Result<Value, u16> {
        let data = match (operation, path) {
            (Operation::Help, _) => return Ok(json!({"openapi": openapi(path)})),
            (Operation::Read, "sys/mounts" | "sys/auth") => {
                let builtin = json!({"type": "system", "accessor": "system_0"});
                let mounts = self
                    .below(format!("{path}/"))
                    .chain((path == "sys/mounts").then_some(("sys", &builtin)));
                mounts.map(|(name, mount)| (format!("{name}/"), mount.clone())).collect()
            }
            (Operation::Read, _) => self.objects.get(path).cloned().ok_or(404_u16)?,
            (Operation::List, _) => {
                json!({"keys": self.below(format!("{}/", path.trim_end_matches('/'))).map(|it| it.0).collect::<Vec<_>>()})
            }
            (Operation::Write(body), _) => return self.write(path, body),
            (Operation::Delete, _) => {
                self.writes.push((path.to_owned(), Value::Null));
                self.objects.remove(path).unwrap_or_default()
            }
        };
        Ok(json!({"data": data}))
    }

    fn write(&mut self, path: &str, body: &Value) -> Result<Value, u16> {
        if let Some(status) = self.refusals.get_mut(path).and_then(Vec::pop) {
            return Err(status);
        }
        if let Some(version) = body["options"]["cas"].as_u64() {
            let metadata = &mut self.objects.entry(path.to_owned()).or_default()["metadata"];
            if metadata["version"].as_u64().unwrap_or_default() != version {
                return Err(400);
            }
            metadata["version"] = json!(version + 1);
        }
        self.writes.push((path.to_owned(), body.clone()));
        let accessor = format!("auth_fake_{}", self.writes.len());
        let object = self.objects.entry(path.to_owned()).or_insert_with(|| match path {
            _ if path.starts_with("sys/mounts/") || path.starts_with("sys/auth/") => {
                json!({"accessor": accessor})
            }
            _ if path.contains("/role/") => {
                json!({"token_ttl": 0, "token_policies": [], "token_num_uses": 0})
            }
            _ => json!({}),
        });
        for (name, value) in body.as_object().unwrap() {
            match name.as_str() {
                "password" | "token_num_uses" => {}
                "token_ttl" => object[name] = json!(seconds(value)),
                _ => object[name] = value.clone(),
            }
        }
        Ok(Value::Null)
    }
}

/// Returns a mount's schema. An empty one accepts everything.
fn openapi(mount: &str) -> Value {
    let fields = json!({
        "token_ttl": {"type": "integer", "format": "seconds"},
        "token_policies": {"type": "array"},
        "token_num_uses": {"type": "integer"},
    });
    let post = json!({"requestBody": {"content": {"application/json": {"schema": {"properties": fields}}}}});
    if mount == "auth/approle/" {
        json!({"paths": {"/role/{name}": {"get": {}, "delete": {}, "post": post}}})
    } else {
        json!({})
    }
}
