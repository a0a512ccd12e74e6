//! The state of a release, as `deliver`, `promote` and `releases` print it.

use std::process::ExitCode;

use serde::Serialize;
use vaultyard_delivery::identity::Place;
use vaultyard_delivery::next_steps::{Next, Why};
use vaultyard_pipeline::{Ending, EnvironmentReport, Plan, choices};
use vaultyard_runtime::failure::{Failure, Kind};
use vaultyard_runtime::shell::printable;
use vaultyard_runtime::system;

use super::plan::shown;
use crate::arguments::{Common, Format};
use crate::output;
use crate::shell::SameCluster;

/// The progress of a release, in machine-readable form.
#[derive(Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Report {
    release: Option<String>,
    arrived: bool,
    failed: Vec<String>,
    environments: Vec<Row>,
    /// Suggested next steps for the user.
    #[serde(skip)]
    hints: Vec<String>,
}

#[derive(PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Row {
    name: String,
    done: bool,
    /// A description of what the environment is waiting for.
    message: String,
    /// The name of the running release.
    running: Option<String>,
    /// What is in force beyond that release.
    remains: Vec<String>,
    location: Option<Place>,
    /// The reason why the environment is unhealthy, if it is.
    problem: Option<String>,
    #[serde(flatten)]
    plan: Plan,
}

impl Report {
    fn new(Ending { release, environments, arrived, failed, .. }: Ending) -> Self {
        let mut hints: Vec<_> = environments.iter().filter_map(|it| hint(&release, it)).collect();
        hints.dedup();
        let environments = environments.into_iter().map(Row::new).collect();
        Self { release: Some(release), arrived, failed, environments, hints }
    }

    /// Formats the state and the plan of each environment.
    fn with_plans(&self) -> String {
        let rows = self.environments.iter().map(|it| vec![it.name.clone(), it.state()]);
        let table = output::table(&["ENVIRONMENT", "STATE"], rows.collect());
        let plans: String = self.environments.iter().map(|it| shown(&it.name, &it.plan)).collect();
        format!(
            "release {}\n\n{}\n{}{plans}",
            output::or_dash(self.release.as_ref()),
            table.trim_end(),
            self.remains()
        )
    }

    fn remains(&self) -> String {
        let lines = self.environments.iter().flat_map(|row| {
            row.remains.iter().map(|it| format!("{}: {}\n", row.name, printable(it)))
        });
        Some(lines.collect::<String>())
            .filter(|it| !it.is_empty())
            .map(|it| format!("\n{it}"))
            .unwrap_or_default()
    }

    fn print_hints(&self, common: &Common) {
        let same = SameCluster::new(common, system::variable);
        self.hints.iter().for_each(|hint| eprintln!("\n{}", same.in_text(hint)));
    }
}

impl Row {
    fn new(
        EnvironmentReport { stage, plan, running, remains, place, problem, .. }: EnvironmentReport,
    ) -> Self {
        let message = match &stage.next {
            Next::Done => "has the release".to_owned(),
            Next::Wait(why) => why.to_string(),
            Next::Apply | Next::Verify | Next::Recheck(_) => {
                "gets the release on the next run".to_owned()
            }
            Next::Rehearse => "rehearses the release on the next run".to_owned(),
            Next::Remove => "is removed on the next run".to_owned(),
        };
        let (name, done) = (stage.environment.to_string(), stage.next == Next::Done);
        Self { name, done, message, running, remains, location: place, problem, plan }
    }

    fn state(&self) -> String {
        printable(&match self.problem.as_ref().filter(|it| !self.message.contains(*it)) {
            Some(problem) => format!("{}; problem: {problem}", self.message),
            None => self.message.clone(),
        })
    }
}

/// Prints the report unless it equals the previous one, and returns the exit code.
pub(super) fn end(
    common: &Common,
    ending: Ending,
    format: Format,
    last_reported: &mut Option<Report>,
) -> Result<ExitCode, Failure> {
    let report = Report::new(ending);
    let code = if report.arrived { ExitCode::SUCCESS } else { ExitCode::from(Kind::Refused as u8) };
    if last_reported.as_ref() == Some(&report) {
        return Ok(code);
    }
    output::print(format, &report, Report::with_plans)?;
    let report = last_reported.insert(report);
    if report.failed.is_empty() {
        report.print_hints(common);
        return Ok(code);
    }
    let failure = Failure::text(Kind::Failed, report.failed.join("\n       "));
    Err(if report.hints.is_empty() { failure } else { failure.hint(report.hints.join("\n")) })
}

/// Prints what `deliver` would do. Fails if a cluster on Kubernetes could not be observed.
pub(super) fn dry_run(
    common: &Common,
    ending: Ending,
    format: Format,
) -> Result<ExitCode, Failure> {
    let unobserved = ending.unobserved.join("\n       ");
    let report = Report::new(ending);
    output::print(format, &report, Report::with_plans)?;
    if !unobserved.is_empty() {
        return Err(Failure::text(Kind::Failed, unobserved).hint(
            "the files are valid, and nothing was changed; check the kubeconfig and the environment's kubernetes.context",
        ));
    }
    for row in report.environments.iter().filter(|it| it.problem.is_some()) {
        eprintln!("\nWarning: the plan for {} may be incomplete; see its state above.", row.name);
    }
    output::note(common, "\nThis was a dry run; nothing was changed.")
}

/// Prints the release that each environment runs.
pub(super) fn overview(
    common: &Common,
    ending: Ending,
    format: Format,
) -> Result<ExitCode, Failure> {
    let report = Report::new(ending);
    output::print(format, &report, |report| {
        let row = |it: &Row| {
            let (running, location) =
                (output::or_dash(it.running.as_ref()), output::or_dash(it.location.as_ref()));
            vec![it.name.clone(), running, location, it.state()]
        };
        let rows = report.environments.iter().map(row).collect();
        let table = output::table(&["ENVIRONMENT", "RUNS", "LOCATION", "STATE"], rows);
        format!(
            "newest release {}\n\n{}\n{}",
            output::or_dash(report.release.as_ref()),
            table.trim_end(),
            report.remains()
        )
    })?;
    report.print_hints(common);
    Ok(ExitCode::SUCCESS)
}

/// Returns the user's options for an environment that is waiting or unhealthy.
fn hint(release: &str, report: &EnvironmentReport) -> Option<String> {
    let EnvironmentReport { stage, problem, needs_approvals, rollback, .. } = report;
    let is_unhealthy = problem.is_some() && !matches!(stage.next, Next::Wait(Why::Unobserved(_)));
    choices(release, stage, *needs_approvals, rollback.as_ref()).or_else(|| {
        is_unhealthy.then(|| format!(
            "run `vaultyard status --environment {}` for details; `vaultyard deliver` tries again", stage.environment
        ))
    })
}
