//! Computes the changes between two statuses, without I/O. Both `status --watch` and `up` report them.

use std::fmt;

use vaultyard_api::{Phase, Role, Server, Status};
use vaultyard_model::status::ConditionType;
use vaultyard_plan::reconcilers::{NAMES, PUBLIC_CERTIFICATE};

/// A difference from the previous status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// `up` stopped responding.
    Gone,
    /// `up` is responding again.
    Back,
    /// The cluster entered this phase.
    Phase(Phase),
    /// The leader changed, or there is none.
    Leader {
        /// The new leader.
        now: Option<String>,
        /// The previous leader.
        before: Option<String>,
    },
    /// A server was added.
    Added {
        /// The server's name.
        server: String,
    },
    /// A server was removed.
    Removed {
        /// The server's name.
        server: String,
    },
    /// A server's process exited unexpectedly.
    Ended {
        /// The server's name.
        server: String,
        /// The reason for the exit.
        reason: String,
    },
    /// A server changed its state.
    State {
        /// The server's name.
        server: String,
        /// The new state.
        now: &'static str,
        /// The previous state.
        before: &'static str,
    },
    /// A server runs another version.
    Version {
        /// The server's name.
        server: String,
        /// The new version.
        now: String,
    },
    /// A server became, or ceased to be, a Raft voter.
    Vote {
        /// The server's name.
        server: String,
        /// Whether it votes now.
        votes: bool,
    },
    /// A server serves another certificate.
    Certificate {
        /// The server's name.
        server: String,
    },
    /// A controller started failing, or recovered.
    Controller {
        /// The controller's name.
        name: String,
        /// The error; `None` if it recovered.
        error: Option<String>,
    },
    /// A condition appeared or changed.
    Condition {
        /// The condition type.
        kind: String,
        /// Whether its status is `True`.
        holds: bool,
    },
}

/// The effect of a change on the cluster's health.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tone {
    /// An improvement.
    Good,
    /// A degradation.
    Bad,
    /// A neutral change.
    Plain,
}

impl Change {
    /// Classifies the change as good, bad or neutral.
    pub fn tone(&self) -> Tone {
        let good = match self {
            Self::Back => true,
            Self::Gone => false,
            Self::Phase(phase) => match phase {
                Phase::Ready => true,
                Phase::Degraded | Phase::Failed => false,
                _ => return Tone::Plain,
            },
            Self::Leader { now, .. } => now.is_some(),
            Self::Ended { .. } => false,
            Self::State { now, .. } => match *now {
                "unsealed" => true,
                "unreachable" | "damaged" => false,
                _ => return Tone::Plain,
            },
            Self::Vote { votes, .. } => *votes,
            Self::Controller { error, .. } => error.is_none(),
            Self::Added { .. }
            | Self::Removed { .. }
            | Self::Version { .. }
            | Self::Certificate { .. }
            | Self::Condition { .. } => {
                return Tone::Plain;
            }
        };
        if good { Tone::Good } else { Tone::Bad }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Gone => f.write_str("`up` stopped responding"),
            Self::Back => f.write_str("`up` is responding again"),
            Self::Phase(phase) => write!(f, "the cluster is {phase}"),
            Self::Leader { now: Some(now), before: Some(before) } => {
                write!(f, "{now} is the leader (was {before})")
            }
            Self::Leader { now: Some(now), before: None } => write!(f, "{now} is the leader"),
            Self::Leader { now: None, before: Some(before) } => {
                write!(f, "no leader (was {before})")
            }
            Self::Leader { now: None, before: None } => f.write_str("no leader"),
            Self::Added { server } => write!(f, "{server} is added"),
            Self::Removed { server } => write!(f, "{server} is removed"),
            Self::Ended { server, reason } => {
                write!(f, "the process of {server} exited ({reason})")
            }
            Self::State { server, now: "unreachable", .. } => {
                write!(f, "{server} is not responding")
            }
            Self::State { server, now, before: "unreachable" } => {
                write!(f, "{server} is responding: {now}")
            }
            Self::State { server, now, before } => write!(f, "{server}: {before} → {now}"),
            Self::Version { server, now } => write!(f, "{server} runs version {now}"),
            Self::Vote { server, votes: true } => write!(f, "{server} is a voter"),
            Self::Vote { server, votes: false } => write!(f, "{server} is no longer a voter"),
            Self::Certificate { server } => write!(f, "{server} serves a new certificate"),
            Self::Controller { name, error: Some(error) } => write!(f, "{name}: {error}"),
            Self::Controller { name, error: None } => write!(f, "{name} is ready"),
            Self::Condition { kind, holds: true } => write!(f, "{kind} is true"),
            Self::Condition { kind, holds: false } => write!(f, "{kind} is false"),
        }
    }
}

