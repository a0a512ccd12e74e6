//! `vaultyard images scan` and `vaultyard images check`

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use vaultyard_daemon::document::named_or_default;
use vaultyard_images::gate::{Note, Refusal, Report, Row, Verdict};
use vaultyard_images::sarif;
use vaultyard_model::cluster::{ImagePolicy, Severity};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::images::gate::{Fixed, Gate, Inventories, Listed};
use vaultyard_runtime::system::SystemClock;

use super::{read, unread};
use crate::arguments::images::{Findings, FindingsFormat, OneImage};
use crate::arguments::{Format, Target};
use crate::output;
use vaultyard_admin::images::verdict::{UPDATE, allowed};

/// Prints the known vulnerabilities without enforcing a policy.
pub(super) async fn scan(asked: &OneImage<Findings>) -> Result<ExitCode, Failure> {
    let all = ImagePolicy {
        fixable: Severity::Critical,
        oldest_advisories: Duration::MAX,
        ..ImagePolicy::default()
    };
    let (verdict, _) = judged(asked, &all, false).await?;
    show(asked, &verdict)?;
    for old in verdict.refusals.iter().filter(|it| matches!(it, Refusal::OldAdvisories { .. })) {
        eprintln!("{old}");
    }
    if verdict.refusals.iter().any(Refusal::is_about_advisories) {
        eprintln!("{UPDATE}");
    }
    Ok(ExitCode::SUCCESS)
}

/// Checks the image against the policy.
pub(super) async fn check(
    asked: &OneImage<Findings>,
    file: Option<&Path>,
    target: Target,
) -> Result<ExitCode, Failure> {
    let meant = match target {
        Target::Local => vaultyard_manifest::Target::Local,
        Target::Kubernetes => vaultyard_manifest::Target::Kubernetes,
    };
    let file = named_or_default(file);
    let document = file.map(|path| document::from_file(&path, meant)).transpose()?;
    let policy = document.and_then(|document| document.cluster.images.policy).unwrap_or_default();
    let (verdict, fixed) = judged(asked, &policy, true).await?;
    show(asked, &verdict)?;
    allowed(&verdict, &asked.image.to_string(), fixed, None)?;
    Ok(ExitCode::SUCCESS)
}

async fn judged(
    asked: &OneImage<Findings>,
    policy: &ImagePolicy,
    wants_fix: bool,
) -> Result<(Verdict, Option<Fixed>), Failure> {
    let folder = advisories(asked.output.advisories.folder.as_deref())?;
    let progress = output::progress(false);
    let gate = Gate::open(policy, &folder, SystemClock.now(), &progress)?;
    let (image, examined) = read(asked).await?;
    unread(&examined.inventory);
    let digest = image.resolve().await.map_err(failed)?.0.digest;
    let listed = Listed { digest, platforms: [examined].into() };
    let verdict = gate.judge(&listed, &image.store, &image.store).await?;
    let mut fixed = None;
    if wants_fix {
        fixed = gate.fixed((&listed, &verdict), &[&image.store], &mut Inventories::default()).await;
    }
    progress.end();
    Ok((verdict, fixed))
}

fn show(asked: &OneImage<Findings>, verdict: &Verdict) -> Result<(), Failure> {
    let report = Report::from(verdict);
    let format = match asked.output.output {
        FindingsFormat::Table => Format::Table,
        FindingsFormat::Json => Format::Json,
        FindingsFormat::Yaml => Format::Yaml,
        FindingsFormat::Sarif => {
            let version = env!("CARGO_PKG_VERSION");
            let text = sarif::write(&report, &asked.image.to_string(), version);
            verdict.scan_warnings().for_each(|note| eprintln!("{note}"));
            return output::data(text.map_err(failed)?);
        }
    };
    let not_looked_up = verdict.notes.iter().filter(|it| matches!(it, Note::NotLookedUp { .. }));
    let not_looked_up: Vec<_> = not_looked_up.chain(verdict.scan_warnings()).collect();
    let is_unscanned =
        verdict.refusals.iter().any(|it| matches!(it, Refusal::ScanIncomplete { .. }));
    output::print(format, &report, |_| match verdict.rows() {
        rows if !rows.is_empty() => table(&rows),
        _ if not_looked_up.is_empty() && !is_unscanned => "no known vulnerabilities".to_owned(),
        _ => "no known vulnerabilities in the packages that were checked".to_owned(),
    })?;
    not_looked_up.iter().for_each(|note| eprintln!("{note}"));
    Ok(())
}

fn table(rows: &[Row]) -> String {
    let row = |row: &Row| {
        vec![
            row.severity.to_string(),
            row.id.clone(),
            row.package.clone(),
            row.installed.clone(),
            output::or_dash(row.fixed.as_ref()),
            row.why.clone(),
        ]
    };
    let headings = ["SEVERITY", "VULNERABILITY", "PACKAGE", "INSTALLED", "FIXED", "NOTE"];
    output::table(&headings, rows.iter().map(row).collect())
}
