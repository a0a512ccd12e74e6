//! Previews how a document change affects running servers.

use std::fmt::{self, Display};
use std::time::Duration;

use vaultyard_model::cluster::{ConfigurationChange, configuration_change};
use vaultyard_model::duration::Short;
use vaultyard_model::{Cluster, Version};

use crate::versions::{self, UpgradePath};
use crate::{audit, plugins};

/// The backup taken before a version change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Before {
    /// A snapshot.
    Snapshot,
    /// None: the user opted out.
    Nothing,
    /// None: the servers share a bucket, which does not support snapshots.
    Bucket,
}

impl Before {
    /// Returns the backup for this cluster. `snapshot` is false if the user opted out.
    pub fn new(cluster: &Cluster, snapshot: bool) -> Self {
        match (&cluster.servers.bucket, snapshot) {
            (Some(_), _) => Self::Bucket,
            (None, true) => Self::Snapshot,
            (None, false) => Self::Nothing,
        }
    }

    /// Returns the plan text for the snapshot: `taken` if there is one.
    pub fn said(self, taken: &'static str) -> &'static str {
        match self {
            Self::Snapshot => taken,
            Self::Nothing => "none is taken",
            Self::Bucket => "none: bucket storage does not support snapshots",
        }
    }
}

/// The expected order and duration of a rollout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expected {
    /// The server names. The server that is leader once all others are done goes last.
    pub order: Vec<String>,
    /// The typical duration. Servers with a lot of data take longer to start.
    pub takes: Duration,
}

impl Expected {
    /// The time for a replaced local server to become healthy, measured with little data (see docs/benchmarks.md).
    pub const HERE: Duration = Duration::from_secs(1);
    /// The time on Kubernetes. A pod is replaced within four seconds, but the leader dials the old address for ten
    /// seconds before it resolves the new one.
    pub const ON_KUBERNETES: Duration = Duration::from_secs(12);

    /// Builds the estimate from `(name, is leader)` pairs sorted by name. Each server takes `each`.
    pub fn for_servers<'a>(servers: impl Iterator<Item = (&'a str, bool)>, each: Duration) -> Self {
        let (leader, others): (Vec<_>, Vec<_>) = servers.partition(|(_, leads)| *leads);
        let order = others.into_iter().rev().chain(leader);
        let order: Vec<_> = order.map(|(name, _)| name.to_owned()).collect();
        let servers = u32::try_from(order.len()).unwrap_or(u32::MAX);
        Self { takes: each.saturating_mul(servers), order }
    }

    /// Formats the order for display.
    pub fn order(&self) -> String {
        self.order.join(", ")
    }

    /// Formats the duration for display.
    pub fn time(&self) -> String {
        format!("about {}; longer if the servers have a lot of data", Short(self.takes))
    }
}

/// The planned changes to the servers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal {
    /// The old version, the new version, and whether the change is reversible.
    pub version: Option<(Version, Version, UpgradePath)>,
    /// How the new configuration is applied.
    pub configuration: ConfigurationChange,
    /// The plugin changes, one per line.
    pub plugins: Vec<String>,
    /// Whether the plugins are rolled out on the old version first.
    pub plugins_first: bool,
    /// The changes to `spec.audit`, one per line.
    pub audit: Vec<String>,
    /// The current and desired number of servers.
    pub servers: (u8, u8),
    /// The backup before a version change.
    pub kept: Before,
    /// The rollout estimate; `None` until the servers' state is known.
    pub expected: Option<Expected>,
}

impl Proposal {
    /// Compares the server settings of two documents. `passage` classifies the version change.
    pub fn between(old: &Cluster, new: &Cluster, upgrade_path: UpgradePath) -> Self {
        let (before, after) = (&old.servers, &new.servers);
        let version = (before.version != after.version)
            .then(|| (before.version.clone(), after.version.clone(), upgrade_path));
        let same = (before.performance_multiplier, &before.environment)
            == (after.performance_multiplier, &after.environment);
        let plugins = plugins::changes(&before.plugins, &after.plugins);
        let plugins_first = versions::plugins_come_first(before, after);
        let configuration = match same && plugins.is_empty() {
            true => configuration_change(&before.configuration, &after.configuration),
            false => ConfigurationChange::Restart,
        };
        let servers = (before.replicas.count(), after.replicas.count());
        let kept = Before::new(new, true);
        let audit = audit::changes(&old.audit, &new.audit);
        Self {
            version,
            configuration,
            plugins,
            plugins_first,
            audit,
            servers,
            kept,
            expected: None,
        }
    }

    /// Returns whether there are no changes.
    pub fn is_empty(&self) -> bool {
        self.version.is_none()
            && self.configuration == ConfigurationChange::None
            && self.audit.is_empty()
            && self.servers.0 == self.servers.1
    }

    /// Returns whether servers are replaced.
    pub fn replaces(&self) -> bool {
        self.version.is_some() || self.configuration == ConfigurationChange::Restart
    }
}

