//! `vaultyard images advisories`

use std::process::ExitCode;

use vaultyard_api::ListedAdvisories;
use vaultyard_images::advisories::{
    About, Database, Imported, Source, Updated, export, import, replace, update as fetch,
};
use vaultyard_images::gate::Note;
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::images::{Advisories, AdvisoryFolder};
use crate::output;
use crate::output::status::age;

pub(super) async fn run(command: Advisories) -> Result<ExitCode, Failure> {
    let at = |folder: &AdvisoryFolder| advisories(folder.folder.as_deref());
    match command {
        Advisories::List { folder, output } => {
            let all = Database::at(&at(&folder)?).sources().map_err(failed)?;
            let rows: Vec<_> = all.iter().map(listed).collect();
            output::print(output.output, &rows, |rows| table(rows))?;
            warn_of_gaps(&all);
        }
        Advisories::Update { sources, from, folder } => {
            return update(&folder, sources, from.as_deref()).await;
        }
        Advisories::Import { file, replace: replaces, folder } => {
            let import = if replaces { replace } else { import };
            let imported = import(&at(&folder)?, &file, SystemClock.now()).map_err(failed)?;
            output::data(
                table(&imported.sources.iter().map(listed).collect::<Vec<_>>()).trim_end(),
            )?;
            warn_of_skipped(&imported);
        }
        Advisories::Export { file, folder } => {
            let all = export(&at(&folder)?, &file).map_err(failed)?;
            output::data(table(&all.iter().map(listed).collect::<Vec<_>>()).trim_end())?;
            warn_of_gaps(&all);
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn update(
    folder: &AdvisoryFolder,
    mut sources: Vec<Source>,
    from: Option<&str>,
) -> Result<ExitCode, Failure> {
    let folder = advisories(folder.folder.as_deref())?;
    // A mirror of OSV's storage has no KEV or EPSS file, unless its owner has added them.
    let requires_all = from.is_none() || !sources.is_empty();
    if sources.is_empty() {
        sources = Database::at(&folder).sources_to_update();
    }
    let feed = |source: &Source| from.map_or_else(|| source.feed(), |base| source.feed_below(base));
    let feeds: Vec<_> = sources.iter().map(feed).collect();
    let mut lost = 0;
    for (source, updated) in fetch(&folder, &feeds, SystemClock.now()).await.map_err(failed)? {
        match updated {
            Ok(Updated::Unchanged) => output::data(format!("{source}: up to date"))?,
            Ok(Updated::Changed(imported)) => {
                let count: usize = imported.sources.iter().map(|about| about.count).sum();
                output::data(format!("{source}: {count}"))?;
                warn_of_skipped(&imported);
            }
            Err(error) if !requires_all && !source.is_of_osv() => eprintln!(
                "warning: {source}: {}; add the file to the mirror, or run `vaultyard images advisories import FILE`",
                failed(error).message()
            ),
            Err(error) => {
                lost += 1;
                eprintln!("{source}: {}", failed(error).message());
            }
        }
    }
    match lost {
        0 => Ok(ExitCode::SUCCESS),
        _ => {
            let what = format!("cannot fetch {lost} of {} sources", sources.len());
            let failure = Failure::text(Kind::Failed, what);
            Err(failure.hint("the next update tries them again"))
        }
    }
}

/// Prints the invalid records of an import.
fn warn_of_skipped(Imported { sources, skipped }: &Imported) {
    for (name, why) in &skipped.first {
        eprintln!("warning: skipped all or part of {name}: {why}");
    }
    match skipped.count - skipped.first.len() {
        // Exports, KEV and EPSS have only the totals.
        0 if skipped.count == 0 => warn_of_totals(sources),
        0 => {}
        more => eprintln!("warning: skipped all or part of {more} more records"),
    }
}

fn warn_of_totals(sources: &[About]) {
    for about in sources.iter().filter(|it| it.skipped > 0) {
        eprintln!(
            "warning: {}",
            Note::SkippedRecords { source: about.source, count: about.skipped }
        );
    }
}

/// Prints the gaps in a whole database.
fn warn_of_gaps(sources: &[About]) {
    warn_of_totals(sources);
    if !sources.is_empty() && sources.iter().all(|it| it.source != Source::Exploited) {
        eprintln!("warning: {}", Note::NoExploitData);
    }
}

fn listed(about: &About) -> ListedAdvisories {
    let (source, updated) = (about.source.to_string(), about.as_of());
    ListedAdvisories { source, count: about.count, skipped: about.skipped, updated }
}

fn table(all: &[ListedAdvisories]) -> String {
    let now = SystemClock.now();
    let row = |one: &ListedAdvisories| {
        vec![one.source.clone(), one.count.to_string(), age(one.updated, now)]
    };
    output::table(&["SOURCE", "ADVISORIES", "AGE"], all.iter().map(row).collect())
}
