//! What a changed document means for servers that run, told before anything happens.

use std::fmt::{self, Display};
use std::time::Duration;

use vaultyard_model::cluster::{ConfigurationChange, configuration_change};
use vaultyard_model::duration::Short;
use vaultyard_model::{Cluster, Version};

use crate::plugins;
use crate::versions::{self, Passage};

/// What is kept of the data before another version comes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Before {
    /// A snapshot.
    Snapshot,
    /// Nothing: a person wants none.
    Nothing,
    /// Nothing can be: all servers share a bucket, of which there are no snapshots.
    Bucket,
}

impl Before {
    /// What is kept of this cluster; a person may want no `snapshot`.
    pub fn of(cluster: &Cluster, snapshot: bool) -> Self {
        match (&cluster.servers.bucket, snapshot) {
            (Some(_), _) => Self::Bucket,
            (None, true) => Self::Snapshot,
            (None, false) => Self::Nothing,
        }
    }

    /// What is said of the snapshot; `taken` where there is one.
    pub fn said(self, taken: &'static str) -> &'static str {
        match self {
            Self::Snapshot => taken,
            Self::Nothing => "none is taken",
            Self::Bucket => "none: there are no snapshots of data that lies in a bucket",
        }
    }
}

/// In which order servers are replaced, and how long that takes, as far as it can be said before.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Expected {
    /// Their names. Whoever leads when all others are done is the last.
    pub order: Vec<String>,
    /// As a rule; a server that has much to read when it starts takes longer.
    pub takes: Duration,
}

impl Expected {
    /// How long it takes on one machine until a server that was replaced is as it should be: measured with little data, see
    /// docs/benchmarks.md.
    pub const HERE: Duration = Duration::from_secs(1);
    /// The same on Kubernetes, where a pod goes and another one comes within four seconds. The leader dials the address
    /// of the one that went for ten seconds, though, before it asks for the new one.
    pub const ON_KUBERNETES: Duration = Duration::from_secs(12);

    /// Of servers in the order of their names, each with whether it leads now; one takes `each`.
    pub fn of<'a>(servers: impl Iterator<Item = (&'a str, bool)>, each: Duration) -> Self {
        let (leader, others): (Vec<_>, Vec<_>) = servers.partition(|(_, leads)| *leads);
        let order = others.into_iter().rev().chain(leader);
        let order: Vec<_> = order.map(|(name, _)| name.to_owned()).collect();
        let servers = u32::try_from(order.len()).unwrap_or(u32::MAX);
        Self { takes: each.saturating_mul(servers), order }
    }

    /// The order, for people.
    pub fn order(&self) -> String {
        self.order.join(", ")
    }

    /// The time, for people.
    pub fn time(&self) -> String {
        format!("about {}; longer where servers have much data to read", Short(self.takes))
    }
}

/// What would be done.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal {
    /// From which version to which, and whether there is a way back.
    pub version: Option<(Version, Version, Passage)>,
    /// How servers get another configuration.
    pub configuration: ConfigurationChange,
    /// What changes among the plugins, a line each.
    pub plugins: Vec<String>,
    /// Whether the old version gets them before the new one comes.
    pub plugins_first: bool,
    /// How many servers there were, and are to be.
    pub servers: (u8, u8),
    /// What comes before another version.
    pub kept: Before,
    /// How servers are replaced; `None` while nobody has told how they are.
    pub expected: Option<Expected>,
}

impl Proposal {
    /// What it takes to get from one document to another, as far as servers go; `passage` is what it is to
    /// come to another version.
    pub fn between(old: &Cluster, new: &Cluster, passage: Passage) -> Self {
        let (before, after) = (&old.servers, &new.servers);
        let version = (before.version != after.version)
            .then(|| (before.version.clone(), after.version.clone(), passage));
        let same = (before.performance_multiplier, &before.environment)
            == (after.performance_multiplier, &after.environment);
        let plugins = plugins::changes(&before.plugins, &after.plugins);
        let plugins_first = versions::plugins_come_first(before, after);
        let configuration = match same && plugins.is_empty() {
            true => configuration_change(&before.configuration, &after.configuration),
            false => ConfigurationChange::Restart,
        };
        let servers = (before.replicas.count(), after.replicas.count());
        let kept = Before::of(new, true);
        Self { version, configuration, plugins, plugins_first, servers, kept, expected: None }
    }