impl Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.write_str("No changes: the servers match the document.");
        }
        if let Some((before, after, _)) = &self.version {
            writeln!(f, "~ spec.servers.version: {before} → {after}")?;
        }
        if self.configuration != ConfigurationChange::None {
            writeln!(f, "~ the servers' configuration")?;
        }
        self.plugins.iter().chain(&self.audit).try_for_each(|line| writeln!(f, "{line}"))?;
        let (before, after) = self.servers;
        if before != after {
            writeln!(f, "~ spec.servers.replicas: {before} → {after}")?;
        }
        f.write_str("Plan: ")?;
        if before > after {
            f.write_str(&fewer(before - after))?;
        }
        if self.replaces() {
            // Added servers start with the new settings.
            let servers = before.min(after);
            let separator = if before > after { "\n      " } else { "" };
            let how = how_replaced(servers);
            match servers {
                1 => write!(f, "{separator}the server is {how}.")?,
                servers => write!(f, "{separator}{servers} servers are {how}.")?,
            }
        }
        let reloads = !self.replaces() && self.configuration == ConfigurationChange::Reload;
        if reloads {
            let separator = if before > after { "\n      " } else { "" };
            write!(f, "{separator}{}", TAKEN_OVER)?;
        }
        if before < after {
            let separator = if self.replaces() || reloads { "\n      " } else { "" };
            write!(f, "{separator}{}", more(after - before))?;
        }
        if !self.audit.is_empty() {
            let separator =
                if self.replaces() || reloads || before != after { "\n      " } else { "" };
            write!(f, "{separator}the audit devices change without a restart.")?;
        }
        if let Some(expected) = self.expected.as_ref().filter(|_| self.replaces()) {
            write!(f, "\n  order       {}\n  time        {}", expected.order(), expected.time())?;
        }
        let Some((before, after, upgrade_path)) = &self.version else { return Ok(()) };
        if self.plugins_first {
            write!(f, "\n  plugins     installed on {before} first, so the rollout runs twice")?;
        }
        let snapshot = self.kept.said("one is taken first");
        let rollback_path = rollback_path(before, after, *upgrade_path, self.kept);
        write!(f, "\n  snapshot    {snapshot}\n  rollback    {rollback_path}")
    }
}

/// The plan text for a configuration reload.
const TAKEN_OVER: &str = "the running servers reload the log level; none is restarted.";

/// Returns the plan text for removing servers.
fn fewer(count: u8) -> String {
    let who = match count {
        1 => "the last server is".to_owned(),
        some => format!("the last {some} servers are, one at a time,"),
    };
    format!(
        "{who} removed from raft and stopped; their data is deleted.\nAudit logs, snapshots and copies from a recovery on their volumes become unavailable."
    )
}

/// Returns the plan text for adding servers.
fn more(count: u8) -> String {
    match count {
        1 => "1 server is added; the rollout waits until it is a voter.".to_owned(),
        some => {
            format!(
                "{some} servers are added one at a time, each once the previous one is a voter."
            )
        }
    }
}

/// Describes how to roll back to the old version, given the backup that was taken.
pub fn rollback_path(
    before: &Version,
    after: &Version,
    upgrade_path: UpgradePath,
    kept: Before,
) -> String {
    match (upgrade_path, kept) {
        (UpgradePath::BothWays, Before::Snapshot | Before::Nothing) => {
            format!("{after} and {before} can each read the other's data")
        }
        (UpgradePath::BothWays, Before::Bucket) => format!(
            "{after} and {before} can each read the other's data; writes can be undone only by restoring \
             older versions of the bucket's objects while all servers are stopped"
        ),
        (UpgradePath::OneWay, Before::Bucket) => format!(
            "once a {after} server has been leader, only by restoring older versions of the bucket's objects \
             while all servers are stopped; later writes are lost"
        ),
        (UpgradePath::OneWay, Before::Snapshot) => format!(
            "only from that snapshot (`rollback --restore`) once a {after} server has been leader; later \
             writes are lost"
        ),
        (UpgradePath::OneWay, Before::Nothing) => {
            format!(
                "none once a {after} server has been leader: {before} is not known to read its data"
            )
        }
    }
}

