//! Decides whether a cluster without a leader has lost quorum, and which server can rebuild it.

use std::fmt;
use std::time::Duration;

use vaultyard_model::status::{Condition, ConditionType, Remedy, ServerStatus};

/// How long quorum must be missing before it is reported as lost. Servers that restart together are back sooner.
pub const LOST_AFTER: Duration = Duration::from_secs(10);
/// The same for a cluster that is starting. Its first server may be the only voter, and still be loading its data.
pub const LOST_AFTER_START: Duration = Duration::from_secs(30);

/// The reason of the condition `Quorum` if too many servers have no usable data for quorum to return.
pub const DATA_LOST: &str = "DataLost";

/// What is known about a server's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// The server is unsealed, so its data is readable.
    Unsealed,
    /// The server has data, or has started to join, but is sealed.
    Sealed,
    /// The server does not respond. It may have data.
    Unreachable,
    /// The server runs without data.
    Empty,
    /// The server cannot open its data.
    Damaged,
}

impl Presence {
    /// Classifies a server by the fields of its status.
    pub fn new(initialized: Option<bool>, sealed: Option<bool>, damaged: bool) -> Self {
        match (initialized, sealed) {
            (Some(false), _) => Self::Empty,
            (_, Some(false)) => Self::Unsealed,
            (_, Some(true)) => Self::Sealed,
            _ if damaged => Self::Damaged,
            _ => Self::Unreachable,
        }
    }

    fn label(self) -> &'static str {
        match self {
            Self::Unsealed => "surviving",
            Self::Sealed => "sealed",
            Self::Unreachable => "unreachable",
            Self::Empty => "without data",
            Self::Damaged => "damaged",
        }
    }
}

/// One server in a [`Census`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The server's name.
    pub name: String,
    /// What is known about its data.
    pub presence: Presence,
    /// The highest index in its raft log.
    pub last_index: Option<u64>,
}

impl From<&ServerStatus> for Member {
    fn from(server: &ServerStatus) -> Self {
        Self {
            name: server.name.to_string(),
            presence: Presence::new(server.initialized, server.sealed, server.damaged),
            last_index: server.last_index,
        }
    }
}

/// All servers of a cluster, by ordinal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Census(pub Vec<Member>);

impl Census {
    /// Returns the servers with this presence.
    pub fn with(&self, presence: Presence) -> impl Iterator<Item = &Member> {
        self.0.iter().filter(move |member| member.presence == presence)
    }

    fn is_quorum(&self, presences: &[Presence]) -> bool {
        self.0.iter().filter(|it| presences.contains(&it.presence)).count() > self.0.len() / 2
    }

    /// Returns whether enough servers are unsealed to elect a leader.
    pub fn has_quorum(&self) -> bool {
        self.is_quorum(&[Presence::Unsealed])
    }

    /// Returns whether quorum would return if the sealed and unreachable servers did.
    pub fn may_regain_quorum(&self) -> bool {
        self.is_quorum(&[Presence::Unsealed, Presence::Sealed, Presence::Unreachable])
    }

    /// Returns the unsealed server with the longest log, which includes the entries that it has not applied yet. Of
    /// equals, returns the first.
    pub fn survivor(&self) -> Option<&Member> {
        self.with(Presence::Unsealed).min_by_key(|member| std::cmp::Reverse(member.last_index))
    }

    /// Returns whether quorum is lost. A cluster without an unsealed or damaged server may only be starting.
    pub fn is_lost(&self) -> bool {
        !self.has_quorum()
            && (self.survivor().is_some() || self.with(Presence::Damaged).count() > 0)
    }

    /// Returns the `Quorum` condition if quorum is lost.
    pub(crate) fn condition(&self) -> Option<Condition> {
        let remedy = match self.survivor() {
            Some(survivor) => {
                format!("run `vaultyard recover` to rebuild quorum from {}", survivor.name)
            }
            None => "run `vaultyard snapshot restore NAME`".to_owned(),
        };
        let (reason, remedy) = match self.may_regain_quorum() {
            true => ("ServersUnavailable", format!("if the servers cannot return, {remedy}")),
            false => (DATA_LOST, remedy),
        };
        let message = format!("quorum lost ({self}); {remedy}");
        let action = self.survivor().map_or(Remedy::RestoreSnapshot, |_| Remedy::Recover);
        self.is_lost().then(|| {
            Condition::new(ConditionType::Quorum, false, reason, message).with_remedy(action)
        })
    }
}

/// Lists the servers by presence: `surviving: vault-0; without data: vault-1, vault-2`.
impl fmt::Display for Census {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use Presence::{Damaged, Empty, Sealed, Unreachable, Unsealed};
        let group = |presence: Presence| {
            let names: Vec<_> = self.with(presence).map(|member| member.name.as_str()).collect();
            (!names.is_empty()).then(|| format!("{}: {}", presence.label(), names.join(", ")))
        };
        let groups = [Unsealed, Sealed, Unreachable, Empty, Damaged].into_iter().filter_map(group);
        f.write_str(&groups.collect::<Vec<_>>().join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::Presence::{Damaged, Empty, Sealed, Unreachable, Unsealed};
    use super::*;

    fn census(presences: &[Presence]) -> Census {
        let member = |(ordinal, presence): (usize, &Presence)| Member {
            name: format!("vault-{ordinal}"),
            presence: *presence,
            last_index: (*presence == Unsealed).then_some(100),
        };
        Census(presences.iter().enumerate().map(member).collect())
    }

    #[test]
    fn unreachable_servers_are_distinguished_from_servers_without_data() {
        let lost = census(&[Empty, Unsealed, Damaged]).condition().unwrap();
        assert_eq!(
            (lost.reason, lost.message.as_str()),
            (
                "DataLost",
                "quorum lost (surviving: vault-1; without data: vault-0; damaged: vault-2); run `vaultyard recover` to \
                 rebuild quorum from vault-1"
            )
        );
        let away = census(&[Empty, Unsealed, Unreachable]).condition().unwrap();
        assert_eq!(away.reason, "ServersUnavailable");
        assert!(away.message.contains("unreachable: vault-2"), "{}", away.message);
        assert!(census(&[Damaged]).condition().unwrap().message.contains("snapshot restore"));
    }

    #[test]
    fn a_cluster_that_is_starting_sealed_or_electing_has_not_lost_quorum() {
        for presences in
            [[Unreachable; 3], [Sealed, Empty, Empty], [Sealed; 3], [Unsealed, Unsealed, Damaged]]
        {
            assert_eq!(census(&presences).condition(), None, "{presences:?}");
        }
    }

    #[test]
    fn the_survivor_has_the_longest_log() {
        let mut census = census(&[Empty, Unsealed, Empty, Unsealed, Unreachable]);
        assert_eq!(census.survivor().unwrap().name, "vault-1");
        census.0[3].last_index = Some(101);
        assert_eq!(census.survivor().unwrap().name, "vault-3");
    }
}
