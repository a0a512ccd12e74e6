//! A model of the ACL system of OpenBao and HashiCorp Vault.
//!
//! The server pools the rules of all of a token's policies and unites those with the same pattern, where `deny` wins.
//! Then a single pattern decides a request: an exact one, or else the one whose first wildcard comes last. A `deny` can
//! therefore be outranked, and a rule that only grants can take access away.
//!
//! A set of patterns divides all paths into finitely many classes. [`Acl::samples`] returns a path from each, which
//! makes statements about every path of a pattern decidable.

mod acl;
mod capability;
mod difference;
mod grants;
mod pattern;
mod policy;
#[cfg(test)]
mod tests;
mod tree;

pub use acl::{Acl, Doubt, ListOrder, Verdict};
pub use capability::{Capabilities, Capability};
pub use difference::{Difference, differences};
pub use grants::GrantIndex;
pub use pattern::Pattern;
pub use policy::{Policy, PolicyError, Rule};
pub use tree::TooComplex;
