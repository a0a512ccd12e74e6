//! Derives the risks of a plan from its steps, so that no summary can contradict them.

use serde::{Deserialize, Serialize};
use vaultyard_plan::rollback_class::RollbackClass;
use vaultyard_settings::{Action, Change};

use super::{Impact, Plan, Restart, safeguards};

/// The fields that are harmless, or whose effect the access changes show.
const HARMLESS: [&str; 3] = ["description", "policies", "token_policies"];

/// A consequence that an approver must not miss.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Risk {
    /// The category.
    pub kind: RiskKind,
    /// What is affected, and how.
    pub message: String,
}

/// The categories of risks, in the order in which they are shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum RiskKind {
    /// Secrets, credentials or snapshots are deleted or changed for good.
    Data,
    /// A principal can do more.
    Access,
    /// A rule or a check that protects the environment may be weaker.
    Safeguard,
    /// Requests fail or wait.
    Downtime,
}

impl RiskKind {
    /// Returns the heading of these risks.
    pub fn heading(self) -> &'static str {
        match self {
            Self::Data => "Data deleted or changed for good",
            Self::Access => "Access gained",
            Self::Safeguard => "Safeguards weakened",
            Self::Downtime => "Downtime",
        }
    }

    pub(super) fn risk(self, message: impl Into<String>) -> Risk {
        Risk { kind: self, message: message.into() }
    }
}

pub(super) fn of(plan: &Plan) -> Vec<Risk> {
    let mut risks = plan.review.risks.clone();
    risks.extend(losses(plan).map(|it| RiskKind::Data.risk(it)));
    risks.extend(plan.settings.iter().flat_map(|it| &it.changes).filter_map(unjudged));
    risks.extend(plan.settings.iter().flat_map(|it| &it.changes).filter_map(longer_life));
    let access = plan.settings.iter().flat_map(|it| it.access.iter().chain(&it.token_gains));
    risks.extend(access.filter(|it| it.widens()).map(|it| RiskKind::Access.risk(it.to_string())));
    risks.extend(
        safeguards::weakened(&plan.changes).into_iter().map(|it| RiskKind::Safeguard.risk(it)),
    );
    risks.extend(plan.impact.and_then(downtime).map(|it| RiskKind::Downtime.risk(it)));
    risks.sort_by_key(|it| it.kind);
    risks
}

/// Returns the risk of a change that no policy shows. Each backend has its own fields, so every field counts that is not
/// known to be harmless.
fn unjudged(Change { path, action, fields, irreversible, .. }: &Change) -> Option<Risk> {
    let is_system = path.split('/').any(|it| it == "sys");
    let has = |parts: &[&str]| path.split('/').any(|it| parts.contains(&it));
    let is_harmless =
        |name: &&str| is_lifetime(name) || name.starts_with("member_") || HARMLESS.contains(name);
    let names =
        Vec::from_iter(fields.iter().map(|it| it.name.as_str()).filter(|it| !is_harmless(it)))
            .join(", ");
    let (kind, effect) = match action {
        Action::Delete if irreversible.is_some() || has(&["acl"]) => return None,
        Action::Delete if has(&["mfa", "crls"]) => {
            (RiskKind::Access, "no longer restricts logins".to_owned())
        }
        Action::Delete if is_system || has(&["config"]) => {
            (RiskKind::Safeguard, "is removed".to_owned())
        }
        _ if names.is_empty() || path.contains("sys/policies/acl/") => return None,
        Action::Update if !is_system && has(&["auth", "identity"]) => {
            (RiskKind::Access, format!("may admit other clients: {names}"))
        }
        Action::Create if has(&["auth"]) && has(&["config"]) => {
            (RiskKind::Access, "decides who can log in".to_owned())
        }
        Action::Update if !is_system && has(&["role", "roles"]) => {
            (RiskKind::Access, format!("may issue other credentials: {names}"))
        }
        Action::Create if has(&["quotas"]) && is_system => {
            (RiskKind::Downtime, "may reject requests".to_owned())
        }
        Action::Create if has(&["role", "roles"]) && !has(&["auth", "sys"]) => {
            (RiskKind::Access, "issues credentials to anyone whose policy matches it".to_owned())
        }
        Action::Create if !has(&["config"]) && !names.contains("audit_non_hmac") => return None,
        _ => (RiskKind::Safeguard, format!("changes {names}")),
    };
    Some(kind.risk(format!("{path} {effect}")))
}

fn is_lifetime(field: &str) -> bool {
    field.ends_with("ttl") || field == "token_period"
}

fn longer_life(Change { path, action, fields, .. }: &Change) -> Option<Risk> {
    let raised = fields.iter().filter(|it| is_lifetime(&it.name) && !it.is_lowered());
    let names = Vec::from_iter(raised.map(|it| it.name.as_str())).join(", ");
    (*action == Action::Update && !names.is_empty()).then(|| {
        RiskKind::Access.risk(format!("{path} may issue credentials that last longer: {names}"))
    })
}

fn losses(plan: &Plan) -> impl Iterator<Item = String> {
    let describe = |it: &Change| match (&it.irreversible, it.action) {
        (Some(effect), Action::Run) => Some(format!("{}: {effect}, and cannot be undone", it.path)),
        (effect, _) => Some(format!("{}: {}", it.path, effect.as_ref()?)),
    };
    let snapshots = plan
        .impact
        .filter(|it| it.deletes_snapshots)
        .map(|_| "the snapshots beyond the new spec.snapshots.retain".to_owned());
    plan.settings.iter().flat_map(|it| &it.changes).filter_map(describe).chain(snapshots)
}

fn downtime(Impact { restart, servers: (before, _), .. }: Impact) -> Option<&'static str> {
    match restart {
        Restart::Full => Some("the whole cluster restarts, and requests fail meanwhile"),
        Restart::Rolling | Restart::Possible if before == 1 => {
            Some("requests wait while the only server restarts")
        }
        _ => None,
    }
}

/// Describes the rollback of the servers and of the settings.
pub(super) fn rollback(class: &RollbackClass, plan: &Plan) -> String {
    let restarts = plan.impact.is_some_and(|it| it.restart == Restart::Full);
    let mut changes = plan.settings.iter().flat_map(|it| &it.changes);
    let adds_logins = changes.any(|it| it.action == Action::Create && it.path.contains("auth/"));
    match (class.is_safe(), losses(plan).next()) {
        (true, Some(_)) => "it does not bring back what is deleted or changed for good".to_owned(),
        (true, None) if restarts => "the whole cluster restarts again".to_owned(),
        (true, None) if adds_logins => {
            "it deletes the new roles and users, with their credentials".to_owned()
        }
        _ => class.to_string(),
    }
}