    /// Whether nothing would be done.
    pub fn is_empty(&self) -> bool {
        self.version.is_none()
            && self.configuration == ConfigurationChange::None
            && self.servers.0 == self.servers.1
    }

    /// Whether servers are replaced.
    pub fn replaces(&self) -> bool {
        self.version.is_some() || self.configuration == ConfigurationChange::Restart
    }
}

impl Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.write_str("No changes: the servers are as the document says.");
        }
        if let Some((before, after, _)) = &self.version {
            writeln!(f, "~ spec.servers.version: {before} → {after}")?;
        }
        if self.configuration != ConfigurationChange::None {
            writeln!(f, "~ the servers' configuration")?;
        }
        self.plugins.iter().try_for_each(|line| writeln!(f, "{line}"))?;
        let (before, after) = self.servers;
        if before != after {
            writeln!(f, "~ spec.servers.replicas: {before} → {after}")?;
        }
        f.write_str("Plan: ")?;
        if before > after {
            f.write_str(&fewer(before - after))?;
        }
        if self.replaces() {
            // Those that come begin as what the others become.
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
        if let Some(expected) = self.expected.as_ref().filter(|_| self.replaces()) {
            write!(f, "\n  order       {}\n  time        {}", expected.order(), expected.time())?;
        }
        let Some((before, after, passage)) = &self.version else { return Ok(()) };
        if self.plugins_first {
            write!(f, "\n  plugins     {before} gets them first, so all this happens twice")?;
        }
        let snapshot = self.kept.said("one is taken first");
        let way_back = way_back(before, after, *passage, self.kept);
        write!(f, "\n  snapshot    {snapshot}\n  way back    {way_back}")
    }
}

/// What is said of servers that are told of another configuration.
const TAKEN_OVER: &str = "the running servers take over the new log level; none is restarted.";

/// What is said of servers that go.
fn fewer(count: u8) -> String {
    let who = match count {
        1 => "the last server is".to_owned(),
        some => format!("the last {some} servers are, one after another,"),
    };
    format!("{who} removed from raft and stopped; their data is deleted.")
}

/// What is said of servers that come.
fn more(count: u8) -> String {
    match count {
        1 => "1 server is added; the rollout waits until it votes.".to_owned(),
        some => {
            format!("{some} servers are added one after another, each when the one before votes.")
        }
    }
}

/// What leads from the new version back to the old one, after this was kept before.
pub fn way_back(before: &Version, after: &Version, passage: Passage, kept: Before) -> String {
    match (passage, kept) {
        (Passage::BothWays, Before::Snapshot | Before::Nothing) => {
            format!("{after} and {before} each lead on what the other has written")
        }
        (Passage::BothWays, Before::Bucket) => format!(
            "{after} and {before} each lead on what the other has written; what was written is undone only by \
             bringing back older versions of the bucket's objects, while every server is stopped"
        ),
        (Passage::OneWay, Before::Bucket) => format!(
            "none but older versions of the bucket's objects, brought back while every server is stopped, once a \
             server of {after} has led: what was written after them would be lost"
        ),
        (Passage::OneWay, Before::Snapshot) => format!(
            "none but that snapshot (`rollback --restore`), once a server of {after} has led: what was \
             written after it would be lost"
        ),
        (Passage::OneWay, Before::Nothing) => {
            format!(
                "none, once a server of {after} has led: {before} is not known to read what that has written"
            )
        }
    }
}

