//! `vaultyard binaries`

use std::process::ExitCode;

use vaultyard_api::ListedBinary;
use vaultyard_daemon as local;
use vaultyard_model::{Software, Version};
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_target_local::binaries::list::{Listed, list};

use crate::arguments::{Binaries, BinariesAction, Common};
use crate::output;

pub(super) async fn run(common: &Common, arguments: &Binaries) -> Result<ExitCode, Failure> {
    let folder = local::state::folder(common.state.as_deref())?.join("binaries");
    match &arguments.action {
        None => {
            let listed = list(&folder, std::env::consts::ARCH).map_err(cannot("read", &folder))?;
            let rows: Vec<_> = listed.into_iter().map(for_programs).collect();
            output::print(arguments.output.output, &rows, |rows| show(rows))?;
        }
        Some(BinariesAction::Fetch { version }) => {
            let wrong = |error| Failure::text(Kind::BadInput, format!("{version:?} {error}"));
            let wanted = Version::new(version).map_err(wrong)?;
            let progress = output::progress(common.quiet);
            let fetched =
                local::program::fetch(Software::OpenBao, &wanted, &folder, &progress).await;
            progress.end();
            output::data(fetched?.display())?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn for_programs(listed: Listed) -> ListedBinary {
    ListedBinary {
        software: listed.software.to_string(),
        version: listed.version.to_string(),
        fetchable: listed.known,
        intact: listed.present.as_ref().map(|present| present.intact),
        path: listed.present.map(|present| present.path.display().to_string()),
    }
}

fn show(rows: &[ListedBinary]) -> String {
    let row = |row: &ListedBinary| {
        let intact = match row.intact {
            None => "not fetched",
            Some(true) => "intact",
            Some(false) => "modified since it was fetched",
        };
        vec![
            row.software.clone(),
            row.version.clone(),
            if row.fetchable { "yes" } else { "no" }.to_owned(),
            intact.to_owned(),
            output::or_dash(row.path.as_ref()),
        ]
    };
    let headings = ["SOFTWARE", "VERSION", "FETCHABLE", "STATE", "PATH"];
    output::table(&headings, rows.iter().map(row).collect())
}
