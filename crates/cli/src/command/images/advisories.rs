//! `vaultyard images advisories`

use std::process::ExitCode;

use vaultyard_api::ListedAdvisories;
use vaultyard_images::advisories::{
    About, Database, Source, Updated, export, import, replace, update as fetch,
};
use vaultyard_model::port::clock::Clock;
use vaultyard_runtime::failure::{Failure, Kind, failed};
use vaultyard_runtime::images::advisories;
use vaultyard_runtime::system::SystemClock;

use crate::arguments::images::{Advisories, AdvisoryFolder};
use crate::output;
use crate::output::status::age;

/// The default sources, which cover the official images of OpenBao, Vault and Vaultyard.
const FIRST: [Source; 6] = [
    Source::Go,
    Source::Debian,
    Source::Alpine,
    Source::CratesIo,
    Source::Exploited,
    Source::Likelihood,
];

pub(super) async fn run(command: Advisories) -> Result<ExitCode, Failure> {
    let at = |folder: &AdvisoryFolder| advisories(folder.folder.as_deref());
    match command {
        Advisories::List { folder, output } => {
            let all = Database::at(&at(&folder)?).sources().map_err(failed)?;
            let all: Vec<_> = all.iter().map(listed).collect();
            output::print(output.output, &all, |all| table(all))?;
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
        }
        Advisories::Export { file, folder } => {
            let all = export(&at(&folder)?, &file).map_err(failed)?;
            output::data(table(&all.iter().map(listed).collect::<Vec<_>>()).trim_end())?;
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
    if sources.is_empty() {
        // A corrupt database is fetched again.
        let known = Database::at(&folder).sources().unwrap_or_default();
        sources = known.iter().map(|about| about.source).collect();
    }
    if sources.is_empty() {
        sources = FIRST.to_vec();
    }
    let feed = |source: &Source| match from {
        Some(base) if source.is_of_osv() => source.feed_below(base),
        _ => source.feed(),
    };
    let feeds: Vec<_> = sources.iter().map(feed).collect();
    let mut lost = 0;
    for (source, updated) in fetch(&folder, &feeds, SystemClock.now()).await.map_err(failed)? {
        match updated {
            Ok(Updated::Unchanged) => output::data(format!("{source}: up to date"))?,
            Ok(Updated::Changed(imported)) => {
                let count: usize = imported.sources.iter().map(|about| about.count).sum();
                output::data(format!("{source}: {count}"))?;
            }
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
            let is_all = lost == sources.len();
            Err(if is_all { failure } else { failure.hint("the others are up to date") })
        }
    }
}

fn listed(about: &About) -> ListedAdvisories {
    let (source, updated) = (about.source.to_string(), about.as_of());
    ListedAdvisories { source, count: about.count, updated }
}

fn table(all: &[ListedAdvisories]) -> String {
    let now = SystemClock.now();
    let row = |one: &ListedAdvisories| {
        vec![one.source.clone(), one.count.to_string(), age(one.updated, now)]
    };
    output::table(&["SOURCE", "ADVISORIES", "AGE"], all.iter().map(row).collect())
}
