//! ACL policies.

mod syntax;
#[cfg(test)]
mod tests;

use crate::Capability::{self, Create, Delete, Deny, List, Patch, Read, Sudo, Update};
use crate::{Capabilities, Pattern};
use syntax::{Entry, Node, Position, Value};

/// The size limit of an entry in Raft storage.
const MAX_BYTES: usize = 1 << 20;

const RULE_KEYS: &str = "capabilities, allowed_parameters, denied_parameters, required_parameters, \
                         min_wrapping_ttl, max_wrapping_ttl, expiration or comment";

/// An error parsing a policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {message}")]
pub struct PolicyError {
    /// The one-based line number.
    pub line: usize,
    /// The one-based column number.
    pub column: usize,
    /// A description of the problem.
    pub message: String,
}

/// An ACL policy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    rules: Vec<Rule>,
}

/// A `path` block.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// The paths to which it applies.
    pub pattern: Pattern,
    /// Its capabilities. [`Capability::Deny`] is always alone.
    pub capabilities: Capabilities,
    /// The one-based line number of the pattern.
    pub line: usize,
    /// The capabilities for which the server also examines the request, such as its parameters.
    pub(crate) constrained: Capabilities,
    /// Whether it has an `expiration`.
    pub(crate) expires: bool,
}

impl Policy {
    /// Parses HCL or JSON. It accepts the keys and capabilities of both OpenBao and HashiCorp Vault.
    ///
    /// # Errors
    /// Fails on the first syntax error, unknown key or unknown capability.
    pub fn parse(text: &str) -> Result<Self, PolicyError> {
        if text.len() > MAX_BYTES {
            return Err(Position::START.error("the policy is larger than 1 MiB: split it"));
        }
        let mut rules = Vec::new();
        for entry in syntax::parse(text)? {
            match (entry.key.as_str(), &entry.node.value) {
                ("name", _) => {}
                ("path", Value::Object(blocks)) if entry.has_labels => {
                    for block in blocks {
                        rules.push(Rule::parse(block)?);
                    }
                }
                ("path", Value::List(items)) if entry.has_labels && !items.is_empty() => {
                    for item in items {
                        let Value::Object(blocks) = &item.value else {
                            return Err(item.at.error("expected an object"));
                        };
                        for block in blocks {
                            rules.push(Rule::parse(block)?);
                        }
                    }
                }
                ("path", _) => return Err(entry.at.error("expected `path \"PATTERN\" { ... }`")),
                (key, _) => return Err(entry.at.error(format!("unknown key {key:?}: use `path`"))),
            }
        }
        Ok(Self { rules })
    }

    /// Returns the rules in the order of the text.
    pub fn rules(&self) -> &[Rule] {
        &self.rules
    }

    /// Returns the policy with its patterns prefixed with `namespace`.
    #[must_use]
    pub fn within(mut self, namespace: &str) -> Self {
        self.rules.iter_mut().for_each(|rule| rule.pattern = rule.pattern.within(namespace));
        self
    }
}

impl Rule {
    fn parse(block: &Entry) -> Result<Self, PolicyError> {
        let Value::Object(entries) = &block.node.value else {
            return Err(block.node.at.error("expected `{`"));
        };
        let mut rule = Self {
            pattern: block.key.parse().map_err(|message: String| block.at.error(message))?,
            capabilities: Capabilities::default(),
            line: block.at.line,
            constrained: Capabilities::default(),
            expires: false,
        };
        entries.iter().try_for_each(|entry| rule.set(entry))?;
        if rule.capabilities.contains(Deny) {
            rule.capabilities = Deny.into();
        }
        Ok(rule)
    }

    fn set(&mut self, Entry { at, key, node, .. }: &Entry) -> Result<(), PolicyError> {
        match (key.as_str(), &node.value) {
            ("capabilities", Value::List(names)) => {
                for name in names {
                    let capability = text(name)?.parse();
                    self.capabilities
                        .insert(capability.map_err(|message: String| name.at.error(message))?);
                }
            }
            ("policy", _) => self.capabilities = self.capabilities | legacy_capabilities(node)?,
            ("allowed_parameters" | "denied_parameters", Value::Object(parameters)) => {
                parameters.iter().try_for_each(|parameter| list(&parameter.node).map(drop))?;
                self.constrain_parameters(parameters.len());
            }
            ("allowed_parameters" | "denied_parameters", _) => {
                return Err(node.at.error("expected a map, such as { \"name\" = [] }"));
            }
            ("required_parameters", _) => self.constrain_parameters(list(node)?.len()),
            (
                "min_wrapping_ttl" | "max_wrapping_ttl" | "mfa_methods" | "control_group"
                | "expiration",
                _,
            ) => {
                self.constrained = Capability::GRANTS.into_iter().collect();
                self.expires |= key == "expiration";
            }
            ("capabilities", _) => {
                return Err(node.at.error("expected a list, such as [\"read\"]"));
            }
            (
                "comment"
                | "pagination_limit"
                | "list_scan_response_keys_filter_path"
                | "subscribe_event_types",
                _,
            ) => {}
            _ => return Err(at.error(format!("unknown key {key:?}: use {RULE_KEYS}"))),
        }
        Ok(())
    }

    fn constrain_parameters(&mut self, count: usize) {
        if count > 0 {
            self.constrained =
                self.constrained | [Create, Read, Update, Patch].into_iter().collect();
        }
    }

    /// Returns the paths to which the rule may apply, if that depends on the client or on the time.
    pub(crate) fn uncertain_reach(&self) -> Option<Pattern> {
        self.pattern.template_bound().or_else(|| self.expires.then(|| self.pattern.clone()))
    }
}

fn legacy_capabilities(node: &Node) -> Result<Capabilities, PolicyError> {
    let capabilities: &[Capability] = match text(node)? {
        "" => &[],
        "deny" => &[Deny],
        "read" => &[Read, List],
        "write" => &[Create, Read, Update, Delete, List],
        "sudo" => &[Create, Read, Update, Delete, List, Sudo],
        other => {
            return Err(node
                .at
                .error(format!("unknown policy {other:?}: use deny, read, write or sudo")));
        }
    };
    Ok(capabilities.iter().copied().collect())
}

fn text(node: &Node) -> Result<&str, PolicyError> {
    match &node.value {
        Value::Text(text) => Ok(text),
        _ => Err(node.at.error("expected a string")),
    }
}

fn list(node: &Node) -> Result<&[Node], PolicyError> {
    match &node.value {
        Value::List(items) => Ok(items),
        _ => Err(node.at.error("expected a list")),
    }
}
