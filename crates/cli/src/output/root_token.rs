//! Prompts and messages for generating a root token, shared by all targets.

use std::process::ExitCode;

use vaultyard_runtime::failure::Failure;

use super::{ask, data};
use crate::arguments::Common;

/// Asks for confirmation before generating a root token.
pub(crate) fn ask(cluster: &str, yes: Option<&str>) -> Result<(), Failure> {
    let warning = "This generates a root token from the stored shares. It has unlimited access, and is valid until you revoke it with `token revoke -self`. `vaultyard status` shows it until then.";
    ask::confirm(warning, cluster, yes, 2)
}

/// Prints the token and its accessor.
pub(crate) fn show(common: &Common, accessor: &str, token: &str) -> Result<ExitCode, Failure> {
    if !common.quiet {
        eprintln!("root token with accessor {accessor}; revoke it when you are done");
    }
    data(token)?;
    Ok(ExitCode::SUCCESS)
}

/// Reports that Vaultyard's auth method was restored.
pub(crate) fn repaired(common: &Common) -> Result<ExitCode, Failure> {
    if !common.quiet {
        data("Vaultyard's logins work again. The root token that restored them is revoked.")?;
    }
    Ok(ExitCode::SUCCESS)
}
