//! `vaultyard snapshot download`, and restores from its files.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::snapshots::named;

use crate::arguments::Common;
use crate::command::resumable;
use crate::output;

pub(super) async fn download(
    common: &Common,
    name: &str,
    file: Option<&Path>,
) -> Result<ExitCode, Failure> {
    let path = file.map_or(PathBuf::from(format!("{}.snapshot", named(name)?)), Path::to_owned);
    if path.exists() {
        return Err(Failure::text(
            Kind::BadInput,
            format!("cannot create {}: it already exists", path.display()),
        )
        .hint("name another file"));
    }
    let mut partial = tempfile::NamedTempFile::new_in(path.with_file_name("."))
        .map_err(cannot("create", &path))?;
    resumable(common, async |progress| {
        progress.waiting(format!("downloading {name}"));
        common.admin().download_snapshot(name, &mut partial).await
    })
    .await?;
    partial
        .as_file()
        .sync_all()
        .and_then(|()| Ok(partial.persist_noclobber(&path)?))
        .map_err(cannot("write", &path))?;
    output::data(path.display()).map(|()| ExitCode::SUCCESS)
}

/// Returns the name of a snapshot in the cluster. A file is uploaded first.
pub(super) async fn stored(common: &Common, argument: &str) -> Result<String, Failure> {
    if !Path::new(argument).is_file() || named(argument).is_ok_and(|it| it.to_string() == argument)
    {
        return Ok(argument.to_owned());
    }
    let file = std::fs::File::open(argument).map_err(cannot("read", argument))?;
    resumable(common, async |progress| {
        progress.waiting(format!("uploading {argument}"));
        common
            .admin()
            .upload_snapshot(file)
            .await
            .inspect(|name| progress.done(format!("{argument} is stored as {name}")))
    })
    .await
}
