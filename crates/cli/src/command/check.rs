//! `vaultyard check`

pub(crate) mod kubernetes;
pub(super) mod local;
pub(super) mod production;

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use super::settings::included::Included;
use crate::arguments::{Common, Document, Target};

/// Checks the document's settings, and then the document against its target.
pub(super) async fn run(common: &Common, document: &Document) -> Result<ExitCode, Failure> {
    let file = document.file.as_deref();
    // The target's check reports an invalid document.
    if let Ok(document) = common.location().document(file) {
        Included::read(common, file, &document.cluster).await?;
    }
    match common.target {
        Target::Local => local::run(common, document).await,
        Target::Kubernetes => kubernetes::run(common, file).await,
    }
}
