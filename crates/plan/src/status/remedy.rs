//! Chooses the remedy of the condition `Ready`.

use vaultyard_model::observed::{DAMAGED_STORAGE, State};
use vaultyard_model::status::Remedy;

use super::Input;
use crate::health_issue::{self, HealthIssue};
use crate::reconcilers::UNSEALER;

/// Returns the remedy for a problem of the servers that has no condition of its own.
pub(super) fn for_servers(
    Input { cluster, seen, reconcilers, stopped, .. }: &Input<'_>,
) -> Option<Remedy> {
    if *stopped {
        return Some(Remedy::Start);
    }
    if let Some((server, _)) =
        seen.servers.iter().find(|(_, it)| health_issue::disk_full(it).is_some())
    {
        return Some(Remedy::FreeSpace(server.clone()));
    }
    let unsealers = reconcilers.waiting(&UNSEALER);
    seen.servers.iter().find_map(|(server, it)| {
        let is_stuck = unsealers.get(server).is_some_and(|it| it.stuck);
        let issues = health_issue::for_server(server, seen, &cluster.servers.version);
        let replace = seen.leader().map(|_| Remedy::Replace(server.clone()));
        match it.state().filter(|_| is_stuck) {
            Some(State::Sealed) => Some(Remedy::RestoreKeys),
            Some(State::Removed) => replace,
            _ if unsealers.get(server).is_some_and(|it| it.reason.contains(DAMAGED_STORAGE)) => {
                replace
            }
            _ => replace.filter(|_| issues.iter().any(HealthIssue::is_damage)),
        }
    })
}
