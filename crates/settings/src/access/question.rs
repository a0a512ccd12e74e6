//! The subject of an access test or a query.

use vaultyard_access::{Acl, Capability, Pattern};

/// A capability on the paths of a pattern.
pub(super) struct Question {
    pub(super) capability: Capability,
    /// The pattern, relative to the root namespace.
    pub(super) scope: Pattern,
}

impl Question {
    pub(super) fn new(namespace: &str, capability: &str, pattern: &str) -> Result<Self, String> {
        let (capability, scope): (Capability, Pattern) = (capability.parse()?, pattern.parse()?);
        if capability == Capability::Deny {
            return Err("`deny` is not an operation: name one, such as `read`".to_owned());
        }
        if pattern.contains("{{") {
            return Err(format!(
                "the path {pattern:?} has a template: write a value or `+` instead"
            ));
        }
        Ok(Self { capability, scope: scope.within(namespace) })
    }

    /// Returns the sample paths for checking that an ACL always (`is_allowed`) or never allows the request.
    pub(super) fn samples(&self, acl: &Acl<'_>, is_allowed: bool) -> Result<Vec<String>, String> {
        let mut paths =
            acl.samples(self.capability, &self.scope).map_err(|error| error.to_string())?;
        // The right to read or write all of `a/*` is not expected to include directories.
        if is_allowed && !self.capability.is_listing() && !self.scope.as_str().ends_with('/') {
            paths.retain(|path| !path.ends_with('/'));
        }
        Ok(paths)
    }
}
