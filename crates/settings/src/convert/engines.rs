//! Bank-Vaults' section `secrets`.

use super::Converter;
use crate::document::mounts::{FLAGS, STRINGS};
use crate::document::node::{Entry, Node};
use crate::{Diagnostic, Fields, Kind};

impl Converter {
    pub(super) fn engine(&mut self, engine: &Node) -> Option<()> {
        let kind = self.required(engine, "type")?;
        let mount = engine.get("path").and_then(Node::as_text).unwrap_or(kind).trim_matches('/');
        let mut fields = self.fields(engine, &["path", "configuration", "max_versions"]);
        let is_known = |key: &str| {
            STRINGS.contains(&key) || FLAGS.contains(&key) || matches!(key, "config" | "options")
        };
        for (key, _) in fields.extract_if(.., |key, _| !is_known(key)) {
            self.skip(&engine.origin, &key, "a secrets engine has no such key");
        }
        if let Some(options) = engine.get("options") {
            let options = options.entries(&mut self.report).iter();
            let options = options.map(|(key, entry)| (key, entry.node.text(&mut self.report)));
            fields.insert("options".to_owned(), options.collect());
        }
        if kind == "plugin"
            && let Some(plugin) = fields.remove("plugin_name")
        {
            fields.insert("type".to_owned(), plugin);
        }
        self.add(Kind::Engine, mount, fields, &engine.origin)?;
        if let Some(node) = engine.get("max_versions") {
            let fields = Fields::from([("max_versions".to_owned(), node.json(&mut self.report))]);
            self.add(Kind::Path, &format!("{mount}/config"), fields, &node.origin);
        }
        for (parent, Entry { node, .. }) in engine.get("configuration")?.entries(&mut self.report) {
            for node in node.list(&mut self.report) {
                self.configuration(kind, mount, parent, node);
            }
        }
        Some(())
    }

    /// Converts one write to `MOUNT/PARENT/NAME`.
    fn configuration(&mut self, kind: &str, mount: &str, parent: &str, node: &Node) {
        let origin = &node.origin;
        let name = node.get("name").and_then(Node::as_text);
        let path = [mount, parent].into_iter().chain(name).collect::<Vec<_>>().join("/");
        let mut fields = self.fields(node, &["name", "create_only", "rotate", "save_to"]);
        if let Some(target) = node.get("save_to") {
            self.skip(&target.origin, "save_to", "responses are not stored");
        }
        if kind == "pki" && parent == "root/generate" {
            let issuer = fields.remove("issuer_name");
            let issuer = issuer.as_ref().and_then(|it| it.as_str()).unwrap_or("root");
            let message =
                format!("{mount} gets a new root CA unless it has an issuer named {issuer:?}");
            let hint = format!(
                "name an existing root: bao patch {mount}/issuer/default issuer_name={issuer}"
            );
            self.report.warn(Diagnostic::new(origin, message).hint(hint));
            self.add(Kind::Issuer, &format!("{mount}/issuer/{issuer}"), fields, origin);
            return;
        }
        self.add(Kind::Path, &path, fields, origin);
        if node.get("rotate").and_then(Node::as_text) == Some("true") {
            let action = match (kind, name) {
                ("database", Some(name)) => format!("{mount}/rotate-root/{name}"),
                _ => format!("{mount}/config/rotate-root"),
            };
            let message = format!("{path} is written again, although its credentials were rotated");
            let hint = "on an existing cluster, first reset the credentials to known values";
            self.report.warn(Diagnostic::new(origin, message).hint(hint));
            self.add(Kind::Once, &action, Fields::new(), origin);
        }
    }
}
