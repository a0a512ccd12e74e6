//! The keepers that both targets run.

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

/// What wakes a keeper that only its own clock wakes.
pub fn never() -> watch::Receiver<()> {
    watch::channel(()).1
}

/// What comes before a keeper's own work, once: what was well a single time is not waited for again.
pub struct After {
    /// What the other one reports; `None` when it was well, or there is none.
    pub report: Option<watch::Receiver<Report>>,
    /// What is said while it is not.
    pub why: &'static str,
}

impl After {
    /// Nothing.
    pub const NOTHING: Self = Self { report: None, why: "" };

    /// Why it is not yet time; `None` when it is.
    fn lacks(&mut self) -> Option<Waiting> {
        if self.report.as_ref()?.borrow().lacks().is_some() {
            return Some(Waiting { reason: self.why.to_owned(), stuck: false });
        }
        self.report = None;
        None
    }
}
