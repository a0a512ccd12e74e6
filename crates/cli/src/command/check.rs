//! `vaultyard check`

mod files;
pub(crate) mod kubernetes;
pub(super) mod local;
pub(super) mod production;

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use crate::arguments::{Common, Document, Target};

pub(super) async fn run(common: &Common, document: &Document) -> Result<ExitCode, Failure> {
    match common.target {
        Target::Local => local::run(common, document).await,
        Target::Kubernetes => kubernetes::run(common, document.file.as_deref()).await,
    }
}
