//! References that remain in strings until they are sent to a server, such as `$(secret NAME)`.
//!
//! `$$(` stands for a literal `$(`.

use serde_json::Value;

use crate::{Address, Kind, identity};

/// A reference that is resolved from the server or the secret store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reference<'a> {
    /// `$(secret NAME)`: a secret that the cluster's document lists.
    Secret(&'a str),
    /// `$(accessor PATH)`: the accessor of the auth method at `auth/PATH`.
    Accessor(&'a str),
    /// `$(group NAME)`: the ID of a group.
    Group(&'a str),
    /// `$(entity NAME)`: the ID of an entity.
    Entity(&'a str),
    /// `$(mfa TYPE/NAME)`: the ID of an MFA method.
    Mfa(&'a str),
}

impl<'a> Reference<'a> {
    /// Parses the text between the parentheses.
    pub fn parse(text: &'a str) -> Option<Self> {
        match text.split_once(' ')? {
            ("secret", name) => Some(Self::Secret(name)),
            ("accessor", path) => Some(Self::Accessor(path)),
            ("group", name) => Some(Self::Group(name)),
            ("entity", name) => Some(Self::Entity(name)),
            ("mfa", name) => Some(Self::Mfa(name)),
            _ => None,
        }
    }

    /// Returns the address of the object whose ID this is, in the namespace of `near`.
    pub(crate) fn address(self, near: &Address) -> Option<Address> {
        let (prefix, name) = match self {
            Self::Group(name) => (Kind::Group.prefix(), name),
            Self::Entity(name) => (identity::ENTITIES, name),
            Self::Mfa(name) => (identity::METHODS, name),
            Self::Secret(_) | Self::Accessor(_) => return None,
        };
        Some(near.sibling(format!("{prefix}{name}")))
    }
}

/// Escapes text, so that none of it is read as a reference.
pub fn escape(text: &str) -> String {
    text.replace("$(", "$$(")
}

/// Replaces the references in a string, and removes the escapes.
///
/// # Errors
/// Returns the first error from `resolve`.
pub fn substitute<'a, E>(
    text: &'a str,
    resolve: &mut impl FnMut(Reference<'a>) -> Result<String, E>,
) -> Result<String, E> {
    let (mut result, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once("$(") {
        let escaped = before.strip_suffix('$');
        result.push_str(escaped.unwrap_or(before));
        let reference = escaped.is_none().then(|| after.split_once(')')).flatten();
        match reference.and_then(|(inner, after)| Some((Reference::parse(inner)?, after))) {
            Some((reference, after)) => {
                result.push_str(&resolve(reference)?);
                rest = after;
            }
            None => {
                result.push_str("$(");
                rest = after;
            }
        }
    }
    Ok(result + rest)
}

/// Replaces the references in all strings of a value.
///
/// # Errors
/// Returns the first error from `resolve`.
pub fn resolve<'a, E>(
    value: &'a Value,
    with: &mut impl FnMut(Reference<'a>) -> Result<String, E>,
) -> Result<Value, E> {
    match value {
        Value::String(text) => substitute(text, with).map(Value::String),
        Value::Array(items) => items.iter().map(|item| resolve(item, with)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| Ok((name.clone(), resolve(value, with)?))).collect()
        }
        other => Ok(other.clone()),
    }
}

/// Returns the references in all strings of a value.
pub fn references(value: &Value) -> Vec<Reference<'_>> {
    let mut found = Vec::new();
    let Ok(_) = resolve(value, &mut |reference| {
        found.push(reference);
        Ok::<_, std::convert::Infallible>(String::new())
    });
    found
}

/// Returns whether a value refers to a secret.
pub fn has_secret(value: &Value) -> bool {
    references(value).iter().any(|reference| matches!(reference, Reference::Secret(_)))
}
