//! `vaultyard check`

pub(super) mod production;
pub(super) mod services;

use super::settings::included::Included;
use super::with_progress;
use crate::output;
use crate::shell::quoted_path;
use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use crate::arguments::{Common, Document, Target};

pub(super) async fn run(common: &Common, arguments: &Document) -> Result<ExitCode, Failure> {
    let (admin, file) = (common.admin(), arguments.file.as_deref());
    let document = common.location().document(file)?;
    Included::read(common, file, &document.cluster).await?;
    output::data(format!("document    {}", document.headline()))?;
    output::document::known_of(&document.cluster)?;
    with_progress(common, async |progress| {
        admin.check(&document, arguments.address, &output::data, progress).await
    })
    .await?;
    if common.target == Target::Local && admin.status().await.is_ok() {
        let file = file.map(|it| format!(" -f {}", quoted_path(it))).unwrap_or_default();
        let line = format!(
            "cluster     is running; `vaultyard plan{file}` shows what this document would change"
        );
        output::data(output::for_this_cluster(common, line))?;
    }
    Ok(ExitCode::SUCCESS)
}
