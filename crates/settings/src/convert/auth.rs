//! Bank-Vaults' section `auth`, whose paths depend on the type of the auth method.

use super::Converter;
use crate::document::node::{Entry, Node, Value};
use crate::{Fields, Kind};

/// The address of the API server inside a pod. Bank-Vaults reads it from its own pod.
const KUBERNETES_HOST: &str = "https://kubernetes.default.svc";

impl Converter {
    pub(super) fn auth_method(&mut self, method: &Node) -> Option<()> {
        let kind = self.required(method, "type")?;
        let name = method.get("path").and_then(Node::as_text).unwrap_or(kind).trim_matches('/');
        // These two always exist.
        if !matches!(name, "token" | "cert") {
            let mut fields = Fields::from([("type".to_owned(), kind.into())]);
            for (key, field) in [("description", "description"), ("options", "config")] {
                fields.extend(method.get(key).map(|it| (field.into(), it.json(&mut self.report))));
            }
            self.add(Kind::AuthMethod, name, fields, &method.origin)?;
        }
        let mount = format!("auth/{name}");
        self.auth_config(method, kind, &mount);
        let roles = match kind {
            "token" => "roles",
            "cert" => "certs",
            _ => "role",
        };
        for (key, Entry { origin, node }) in method.entries(&mut self.report) {
            match (key.as_str(), &node.value) {
                ("roles", _) => self.named(node, "name", &format!("{mount}/{roles}")),
                ("crossaccountrole", _) => {
                    self.named(node, "sts_account", &format!("{mount}/config/sts"))
                }
                ("users", Value::List(_)) => {
                    self.named(node, "username", &format!("{mount}/users"))
                }
                ("users" | "groups", _) => self.keyed(node, &format!("{mount}/{key}")),
                ("map", _) => {
                    for (key, entry) in node.entries(&mut self.report) {
                        self.keyed(&entry.node, &format!("{mount}/map/{key}"));
                    }
                }
                ("options", _) if matches!(name, "token" | "cert") => {
                    self.skip(
                        origin,
                        &format!("the tuning of {mount}"),
                        "the auth method is built in",
                    );
                }
                ("type" | "path" | "description" | "options" | "config", _) => {}
                _ => self.skip(origin, key, "an auth method has no such key"),
            }
        }
        Some(())
    }

    fn auth_config(&mut self, method: &Node, kind: &str, mount: &str) {
        let config = method.get("config");
        let mut fields = config.map(|node| self.fields(node, &[])).unwrap_or_default();
        if kind == "kubernetes" {
            fields.entry("kubernetes_host".to_owned()).or_insert_with(|| KUBERNETES_HOST.into());
        }
        if !fields.is_empty() {
            let path =
                format!("{mount}/{}", if kind == "aws" { "config/client" } else { "config" });
            self.add(Kind::Path, &path, fields, &config.unwrap_or(method).origin);
        }
    }

    /// Converts a list of objects that have their name in the field `key`.
    fn named(&mut self, list: &Node, key: &str, parent: &str) {
        for node in list.list(&mut self.report) {
            if let Some(name) = self.required(node, key) {
                let fields = self.fields(node, &[key]);
                self.add(Kind::Path, &format!("{parent}/{name}"), fields, &node.origin);
            }
        }
    }

    /// Converts a map from names to fields, or to the policies of a GitHub team or user.
    fn keyed(&mut self, map: &Node, parent: &str) {
        for (name, Entry { origin, node }) in map.entries(&mut self.report) {
            let fields = match node.as_text() {
                Some(policies) => Fields::from([("value".to_owned(), policies.into())]),
                None => self.fields(node, &[]),
            };
            self.add(Kind::Path, &format!("{parent}/{name}"), fields, origin);
        }
    }
}
