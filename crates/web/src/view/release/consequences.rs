//! The consequences at the top of a plan. They are derived from its risks and steps.

use vaultyard_pipeline::{EnvironmentRecord, Impact, Plan, Restart, RiskKind};
use vaultyard_plan::proposal::Expected;
use vaultyard_settings::access::AccessChange;

use crate::view::Context;
use crate::view::parts::{Tile, Tone, count};

/// Returns no tiles if the release does not change the environment.
pub(super) fn tiles(context: &Context<'_>, record: &EnvironmentRecord, plan: &Plan) -> Vec<Tile> {
    if *plan == Plan::default() {
        return Vec::new();
    }
    vec![
        risk_tile(plan, RiskKind::Data, "Data", "no secret, credential or snapshot is deleted"),
        access_tile(plan),
        risk_tile(
            plan,
            RiskKind::Safeguard,
            "Safeguards",
            "no rule, check or access test is weakened",
        ),
        restart_tile(context, record, plan),
        vulnerability_tile(plan),
        rollback_tile(context, plan),
    ]
}

/// Returns the only consequence of removing an environment.
pub(super) fn removal() -> Tile {
    Tile::new("Environment", Tone::Warning.badge("Removed"), "the pipeline stops delivering to it")
}

fn risk_tile(plan: &Plan, kind: RiskKind, title: &'static str, safe: &str) -> Tile {
    match plan.risks.iter().filter(|it| it.kind == kind).count() {
        0 if kind == RiskKind::Data && !plan.not_compared.is_empty() => not_compared(title),
        0 => Tile::new(title, Tone::Good.badge("Kept"), safe),
        risks => {
            Tile::new(title, Tone::Bad.badge(count(risks, "risk")), kind.heading().to_lowercase())
        }
    }
}

fn not_compared(title: &'static str) -> Tile {
    Tile::new(
        title,
        Tone::Unknown.badge("Not compared"),
        "the releases show no risk, but the cluster may",
    )
}

fn access_tile(plan: &Plan) -> Tile {
    let changes = plan.settings.as_ref().map_or(&[][..], |it| &it.access);
    let principals = |has: fn(&AccessChange) -> bool| {
        let mut names = Vec::from_iter(changes.iter().filter(|it| has(it)).map(|it| &it.principal));
        names.dedup();
        names.len()
    };
    let gain = principals(AccessChange::widens);
    let lose = principals(|it| {
        it.loses.iter().any(|it| it != "deny")
            || it.gains.iter().any(|it| it == "deny")
            || !it.constrained.is_empty()
    });
    match (gain, lose) {
        (0, _) if plan.risks.iter().any(|it| it.kind == RiskKind::Access) => Tile::new(
            "Access",
            Tone::Warning.badge("May widen"),
            "through existing tokens, or the conditions of a role",
        ),
        (0, 0) if !plan.not_compared.is_empty() => not_compared("Access"),
        (0, 0) => Tile::new(
            "Access",
            Tone::Good.badge("Unchanged"),
            "no role, user or group gains or loses access",
        ),
        _ => Tile::new(
            "Access",
            Tone::Warning.badge(format!("{gain} gain, {lose} lose")),
            "roles, users and groups whose access changes",
        ),
    }
}

fn restart_tile(context: &Context<'_>, record: &EnvironmentRecord, plan: &Plan) -> Tile {
    let tile = |badge, detail: String| Tile::new("Restarts", badge, context.name(detail));
    let Some(Impact { restart, servers: (before, after), .. }) = plan.impact else {
        // A first release may adopt a running cluster, and restart it.
        let why = "this is not an update of an earlier release in this cluster";
        return tile(Tone::Unknown.badge("Not compared"), why.to_owned());
    };
    let scale = if before == after {
        String::new()
    } else {
        format!("; it then has {}", count(after.into(), "server"))
    };
    let order = context
        .sample(record.name.as_str())
        .and_then(|it| it.status.as_ref())
        .map(|it| it.expected(Expected::HERE));
    let order = order
        .filter(|it| it.order.len() == usize::from(before))
        .map(|it| format!(": {}", it.order()))
        .unwrap_or_default();
    let servers = count(before.into(), "server");
    match restart {
        Restart::None => tile(Tone::Good.badge("None"), format!("the servers keep running{scale}")),
        Restart::Rolling if before == 1 => {
            tile(Tone::Busy.badge(servers), format!("the proxy holds requests meanwhile{scale}"))
        }
        Restart::Rolling => {
            tile(Tone::Busy.badge(servers), format!("one at a time, the leader last{order}{scale}"))
        }
        Restart::Possible => tile(
            Tone::Unknown.badge(format!("Up to {servers}")),
            format!("one at a time, if their pods change{scale}"),
        ),
        Restart::Full => tile(
            Tone::Warning.badge("Whole cluster"),
            format!("requests fail during the restart{scale}"),
        ),
    }
}

fn vulnerability_tile(plan: &Plan) -> Tile {
    let tile = |badge, detail: &str| Tile::new("Vulnerabilities", badge, detail);
    match (&plan.vulnerabilities, plan.impact) {
        (Some(found), _) => {
            let counts = format!("{} fixed, {} new", found.fixed.len(), found.brought.len());
            match (&found.unknown, found.brought.is_empty()) {
                (Some(_), true) if found.fixed.is_empty() => tile(
                    Tone::Unknown.badge("Not checked"),
                    "the advisories or images could not be read",
                ),
                (Some(_), _) => tile(
                    Tone::Unknown.badge(counts),
                    "the check was incomplete, so there may be more",
                ),
                (None, true) => {
                    tile(Tone::Good.badge(counts), "compared with the release that it replaces")
                }
                (None, false) => {
                    tile(Tone::Warning.badge(counts), "compared with the release that it replaces")
                }
            }
        }
        (None, Some(impact)) if !impact.changes_software => {
            tile(Tone::Good.badge("Unchanged"), "the software stays the same")
        }
        (None, None) => {
            tile(Tone::Unknown.badge("Not compared"), "the cluster has no earlier release")
        }
        (None, _) => tile(
            Tone::Unknown.badge("Not compared"),
            "a delivery compares them when the release needs approval here",
        ),
    }
}

fn rollback_tile(context: &Context<'_>, plan: &Plan) -> Tile {
    let badge = match plan.rollback_class.as_deref() {
        None => {
            return Tile::new(
                "Rollback",
                Tone::Idle.badge("Not applicable"),
                "the cluster has no earlier release",
            );
        }
        Some("reload" | "restart") if plan.risks.iter().any(|it| it.kind == RiskKind::Data) => {
            Tone::Warning.badge("Partial")
        }
        Some("reload") => Tone::Good.badge("Reload"),
        Some("restart") => Tone::Good.badge("Restart"),
        Some("restore") => Tone::Warning.badge("Restore"),
        Some(_) => Tone::Bad.badge("Not possible"),
    };
    Tile::new(
        "Rollback",
        badge,
        context.text(plan.rollback.as_deref().unwrap_or_default().replace('`', "")),
    )
}
