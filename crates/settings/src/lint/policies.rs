//! Finds the syntax errors of a policy, and the rules that the server accepts although they never match.

use std::collections::BTreeSet;

use vaultyard_access::{Policy, Rule};
use vaultyard_manifest::syntax::did_you_mean;

use super::inventory::Inventory;
use crate::{Diagnostic, Item, Origin};

/// The first segments of the paths of a KV version 2 mount.
const KV_ENDPOINTS: [&str; 8] =
    ["data", "metadata", "detailed-metadata", "subkeys", "delete", "undelete", "destroy", "config"];
/// The identity templates. `+` is a name, and `*` a metadata key.
const TEMPLATES: [&str; 11] = [
    "identity.entity.id",
    "identity.entity.name",
    "identity.entity.metadata.*",
    "identity.entity.aliases.+.id",
    "identity.entity.aliases.+.name",
    "identity.entity.aliases.+.metadata.*",
    "identity.entity.aliases.+.custom_metadata.*",
    "identity.groups.ids.+.name",
    "identity.groups.ids.+.metadata.*",
    "identity.groups.names.+.id",
    "identity.groups.names.+.metadata.*",
];

/// Returns the mistakes in a policy.
pub(crate) fn mistakes(item: &Item, inventory: &Inventory<'_>) -> Vec<Diagnostic> {
    let Some(text) = item.text("policy") else { return Vec::new() };
    let name = item.name();
    let policy = match Policy::parse(text) {
        Ok(policy) => policy,
        Err(error) => {
            let message = format!("cannot parse the policy {name:?}: {}", error.message);
            return vec![Diagnostic::new(&position(item, text, error.line), message)];
        }
    };
    let patterns = policy.rules().iter().map(|rule| rule.pattern.as_str()).collect();
    let mistake = |rule: &Rule| {
        let pattern = rule.pattern.as_str();
        let (reason, hint) = wildcard(pattern)
            .or_else(|| template(pattern))
            .or_else(|| kv_path(&item.address.namespace, pattern, &patterns, inventory))?;
        let message =
            format!("the rule {pattern:?} of the policy {name:?} never matches: {reason}");
        Some(Diagnostic::new(&position(item, text, rule.line), message).hint(hint))
    };
    policy.rules().iter().filter_map(mistake).collect()
}

/// Returns where a line of a policy is written: in its text, or as the rule from which the text was generated.
fn position(item: &Item, text: &str, line: usize) -> Origin {
    let offset = line.saturating_sub(1);
    let pattern = text.lines().nth(offset).and_then(|line| line.split('"').nth(1));
    let rule = pattern.and_then(|pattern| item.field_origins.get(&format!("policy.{pattern}")));
    let start = item.origin_of("policy");
    let line = if start.line > 0 { start.line + offset } else { 0 };
    rule.cloned().unwrap_or_else(|| Origin { line, ..start.clone() })
}

fn wildcard(pattern: &str) -> Option<(String, String)> {
    pattern.strip_suffix('*').unwrap_or(pattern).contains('*').then(|| {
        ("`*` is a wildcard only at the end".to_owned(), "write `+` for one segment".to_owned())
    })
}

fn template(pattern: &str) -> Option<(String, String)> {
    let mut templates =
        pattern.split("{{").skip(1).filter_map(|it| Some(it.split_once("}}")?.0.trim()));
    let unknown = templates.find(|it| !TEMPLATES.iter().any(|known| is_instance(it, known)))?;
    let words = || TEMPLATES.iter().flat_map(|known| known.split('.')).filter(|it| it.len() > 1);
    let mut misspelt = unknown.split('.').filter(|word| words().all(|known| known != *word));
    let hint = misspelt.find_map(|word| did_you_mean(word, words()));
    let hint = hint.unwrap_or_else(|| format!("allowed: {}", TEMPLATES.join(", ")));
    Some((format!("{{{{{unknown}}}}} is not an identity template"), hint))
}

fn is_instance(template: &str, known: &str) -> bool {
    let mut words = template.split('.');
    let is_match = known.split('.').all(|expected| {
        words.next().is_some_and(|word| word == expected || matches!(expected, "+" | "*"))
    });
    is_match && (known.ends_with('*') || words.next().is_none())
}

/// Finds a rule for a KV version 2 mount that lacks `data/`. A policy may cover both versions with two rules.
fn kv_path(
    namespace: &str,
    pattern: &str,
    patterns: &BTreeSet<&str>,
    inventory: &Inventory<'_>,
) -> Option<(String, String)> {
    let mount = inventory.mount_of(namespace, pattern).filter(|it| it.kv_version() == Some(2))?;
    let rest = mount.rest.filter(|rest| !rest.is_empty())?;
    let first = rest.split('/').next()?;
    let is_endpoint = KV_ENDPOINTS.iter().any(|endpoint| match first.strip_suffix('*') {
        Some(start) => endpoint.starts_with(start),
        None => first == *endpoint || first == "+",
    });
    let corrected = format!("{}/data/{rest}", mount.path);
    (!is_endpoint && !patterns.contains(corrected.as_str()))
        .then(|| (format!("{} is a KV version 2 mount", mount.path), format!("write {corrected}")))
}
