//! The keepers (reconcilers) that both targets run.

pub mod access;
pub mod existing_certificate;
pub mod image_policy;
pub mod key_check;
pub mod names;
pub mod ownership;
pub mod plugins;
pub mod public_certificate;
pub mod reload;
pub mod restore_schedule;
pub mod served_certificate;
pub mod snapshot_schedule;
pub mod unseal;

use tokio::sync::watch;
use vaultyard_model::port::keeper::{Report, Waiting};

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
