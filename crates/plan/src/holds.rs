//! The two holds that an operator can place on a cluster, and how they appear in its status.
//!
//! A *seal* stops every server process and lets none start. Unlike `sys/seal`, that needs neither a token nor a leader,
//! and auto-unseal cannot undo it. A *pause* suspends the automation that would undo manual work.

use std::fmt;

use jiff::Timestamp;
use vaultyard_model::ServerName;
use vaultyard_model::status::{Condition, ConditionType, Phase, Remedy, Role, Status};

use crate::reconcilers::{Reports, UNSEALER};

/// The reason of the condition `Sealed` once every server is known to be sealed.
pub const ALL_SEALED: &str = "AllServers";

/// An operator's request. One that was written by hand may lack any field.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Hold {
    /// The operator's name.
    pub by: Option<String>,
    /// The time of the request.
    pub at: Option<Timestamp>,
    /// The operator's reason.
    pub reason: Option<String>,
    /// When a pause expires. A seal never does.
    pub until: Option<Timestamp>,
    /// When a seal was last requested again. An `unseal` that began earlier does not lift it.
    pub repeated_at: Option<Timestamp>,
    /// The snapshot of an `unseal --restore` that has not finished.
    pub restoring: Option<String>,
}

/// Formats the known fields, each with a leading space.
impl fmt::Display for Hold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Backticks mark the commands that Vaultyard suggests.
        let plain = |text: &String| text.replace('`', "'");
        self.by.iter().map(plain).try_for_each(|by| write!(f, " by {by}"))?;
        self.at.iter().try_for_each(|at| write!(f, " at {at:.0}"))?;
        self.until.iter().try_for_each(|until| write!(f, " until {until:.0}"))?;
        self.reason.iter().map(plain).try_for_each(|reason| write!(f, " ({reason})"))
    }
}

/// The holds of a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Holds {
    /// The seal.
    pub seal: Option<Hold>,
    /// The last pause, which may have expired.
    pub pause: Option<Hold>,
}

impl Holds {
    /// Returns the pause, unless it has expired.
    pub fn pause_at(&self, now: Timestamp) -> Option<&Hold> {
        self.pause.as_ref().filter(|pause| pause.until.is_none_or(|until| now < until))
    }

    /// Describes the seal and the command that lifts it.
    pub fn why_sealed(&self) -> Option<String> {
        let seal = self.seal.as_ref()?;
        Some(match &seal.restoring {
            None => format!("the cluster was sealed{seal}; `vaultyard unseal` unseals it"),
            Some(name) => format!(
                "the cluster was sealed{seal}, and a restore is unfinished; `vaultyard unseal --restore {name}` repeats it"
            ),
        })
    }

    /// Describes the pause and the command that lifts it.
    pub fn why_paused(&self, now: Timestamp) -> Option<String> {
        let pause = self.pause_at(now)?;
        Some(format!("automation was paused{pause}; `vaultyard resume` resumes it"))
    }

    /// Returns why no server may be replaced, restarted or wiped automatically.
    pub fn why_suspended(&self, now: Timestamp) -> Option<String> {
        self.why_sealed().or_else(|| self.why_paused(now))
    }

    /// Adds the holds to a status. `is_stopped` returns whether a server's process is known not to serve.
    ///
    /// A seal replaces the other conditions and reasons, which are its consequences and would suggest wrong remedies.
    pub fn show(
        &self,
        status: &mut Status,
        now: Timestamp,
        is_stopped: impl Fn(&ServerName) -> bool,
    ) {
        if let Some(why) = self.why_sealed() {
            show_seal(status, why, is_stopped);
        }
        let paused = |message| {
            Condition::new(ConditionType::Paused, true, "Requested", message)
                .with_remedy(Remedy::Resume)
        };
        status.conditions.extend(self.why_paused(now).map(paused));
    }
}

