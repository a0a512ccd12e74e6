//! Vaultyard's own log. It goes to a file in the state directory and, with `-v`, to standard error. In a pod it always
//! goes to standard error.

use std::fs::OpenOptions;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, Registry, fmt};

use crate::failure::{Failure, cannot};

/// The size in bytes above which the log is rotated at startup.
const LONGEST: u64 = 16 << 20;

/// Starts logging. `verbose` sets the level on standard error: 0 is off, 1 is info, 2 or more is debug.
///
/// # Errors
/// Fails if the log file cannot be opened.
pub fn start(verbose: u8, file: &Path) -> Result<(), Failure> {
    if std::fs::metadata(file).is_ok_and(|log| log.len() > LONGEST) {
        let aside = file.with_extension("log.1");
        std::fs::rename(file, &aside).map_err(cannot("rotate the log to", aside))?;
    }
    let log = OpenOptions::new().append(true).create(true).mode(0o600).open(file);
    let log = log.map_err(cannot("write", file))?;
    let to_file = fmt::layer()
        .json()
        .with_writer(std::sync::Mutex::new(log))
        .with_filter(ours(if verbose > 1 { LevelFilter::DEBUG } else { LevelFilter::INFO }));
    let level = match verbose {
        0 => LevelFilter::OFF,
        1 => LevelFilter::INFO,
        _ => LevelFilter::DEBUG,
    };
    let to_terminal =
        fmt::layer().with_writer(std::io::stderr).with_ansi(false).with_filter(ours(level));
    // A second call in one process (tests) keeps the first log.
    Registry::default().with(to_file).with(to_terminal).try_init().ok();
    Ok(())
}

/// Starts logging JSON lines to standard error, for a pod.
pub fn in_pod(verbose: u8) {
    let level = if verbose > 0 { LevelFilter::DEBUG } else { LevelFilter::INFO };
    let lines = fmt::layer().json().with_writer(std::io::stderr).with_filter(ours(level));
    Registry::default().with(lines).try_init().ok();
}

/// Passes only Vaultyard's own events: libraries may log sensitive request data.
fn ours(level: LevelFilter) -> Targets {
    Targets::new().with_target("vaultyard", level)
}
