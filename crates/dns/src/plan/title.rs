//! Decides whether a record is ours.
//!
//! Clusters of the same name have the same default owner id, so an ownership record also names the
//! cluster instance that wrote it.

use super::Rules;
use crate::registry::Claim;

/// In place of an instance id: the cluster was destroyed, and left the record to its successor.
const RELEASED: &str = "released";

/// The cluster instance that a plan is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instance {
    /// Its id.
    pub id: String,
    /// Whether a record with our owner id is ours even if it names no instance. That is so for an
    /// owner id that the user chose, as when Vaultyard takes over from external-dns.
    pub trusts_owner_id: bool,
    /// Whether the cluster is being destroyed.
    pub leaving: bool,
}

/// Our right to a record.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Title {
    /// We may change and delete it.
    Ours,
    /// Its cluster was destroyed. We may take it if we want the name.
    Released,
    /// An earlier version of Vaultyard wrote it for a cluster with our name. It is ours if it has the desired values.
    Unverified,
    /// It belongs to another owner, described by the string.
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

    /// Returns the claim that we write for a record that this resource asks for.
    pub(super) fn claim(&self, resource: &str) -> Claim {
        let claim = Claim::new(self.owner, resource);
        match self.instance {
            Some(us) => claim.with_instance(if us.leaving { RELEASED } else { &us.id }),
            None => claim,
        }
    }

    /// Returns whether the claim of a record that stays as it is has to be written again.
    pub(super) fn must_restate(&self, claim: &Claim) -> bool {
        // Taking over from external-dns changes nothing in the zone.
        let inherited = claim.instance().is_none() && self.title(claim) == Title::Ours;
        !inherited
            && !matches!(self.title(claim), Title::Foreign(_))
            && claim.instance() != self.claim("").instance()
    }
}
