//! `vaultyard up --detach`: the same `up` in a session of its own, and a watch until it is ready.

use std::ffi::OsString;
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process};
use vaultyard_console::following::Crashes;
use vaultyard_daemon as local;
use vaultyard_daemon::control::client::Control;
use vaultyard_runtime::failure::{Failure, Kind, cannot};
use vaultyard_runtime::progress::Progress;
use vaultyard_runtime::stops::Stops;
use vaultyard_runtime::system;

use crate::arguments::Common;
use crate::output;
use crate::shell::SameCluster;

/// Between two looks.
const PAUSE: Duration = Duration::from_millis(100);
/// The word of the command line by which the process that goes on is known.
const IN_BACKGROUND: &str = "--in-background";

/// The words of this very command line, but for the one that keeps it in the background.
pub(super) fn same() -> Vec<OsString> {
    let words = std::env::args_os().skip(1);
    words.map(|word| if word == "--detach" { IN_BACKGROUND.into() } else { word }).collect()
}

/// Those of an `up` with this document, where one was named.
pub(crate) fn up(common: &Common, file: Option<&Path>) -> Vec<OsString> {
    let state = common.state.iter().flat_map(|state| ["--state".into(), state.clone().into()]);
    let verbose = (0..common.verbose).map(|_| "--verbose".into());
    let file = file.into_iter().flat_map(|file| ["--file".into(), file.into()]);
    state.chain(verbose).chain(["up".into(), IN_BACKGROUND.into()]).chain(file).collect()
}

/// Starts it by these words, and waits until it is ready.
pub(crate) fn run(common: &Common, words_of_it: Vec<OsString>) -> Result<ExitCode, Failure> {
    let folder = local::state::folder(common.state.as_deref())?;
    let words = memfd_create("words", MemfdFlags::CLOEXEC);
    let mut words = File::from(words.map_err(cannot("keep", "what the background says"))?);
    let mut background = start(words_of_it, &words)?;
    let progress = output::progress(common.quiet);
    let seen = crate::command::wait(watch(&mut background, &folder, &progress));
    progress.end();
    let seen = seen?;
    if seen != StartOutcome::Ready || !common.quiet {
        tell(&mut words)?;
    }
    let pid = background.id();
    match seen {
        StartOutcome::Ready if !common.quiet => {
            let down = SameCluster::of(common, system::variable).command("down");
            eprintln!("It runs in the background as process {pid}; `{down}` stops it.");
            Ok(ExitCode::SUCCESS)
        }
        StartOutcome::Ready => Ok(ExitCode::SUCCESS),
        StartOutcome::Late => {
            let late = format!("it serves without being ready, in the background as process {pid}");
            Err(Failure::text(Kind::NotInTime, late)
                .hint("`vaultyard why` says what is missing; `vaultyard down` stops it"))
        }
        StartOutcome::Ended(code) => Ok(ExitCode::from(code)),
    }
}

/// What became of the process in the background.
#[derive(PartialEq)]
enum StartOutcome {
    /// Its cluster is ready.
    Ready,
    /// Its cluster serves, and was not ready in time.
    Late,
    /// It has ended with this exit code.
    Ended(u8),
}

/// What it says until it is ready is kept in memory, so that it can be told where no file can be written.
fn start(arguments: Vec<OsString>, words: &File) -> Result<Child, Failure> {
    let program = system::own_program_or_refuse()?;
    let mut command = Command::new(&program);
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null());
    command.stderr(words.try_clone().map_err(cannot("keep", "what the background says"))?);
    system::start_in_background(&mut command).map_err(cannot("start", &program))
}

/// Waits until it is ready, is late, or has ended. Who does not want to wait any
/// longer does not want the cluster.
async fn watch(
    background: &mut Child,
    folder: &Path,
    progress: &Progress,
) -> Result<StartOutcome, Failure> {
    let control = Control::new(folder, &folder.join("control.sock")).of(background.id());
    let mut stops = Stops::listen()?;
    let (began, mut crashes) = (Instant::now(), Crashes::default());
    loop {
        let waited =
            background.try_wait().map_err(cannot("wait for", "the process in the background"));
        if let Some(status) = waited? {
            let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
            return Ok(StartOutcome::Ended(code));
        }
        if let Ok(status) = control.status().await {
            progress.waiting(&status.reason);
            crashes.check(&status, began.elapsed())?;
            match status.phase.as_str() {
                "Ready" => return Ok(StartOutcome::Ready),
                "Degraded" => return Ok(StartOutcome::Late),
                _ => {}
            }
        }
        tokio::select! {
            () = tokio::time::sleep(PAUSE) => {}
            _ = stops.next() => ask_to_stop(background),
        }
    }
}

fn ask_to_stop(background: &Child) {
    let pid = i32::try_from(background.id()).ok().and_then(Pid::from_raw);
    // It may have ended at this moment; then its exit code tells.
    pid.map(|pid| kill_process(pid, Signal::TERM).ok());
}

fn tell(words: &mut File) -> Result<(), Failure> {
    let mut text = String::new();
    let read = words.seek(SeekFrom::Start(0)).and_then(|_| words.read_to_string(&mut text));
    read.map_err(cannot("read", "what the background said"))?;
    eprint!("{text}");
    Ok(())
}
