//! The reconcilers that both targets run.
//!
//! To add one, write a module whose `build` function takes the [`Ports`] and returns the reconciler and the channel
//! that wakes it. Then add an entry to [`vaultyard_plan::reconciler_table`].

pub mod access;
pub mod drift;
pub mod existing_certificate;
pub mod image_policy;
mod key_check;
mod long_task;
pub mod names;
mod ownership;
pub mod plugins;
mod ports;
pub mod public_certificate;
pub mod public_endpoint;
pub mod reload;
pub mod restore_schedule;
pub mod served_certificate;
pub mod snapshot_schedule;
mod storage_usage;
mod unseal;

use tokio::sync::watch;
use vaultyard_engine::reconcile_loop::Running;
use vaultyard_model::port::reconciler::{Report, Waiting};
use vaultyard_plan::reconcilers;

pub use self::long_task::LongTask;
pub use self::ports::{Ports, ServerPorts};

macro_rules! declare_starts {
    ($(
        $(#[$doc:meta])* $name:ident = $row:expr
        $(, per_server: $for_server:path)? $(, per_cluster: $for_cluster:path)?;
    )*) => {
        /// Starts the table's `per_server` reconcilers for one server.
        pub fn start_per_server(ports: &Ports, server: &ServerPorts<'_>, running: &mut Running) {
            $($(if ports.runs(&reconcilers::$name) {
                let (reconciler, wake) = $for_server(ports, server);
                running.start(&reconcilers::$name, Some(server.name), reconciler, wake);
            })?)*
        }

        /// Starts the table's `per_cluster` reconcilers. On Kubernetes, every server pod runs them.
        pub fn start_per_cluster(ports: &Ports, running: &mut Running) {
            $($(if ports.runs(&reconcilers::$name) {
                let (reconciler, wake) = $for_cluster(ports);
                running.start(&reconcilers::$name, ports.server.as_ref(), reconciler, wake);
            })?)*
        }
    };
}
vaultyard_plan::reconciler_table!(declare_starts);

/// Returns a wake-up channel that never fires, for reconcilers that run only on a timer.
pub fn never() -> watch::Receiver<()> {
    watch::channel(()).1
}

/// A one-time dependency on another reconciler. Once that has been healthy, it is not waited for again.
pub struct After {
    /// The other reconciler's report; `None` once it has been healthy, or if there is none.
    pub report: Option<watch::Receiver<Report>>,
    /// The reason to report while waiting.
    pub why: &'static str,
}

impl After {
    /// No dependency.
    pub const NOTHING: Self = Self { report: None, why: "" };

    /// Returns the reason to wait, or `None` if the dependency is met.
    fn lacks(&mut self) -> Option<Waiting> {
        if self.report.as_ref()?.borrow().lacks().is_some() {
            return Some(Waiting { reason: self.why.to_owned(), stuck: false });
        }
        self.report = None;
        None
    }
}
