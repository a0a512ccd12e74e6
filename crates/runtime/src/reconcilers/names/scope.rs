//! Selects the records that a round of the DNS reconciler may change.

use vaultyard_dns::plan::{Present, Wanted};
use vaultyard_dns::registry::Naming;
use vaultyard_model::port::reconciler::Waiting;
use vaultyard_model::port::zone::{RecordKind, RecordSet};

use super::Names;

impl Names {
    /// Removes and returns the records of host names that must wait for their certificate. An existing record need not
    /// wait for a replacement of a certificate that is served.
    pub(super) fn hold_back(
        &mut self,
        records: &mut Vec<Wanted>,
        zone: &[RecordSet],
    ) -> Vec<(Wanted, Waiting)> {
        let Some(why) = self.after.lacks() else { return Vec::new() };
        let is_served = self.after.report.as_ref().is_some_and(|it| it.borrow().found.is_some());
        let exists = |one: &Wanted| {
            zone.iter().any(|set| set.name == one.name && set.kind != RecordKind::Txt)
        };
        let waits =
            |one: &mut Wanted| self.hosts.contains(&one.name) && !(is_served && exists(one));
        records.extract_if(.., waits).map(|one| (one, why.clone())).collect()
    }

    /// Returns the zone without the records that external-dns wrote for other applications, unless there are sources.
    /// They have our owner id after a migration, but without sources nothing shows whether they are still needed.
    pub(super) fn in_scope(&self, zone: &[RecordSet], naming: &Naming) -> Vec<RecordSet> {
        let present = Present::new(zone);
        let is_inherited = |set: &RecordSet| {
            let claim = present.claim(&set.name, set.kind, naming);
            set.kind != RecordKind::Txt && claim.is_some_and(|(it, _)| it.instance().is_none())
        };
        let is_visible = |set: &&RecordSet| {
            self.has_sources || self.hosts.contains(&set.name) || !is_inherited(set)
        };
        zone.iter().filter(is_visible).cloned().collect()
    }
}
