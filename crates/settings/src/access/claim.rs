//! Resolves an access test to the principals that it is about.

use std::collections::BTreeSet;
use std::fmt;

use vaultyard_manifest::syntax::did_you_mean;

use super::evaluator::Evaluator;
use super::principals::{Role, is_own};
use super::question::Question;
use crate::{AccessTest, Address, Diagnostic, Expectation};

/// A normalised access test: each listed principal is allowed on every path, or on none.
pub(super) struct Claim<'a> {
    pub(super) question: Question,
    pub(super) is_allowed: bool,
    /// For an `only` test, the unlisted principals that have a rule that could contradict it.
    pub(super) principals: BTreeSet<&'a str>,
    /// The principals that an `only` test lists.
    pub(super) exempt: Option<BTreeSet<&'a str>>,
}

impl<'a> Claim<'a> {
    /// Resolves the names in a test.
    pub(super) fn new(evaluator: &Evaluator<'a>, test: &AccessTest) -> Result<Self, Diagnostic> {
        let error = |reason| {
            Diagnostic::new(&test.origin, format!("cannot run the access test `{test}`: {reason}"))
        };
        let question =
            Question::new(&test.namespace, &test.capability, &test.pattern).map_err(error)?;
        let (all, directory) = (evaluator.principals, evaluator.directory);
        let find = |name: &String| {
            let full = Address::new(&test.namespace, name).to_string();
            // A principal of a parent namespace is named from the root.
            let exact = [&full, name].into_iter().find_map(|name| Some(all.get_key_value(name)?.0));
            let is_external = || {
                directory.external.iter().any(|it| {
                    super::principals::name(directory, it).eq_ignore_ascii_case(&full)
                        || it.to_string().replacen("sys/auth/", "auth/", 1) == full
                })
            };
            match exact.or_else(|| all.keys().find(|it| it.eq_ignore_ascii_case(&full))) {
                Some(name) => Ok(Some(name.as_str())),
                None if is_external()
                    && (!directory.is_complete || matches!(test.expect, Expectation::Only(_))) =>
                {
                    Ok(None)
                }
                None => {
                    let hint = did_you_mean(&full, all.keys().map(String::as_str));
                    let usual = "name the path of a role or user, group/NAME or entity/NAME; list it in `external` if it is managed elsewhere";
                    let problem =
                        if directory.is_complete { "does not exist" } else { "is not declared" };
                    Err(error(format!("{name} {problem}")).hint(hint.unwrap_or(usual.into())))
                }
            }
        };
        let (principals, exempt) = match &test.expect {
            Expectation::May(name) | Expectation::MayNot(name) => {
                (find(name)?.into_iter().collect(), None)
            }
            Expectation::Only(names) => {
                let exempt =
                    names.iter().filter_map(|it| find(it).transpose()).collect::<Result<_, _>>()?;
                let mut others = &evaluator.candidates(&question).map_err(error)? - &exempt;
                others.retain(|name| {
                    let own =
                        || evaluator.search(&all[*name], [all[*name].own.clone()], &question, true);
                    !is_own(name) && (!is_covered(evaluator, name, &exempt) || own() != Ok(None))
                });
                (others, Some(exempt))
            }
        };
        Ok(Self {
            question,
            is_allowed: matches!(test.expect, Expectation::May(_)),
            principals,
            exempt,
        })
    }
}

/// Returns whether an `only` test covers a principal by listing one of its groups, or its entity. Members come and go
/// outside the document, so only declared groups and entities must be listed themselves.
pub(super) fn is_covered(evaluator: &Evaluator<'_>, name: &str, exempt: &BTreeSet<&str>) -> bool {
    let principal = &evaluator.principals[name];
    let is_member = match principal.role {
        Role::Group => false,
        Role::Entity => !principal.is_declared || principal.lasting.is_some(),
        Role::Login(..) => true,
    };
    is_member && principal.sources.iter().any(|it| exempt.contains(it.as_str()))
}

impl fmt::Display for AccessTest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { capability, pattern, .. } = self;
        match &self.expect {
            Expectation::May(who) => write!(f, "{who} may {capability} {pattern}"),
            Expectation::MayNot(who) => write!(f, "{who} may not {capability} {pattern}"),
            Expectation::Only(_) => {
                write!(f, "only the listed principals may {capability} {pattern}")
            }
        }
    }
}
