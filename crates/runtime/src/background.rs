//! Detaches a process that continues in the background.

use std::fs::File;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::failure::{Failure, cannot};
use rustix::io::Errno;

static IS_DETACHED: AtomicBool = AtomicBool::new(false);

/// Returns whether this process runs in the background. Its standard output is then a file in memory without a reader.
pub fn is_detached() -> bool {
    IS_DETACHED.load(Ordering::Relaxed)
}

/// Detaches from the terminal and its signals. `EPERM` means that the process detached before an `exec` (setsid(2)).
pub fn leave_the_terminal() -> Result<(), Failure> {
    IS_DETACHED.store(true, Ordering::Relaxed);
    match rustix::process::setsid() {
        Ok(_) | Err(Errno::PERM) => Ok(()),
        Err(error) => Err(cannot("leave", "the terminal")(error)),
    }
}

/// Redirects standard error to `/dev/null`. Called once the process is ready and its output has no reader.
pub fn fall_silent() {
    // On failure, output continues to a file that disappears with the process.
    if let Ok(nowhere) = File::options().write(true).open("/dev/null") {
        rustix::stdio::dup2_stderr(&nowhere).ok();
    }
}
