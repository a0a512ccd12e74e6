//! Determines whether this cluster owns a record.
//!
//! Clusters of the same name have the same default owner id, so an ownership record also names the
//! cluster instance that wrote it.

use super::Rules;
use crate::registry::Claim;

/// The placeholder instance id for a record that a destroyed cluster released to its successor.
const RELEASED: &str = "released";

/// The cluster instance that a plan is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instance {
    /// The unique instance id.
    pub id: String,
    /// Whether a matching owner id proves ownership without an instance id. This is true for a user-specified owner id,
    /// as when migrating from external-dns.
    pub trusts_owner_id: bool,
    /// Whether the cluster is being destroyed.
    pub leaving: bool,
}

/// The ownership status of a record.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Title {
    /// This cluster owns the record, and may change or delete it.
    Ours,
    /// A destroyed cluster released the record, so it may be adopted.
    Released,
    /// An earlier version of Vaultyard wrote the record for a cluster with the same name. It is treated as owned if it
    /// has the desired values.
    Unverified,
    /// The record belongs to another owner, described by the string.
    Foreign(String),
}

impl Rules<'_> {
    pub(super) fn title(&self, claim: &Claim) -> Title {
        let same_owner = claim.owner() == self.owner;
        match (self.instance, claim.instance()) {
            // The user has set the owner id to that of the instance, to take its records over.
            (Some(_), Some(theirs)) if theirs == self.owner => Title::Ours,
            _ if !same_owner => Title::Foreign(format!("{:?}", claim.owner())),
            (None, _) => Title::Ours,
            (Some(us), None) if us.trusts_owner_id => Title::Ours,
            (Some(_), None) => Title::Unverified,
            (Some(us), Some(theirs)) if theirs == us.id => Title::Ours,
            (Some(_), Some(RELEASED)) => Title::Released,
            (Some(_), Some(theirs)) => Title::Foreign(format!(
                "another cluster with the owner id {:?} (instance {theirs:?}; only if it no longer \
                 exists, set spec.dns.ownership.id to that instance id)",
                self.owner
            )),
        }
    }

    /// Returns the ownership claim for a record that this resource requests.
    pub(super) fn claim(&self, resource: &str) -> Claim {
        let claim = Claim::new(self.owner, resource);
        match self.instance {
            Some(us) => claim.with_instance(if us.leaving { RELEASED } else { &us.id }),
            None => claim,
        }
    }

    /// Returns whether the claim of an unchanged record must be rewritten.
    pub(super) fn must_restate(&self, claim: &Claim) -> bool {
        // Taking over from external-dns changes nothing in the zone.
        let inherited = claim.instance().is_none() && self.title(claim) == Title::Ours;
        !inherited
            && !matches!(self.title(claim), Title::Foreign(_))
            && claim.instance() != self.claim("").instance()
    }
}
