//! Detaches a process that continues in the background.

use std::fs::File;

use crate::failure::{Failure, cannot};
use rustix::io::Errno;

/// Detaches from the terminal and its signals. `EPERM` means that the process detached before an `exec` (setsid(2)).
pub fn leave_the_terminal() -> Result<(), Failure> {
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