/// Returns the changes worth reporting: causes first, and their effect on the cluster last.
pub fn between(before: &Status, after: &Status) -> Vec<Change> {
    let mut all = Vec::new();
    for server in &after.servers {
        match server_by_name(before, &server.name) {
            Some(was) => all.extend(server_changes(was, server)),
            None => all.push(Change::Added { server: server.name.clone() }),
        }
    }
    let removed = before.servers.iter().filter(|was| server_by_name(after, &was.name).is_none());
    all.extend(removed.map(|was| Change::Removed { server: was.name.clone() }));
    let (was, is) = (before.leader(), after.leader());
    if was != is {
        all.push(Change::Leader { now: is.map(str::to_owned), before: was.map(str::to_owned) });
    }
    all.extend(controller_changes(before, after));
    all.extend(condition_changes(before, after));
    if before.phase != after.phase {
        all.push(Change::Phase(after.phase));
    }
    all
}

fn server_by_name<'a>(status: &'a Status, name: &str) -> Option<&'a Server> {
    status.servers.iter().find(|server| server.name == name)
}

/// Returns the state of a server in one word.
pub fn state(server: &Server) -> &'static str {
    match (server.initialized, server.sealed) {
        (Some(false), Some(_)) => "uninitialised",
        (_, Some(true)) => "sealed",
        (None, _) | (_, None) if server.damaged => "damaged",
        (None, _) | (_, None) => "unreachable",
        (_, Some(false)) => "unsealed",
    }
}

/// Returns whether this server is the leader.
pub fn leads(server: &Server) -> bool {
    server.role == Role::Leader
}

fn server_changes(before: &Server, after: &Server) -> Vec<Change> {
    let mut all = Vec::new();
    let server = || after.name.clone();
    if let Some(end) = after.last_end.as_ref().filter(|end| before.last_end.as_ref() != Some(end)) {
        all.push(Change::Ended { server: server(), reason: end.reason.clone() });
    }
    let (was, is) = (state(before), state(after));
    if was != is {
        all.push(Change::State { server: server(), now: is, before: was });
    }
    // The version and vote of an unresponsive server are unknown, which is not a change.
    if let Some(now) = news(before.version.as_ref(), after.version.as_ref()) {
        all.push(Change::Version { server: server(), now: now.clone() });
    }
    if let Some(&votes) = news(before.voter.as_ref(), after.voter.as_ref()) {
        all.push(Change::Vote { server: server(), votes });
    }
    let serial = |server: &Server| server.certificate.as_ref().map(|it| it.serial.clone());
    if news(serial(before).as_ref(), serial(after).as_ref()).is_some() {
        all.push(Change::Certificate { server: server() });
    }
    all
}

/// Returns the new value if both values are known and differ.
fn news<'a, T: PartialEq>(before: Option<&T>, after: Option<&'a T>) -> Option<&'a T> {
    after.filter(|after| before.is_some_and(|before| before != *after))
}

fn controller_changes(before: &Status, after: &Status) -> Vec<Change> {
    let changed = after.controllers.iter().filter(|controller| {
        let was = before.controllers.iter().find(|was| was.name == controller.name);
        // These two fail while the cluster is ready, so no other change would show their errors.
        let is_public =
            [&NAMES, &PUBLIC_CERTIFICATE].iter().any(|it| it.reported_as == controller.name);
        was.is_some_and(|was| {
            was.ready != controller.ready || is_public && was.last_error != controller.last_error
        })
    });
    changed
        .map(|controller| {
            let error = || controller.last_error.clone().unwrap_or_else(|| "not ready".to_owned());
            Change::Controller {
                name: controller.name.clone(),
                error: (!controller.ready).then(error),
            }
        })
        .collect()
}

/// Returns the changed conditions, except `Ready`, which the phase covers.
fn condition_changes(before: &Status, after: &Status) -> Vec<Change> {
    let find = |status: &Status, kind: &str| {
        status.conditions.iter().find(|it| it.kind == kind).map(|it| it.status == "True")
    };
    let mut kinds: Vec<&str> = after.conditions.iter().map(|it| it.kind.as_str()).collect();
    let vanished = before.conditions.iter().map(|it| it.kind.as_str());
    kinds.extend(vanished.filter(|kind| find(after, kind).is_none()));
    kinds
        .into_iter()
        .filter(|kind| {
            *kind != ConditionType::Ready.name() && find(before, kind) != find(after, kind)
        })
        .map(|kind| Change::Condition {
            kind: kind.to_owned(),
            holds: find(after, kind).unwrap_or(false),
        })
        .collect()
}
