//! Progress output on standard error: one line per completed step and, on a terminal, a spinner with the current step
//! and its elapsed time.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use vaultyard_runtime::progress::{Progress, Show};
use vaultyard_runtime::system;

/// The spinner's tick interval.
const TICK: Duration = Duration::from_millis(100);

/// Returns the progress reporter for a command. It prints nothing if `quiet` is set.
pub fn progress(quiet: bool) -> Progress {
    match (quiet, system::fancy_terminal()) {
        (true, _) => Progress::quiet(),
        (false, false) => Progress::to(Lines),
        (false, true) => Progress::to(Moving::begin()),
    }
}

/// A reporter that prints one line per step.
struct Lines;

impl Show for Lines {
    fn done(&self, what: &str) {
        eprintln!("  {what}");
    }

    fn waiting(&self, _: String) {}

    fn say(&self, what: &str) {
        eprintln!("{what}");
    }

    fn end(&self) {}

    fn resume(&self) {}
}

/// A reporter that prints one line per step, and shows a spinner.
struct Moving(ProgressBar);

impl Moving {
    fn begin() -> Self {
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::hidden());
        // The template is a constant. If it were invalid, the default style would do.
        if let Ok(style) = ProgressStyle::with_template("  {spinner} {wide_msg} {elapsed}") {
            bar.set_style(style);
        }
        let moving = Self(bar);
        moving.resume();
        moving
    }
}

impl Show for Moving {
    fn done(&self, what: &str) {
        self.0.println(format!("  ✓ {what}"));
        self.0.reset_elapsed();
    }

    fn waiting(&self, what: String) {
        self.0.set_message(what);
    }

    fn say(&self, what: &str) {
        self.0.suspend(|| eprintln!("{what}"));
    }

    fn end(&self) {
        self.0.disable_steady_tick();
        self.0.finish_and_clear();
    }

    fn resume(&self) {
        self.0.set_draw_target(ProgressDrawTarget::stderr());
        self.0.reset();
        self.0.enable_steady_tick(TICK);
    }
}
