//! Derives startup milestones from successive statuses. Pure.

use vaultyard_api::Status;
use vaultyard_model::status::ConditionType;

/// A startup step. Each is reported once, in this order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Milestone {
    /// Every server responds.
    Answering(usize),
    /// The first server is initialised.
    Initialised(String),
    /// There is a leader.
    Leads(String),
    /// Logins work and the root token is revoked.
    Access,
    /// Every server is unsealed.
    Unsealed(usize),
    /// The cluster is ready.
    Ready(String),
}

impl std::fmt::Display for Milestone {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Answering(1) => f.write_str("the server is responding"),
            Self::Answering(count) => write!(f, "all {count} servers are responding"),
            Self::Initialised(server) => {
                write!(f, "{server} is initialised; its keys are stored and tested")
            }
            Self::Leads(server) => write!(f, "{server} is unsealed and is the leader"),
            Self::Access => f.write_str("logins work, and the first root token is revoked"),
            Self::Unsealed(1) => f.write_str("the server is unsealed"),
            Self::Unsealed(count) => write!(f, "all {count} servers are unsealed"),
            Self::Ready(sentence) => f.write_str(sentence),
        }
    }
}

/// Returns the milestones that this status has passed.
pub fn passed(status: &Status) -> Vec<Milestone> {
    let servers = &status.servers;
    let mut all = Vec::new();
    if servers.iter().all(|server| server.sealed.is_some()) {
        all.push(Milestone::Answering(servers.len()));
    }
    // The stored keys are verified before any server is unsealed with them.
    if let Some(first) = servers.iter().find(|server| server.sealed == Some(false)) {
        all.push(Milestone::Initialised(first.name.clone()));
    }
    if let Some(leader) = status.leader() {
        all.push(Milestone::Leads(leader.to_owned()));
    }
    let access = status.conditions.iter().find(|it| it.kind == ConditionType::RootTokenRevoked);
    if access.is_some_and(|condition| condition.status == "True") {
        all.push(Milestone::Access);
    }
    if servers.iter().all(|server| server.sealed == Some(false)) {
        all.push(Milestone::Unsealed(servers.len()));
    }
    if status.is_ready() {
        all.push(Milestone::Ready(status.reason.clone()));
    }
    all
}

/// Tracks reported milestones, so that each kind is reported once.
#[derive(Default)]
pub struct MilestoneTracker(Vec<std::mem::Discriminant<Milestone>>);

impl MilestoneTracker {
    /// Returns the passed milestones that have not been reported yet.
    pub fn news(&mut self, status: &Status) -> Vec<Milestone> {
        let mut news = passed(status);
        news.retain(|milestone| !self.0.contains(&std::mem::discriminant(milestone)));
        self.0.extend(news.iter().map(std::mem::discriminant));
        news
    }
}
