//! The processes and directories that Vaultyard's containers share with the server in its pod.

pub mod files;
pub mod gate;
pub mod host;
pub mod log;
pub mod paths;
mod process;

pub use host::{Looker, PodHost, watch_server};
pub use paths::Paths;

/// Returns the PID of the server, if it is running.
///
/// # Errors
/// Fails if the pod's processes cannot be listed.
pub fn server_process(paths: &Paths) -> std::io::Result<Option<u32>> {
    process::with_argument(&host::marker(paths))?.next().transpose()
}
