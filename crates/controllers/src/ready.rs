//! Whether a server's pod counts as ready.

use vaultyard_model::ServerName;
use vaultyard_model::observed::Observed;
use vaultyard_plan::health_issue;

/// Returns why the pod is not ready, or `None` if its server is unsealed, caught up with the leader and a voter.
/// `status` reports other problems.
pub fn lacks(
    server: &ServerName,
    seen: Option<&Observed>,
    wanted: &vaultyard_model::Version,
) -> Option<String> {
    let Some(seen) = seen else { return Some("it has not been checked yet".to_owned()) };
    let mut lacks = health_issue::for_server(server, seen, wanted).into_iter();
    lacks.find(health_issue::HealthIssue::bars_service).map(|health_issue| health_issue.to_string())
}
