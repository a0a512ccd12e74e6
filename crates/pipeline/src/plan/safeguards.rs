//! Finds the changes that may weaken a safeguard. A change counts unless it is known to be harmless.

use std::collections::BTreeSet;

use serde_json::Value;
use vaultyard_delivery::difference::{Difference, inline};
use vaultyard_model::duration::parse_with_days;

/// The paths below which the fields are safeguards.
const SAFEGUARDS: [&str; 27] = [
    "approvals.",
    "signers",
    "verification",
    "file ",
    "settings.",
    "pipeline.environments.",
    "pipeline.signing",
    "pipeline.store",
    "pipeline.notifications",
    "spec.audit",
    "spec.images.policy",
    "spec.snapshots.store",
    "spec.snapshots.interval",
    "spec.snapshots.restoreTest",
    "spec.ingress",
    "spec.servers.configuration",
    "spec.servers.environment",
    "spec.kubernetes.egress",
    "spec.keys",
    "spec.seal",
    "spec.certificates",
    "spec.dns",
    "spec.servers.plugins",
    "spec.servers.binary",
    "spec.servers.serviceAccount",
    "spec.servers.extra",
    "spec.monitoring",
];

/// Describes the changes that may weaken a safeguard.
pub(super) fn weakened(changes: &[Difference]) -> Vec<String> {
    // A check or an environment that is added or removed counts once.
    let named = Vec::from_iter(
        changes.iter().filter(|it| it.before.is_none() || it.after.is_none()).filter_map(|it| {
            let name = inline(it.before.as_ref().or(it.after.as_ref())?);
            Some((
                it.path.strip_suffix(".name").filter(|entry| entry.ends_with(&name))?,
                it.after.is_none(),
            ))
        }),
    );
    let is_in_named = |path: &str| {
        named
            .iter()
            .any(|(entry, _)| path.strip_prefix(entry).is_some_and(|it| it.starts_with('.')))
    };
    let is_first = changes.iter().any(|it| it.path == "metadata.name" && it.before.is_none());
    let is_safeguard = |path: &str| !is_first && SAFEGUARDS.iter().any(|it| path.starts_with(it));
    let removed = named.iter().filter(|(entry, is_removed)| *is_removed && is_safeguard(entry));
    let others = changes.iter().filter(|it| is_safeguard(&it.path) && !is_in_named(&it.path));
    others
        .flat_map(describe)
        .chain(removed.map(|(entry, _)| format!("{entry} is removed")))
        .collect()
}

fn describe(Difference { path, before, after }: &Difference) -> Vec<String> {
    let text = |value: &Option<Value>| value.as_ref().map(inline).unwrap_or_default();
    let duration = |value| parse_with_days(&text(value)).ok().filter(|it| !it.is_zero());
    let number = |value: &Option<Value>| value.as_ref().and_then(Value::as_u64).unwrap_or(1);
    let only_in = |one: &Option<Value>, other: &Option<Value>, verb: &str| {
        let [one, other] = [one, other].map(|it| {
            BTreeSet::from_iter(it.iter().filter_map(Value::as_array).flatten().map(inline))
        });
        one.difference(&other)
            .filter(|it| !it.is_empty() && !it.starts_with('#'))
            .map(|it| format!("{path} {verb}: {it}"))
            .collect()
    };
    let is_weaker = match path.rsplit('.').next().unwrap_or(path) {
        _ if path.starts_with("verification") => true,
        _ if path.starts_with("file ") => {
            before.is_some() && after.is_some() && !path.starts_with("file /")
        }
        "required" if path.starts_with("approvals") && after.is_none() => {
            return vec!["releases no longer need approvals".to_owned()];
        }
        "approvers" if after.is_none() && path.starts_with("approvals") => false,
        "required" => number(after) < number(before),
        "approvers" | "signers" | "windows"
            if before.is_some() && after.is_some() && text(after) != "[]" =>
        {
            return only_in(after, before, "gains");
        }
        "allowed" | "open" | "vex" => return only_in(after, before, "gains"),
        "access" | "after" | "freezes" => return only_in(before, after, "loses"),
        "soak" => duration(after) < duration(before),
        "validFor" => duration(before).zip(duration(after)).is_none_or(|(old, new)| new > old),
        "stdout" => text(before) == "true",
        "protected" | "promotion" | "drift" | "undeclaredAccess" => {
            ["true", "manual", "enforce", "fail"].contains(&text(before).as_str())
        }
        "withoutRehearsal" => before.is_none(),
        "log_level" => false,
        "overlay" | "renamedFrom" | "replacesCluster" | "timeLimit" | "context" | "namespace"
            if path.starts_with("pipeline.environments.") =>
        {
            false
        }
        // The defaults of a cluster's document are strict.
        _ => before.is_some() || path.starts_with("spec.") && text(after) != "{}",
    };
    let verb = if after.is_none() { "is removed" } else { "changes" };
    Vec::from_iter(is_weaker.then(|| format!("{path} {verb}")))
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vaultyard_delivery::difference::differences;

    use super::*;

    #[test]
    fn each_safeguard_is_weakened_in_one_direction_only() {
        let production = |mut fields: Value| {
            fields["name"] = "production".into();
            json!({"pipeline": {"environments": {"production": fields}}})
        };
        let gates = [
            (json!({"soak": "2d"}), json!({"soak": "3h"})),
            (json!({"protected": true}), json!({"protected": false})),
            (json!({"promotion": "manual"}), json!({})),
            (json!({"after": ["a", "b"]}), json!({"after": ["a"]})),
            (json!({"windows": [{"days": ["monday"]}]}), json!({})),
            (json!({}), json!({"withoutRehearsal": "slow"})),
        ];
        let others = [
            (json!({"approvals": {"required": 2}}), json!({"approvals": {"required": 1}})),
            (json!({"approvals": {"required": 1, "approvers": ["bob"]}}), json!({})),
            (json!({"signers": ["ci"]}), json!({"signers": ["ci", "# a comment", "ann"]})),
            (json!({"verification": {"checks": {"a": {"name": "a", "retries": 1}}}}), json!({})),
            (json!({"settings": {"drift": "enforce"}}), json!({"settings": {"drift": "report"}})),
            (json!({"settings": {"access": ["a test"]}}), json!({"settings": {"access": []}})),
            (json!({"spec": {"audit": {"stdout": true}}}), json!({})),
        ];
        for (strict, lax) in gates
            .map(|(strict, lax)| (production(strict), production(lax)))
            .into_iter()
            .chain(others)
        {
            assert_eq!(weakened(&differences(&strict, &lax)).len(), 1, "{lax}");
            assert_eq!(weakened(&differences(&lax, &strict)), [""; 0], "{strict}");
        }
    }
}
