//! Decides the next step of the access setup. Performs no I/O.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::Memory;
use super::step::Step;
use crate::record::Generation;

/// The inputs of a decision. Facts that have not been observed yet are `None`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessFacts {
    /// The progress of this process.
    pub memory: Memory,
    /// The generation of the stored keys.
    pub keys: Generation,
    /// Whether an audit device is to be enabled.
    pub audit: bool,
    /// Whether the servers use raft storage.
    pub raft: bool,
    /// Whether to mount `secret/`.
    pub secret_mount: bool,
    /// The fingerprint of the desired service account setup. `None` if service accounts do not log in.
    pub service_accounts: Option<String>,
    /// The fingerprint of the client CAs.
    pub client_authorities: String,
    /// The marker in the cluster.
    pub marker: Option<Marker>,
    /// The state of the initial root token.
    pub root: Option<Root>,
}

/// The record in the cluster that access has been set up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Marker {
    /// There is no marker, or the login needed to read it does not work yet.
    Absent,
    /// Setup was completed for a generation.
    Present {
        /// The intent ID of the generation whose root token was revoked.
        intent: String,
        /// When the revocation was verified.
        at: Timestamp,
        /// The fingerprint of the service account setup.
        service_accounts: Option<String>,
        /// The fingerprint of the CAs in the roles. Older versions of Vaultyard did not record it.
        client_authorities: Option<String>,
    },
    /// The marker cannot be read.
    Unknown(String),
}

const INTENT: &str = "generation";
const AT: &str = "root_gone_since";
const SERVICE_ACCOUNTS: &str = "service_accounts";
const CLIENT_AUTHORITIES: &str = "client_authorities";

impl Marker {
    /// Returns the fields to store in the cluster.
    pub fn fields(
        keys: &Generation,
        at: Timestamp,
        service_accounts: Option<String>,
        client_authorities: String,
    ) -> BTreeMap<String, String> {
        let fields = [
            (INTENT, keys.intent.to_string()),
            (AT, at.to_string()),
            (CLIENT_AUTHORITIES, client_authorities),
        ];
        let service_accounts = service_accounts.map(|print| (SERVICE_ACCOUNTS, print));
        let fields = fields.into_iter().chain(service_accounts);
        fields.map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// Returns whether setup was completed with these keys, which shows that they can generate a root token.
    pub fn is_of(&self, keys: &Generation) -> bool {
        matches!(self, Self::Present { intent, .. } if intent == keys.intent.as_str())
    }

    /// Parses the stored fields. An incomplete marker counts as absent, so setup runs again.
    pub fn from_fields(fields: &BTreeMap<String, String>) -> Self {
        let at = fields.get(AT).and_then(|text| text.parse().ok());
        match (fields.get(INTENT), at) {
            (Some(intent), Some(at)) => {
                let [service_accounts, client_authorities] =
                    [SERVICE_ACCOUNTS, CLIENT_AUTHORITIES].map(|name| fields.get(name).cloned());
                Self::Present { intent: intent.clone(), at, service_accounts, client_authorities }
            }
            _ => Self::Absent,
        }
    }
}

/// The state of the initial root token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Root {
    /// The server accepts it.
    Lives,
    /// The server refuses it.
    Gone,
    /// The lookup failed.
    Unknown(String),
}

/// The next action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// Observe this and decide again.
    Look(Look),
    /// Execute this step.
    Do(Step),
    /// Setup is blocked.
    Hold(Reason),
    /// The root token was revoked at this time, but part of the setup is out of date. Record that and decide again.
    MakeUp(Timestamp),
    /// Setup has been complete since this time.
    Established(Timestamp),
}

/// A fact that has not been observed yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Look {
    /// The marker in the cluster.
    Marker,
    /// The state of the initial root token.
    Root,
}

/// Why setup is blocked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    /// The state of the setup cannot be read.
    #[error("cannot check whether auth methods are set up: the leader {0}")]
    Unknown(String),
    /// A step failed and will be retried.
    #[error("{step}: {why}")]
    Failed {
        /// The step that failed.
        step: Step,
        /// The underlying error.
        why: String,
    },
}

/// Returns the next step, or the reason that setup is blocked.
pub fn decide(seen: &AccessFacts) -> Decision {
    if let Some(at) = seen.memory.established {
        return Decision::Established(at);
    }
    // In a marked cluster, only the parts that can change are applied again.
    if seen.memory.marked.is_some() {
        return Decision::Do(next(seen, Step::follows_a_mark));
    }
    // The marker is read only before the first step.
    if seen.memory.done.is_empty() {
        match &seen.marker {
            None => return Decision::Look(Look::Marker),
            Some(Marker::Unknown(why)) => return Decision::Hold(Reason::Unknown(why.clone())),
            Some(Marker::Present { intent, at, service_accounts, client_authorities })
                if intent == seen.keys.intent.as_str() =>
            {
                let wanted = &seen.service_accounts;
                let roles = client_authorities.as_ref() == Some(&seen.client_authorities);
                return if roles && (wanted.is_none() || wanted == service_accounts) {
                    Decision::Established(*at)
                } else {
                    Decision::MakeUp(*at)
                };
            }
            Some(Marker::Present { .. } | Marker::Absent) => {}
        }
    }
    let next = next(seen, |_| true);
    if !next.needs_root() {
        return Decision::Do(next);
    }
    match &seen.root {
        None => Decision::Look(Look::Root),
        Some(Root::Unknown(why)) => Decision::Hold(Reason::Unknown(why.clone())),
        // The token may have been revoked externally before verification, so repeat the checks that do not need it.
        Some(Root::Gone) => Decision::Do(self::next(seen, |step| !step.needs_root())),
        Some(Root::Lives) => Decision::Do(next),
    }
}

