//! `vaultyard images scan` and `vaultyard images check`

use std::path::Path;
use std::process::ExitCode;

use vaultyard_daemon::document::named_or_default;
use vaultyard_images::gate::{Note, Refusal, Report, Row, Verdict};
use vaultyard_images::sarif;
use vaultyard_model::cluster::{ImagePolicy, Severity};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::document;
use vaultyard_runtime::failure::{Failure, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::images::gate::{Fixed, Gate, Inventories, Listed};
use vaultyard_runtime::images::remedies::{update_hint, warnings};
use vaultyard_runtime::system::SystemClock;

use super::{read, unread};
use crate::arguments::images::{Findings, FindingsFormat, OneImage};
use crate::arguments::{Format, Target};
use crate::output;
use vaultyard_admin::images::verdict::allowed;

/// Prints the known vulnerabilities without enforcing a policy.
pub(super) async fn scan(asked: &OneImage<Findings>) -> Result<ExitCode, Failure> {
    let all = ImagePolicy { fixable: Severity::Critical, ..ImagePolicy::default() };
    let folder = advisories(asked.output.advisories.folder.as_deref())?;
    let (mut verdict, _) = judged(asked, &folder, &all, false).await?;
    let mut lines = warnings(&verdict, &folder);
    let needs_update = verdict.refusals.iter().any(Refusal::is_about_advisories);
    let hint = update_hint(&verdict, &folder).filter(|_| needs_update);
    // Without a policy, old advisories cause only a warning.
    let old = verdict.refusals.extract_if(.., |it| matches!(it, Refusal::OldAdvisories { .. }));
    lines.extend(old.map(|it| format!("warning: {it}")).chain(hint));
    show(asked, &verdict, &lines)?;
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
    let folder = advisories(asked.output.advisories.folder.as_deref())?;
    let (verdict, fixed) = judged(asked, &folder, &policy, true).await?;
    show(asked, &verdict, &warnings(&verdict, &folder))?;
    allowed(&verdict, &asked.image.to_string(), &folder, fixed, None)?;
    Ok(ExitCode::SUCCESS)
}

async fn judged(
    asked: &OneImage<Findings>,
    folder: &Path,
    policy: &ImagePolicy,
    wants_fix: bool,
) -> Result<(Verdict, Option<Fixed>), Failure> {
    let progress = output::progress(false);
    let gate = Gate::open(policy, folder, SystemClock.now(), &progress)?;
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

fn show(asked: &OneImage<Findings>, verdict: &Verdict, warnings: &[String]) -> Result<(), Failure> {
    let warn = || {
        warnings.iter().for_each(|line| eprintln!("{line}"));
        verdict.scan_warnings().for_each(|note| eprintln!("{note}"));
    };
    let report = Report::from(verdict);
    let format = match asked.output.output {
        FindingsFormat::Table => Format::Table,
        FindingsFormat::Json => Format::Json,
        FindingsFormat::Yaml => Format::Yaml,
        FindingsFormat::Sarif => {
            let version = env!("CARGO_PKG_VERSION");
            let text = sarif::write(&report, &asked.image.to_string(), version);
            warn();
            return output::data(text.map_err(failed)?);
        }
    };
    let is_partial = verdict
        .notes
        .iter()
        .any(|it| matches!(it, Note::NotLookedUp { .. } | Note::ScanIncomplete { .. }));
    let is_unscanned =
        verdict.refusals.iter().any(|it| matches!(it, Refusal::ScanIncomplete { .. }));
    output::print(format, &report, |_| match verdict.rows() {
        rows if !rows.is_empty() => table(&rows),
        _ if !is_partial && !is_unscanned => "no known vulnerabilities".to_owned(),
        _ => "no known vulnerabilities in the packages that were checked".to_owned(),
    })?;
    warn();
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
