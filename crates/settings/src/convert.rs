//! Translates the `externalConfig` of Bank-Vaults to a `VaultSettings` document.

mod auth;
mod engines;
mod templates;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value as Json;
use vaultyard_manifest::Encoding;

use crate::document::node::{Entry, Node};
use crate::document::report::Report;
use crate::document::{self, files};
use crate::reference::has_secret;
use crate::{Address, Diagnostic, Diagnostics, Fields, Item, Kind, Origin, Settings, export};

/// The sections that are translated.
const SECTIONS: [&str; 5] = ["policies", "auth", "secrets", "groups", "group-aliases"];
/// The unsupported sections, each with its alternative.
const UNSUPPORTED: [(&str, &str); 4] = [
    ("audit", "Vaultyard configures an audit file on every server"),
    ("plugins", "list plugins in spec.servers.plugins"),
    ("startupSecrets", "write secrets with `bao kv put`"),
    ("purgeUnmanagedConfig", "Vaultyard deletes only the items that it has applied"),
];

/// Converts a configuration file, a `Vault` resource or a ConfigMap. Returns a document that loads, and a warning for
/// everything that was left out or needs attention. Secrets become references.
///
/// # Errors
/// Fails if the file is not a valid Bank-Vaults configuration.
pub fn bank_vaults(file: &str, content: &[u8]) -> Result<(String, Vec<Diagnostic>), Diagnostics> {
    let file: Arc<str> = file.into();
    let start = Origin { file: file.clone(), line: 1, column: 1 };
    let refuse = |message: &str| Diagnostics(vec![Diagnostic::new(&start, message)]);
    let text = Encoding::detect(content).decode(content);
    let text = text.ok_or_else(|| refuse("the file is not UTF-8 or UTF-16 text"))?;
    let mut warnings = Vec::new();
    let text = templates::replace(&file, &text, &mut warnings);
    let documents = files::parse(&file, text.as_bytes()).map_err(Diagnostics)?;
    let configs: Vec<Node> = documents.into_iter().flat_map(configs).collect();
    if configs.is_empty() {
        return Err(refuse("the file contains no Bank-Vaults configuration"));
    }

    let mut converter = Converter::default();
    configs.iter().for_each(|config| converter.config(config));
    converter.replace_accessors();
    let Converter { items, report } = converter;
    report.check()?;
    let settings = Settings { items: items.into_values().collect(), ..Settings::default() };
    let (text, notes) = export::with_notes("vault", &settings);
    let loaded = document::load(&["converted".into()], None, &|_| Ok(text.clone().into()));
    // Positions in a document that the user never sees would only mislead.
    let unplaced =
        |all: Vec<_>| all.into_iter().map(|it| Diagnostic { origin: Origin::default(), ..it });
    let loaded = loaded.map_err(|Diagnostics(errors)| Diagnostics(unplaced(errors).collect()))?;
    warnings.extend(report.into_warnings().into_iter().chain(notes));
    warnings.sort();
    warnings.extend(unplaced(loaded.warnings));
    Ok((text, warnings))
}

/// Returns the configurations in a YAML document.
fn configs(root: Node) -> Vec<Node> {
    let is_config = |node: &Node| {
        let mut sections = SECTIONS.into_iter().chain(UNSUPPORTED.map(|(section, _)| section));
        sections.any(|section| node.get(section).is_some())
    };
    let embedded = |(key, Entry { node, .. }): (&String, &Entry)| {
        let file = format!("{}:{key}", node.origin.file).into();
        files::parse(&file, node.as_text()?.as_bytes()).ok()
    };
    let candidates = match (root.get("kind").and_then(Node::as_text), root.get("data")) {
        (Some("ConfigMap"), Some(data)) => {
            data.entries(&mut Report::default()).iter().filter_map(embedded).flatten().collect()
        }
        (Some(_), _) => {
            Vec::from_iter(root.get("spec").and_then(|it| it.get("externalConfig")).cloned())
        }
        (None, _) => vec![root.get("externalConfig").unwrap_or(&root).clone()],
    };
    candidates.into_iter().filter(is_config).collect()
}

#[derive(Default)]
struct Converter {
    items: BTreeMap<Address, Item>,
    report: Report,
}

