//! Derives from a status the facts that the preconditions of operations depend on.

use vaultyard_model::status::{ConditionType, Remedy};
use vaultyard_plan::operation::Hazard;

use crate::{Phase, Status};

impl Status {
    /// Describes the hazards that the status shows. A stale status shows none.
    pub fn hazards(&self) -> Vec<(Hazard, String)> {
        let full = self
            .condition(ConditionType::Ready)
            .filter(|it| it.remedy.as_ref().is_some_and(|it| it.action == Remedy::FREE_SPACE));
        // A rollout that cannot advance must not block the operations that repair the cluster.
        let can_advance = self.leader().is_some() && self.pause().is_none() && !self.is_frozen();
        let all = [
            (Hazard::LostQuorum, self.lost_quorum().map(|it| it.message.clone())),
            (
                Hazard::FullDisk,
                full.map(|_| "a server's disk is nearly full; `vaultyard why` names it".to_owned()),
            ),
            (
                Hazard::TerminatingVolume,
                self.condition(ConditionType::VolumesIntact).map(|it| it.message.clone()),
            ),
            (
                Hazard::Rollout,
                self.under_way()
                    .filter(|_| can_advance)
                    .map(|it| format!("servers are being replaced: {}", it.message)),
            ),
        ];
        let current = all.into_iter().filter(|_| self.phase != Phase::Unknown);
        current.filter_map(|(hazard, message)| Some((hazard, message?))).collect()
    }
}
