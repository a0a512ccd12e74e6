//! The change of one principal's access to one pattern.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The entry in `gains` of a principal that becomes an administrator.
pub(super) const ADMINISTRATOR: &str = "administrator access";
pub(super) const INDIRECT: &str = "indirect access";

/// The capabilities that one principal gains and loses on one pattern. Higher-priority rules may exempt some paths.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccessChange {
    /// The role, user, group or entity, with its namespace.
    pub principal: String,
    /// The pattern with its namespace, or a description of paths that are not known.
    pub pattern: String,
    /// The new capabilities. `deny` is a new deny rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gains: Vec<String>,
    /// The lost capabilities. `deny` is a removed deny rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub loses: Vec<String>,
    /// The capabilities that now have constraints, such as allowed parameters.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub constrained: Vec<String>,
    /// The capabilities that no longer have constraints.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unconstrained: Vec<String>,
}

impl fmt::Display for AccessChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self.parts().into_iter().filter(|(_, names)| !names.is_empty());
        let parts: Vec<_> =
            parts.map(|(verb, names)| format!("{verb} {}", names.join(", "))).collect();
        write!(f, "{} {} on {}", self.principal, parts.join(" and "), self.pattern)
    }
}

impl AccessChange {
    /// Returns whether the principal becomes able to give itself any access.
    pub fn makes_administrator(&self) -> bool {
        self.gains == [ADMINISTRATOR]
    }

    /// Returns whether the principal can do more afterwards, also because a deny rule is removed.
    pub fn widens(&self) -> bool {
        self.gains.iter().any(|it| it != "deny")
            || self.loses.iter().any(|it| it == "deny")
            || !self.unconstrained.is_empty()
    }

    /// Describes each capability separately, without the example of a way to indirect access, which can vary.
    pub(crate) fn each(&self) -> impl Iterator<Item = String> {
        let describe = |verb, name: &String| match name.as_str() {
            ADMINISTRATOR | INDIRECT => format!("{} {verb} {name}", self.principal),
            _ => format!("{} {verb} {name} on {}", self.principal, self.pattern),
        };
        self.parts()
            .into_iter()
            .flat_map(move |(verb, names)| names.iter().map(move |it| describe(verb, it)))
    }

    fn parts(&self) -> [(&'static str, &[String]); 4] {
        [
            ("gains", &self.gains),
            ("gains unconstrained", &self.unconstrained),
            ("loses", &self.loses),
            ("loses unconstrained", &self.constrained),
        ]
    }
}
