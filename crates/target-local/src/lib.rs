//! The local target: the state directory, addresses, the server binary and its processes. Linux only, because it relies
//! on the kernel to kill servers when their supervisor exits.
//!
//! Nothing here decides when a server is started or stopped; the engine does, through
//! [`Launcher`](vaultyard_model::port::launcher::Launcher).

pub mod addresses;
pub mod binaries;
pub mod fence;
mod files;
pub mod launcher;
pub mod lock;
pub mod process;
pub mod release;
#[cfg(test)]
mod sample;
pub mod server_files;
pub mod settings;
pub mod state;

pub use launcher::LocalLauncher;
pub use process::spawner::Spawner;
pub use state::StateDirectory;
pub use state::paths::{Paths, ServerFolder};