/// What so many servers are when another configuration or version is declared.
pub fn how_replaced(servers: u8) -> &'static str {
    match servers {
        1 => {
            "replaced; requests wait meanwhile, and those that wait too long fail: there is no other \
             one"
        }
        _ => {
            "replaced one after another, the leader last; requests wait for a moment while another \
             one takes its place"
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
        let passage =
            versions::passage(new.servers.software, &old.servers.version, &new.servers.version);
        Proposal::between(&old, &new, passage.unwrap()).to_string()
    }

    #[test]
    fn nothing_is_proposed_for_the_same_document() {
        assert_eq!(proposal(3, "2.6.2", 1), "No changes: the servers are as the document says.");
    }

    #[test]
    fn what_servers_take_over_while_they_run_replaces_none() {
        let old = sample::cluster(3);
        let with = |servers: u64, key: &str| {
            let mut new = sample::cluster(servers);
            let entry = (key.to_owned(), Value::Text("debug".to_owned()));
            new.servers.configuration = Value::Map([entry].into());
            Proposal::between(&old, &new, Passage::BothWays)
        };
        let reloads = with(3, "log_level");
        assert!(!reloads.is_empty() && !reloads.replaces());
        let expected = "\
~ the servers' configuration
Plan: the running servers take over the new log level; none is restarted.";
        assert_eq!(reloads.to_string(), expected);
        let grows = with(5, "log_level").to_string();
        assert!(
            grows.ends_with(
                "none is restarted.\n      2 servers are added one after another, each when \
                                 the one before votes."
            ),
            "{grows}"
        );
        assert!(with(3, "max_lease_ttl").replaces());
    }

    #[test]
    fn another_version_says_what_cannot_be_undone() {
        let expected = "\
~ spec.servers.version: 2.6.2 → 2.7.2
Plan: 3 servers are replaced one after another, the leader last; requests wait for a moment while \
another one takes its place.
  snapshot    one is taken first
  way back    none but that snapshot (`rollback --restore`), once a server of 2.7.2 has led: what was written after it would \
be lost";
        assert_eq!(proposal(3, "2.7.2", 1), expected);
        let old = Version::new("2.6.2").unwrap();
        let without =
            way_back(&old, &Version::new("2.7.2").unwrap(), Passage::OneWay, Before::Nothing);
        assert!(without.starts_with("none, once a server of 2.7.2 has led"), "{without}");
        assert!(proposal(3, "2.6.3", 1).contains("way back    none but that snapshot"));
    }

    #[test]
    fn the_order_and_the_time_are_told_before() {
        let old = sample::cluster(3);
        let mut new = old.clone();
        new.servers.performance_multiplier += 1;
        let servers = [("vault-0", false), ("vault-1", true), ("vault-2", false)];
        let expected = Expected::of(servers.into_iter(), Expected::ON_KUBERNETES);
        let proposal = |new| Proposal {
            expected: Some(expected.clone()),
            ..Proposal::between(&old, new, Passage::BothWays)
        };
        let said = proposal(&new).to_string();
        let told = "\n  order       vault-2, vault-0, vault-1\n  time        about 36s; longer where \
                    servers have much data to read";
        assert!(said.ends_with(told), "{said}");
        assert!(!proposal(&old).to_string().contains("order"));
    }

    #[test]
    fn of_a_bucket_there_is_no_snapshot_and_the_plan_says_what_that_means() {
        let mut old = sample::cluster(3);
        old.servers.bucket = Bucket::new("vault-data");
        let mut new = old.clone();
        new.servers.version = Version::new("2.7.3").unwrap();
        let said = Proposal::between(&old, &new, Passage::BothWays).to_string();
        assert!(said.contains("snapshot    none: there are no snapshots"), "{said}");
        assert!(said.ends_with("while every server is stopped"), "{said}");
    }

    #[test]
    fn servers_that_come_and_go_are_told_in_the_order_in_which_they_do() {
        let scaled = |from, to, multiplier| {
            let old = sample::cluster(from);
            let mut new = sample::cluster(to);
            new.servers.performance_multiplier = multiplier;
            Proposal::between(&old, &new, Passage::BothWays).to_string()
        };
        let expected = "\
~ spec.servers.replicas: 3 → 5
Plan: 2 servers are added one after another, each when the one before votes.";
        assert_eq!(scaled(3, 5, 1), expected);
        let expected = "\
~ the servers' configuration
~ spec.servers.replicas: 5 → 3
Plan: the last 2 servers are, one after another, removed from raft and stopped; their data is deleted.
      3 servers are replaced one after another, the leader last; requests wait for a moment while another \
one takes its place.";
        assert_eq!(scaled(5, 3, 5), expected);
    }

    #[test]
    fn another_configuration_needs_no_snapshot_and_a_single_server_is_missed() {
        let expected = "\
~ the servers' configuration
Plan: the server is replaced; requests wait meanwhile, and those that wait too long fail: there is no \
other one.";
        assert_eq!(proposal(1, "2.6.2", 5), expected);
    }
}
