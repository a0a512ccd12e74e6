//! The progress report that `vaultyard deliver` and `promote` print.

use std::process::ExitCode;

use serde::Serialize;
use serde_json::Value;
use vaultyard_delivery::course::{Next, Stage, Why};
use vaultyard_delivery::difference::Difference;
use vaultyard_pipeline::{Ending, Plan, Vulnerabilities};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::system;

use crate::arguments::{Common, Format};
use crate::output;
use crate::shell::SameCluster;

/// The progress of a release, in machine-readable form.
#[derive(PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    release: String,
    arrived: bool,
    failed: Vec<String>,
    environments: Vec<Row>,
}

#[derive(PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Row {
    name: String,
    done: bool,
    /// What the environment is waiting for.
    message: String,
    #[serde(flatten)]
    plan: Plan,
}

impl Row {
    fn new((stage, plan): (Stage, Plan)) -> Self {
        let message = match &stage.next {
            Next::Done => "has the release".to_owned(),
            Next::Wait(why) => why.to_string(),
            Next::Apply | Next::Verify | Next::Rehearse => "continues on the next run".to_owned(),
        };
        let name = stage.environment.to_string();
        Self { name, done: stage.next == Next::Done, message, plan }
    }
}

/// Formats the plan of a release for one environment.
pub(super) fn shown(environment: &str, plan: &Plan) -> String {
    let verdicts: String = plan.verdicts.iter().map(|it| format!("  Verdict: {it}\n")).collect();
    let (Some(class), Some(back)) = (plan.rollback_class, &plan.rollback) else {
        return if verdicts.is_empty() {
            verdicts
        } else {
            format!("\n{environment}:\n{verdicts}")
        };
    };
    let mut page = format!("\n{environment} changes:\n{}\n", fields(&plan.changes));
    if let Some(steps) = &plan.steps {
        page.extend(steps.lines().map(|line| format!("  {line}").trim_end().to_owned() + "\n"));
        page += "\n";
    }
    if let Some(Vulnerabilities { fixed, brought, unknown, refused }) = &plan.vulnerabilities {
        for (word, all) in [("fixed", fixed), ("introduced", brought)] {
            match (all.is_empty(), unknown) {
                (true, Some(_)) => {}
                (true, None) => page += &format!("  Vulnerabilities {word}: none\n"),
                (false, _) => page += &format!("  Vulnerabilities {word}: {}\n", all.join(", ")),
            }
        }
        page.extend(unknown.iter().map(|why| format!("  Vulnerabilities not checked: {why}\n")));
        page.extend(refused.iter().map(|why| format!("  Current policy: {why}\n")));
    }
    page + &format!("{verdicts}  Rollback ({class}): {back}\n")
}

/// Formats the changed fields, one per line.
fn fields(changes: &[Difference]) -> String {
    if changes.is_empty() {
        return "  nothing\n".to_owned();
    }
    let value = |value: &Option<Value>| match value {
        None => "nothing".to_owned(),
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    };
    let line =
        |it: &Difference| format!("  {}: {} → {}\n", it.path, value(&it.before), value(&it.after));
    changes.iter().map(line).collect()
}

/// Prints the report unless it equals the previous one, and returns the exit code.
pub(super) fn end(
    common: &Common,
    ending: Ending,
    format: Format,
    last_reported: &mut Option<Report>,
) -> Result<ExitCode, Failure> {
    let name = &ending.release;
    let mut hints: Vec<_> = ending.stages.iter().filter_map(|(it, _)| choices(name, it)).collect();
    hints.dedup();
    let report = Report {
        release: name.to_owned(),
        arrived: ending.arrived,
        failed: ending.failed.clone(),
        environments: ending.stages.into_iter().map(Row::new).collect(),
    };
    let code = if ending.arrived { ExitCode::SUCCESS } else { ExitCode::from(Kind::Refused as u8) };
    if last_reported.as_ref() == Some(&report) {
        return Ok(code);
    }
    output::print(format, &report, |report| {
        let rows = report.environments.iter().map(|it| vec![it.name.clone(), it.message.clone()]);
        let table = output::table(&["ENVIRONMENT", "STATE"], rows.collect());
        let changed = report.environments.iter().map(|it| shown(&it.name, &it.plan));
        format!("release {name}\n\n{}\n{}", table.trim_end(), changed.collect::<String>())
    })?;
    *last_reported = Some(report);
    if !ending.failed.is_empty() {
        let failure = Failure::text(Kind::Failed, ending.failed.join("\n       "));
        return Err(if hints.is_empty() { failure } else { failure.hint(hints.join("\n")) });
    }
    hints.iter().for_each(|hint| {
        eprintln!("\n{}", SameCluster::new(common, system::variable).in_text(hint))
    });
    Ok(code)
}

/// Returns the user's options for an environment that is waiting.
fn choices(release: &str, Stage { environment, next, .. }: &Stage) -> Option<String> {
    Some(match next {
        Next::Wait(Why::Approvals(_)) => format!(
            "run `vaultyard approve {release} --environment {environment} --key SSH_KEY --reason TEXT`, then `vaultyard deliver` again"
        ),
        Next::Wait(Why::Frozen { .. }) => format!(
            "{environment} stays as it is until you choose:\n  \
             - continue with this release, once the cause is fixed: `vaultyard promote {release} {environment}`\n  \
             - roll forward: change the documents, run `vaultyard deliver`, and promote the release that it prints\n  \
             - roll back, if the old version can read the data: `vaultyard rollback {environment}`\n  \
             - roll back version and data, and lose later writes: `vaultyard rollback {environment} --restore`\n    \
             (a snapshot restore, so a protected environment needs `vaultyard maintenance {environment}` first)"
        ),
        Next::Wait(Why::Promotion) => {
            format!("run `vaultyard promote {release} {environment}` to continue")
        }
        Next::Wait(Why::RehearsalFailed { rehearsal: stopped, .. }) => {
            retry(release, stopped.as_str())
        }
        Next::Wait(Why::VerificationFailed { .. } | Why::RolledBack { .. }) => {
            retry(release, environment.as_str())
        }
        _ => return None,
    })
}

fn retry(release: &str, environment: &str) -> String {
    format!(
        "change the documents and run `vaultyard deliver`, or retry this release with `vaultyard promote {release} {environment}`"
    )
}
