//! Formats the plan of a release for an approver.

use serde_json::Value;
use similar::TextDiff;
use vaultyard_delivery::difference::{Difference, in_lines, inline};
use vaultyard_pipeline::{Plan, RiskKind, Vulnerabilities};
use vaultyard_runtime::shell::printable;

/// The maximum length of an inline value, in characters. Longer values appear as a diff.
const MAX_INLINE: usize = 80;
/// The number of access gains among the risks.
const MAX_GAINS: usize = 10;

/// Formats the plan of a release for one environment. It is empty if the environment does not change.
pub(super) fn shown(environment: &str, plan: &Plan) -> String {
    if *plan == Plan::default() {
        return String::new();
    }
    let mut lines: Vec<_> = plan.changes.iter().flat_map(change).collect();
    lines.extend(
        (lines.is_empty() && plan.settings.is_none() && plan.rollback.is_some())
            .then(|| "nothing".to_owned()),
    );
    lines.extend((!lines.is_empty()).then(String::new));
    lines.splice(..0, risks(plan));
    let settings = plan.settings.as_ref().map(ToString::to_string);
    for text in settings.iter().chain(&plan.steps) {
        lines.extend(text.lines().chain([""]).map(str::to_owned));
    }
    let review = &plan.review;
    lines.extend(review.notes.iter().map(|note| format!("Note: this release {note}")));
    let uncommitted = if review.uncommitted { ", with uncommitted changes" } else { "" };
    lines.extend(review.commit.iter().map(|id| format!("Commit: {id:.12}{uncommitted}")));
    if !review.authors.is_empty() {
        lines.push(format!("Authors: {}", review.authors.join(", ")));
    }
    if review.authors_incomplete {
        lines.push(
            "Warning: the Git history was too shallow, unreadable or in a submodule, so there may be more authors; deliver from a full \
             clone (fetch-depth: 0, GIT_DEPTH: 0)"
                .to_owned(),
        );
    }
    if let Some(Vulnerabilities { fixed, brought, unknown, refused }) = &plan.vulnerabilities {
        for (word, all) in [("fixed", fixed), ("introduced", brought)] {
            match (all.is_empty(), unknown) {
                (true, Some(_)) => {}
                (true, None) => lines.push(format!("Vulnerabilities {word}: none")),
                (false, _) => lines.push(format!("Vulnerabilities {word}: {}", all.join(", "))),
            }
        }
        lines.extend(unknown.iter().map(|why| format!("Vulnerabilities not checked: {why}")));
        lines.extend(refused.iter().map(|why| format!("Current policy: {why}")));
    }
    lines.extend(plan.verdicts.iter().map(|verdict| format!("Verdict: {verdict}")));
    let rollback = plan.rollback_class.as_ref().zip(plan.rollback.as_ref());
    lines.extend(rollback.map(|(class, rollback)| format!("Rollback ({class}): {rollback}")));
    lines.extend(plan.plan_digest.iter().map(|it| format!("Saved plan: {}", it.short())));
    let indented =
        lines.iter().map(|line| format!("  {}", printable(line)).trim_end().to_owned() + "\n");
    format!("\n{environment} changes:\n{}", indented.collect::<String>())
}

fn risks(plan: &Plan) -> Vec<String> {
    let mut lines = vec![
        match (plan.risks.is_empty(), plan.not_compared.is_empty()) {
            (true, true) => "Risks: none",
            (true, false) => "Risks: none known",
            (false, _) => "Risks:",
        }
        .to_owned(),
    ];
    for group in plan.risks.chunk_by(|one, other| one.kind == other.kind) {
        // The sections on settings and access repeat these.
        let shown = if group[0].kind == RiskKind::Access { MAX_GAINS } else { group.len() };
        lines.push(format!("  {}:", group[0].kind.heading()));
        lines.extend(group.iter().take(shown).map(|it| format!("    {}", it.message)));
        lines.extend(
            (group.len() > shown)
                .then(|| format!("    and {} more, listed below", group.len() - shown)),
        );
    }
    lines.extend(
        plan.not_compared
            .iter()
            .map(|it| format!("Warning: the plan may be incomplete: {}", it.replace('\n', " "))),
    );
    lines.push(String::new());
    lines
}

/// Formats a changed field as one line, or as a diff if a value is long.
fn change(Difference { path, before, after }: &Difference) -> Vec<String> {
    let inline = |value: &Option<Value>| value.as_ref().map_or("nothing".to_owned(), inline);
    let (old, new) = (inline(before), inline(after));
    if [&old, &new].iter().all(|it| it.chars().count() <= MAX_INLINE && !it.contains('\n')) {
        return vec![format!("{path}: {old} → {new}")];
    }
    let [old, new] = [before, after].map(|it| it.as_ref().map(in_lines).unwrap_or_default());
    // The time limit only makes the diff of two huge values less compact.
    let diff =
        TextDiff::configure().timeout(std::time::Duration::from_secs(1)).diff_lines(&old, &new);
    let diff = diff.unified_diff().context_radius(1).to_string();
    std::iter::once(format!("{path}:"))
        .chain(diff.lines().map(|line| format!("  {line}")))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_long_value_appears_as_a_diff_and_control_characters_are_escaped() {
        let keys = |last: &str| Some(json!(["a".repeat(60), "b".repeat(60), "c", last]));
        let (before, after) = (keys("d"), keys("\u{1b}[2K"));
        let mut plan = Plan::default();
        plan.changes = vec![Difference { path: "approvers".to_owned(), before, after }];
        assert_eq!(
            shown("production", &plan),
            "\nproduction changes:\n  Risks: none\n\n  approvers:\n    @@ -3,2 +3,2 @@\n     c\n    -d\n    +\\u{1b}[2K\n\n"
        );
    }
}
