//! Effective access: what roles, users, groups and entities can do.
//!
//! A token has the policies of a login, of its entity and of that entity's groups. Together they never give more access
//! than they do separately, so whatever a token can do, one of these principals can do too.

mod change;
mod changes;
mod claim;
mod confirm;
mod dependents;
mod directory;
mod evaluator;
mod indirect;
mod lockout;
mod methods;
mod object;
mod paths;
mod policies;
mod principals;
mod question;
mod search;
#[cfg(test)]
mod tests;
mod verdicts;

pub use change::AccessChange;
pub(crate) use changes::{Comparison, changes};
pub(crate) use confirm::confirm;
pub(crate) use dependents::Dependents;
pub(crate) use dependents::moved;
pub use directory::Directory;
pub(crate) use lockout::lockouts;
pub use search::{
    Extent, Grant, Holder, PolicyRule, principal_policies, rules_of, users_of, who_can,
};
pub(crate) use verdicts::{Findings, test, test_offline};