fn show_seal(status: &mut Status, why: String, is_stopped: impl Fn(&ServerName) -> bool) {
    let mut unconfirmed = Vec::new();
    for server in &mut status.servers {
        if is_stopped(&server.name) {
            (server.sealed, server.role) = (Some(true), Role::None);
            (server.available, server.why) = (false, vec![why.clone()]);
        } else {
            unconfirmed.push(server.name.to_string());
            server.why.insert(0, "its seal is not confirmed".to_owned());
        }
    }
    let (reason, message) = match unconfirmed.as_slice() {
        [] => (ALL_SEALED, why),
        some => {
            ("Unconfirmed", format!("{} may still be unsealed, although {why}", some.join(", ")))
        }
    };
    status.phase = Phase::Degraded;
    status.controllers.clear();
    status.conditions = vec![
        Condition::new(ConditionType::Ready, false, status.phase.as_str(), message.clone()),
        Condition::new(ConditionType::Sealed, true, reason, message.clone())
            .with_remedy(Remedy::Unseal),
    ];
    status.reason = message;
}

/// Returns the condition for the external seals that the unsealers have recently undone.
pub(crate) fn seal_undone(reports: &Reports) -> Option<Condition> {
    let undone: Vec<_> = reports.found(&UNSEALER).collect();
    (!undone.is_empty()).then(|| {
        Condition::new(
            ConditionType::SealUndone,
            true,
            "SealedExternally",
            format!(
                "{}; to keep the cluster sealed, run `vaultyard seal --reason TEXT`",
                undone.join("; ")
            ),
        )
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use vaultyard_model::Layout;
    use vaultyard_testkit::sample;

    use super::*;
    use crate::history::History;
    use crate::status::{Input, compose};

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn hold(until: Option<Timestamp>) -> Option<Hold> {
        let (by, reason) = (Some("ana".to_owned()), Some("leaked token".to_owned()));
        Some(Hold { by, at: Some(at(0)), reason, until, ..Hold::default() })
    }

    fn healthy() -> Status {
        let cluster = sample::cluster(3);
        let layout: Layout = Layout::beginning_at(&cluster, [127, 0, 0, 10].into()).unwrap();
        compose(Input {
            cluster: &cluster,
            target: "local",
            url: layout.url(),
            sites: &layout.sites(),
            seen: &sample::observed(3),
            history: &History::default(),
            stopped: false,
            blocking_error: None,
            reconcilers: &Reports::default(),
            root_token: None,
            certificates: &BTreeMap::new(),
            key_beside_data: false,
            unreachable: None,
            proxy: None,
        })
    }

    #[test]
    fn a_seal_is_confirmed_only_once_every_server_has_stopped() {
        let holds = Holds { seal: hold(None), pause: None };
        let why = "the cluster was sealed by ana at 1970-01-01T00:00:00Z (leaked token); \
                   `vaultyard unseal` unseals it";
        let mut status = healthy();
        holds.show(&mut status, at(1), |server| server.ordinal() != 1);
        assert_eq!(status.reason, format!("vault-1 may still be unsealed, although {why}"));
        let sealed: Vec<_> = status.servers.iter().map(|server| server.sealed).collect();
        assert_eq!(sealed, [Some(true), Some(false), Some(true)]);
        assert_eq!(status.conditions[1].reason, "Unconfirmed");

        let mut status = healthy();
        holds.show(&mut status, at(1), |_| true);
        assert_eq!((status.phase, status.reason.as_str()), (Phase::Degraded, why));
        assert_eq!(status.conditions[1].reason, ALL_SEALED);
    }

    #[test]
    fn a_pause_only_adds_a_condition_until_it_expires() {
        let holds = Holds { seal: None, pause: hold(Some(at(60))) };
        let mut status = healthy();
        holds.show(&mut status, at(60), |_| false);
        assert_eq!(status, healthy());
        holds.show(&mut status, at(59), |_| false);
        let paused = status.conditions.pop().unwrap();
        assert!(
            paused.kind == ConditionType::Paused
                && paused.message.contains("until 1970-01-01T00:01:00Z")
        );
        assert_eq!(status, healthy());
    }
}
