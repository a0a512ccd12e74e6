//! Removes secrets from a plan, which appears in job logs and pull requests. Unlike a support bundle, it keeps other
//! free-form values, because an approver must see them.

use serde_json::{Value, json};
use vaultyard_runtime::redact::{REDACTED, Redactor, names_a_secret};
use vaultyard_settings::FieldChange;

use super::Plan;

/// A shorter secret would be removed from too many unrelated places.
const SHORTEST_REPEATED: usize = 6;

/// Redacts the changed fields, and the other parts of the plan that repeat a secret of these documents.
pub(super) fn redact(plan: &mut Plan, documents: [&Value; 2]) {
    let mut secrets = Vec::new();
    for document in documents {
        for_each_text("", &mut document.clone(), &mut |path, text| {
            let redacted = redacted(path, text);
            secrets.extend(
                (redacted != *text && text.len() >= SHORTEST_REPEATED)
                    .then(|| (text.clone(), redacted)),
            );
        });
    }
    for change in &mut plan.changes {
        for value in change.before.iter_mut().chain(&mut change.after) {
            for_each_text(&change.path, value, &mut |path, text| *text = redacted(path, text));
        }
    }
    let fields =
        plan.settings.iter_mut().flat_map(|it| &mut it.changes).flat_map(|it| &mut it.fields);
    for FieldChange { name, before, after } in fields {
        for value in before.iter_mut().chain(after) {
            for_each_text(name, value, &mut |path, text| {
                if names_a_secret(path) && !text.contains("$(") {
                    REDACTED.clone_into(text);
                }
            });
        }
    }
    let remove = |text: &mut String| {
        secrets.iter().for_each(|(secret, redacted)| *text = text.replace(secret, redacted))
    };
    plan.steps.iter_mut().chain(&mut plan.not_compared).for_each(remove);
    let mut cluster_plan = json!(plan.cluster_plan);
    for_each_text("", &mut cluster_plan, &mut |_, text| remove(text));
    plan.cluster_plan = serde_json::from_value(cluster_plan).ok();
}

fn redacted(path: &str, text: &str) -> String {
    let (parents, name) = path.rsplit_once('.').unwrap_or(("", path));
    let is_free_form = |path: &str| {
        path.split('.').any(|it| it == "body" || Redactor::hides(it) && !names_a_secret(it))
    };
    match text.split_once("://") {
        // The path of a webhook or a collector is often its only credential.
        Some((scheme, rest))
            if ["url", "command"].contains(&name) && !text.contains(' ')
                || name.ends_with("_URL") =>
        {
            let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
            let host = authority.rsplit('@').next().unwrap_or_default();
            if host == rest { text.to_owned() } else { format!("{scheme}://{host}/{REDACTED}") }
        }
        _ if is_free_form(parents)
            && (names_a_secret(name) || name.to_lowercase().ends_with("_key")) =>
        {
            REDACTED.to_owned()
        }
        url if url.is_some() || is_free_form(path) || path.starts_with("file ") => {
            Redactor::default().text(text)
        }
        _ => text.to_owned(),
    }
}

fn for_each_text(path: &str, value: &mut Value, visit: &mut impl FnMut(&str, &mut String)) {
    match value {
        Value::String(text) => visit(path, text),
        Value::Array(items) => {
            let mut follows_flag = false;
            for item in items {
                let path = if follows_flag { &format!("{path}.password") } else { path };
                follows_flag = item.as_str().is_some_and(|it| {
                    ["-u", "--user"].contains(&it)
                        || it.starts_with('-') && !it.contains('=') && names_a_secret(it)
                });
                for_each_text(path, item, visit);
            }
        }
        Value::Object(fields) => {
            // A container's variable is `{name: NAME, value: VALUE}`.
            let variable = fields.get("name").and_then(Value::as_str).map(str::to_owned);
            for (name, value) in fields {
                let name = variable.as_ref().filter(|_| name == "value").unwrap_or(name);
                for_each_text(&format!("{path}.{name}"), value, visit);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use vaultyard_delivery::difference::differences;

    use super::*;

    #[test]
    fn secrets_are_removed_from_every_part_and_other_values_stay() {
        let after = json!({
            "pipeline": {"notifications": {"url": "https://hooks.example.com/T0/hunter2"}},
            "verification": {"checks": {"a": {"request": {"body": {"password": "hunter3"}}}, "b": {"command": ["curl", "--password", "hunter7", "https://chat/hunter8"]}}},
            "spec": {"servers": {
                "configuration": {"log_level": "debug"},
                "environment": {"API_TOKEN": "hunter4", "HTTPS_PROXY": "http://ann:hunter5@proxy:3128"},
                "sidecar": {"env": [{"name": "DB_PASSWORD", "value": "hunter6"}]},
            }},
        });
        let mut plan = Plan {
            changes: differences(&json!({}), &after),
            steps: Some(after.to_string()),
            ..Plan::default()
        };
        redact(&mut plan, [&json!({}), &after]);
        let text = json!(plan).to_string();
        assert!(
            !text.contains("hunter")
                && text.contains("debug")
                && text.contains("hooks.example.com"),
            "{text}"
        );
    }
}