/// Returns the first pending step that `among` selects.
fn next(seen: &AccessFacts, among: impl Fn(Step) -> bool) -> Step {
    let wanted = |step: &Step| match step {
        Step::EnableAudit => seen.audit,
        Step::SetAutopilot => seen.raft,
        Step::MountSecret => seen.secret_mount,
        // In an unmarked cluster, `WriteRoles` has just written them.
        Step::RenewRoles => seen.memory.marked.is_some(),
        Step::AllowServiceAccounts => seen.service_accounts.is_some(),
        _ => true,
    };
    let open = |step: &Step| among(*step) && !seen.memory.done.contains(step);
    // If no step is pending, write the marker again.
    Step::ALL.into_iter().filter(wanted).find(open).unwrap_or(Step::Mark)
}

#[cfg(test)]
mod tests {
    use vaultyard_testkit::fixed::SeededRandom;

    use super::*;
    use crate::record::IntentId;

    fn seen() -> AccessFacts {
        let intent = IntentId::random(&SeededRandom::new(1)).unwrap();
        AccessFacts {
            memory: Memory::default(),
            keys: Generation { attempt: 1, intent },
            audit: true,
            raft: true,
            secret_mount: true,
            service_accounts: Some("new".to_owned()),
            client_authorities: "ours".to_owned(),
            marker: Some(Marker::Absent),
            root: Some(Root::Lives),
        }
    }

    #[test]
    fn a_new_cluster_goes_through_all_steps_in_order() {
        let mut seen = seen();
        for step in Step::ALL.into_iter().filter(|step| *step != Step::RenewRoles) {
            assert_eq!(decide(&seen), Decision::Do(step));
            seen.memory.done.insert(step);
            if step == Step::RevokeRoot {
                seen.root = Some(Root::Gone);
            }
        }
    }

    #[test]
    fn root_is_revoked_only_after_both_logins_are_verified() {
        for proof in [Step::VerifyLogins, Step::VerifyRollbackPath] {
            let mut seen = seen();
            seen.memory.done =
                Step::ALL.into_iter().filter(|step| *step < Step::RevokeRoot).collect();
            assert_eq!(decide(&seen), Decision::Do(Step::RevokeRoot));
            seen.memory.done.remove(&proof);
            assert_eq!(decide(&seen), Decision::Do(proof));
        }
    }

    #[test]
    fn without_root_or_a_marker_both_logins_are_verified_before_marking() {
        let mut seen = AccessFacts { root: Some(Root::Gone), ..seen() };
        let rest = [
            Step::VerifyLogins,
            Step::VerifyRollbackPath,
            Step::Sweep,
            Step::AllowServiceAccounts,
            Step::Mark,
        ];
        for step in rest {
            assert_eq!(decide(&seen), Decision::Do(step));
            seen.memory.done.insert(step);
        }
    }

    #[test]
    fn only_the_marker_for_these_keys_completes_the_setup() {
        let at = Timestamp::from_second(5).unwrap();
        let mut seen = seen();
        let fields =
            Marker::fields(&seen.keys, at, seen.service_accounts.clone(), "ours".to_owned());
        seen.marker = Some(Marker::from_fields(&fields));
        assert_eq!(decide(&seen), Decision::Established(at));
        let intent = "other".to_owned();
        let service_accounts = seen.service_accounts.clone();
        let client_authorities = Some("ours".to_owned());
        seen.marker = Some(Marker::Present { intent, at, service_accounts, client_authorities });
        assert_eq!(decide(&seen), Decision::Do(Step::ALL[0]));
    }

    #[test]
    fn a_marked_cluster_gets_only_its_missing_setup() {
        let at = Timestamp::from_second(5).unwrap();
        let new = Some("new".to_owned());
        let cases = [(None, "ours"), (Some("old".to_owned()), "ours"), (new, "others")];
        for (accounts, authorities) in cases {
            let mut seen = seen();
            let fields = Marker::fields(&seen.keys, at, accounts, authorities.to_owned());
            seen.marker = Some(Marker::from_fields(&fields));
            assert_eq!(decide(&seen), Decision::MakeUp(at));
            seen.memory.marked = Some(at);
            for step in [Step::RenewRoles, Step::AllowServiceAccounts, Step::Mark] {
                assert_eq!(decide(&seen), Decision::Do(step));
                seen.memory.done.insert(step);
            }
        }
    }

    #[test]
    fn service_account_setup_is_skipped_when_their_login_is_disabled() {
        let at = Timestamp::from_second(5).unwrap();
        let mut seen = AccessFacts { service_accounts: None, ..seen() };
        let others = [Step::RenewRoles, Step::AllowServiceAccounts];
        let steps = Step::ALL.into_iter().filter(|step| !others.contains(step));
        for step in steps {
            assert_eq!(decide(&seen), Decision::Do(step));
            seen.memory.done.insert(step);
        }
        seen.memory.done.clear();
        for marked in [None, Some("old".to_owned())] {
            let fields = Marker::fields(&seen.keys, at, marked, "ours".to_owned());
            seen.marker = Some(Marker::from_fields(&fields));
            assert_eq!(decide(&seen), Decision::Established(at));
        }
    }
}