impl Converter {
    fn config(&mut self, config: &Node) {
        for (section, Entry { origin, node }) in config.entries(&mut self.report) {
            let convert = match section.as_str() {
                "policies" => Self::policy,
                "auth" => Self::auth_method,
                "secrets" => Self::engine,
                "groups" => Self::group,
                "group-aliases" => Self::group_alias,
                _ => {
                    let hint = UNSUPPORTED.iter().find(|(name, _)| name == section);
                    self.skip(origin, section, hint.map_or("the section is unknown", |it| it.1));
                    continue;
                }
            };
            for entry in node.list(&mut self.report) {
                convert(self, entry);
            }
        }
    }

    fn policy(&mut self, policy: &Node) -> Option<()> {
        let name = self.required(policy, "name")?.to_lowercase();
        let rules = Fields::from([("policy".to_owned(), self.required(policy, "rules")?.into())]);
        self.add(Kind::Policy, &name, rules, &policy.origin)
    }

    fn group(&mut self, group: &Node) -> Option<()> {
        let name = self.required(group, "name")?;
        let mut fields = self.fields(group, &["name"]);
        // Bank-Vaults supports only external groups.
        fields.insert("type".to_owned(), "external".into());
        self.add(Kind::Group, name, fields, &group.origin)
    }

    fn group_alias(&mut self, alias: &Node) -> Option<()> {
        let mount = self.required(alias, "mountpath")?.trim_matches('/');
        let fields = Fields::from([
            ("name".to_owned(), self.required(alias, "name")?.into()),
            ("mount_accessor".to_owned(), format!("$(accessor {mount})").into()),
        ]);
        let group = self.required(alias, "group")?;
        self.add(Kind::GroupAlias, group, fields, &alias.origin)
    }

    /// Adds an item. As in Bank-Vaults, a later declaration replaces an earlier one.
    fn add(&mut self, kind: Kind, name: &str, fields: Fields, origin: &Origin) -> Option<()> {
        let address = Address::new("", format!("{}{}", kind.prefix(), name.trim_matches('/')));
        if name.contains("$(") || (!kind.prefix().is_empty() && fields.values().any(has_secret)) {
            self.skip(origin, &address.path, "declare it with `values` instead of a template");
            return None;
        }
        let item = Item { origin: origin.clone(), ..Item::new(address.clone(), kind, fields) };
        if let Some(earlier) = self.items.insert(address, item) {
            self.skip(&earlier.origin, &earlier.address.path, "a later declaration replaces it");
        }
        Some(())
    }

    fn skip(&mut self, origin: &Origin, subject: &str, hint: &str) {
        self.report.warn(Diagnostic::new(origin, format!("{subject} is not converted")).hint(hint));
    }

    fn required<'n>(&mut self, node: &'n Node, key: &str) -> Option<&'n str> {
        if node.map(&mut self.report)?.get(key).is_none() {
            self.report.error(&node.origin, format!("`{key}` is missing"));
        }
        node.get(key)?.text(&mut self.report)
    }

    /// Returns the entries of a map, except for the keys that are not fields of the request.
    fn fields(&mut self, node: &Node, except: &[&str]) -> Fields {
        let entries = node.entries(&mut self.report).iter();
        let entries =
            entries.filter(|(key, it)| !except.contains(&key.as_str()) && !it.node.is_null());
        entries.map(|(key, entry)| (key.clone(), entry.node.json(&mut self.report))).collect()
    }

    /// Replaces the placeholders `__accessor__PATH`. Longer paths come first, because one may start with another.
    fn replace_accessors(&mut self) {
        let methods = self.items.values().filter(|item| item.kind == Kind::AuthMethod);
        let names: Vec<String> = methods.rev().map(|item| item.name().to_owned()).collect();
        for value in self.items.values_mut().flat_map(|item| item.fields.values_mut()) {
            replace_accessors(value, &names);
        }
    }
}

fn replace_accessors(value: &mut Json, names: &[String]) {
    match value {
        Json::String(text) if text.contains("__accessor__") => {
            for name in names {
                *text =
                    text.replace(&format!("__accessor__{name}"), &format!("$(accessor {name})"));
            }
        }
        Json::Array(values) => values.iter_mut().for_each(|value| replace_accessors(value, names)),
        _ => {}
    }
}
