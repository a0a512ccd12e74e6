//! The environment variables that `bao`, `vault` and the user's shell need for a cluster, on any target.

use std::path::{Path, PathBuf};

use vaultyard_daemon::state::LocalState;
use vaultyard_runtime::shell::quoted;
use vaultyard_runtime::system;

use crate::shell::quoted_path;

mod others;

pub(crate) use others::overruled;
use others::{beside_proxies, overruling};

/// Returns the `BAO_*` and `VAULT_*` variables for reaching the cluster.
pub(crate) fn variables(known: &LocalState) -> Vec<(String, String)> {
    let authority = known.state.paths().pki().join("ca/root.crt");
    let own = both([
        ("ADDR", known.layout.url()),
        ("CACERT", authority.display().to_string()),
        ("NAMESPACE", String::new()),
    ]);
    let host = known.layout.proxy.ip().to_string();
    own.into_iter().chain(on_this_machine(&host)).collect()
}

/// Returns the variables that make clients connect directly to a local address.
pub(crate) fn on_this_machine(host: &str) -> Vec<(String, String)> {
    let cleared = overruling(system::variable).into_iter().map(|name| (name, String::new()));
    cleared.chain(beside_proxies(host, system::variable)).collect()
}

/// Returns each variable with both the `BAO_` and the `VAULT_` prefix.
pub(crate) fn both<const N: usize>(values: [(&str, String); N]) -> Vec<(String, String)> {
    let both = |(name, value): &(&str, String)| {
        ["BAO", "VAULT"].map(|prefix| (format!("{prefix}_{name}"), value.clone()))
    };
    values.iter().flat_map(both).collect()
}

/// Returns the directories of `vaultyard` and the server binary that are missing from `PATH`.
pub(crate) fn missing_from_path(known: &LocalState) -> Vec<PathBuf> {
    let servers = &known.document.cluster.servers;
    let program = servers.software.program();
    let fetched = known.state.paths().binaries().join(servers.version.to_string());
    let mut missing = Vec::new();
    missing.extend(own_missing_from_path());
    missing
        .extend(Some(fetched).filter(|folder| folder.join(program).is_file() && !finds(program)));
    missing
}

/// Returns the directory of `vaultyard` if it is missing from `PATH`.
fn own_missing_from_path() -> Option<PathBuf> {
    let own = system::own_program().and_then(|path| path.parent().map(Path::to_owned));
    own.filter(|_| !finds("vaultyard"))
}

/// Returns whether an executable is on `PATH`.
fn finds(program: &str) -> bool {
    std::env::split_paths(&system::search_path()).any(|folder| folder.join(program).is_file())
}

/// Returns the line that adds `vaultyard` to `PATH`, if necessary.
pub(crate) fn export_own_path() -> Option<String> {
    export_path(own_missing_from_path().as_slice())
}

pub(crate) fn export_path(missing: &[PathBuf]) -> Option<String> {
    // PATH cannot contain a directory with a colon in its name.
    let missing = missing.iter().filter(|folder| !folder.display().to_string().contains(':'));
    let folders = missing.map(|folder| quoted_path(folder));
    let folders: Vec<String> = folders.collect();
    (!folders.is_empty()).then(|| format!("export PATH={}:\"$PATH\"", folders.join(":")))
}

/// Formats an `export` line for a shell.
pub(crate) fn export(name: &str, value: &str) -> String {
    format!("export {name}={}", quoted(value))
}
