//! Judges where the proxies run. Kubernetes spreads pods only when it schedules them.

use std::collections::BTreeSet;

use vaultyard_model::status::{Condition, ConditionType};

/// The reason of `ProxiesSpread` while the loss of one node or zone would stop every proxy.
pub const SINGLE_POINT: &str = "SinglePointOfFailure";

/// The numbers of distinct zones and nodes that some pods run in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Spread {
    /// The number of zones.
    pub zones: usize,
    /// The number of nodes.
    pub nodes: usize,
}

impl Spread {
    /// Counts pairs of a zone and a node.
    pub fn new<'a>(pods: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let (zones, nodes): (BTreeSet<_>, BTreeSet<_>) = pods.into_iter().unzip();
        Self { zones: zones.len(), nodes: nodes.len() }
    }

    /// Returns whether this many proxies could be spread better, as the `servers` are. Within a zone, the scheduler only
    /// prefers separate nodes, so two are enough.
    pub fn is_below(self, servers: Self, proxies: usize) -> bool {
        self.zones < servers.zones.min(proxies) || self.nodes < servers.nodes.min(proxies).min(2)
    }

    /// Returns the condition for proxies that are spread too little. Without any, the cluster is not ready anyway.
    pub fn condition(self, servers: Self, proxies: usize) -> Option<Condition> {
        let (reason, problem) = match self {
            _ if self.nodes == 0 || !self.is_below(servers, proxies) => return None,
            Self { nodes: 1, .. } => (
                SINGLE_POINT,
                "failure tolerance is 0: all ready proxies are on one node".to_owned(),
            ),
            Self { zones: 1, .. } => (
                SINGLE_POINT,
                "failure tolerance is 0: all ready proxies are in one zone".to_owned(),
            ),
            Self { zones, .. } => {
                ("Uneven", format!("only {zones} of {} zones have a ready proxy", servers.zones))
            }
        };
        let message = format!("{problem}; they are spread again when the other nodes are back");
        Some(Condition::new(ConditionType::ProxiesSpread, false, reason, message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxies_are_compared_with_the_servers() {
        let spread = |pods: &str| Spread::new(pods.split(' ').map(|it| (&it[..1], it)));
        for (servers, proxies, reason) in [
            ("a1 b1 c1", "a2 b1 c1", None),
            ("a1 b1 c1", "a1 a1 c1", Some("Uneven")),
            ("a1 b1 c1", "a1 a2 a3", Some(SINGLE_POINT)),
            ("a1 a2 a3", "a1 a1", Some(SINGLE_POINT)),
            ("a1 a2 a3", "a1 a2", None),
            ("a1", "a1", None),
        ] {
            assert_eq!(
                spread(proxies).condition(spread(servers), 3).map(|it| it.reason),
                reason,
                "{proxies}"
            );
        }
    }
}