/// Describes how this many servers are replaced. Completes the phrase "the servers are".
pub fn how_replaced(servers: u8) -> &'static str {
    match servers {
        1 => "replaced; with no other server, requests wait and may time out",
        _ => {
            "replaced one at a time, the leader last; requests wait briefly during the leader change"
        }
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_model::Value;
    use vaultyard_model::cluster::Bucket;
    use vaultyard_testkit::sample;

    use super::*;
    use crate::versions;

    fn proposal(servers: u64, version: &str, multiplier: u8) -> String {
        let mut old = sample::cluster(servers);
        old.servers.version = Version::new("2.6.2").unwrap();
        let mut new = old.clone();
        new.servers.version = Version::new(version).unwrap();
        new.servers.performance_multiplier = multiplier;
        let upgrade_path = versions::upgrade_path(
            new.servers.software,
            &old.servers.version,
            &new.servers.version,
        );
        Proposal::between(&old, &new, upgrade_path.unwrap()).to_string()
    }

    #[test]
    fn nothing_is_proposed_for_the_same_document() {
        assert_eq!(proposal(3, "2.6.2", 1), "No changes: the servers match the document.");
    }

    #[test]
    fn reloadable_changes_replace_no_server() {
        let old = sample::cluster(3);
        let with = |servers: u64, key: &str| {
            let mut new = sample::cluster(servers);
            let entry = (key.to_owned(), Value::Text("debug".to_owned()));
            new.servers.configuration = Value::Map([entry].into());
            Proposal::between(&old, &new, UpgradePath::BothWays)
        };
        let reloads = with(3, "log_level");
        assert!(!reloads.is_empty() && !reloads.replaces());
        let expected = "\
~ the servers' configuration
Plan: the running servers reload the log level; none is restarted.";
        assert_eq!(reloads.to_string(), expected);
        let grows = with(5, "log_level").to_string();
        assert!(
            grows.ends_with(
                "none is restarted.\n      2 servers are added one at a time, each once \
                 the previous one is a voter."
            ),
            "{grows}"
        );
        assert!(with(3, "max_lease_ttl").replaces());
    }

    #[test]
    fn a_version_change_reports_what_cannot_be_undone() {
        let expected = "\
~ spec.servers.version: 2.6.2 → 2.7.2
Plan: 3 servers are replaced one at a time, the leader last; requests wait briefly during the leader \
change.
  snapshot    one is taken first
  rollback    only from that snapshot (`rollback --restore`) once a 2.7.2 server has been leader; later writes \
are lost";
        assert_eq!(proposal(3, "2.7.2", 1), expected);
        let old = Version::new("2.6.2").unwrap();
        let without = rollback_path(
            &old,
            &Version::new("2.7.2").unwrap(),
            UpgradePath::OneWay,
            Before::Nothing,
        );
        assert!(without.starts_with("none once a 2.7.2 server has been leader"), "{without}");
        assert!(proposal(3, "2.6.3", 1).contains("rollback    only from that snapshot"));
    }

    #[test]
    fn the_plan_shows_the_order_and_duration() {
        let old = sample::cluster(3);
        let mut new = old.clone();
        new.servers.performance_multiplier += 1;
        let servers = [("vault-0", false), ("vault-1", true), ("vault-2", false)];
        let expected = Expected::for_servers(servers.into_iter(), Expected::ON_KUBERNETES);
        let proposal = |new| Proposal {
            expected: Some(expected.clone()),
            ..Proposal::between(&old, new, UpgradePath::BothWays)
        };
        let said = proposal(&new).to_string();
        let told = "\n  order       vault-2, vault-0, vault-1\n  time        about 36s; longer if the \
                    servers have a lot of data";
        assert!(said.ends_with(told), "{said}");
        assert!(!proposal(&old).to_string().contains("order"));
    }

    #[test]
    fn the_plan_explains_that_bucket_storage_has_no_snapshot() {
        let mut old = sample::cluster(3);
        old.servers.bucket = Bucket::new("vault-data");
        let mut new = old.clone();
        new.servers.version = Version::new("2.7.3").unwrap();
        let said = Proposal::between(&old, &new, UpgradePath::BothWays).to_string();
        assert!(
            said.contains("snapshot    none: bucket storage does not support snapshots"),
            "{said}"
        );
        assert!(said.ends_with("while all servers are stopped"), "{said}");
    }

    #[test]
    fn added_and_removed_servers_are_listed_in_order() {
        let scaled = |from, to, multiplier| {
            let old = sample::cluster(from);
            let mut new = sample::cluster(to);
            new.servers.performance_multiplier = multiplier;
            Proposal::between(&old, &new, UpgradePath::BothWays).to_string()
        };
        let expected = "\
~ spec.servers.replicas: 3 → 5
Plan: 2 servers are added one at a time, each once the previous one is a voter.";
        assert_eq!(scaled(3, 5, 1), expected);
        let expected = "\
~ the servers' configuration
~ spec.servers.replicas: 5 → 3
Plan: the last 2 servers are, one at a time, removed from raft and stopped; their data is deleted.
Audit logs, snapshots and copies from a recovery on their volumes become unavailable.
      3 servers are replaced one at a time, the leader last; requests wait briefly during the leader \
change.";
        assert_eq!(scaled(5, 3, 5), expected);
    }

    #[test]
    fn a_configuration_change_needs_no_snapshot_and_a_single_server_has_downtime() {
        let expected = "\
~ the servers' configuration
Plan: the server is replaced; with no other server, requests wait and may time out.";
        assert_eq!(proposal(1, "2.6.2", 5), expected);
    }
}
